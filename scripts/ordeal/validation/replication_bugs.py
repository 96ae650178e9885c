"""The known bugs of leader epochs and replication, each with a scenario that runs on Ordeal's broker and on Apache Kafka."""

from dataclasses import dataclass

from ordeal.validation import kafka_bugs


@dataclass(frozen=True)
class Bug:
    names: tuple[str, ...]  # the first is its id
    summary: str
    scenario: str
    mutation: str = ""  # that has this bug in Ordeal's broker, if clients can observe it there
    since: str = "0.11"  # the first Kafka release that has what the scenario needs
    needs_kraft: bool = False
    options: str = ""

    @property
    def id(self) -> str:
        return self.names[0]


def _published(name: str, mutation: str = "", since: str = "0.11", needs_kraft: bool = False) -> Bug:
    bug = next(bug for bug in kafka_bugs.BUGS if bug.id == name)
    return Bug(bug.names, bug.summary.partition(". ")[0].rstrip(".") + ".", bug.scenario, mutation, since, needs_kraft, bug.options)


BUGS = (
    _published("KAFKA-1211", "repl.truncate_to_hw"),
    Bug(
        ("KAFKA-3919", "KIP-101"),
        "A replica resumes at its log end without validating it with the leader.",
        "kafka.divergent_former_leader",
        "repl.fetch_without_epoch_lookup",
    ),
    Bug(
        ("KAFKA-10432",),
        "The epoch history that is rebuilt after a crash omits epoch 0.",
        "kafka.divergent_former_leader",
        "disk.epoch0_skipped",
    ),
    _published("KAFKA-6361", "repl.epoch_reply_offset_only"),
    _published("KAFKA-7415", "repl.epoch_start_on_first_append"),
    Bug(
        ("KAFKA-2143",),
        "A follower that is ahead of its leader discards its whole log.",
        "kafka.epoch_without_records",
        "repl.oor_resets_to_start",
    ),
    _published("KAFKA-7164", "repl.skip_truncate_if_same_leader"),
    _published("KAFKA-6880", "repl.ignore_fetch_leader_epoch", since="1.1"),
    _published("KAFKA-9338", "repl.session_skips_epoch_check"),
    Bug(
        ("old-epoch-fetch",),
        "A rejected fetch of an earlier epoch advances the high watermark.",
        "kafka.fetch_in_old_epoch",
        "repl.hw_counts_old_epoch_fetch",
        needs_kraft=True,
    ),
    _published("KAFKA-13141", "repl.count_diverging_fetch"),
    Bug(
        ("KAFKA-13207",),
        "A replica truncates on a response that arrives after it has become the leader.",
        "kafka.late_truncation_response",
        "repl.truncate_on_stale_reply",
    ),
    Bug(
        ("skipped-epoch",),
        "A leader that applies two elections together retains its followers' positions.",
        "kafka.skipped_epoch",
        needs_kraft=True,
    ),
    Bug(
        ("KAFKA-10301",),
        "A new leader computes its high watermark without any follower.",
        "kafka.unreplicated_new_leader",
        "repl.hw_over_empty_replica_map",
    ),
    _published("KAFKA-2334", "repl.list_offsets_before_leso"),
    _published("KAFKA-7128", "isr.expand_at_hw_only"),
    Bug(
        ("KAFKA-12686", "KIP-497"),
        "The high watermark does not wait for a replica that is proposed for the ISR.",
        "kafka.pending_isr_expansion",
        "isr.hw_uses_committed_isr_only",
        needs_kraft=True,
    ),
    Bug(
        ("KAFKA-6082",),
        "The controller accepts the ISR proposal of a deposed leader.",
        "kafka.deposed_leaders_proposal",
        "ctl.accept_stale_epoch",
        needs_kraft=True,
    ),
    _published("KAFKA-14139", "isr.ignore_broker_epoch", needs_kraft=True),
    _published("KIP-966"),
    Bug(
        ("KAFKA-15583", "KIP-966"),
        "The high watermark advances while the ISR is below its minimum.",
        "kafka.commit_below_min_isr",
        "isr.hw_below_min_isr",
        since="4.1",
    ),
    Bug(
        ("readded-replica",),
        "A leader admits a removed replica that returns empty.",
        "kafka.replica_added_again",
        "repl.keep_follower_leo_across_epochs",
    ),
    Bug(
        ("KAFKA-15665",),
        "A reassignment ends with too few in-sync replicas.",
        "kafka.reassignment_below_min_isr",
        "move.ends_without_target",
        needs_kraft=True,  # the checker reads reassignments from the metadata log
    ),
    Bug(
        ("KIP-392",),
        "A follower serves consumers records above the high watermark.",
        "kafka.uncommitted_read_from_follower",
        "fetch.follower_above_hw",
        since="2.4",
    ),
)
