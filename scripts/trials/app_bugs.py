"""Runs default trials of client releases that have a public bug, and of releases that have its fix.

PYTHONPATH=scripts .venv/bin/python scripts/trials/app_bugs.py DIRECTORY [--jobs 2]
It resumes from the trials in DIRECTORY, and writes the results to docs/evidence/client-bugs.md.
"""

import re
from dataclasses import dataclass, replace
from pathlib import Path

from app_libraries import JAVA, LOOPS
from client_programs import AT_LEAST_ONCE, EXACTLY_ONCE, Program, explanations, outcome, record, step_of

OWN = Path(__file__).with_name("programs")
STREAMS = Program("kafka-streams", "", OWN / "Stateful.java", guarantee=EXACTLY_ONCE)
LINGERING = ('settings.put("commit', 'settings.put("linger.ms", "60000"); settings.put("batch.size", "1048576"); settings.put("commit')
LISTENER = (
    ('    os.environ["ORDEAL_INPUT_TOPIC"],\n', ""),
    ("import KafkaConsumer", "import ConsumerRebalanceListener, KafkaConsumer"),
    (
        "while True:",
        'methods = dict.fromkeys(("on_partitions_revoked", "on_partitions_assigned"), print)\n'
        'consumer.subscribe([os.environ["ORDEAL_INPUT_TOPIC"]], listener=type("Listener", (ConsumerRebalanceListener,), methods)())\n'
        "while True:",
    ),
)
WITHOUT_TRANSACTIONS = (
    ('transactional_id=os.environ["ORDEAL_TRANSACTIONAL_ID"] if is_transactional else None', 'acks="all"'),
    ('    isolation_level="read_committed" if is_transactional else "read_uncommitted",\n', ""),
    ("while True:", "sys.excepthook = lambda *error: (sys.__excepthook__(*error), os._exit(1))\nwhile True:"),  # its exit can hang
)
WHOLE_POLL = (
    ("(BatchMessageListener<String, String>) orders -> orders.stream()", "new BatchMessageListener<String, String>() {\n"
     "public boolean wantsPollResult() { return true; }\n"
     "public void onMessage(List<org.apache.kafka.clients.consumer.ConsumerRecord<String, String>> orders) {}\n"
     "public void onMessage(org.apache.kafka.clients.consumer.ConsumerRecords<String, String> orders,\n"
     "org.springframework.kafka.support.Acknowledgment unused, org.apache.kafka.clients.consumer.Consumer<String, String> consumer) {\n"
     "java.util.stream.StreamSupport.stream(orders.spliterator(), false)"),
    ("::join));", "::join); }});"),
    ("var template =", "properties.setStopContainerWhenFenced(true);\nvar template ="),
)  # fmt: skip
AIOKAFKA_ACKS = ("bootstrap_servers=servers, transactional_id", 'bootstrap_servers=servers, acks="all", transactional_id')
REJECTED, PENDING, STOPPED = "the broker rejected a write", "lacks RequireStable", "has stopped consuming"


@dataclass(frozen=True)
class Bug:
    name: str
    defect: str
    release: str  # that has it
    fixed: Program
    cause: str  # a regular expression for the causes that are true of it

    @property
    def faulty(self):
        return replace(self.fixed, release=self.release)


BUGS = [
    Bug("KAFKA-19479", "`flush()` returns before the parts of a split batch are written, and Streams commits.", "4.1.0",
        Program("kafka-streams", "4.2.0", JAVA / "Streams.java", "at_least_once", changes=(LINGERING,)), "write with MESSAGE_TOO_LARGE"),
    Bug("KAFKA-20685", "After a crash, a stale checkpoint preserves uncommitted state.", "4.1.2",
        replace(STREAMS, release="4.2.2", arguments="deduplicate"), "outlives a crash"),
    Bug("KAFKA-14172", "A task that was a standby in between reads stale values from its cache.", "3.4.0",
        replace(STREAMS, release="3.9.1", arguments="count"), "has lost state"),
    Bug("KAFKA-13598", "The producer is not idempotent, although that is the documented default.", "3.1.0",
        LOOPS["kafka-clients", AT_LEAST_ONCE], "is not idempotent"),
    Bug("spring-kafka 4439", "A listener of `ConsumerRecords` does not seek back after a rollback.", "4.0.5",
        replace(LOOPS["spring-kafka", EXACTLY_ONCE], release="4.0.6", changes=WHOLE_POLL), f"{REJECTED}|without writing it again"),
    Bug("quix-streams 333", "Offsets are committed whether or not the outputs were delivered.", "2.4.2",
        Program("quixstreams", "3.28.1", OWN / "quix_copy.py"), f"{REJECTED}|before the output"),
    Bug("kafka-python 3131", "With a rebalance listener, retained partitions are never fetched again.", "3.0.8",
        replace(LOOPS["kafka-python", AT_LEAST_ONCE], changes=LISTENER), STOPPED),
    Bug("kafka-python 2555", "The position moves past records that `poll()` has not returned.", "2.1.1",
        replace(LOOPS["kafka-python", AT_LEAST_ONCE], release="2.1.2", changes=WITHOUT_TRANSACTIONS), "skip"),
    Bug("aiokafka 983", "A rebalance can cancel the task that fetches.", "0.10.0",
        replace(LOOPS["aiokafka", AT_LEAST_ONCE], release="0.11.0", changes=(AIOKAFKA_ACKS,)), STOPPED),
    Bug("sarama 3779", "A `read_committed` consumer does not wait for pending offsets.", "1.61.0", LOOPS["sarama", EXACTLY_ONCE], PENDING),
    Bug("franz-go 1.21.0", "By default, a consumer does not wait for pending offsets.", "1.20.7", LOOPS["franz-go", EXACTLY_ONCE], PENDING),
    Bug("librdkafka 4261", "A fetch that arrives during an offset validation is delivered twice.", "2.1.0",
        LOOPS["confluent-kafka", EXACTLY_ONCE], "delivered it again"),
]  # fmt: skip


def row(bug, directory):
    found = bug.faulty.trial(directory)
    lines = next(iter(explanations(found).values()), [""])
    is_named = any(line.startswith("Cause: ") and re.search(bug.cause, line) for line in lines)
    step = f"`{step_of(lines)}`" if step_of(lines) else ""
    results = (f"{bug.release}: {outcome(found)}", step, "yes" if is_named else "no")
    return [bug.name, bug.defect, *results, f"{bug.fixed.release}: {outcome(bug.fixed.trial(directory))}"]


def tables(directory):
    return [[["Bug", "Defect", "With the bug", "Step", "Cause named", "With the fix"], *(row(bug, directory) for bug in BUGS)]]


if __name__ == "__main__":
    record(__doc__, [one for bug in BUGS for one in (bug.faulty, bug.fixed)], "client-bugs.md", tables)
