"""The published bugs of Apache Kafka that have a scenario, with the releases that had and fixed them."""

import shlex
from dataclasses import dataclass

from ordeal import paths


@dataclass(frozen=True)
class Bug:
    """The sides are written as for `ordeal compare`. The releases are taken from the tags of Kafka's repository."""

    names: tuple[str, ...]  # the first is its id
    summary: str
    scenario: str
    faulty: str
    fixed: str
    violates: str
    signature: str = ""  # a regular expression that a broker's log must match, for a violation to be attributed to this bug
    options: str = ""  # for both sides

    @property
    def id(self) -> str:
        return self.names[0]

    @property
    def command(self) -> str:
        return shlex.join([paths.COMMAND, "compare", self.faulty, self.fixed, "--scenario", self.scenario, *shlex.split(self.options)])


BUGS = (
    Bug(
        ("KAFKA-1211", "KIP-101"),
        "A follower truncates to its high watermark. The fix is the protocol and message format of 0.11.",
        "kafka.truncate_to_high_watermark",
        "0.11.0.0 inter.broker.protocol.version=0.10.2 log.message.format.version=0.10.2",
        "0.11.0.0",
        "lost-write",
        r"Truncating log t-0 to offset 3\b",
    ),
    Bug(
        ("KAFKA-5494",),
        "The retry of any batch but a producer's last is rejected as out of order.",
        "kafka.retried_batches",
        "0.11.0.3",
        "1.0.0",
        "duplicate",
        r"OutOfOrderSequenceException",
    ),
    Bug(
        ("KAFKA-6361", "KIP-279"),
        "Logs diverge after two quick elections, because the leader does not know the follower's last epoch.",
        "kafka.fast_leader_failover",
        "1.1.1",
        "2.0.0",
        "inconsistent-offsets",
        r"leader replied with an offset 4 >= the follower's log end offset 4 in t-0",
    ),
    Bug(
        ("KAFKA-7128",),
        "A new leader admits a replica to the ISR that lacks committed records.",
        "kafka.early_isr_expansion",
        "2.0.0",
        "2.0.1",
        "lost-write",
        r"Expanding ISR from \d,\d to \d,\d,\d",
    ),
    Bug(
        ("KAFKA-7164",),
        "A follower that missed leader epochs skips truncation if the leader is the same.",
        "kafka.missed_leader_epoch",
        "2.0.0",
        "2.0.1",
        "lost-write",
        r"Skipped the become-follower state change .* is the same as the old leader",
    ),
    Bug(
        ("KAFKA-7415",),
        "A leader without records in its epoch cannot tell a follower where to truncate.",
        "kafka.epoch_without_records",
        "2.0.0",
        "2.0.1",
        "lost-write",
        r"leader replied with an unknown offset in t-0. The initial fetch offset 3 ",
    ),
    Bug(
        ("KAFKA-6880", "KIP-320"),
        "A follower that missed two elections keeps fetching, because fetches carry no leader epoch.",
        "kafka.zombie_follower",
        "2.0.1",
        "2.1.0",
        "lost-write",
        options="--set max.incremental.fetch.session.cache.slots=0",  # with sessions, 2.1.0 has KAFKA-9338
    ),
    Bug(
        ("KAFKA-2334", "KIP-207"),
        "A new leader returns a lower end offset than its predecessor.",
        "kafka.end_offset_of_new_leader",
        "2.1.1",
        "2.2.0",
        "end-offset-regression",
    ),
    Bug(
        ("KAFKA-9338",),
        "The leader epoch is not checked for fetches within a session.",
        "kafka.zombie_follower",
        "2.4.1",
        "2.5.0",
        "lost-write",
    ),
    Bug(
        ("KAFKA-13141",),
        "The offset of a follower with a divergent log advances the high watermark.",
        "kafka.diverging_fetch",
        "2.8.0",
        "2.8.1",
        "lost-write",
    ),
    Bug(
        ("KAFKA-14139", "KIP-903"),
        "A replica with an empty disk joins the ISR through a proposal that describes its previous incarnation.",
        "kafka.stale_broker_epoch",
        "3.4.1",
        "3.5.0",
        "lost-write",
    ),
    Bug(
        ("KAFKA-14402", "KIP-890"),
        "A record that arrives after its transaction was aborted opens one that never ends.",
        "txn.no_verify_on_append",
        "3.5.2",
        "3.6.0",
        "hanging-transaction",
    ),
    Bug(
        ("KIP-966",),
        "The last in-sync replica is elected again after it lost committed records. Eligible leader replicas are the default from 4.1.",
        "kafka.last_replica_standing",
        "4.0.0",
        "4.1.0",
        "lost-write",
    ),
)
