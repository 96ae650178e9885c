"""Mistakes planted in the Python examples, and correct variants of them. Each gets a default trial.

PYTHONPATH=scripts .venv/bin/python scripts/trials/app_mistakes.py DIRECTORY [NAME ...] [--trials 5] [--jobs 2]
It prints a table. Each trial is recorded in DIRECTORY/ledger.jsonl, from which a second start resumes.
"""

import sys

import apps
from app_recipes import Recipe, main

LOST, DUPLICATED, STALLED = "app-lost-input", "app-doubled-output", "app-recovery"
REJECTED = "Cause: the broker rejected a write"
RAISE, FLUSH, COMMIT = "        raise KafkaException(error)", "    producer.flush()", "consumer.commit(asynchronous=False)"
FAILED_COMMIT = 'print("the commit failed:", error, flush=True)'
SEND = 'producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], output.value(), output.key(), on_delivery=delivered)'


def defining(text):
    return "batch: list[Message] = []", f"batch: list[Message] = []\nimport signal, threading\nfrom confluent_kafka import *\n{text}"


def consuming(**settings):
    return '"heartbeat.interval.ms": 1000,', '"heartbeat.interval.ms": 1000, ' + repr(settings)[1:-1].replace("_", ".")


def producing(settings):
    return '"enable.idempotence": True', f'"enable.idempotence": True, {settings}'


def variant(file, promise, changes, violated, shows):
    return Recipe(lambda directory: ("--app", apps.changed(directory, file, *changes), "--promise", promise), "", "", violated, shows)


def loop(*changes, violated="", shows=""):
    return variant("loop.py", "at-least-once", changes, violated, shows)


def transactional(*changes, violated="", shows=""):
    return variant("transactional.py", "exactly-once", changes, violated, shows)


COLLECTING = (defining("failed = []"), (RAISE, "        failed.append(_)"))
SEEKING = (
    *COLLECTING,
    (
        "        commit()  #",
        """        for one in reversed(batch * bool(failed)):
            consumer.seek(TopicPartition(one.topic(), one.partition(), one.offset()))
        failed.clear() if failed else commit()  #""",
    ),
)
REWINDING = (
    defining("""def rewind():
    for one in consumer.committed(consumer.assignment(), 30):
        consumer.seek(TopicPartition(one.topic, one.partition, max(one.offset, 0)))"""),
    (
        "        finish()",
        """        try:
            finish()
        except KafkaException as failure:
            if not failure.args[0].txn_requires_abort():
                raise
            producer.abort_transaction(30)
            rewind()
            batch.clear()""",
    ),
)
MISTAKES = {
    "automatic-commits": loop(consuming(enable_auto_commit=True), (COMMIT, "pass"), violated=LOST, shows="before the output"),
    "commit-one-too-far": loop(
        defining(""),
        (COMMIT, COMMIT[:-1] + ", offsets=[TopicPartition(one.topic(), one.partition(), one.offset() + 2) for one in last.values()])"),
        ("def commit() -> bool:", "def commit() -> bool:\n    last = {one.partition(): one for one in batch}"),
        violated=LOST,
        shows="beyond the end",
    ),
    "seen-before-written": loop(
        *SEEKING,
        defining("seen = set()"),
        ("        bill =", '        if order["id"] in seen:\n            continue\n        seen.add(order["id"])\n        bill ='),
        violated=LOST,
        shows=REJECTED,
    ),
    "seeks-one-partition": loop(*SEEKING, ("reversed(batch * bool(failed))", "batch[: bool(failed)]"), violated=LOST, shows=REJECTED),
    "three-attempts": loop(
        *COLLECTING,
        (
            FLUSH,
            f"""{FLUSH}
    for _ in range(3):
        again, failed[:] = list(failed), []
        for output in again:
            {SEND}
        producer.flush()
    failed.clear()""",
        ),
        violated=LOST,
        shows=REJECTED,
    ),
    "retry-list-in-memory": loop(
        *COLLECTING, (FLUSH, f"    while failed and (output := failed.pop(0)):\n        {SEND}\n{FLUSH}"), violated=LOST, shows=REJECTED
    ),
    "ignores-timeouts": loop(
        producing('"message.timeout.ms": 15000'),
        ("    if error:", "    if error and error.code() != KafkaError._MSG_TIMED_OUT:"),
        violated=LOST,
        shows=REJECTED,
    ),
    "fetch-error-drops-batch": loop(
        ("            batch.append(message)", "            batch.append(message)\n        elif message:\n            batch.clear()"),
        violated=LOST,
        shows="must not discard",
    ),
    "close-commits-position": loop(
        consuming(enable_auto_commit=True, auto_commit_interval_ms=3_600_000),
        defining("signal.signal(signal.SIGTERM, lambda *_: (batch.clear(), consumer.close(), os._exit(0)))"),
        violated=LOST,
        shows="before the output",
    ),
    "commit-in-finally": loop(
        ("        write()\n        commit()", "        try:\n            write()\n        finally:\n            commit()"),
        violated=LOST,
        shows=REJECTED,
    ),
    "circuit-breaker": loop(
        ("common = {", "open_until = [0.0]\ncommon = {"),
        producing('"error_cb": lambda _: open_until.append(time.monotonic() + 2)'),
        ("        bill =", "        if time.monotonic() < open_until[-1]:\n            continue\n        bill ="),
        violated=LOST,
    ),
    "never-resumed": loop((FAILED_COMMIT, "consumer.pause(consumer.assignment())"), violated=STALLED, shows="has stopped consuming"),
    "deadlock-on-revoke": loop(
        defining("lock = threading.Lock()"),
        (FAILED_COMMIT, "lock.acquire(False)"),
        ("on_revoke=lambda *_: finish()", "on_revoke=lambda *_: (finish(), lock.acquire(), lock.release())"),
        violated=STALLED,
        shows="has stopped consuming",
    ),
    "offsets-from-position": transactional(
        ("    for message in batch:", "    for message in batch[:100]:"),
        ("[TopicPartition(*of, offset) for of, offset in following.items()]", "consumer.position(consumer.assignment())"),
        ("    batch.clear()\n", "    del batch[:100]\n"),
        violated=LOST,
        shows="by an earlier transaction",
    ),
    "batch-survives-revoke": transactional(
        (", on_revoke=lambda *_: batch.clear()", ""), ("+ 0.1", "+ 0.5"), violated=DUPLICATED, shows="A rebalance ended"
    ),
    "anonymous-offsets": transactional(
        ("on_assign=assigned, ", ""),
        ('"transaction.timeout.ms": 10000', '"transaction.timeout.ms": 60000'),
        violated=DUPLICATED,
        shows="was not fenced",
    ),
    "automatic-commits-too": transactional(consuming(enable_auto_commit=True), violated=LOST, shows="outside of any transaction"),
    "batch-survives-abort": transactional(
        *REWINDING, ("rewind()\n            batch.clear()", "rewind()"), violated=DUPLICATED, shows="in one transaction"
    ),
    "rewinds-to-cached-offsets": transactional(
        *REWINDING,
        defining("cached = {}"),
        ("    producer.send_offsets", "    cached.update(following)\n    producer.send_offsets"),
        ("max(one.offset, 0)", "cached.get((one.topic, one.partition), max(one.offset, 0))"),
        violated=LOST,
        shows="without writing it again",
    ),
    "seen-survives-abort": transactional(
        *REWINDING,
        defining("seen = set()"),
        ("        producer.produce(", '        order["id"] in seen or seen.add(order["id"]) or producer.produce('),
        violated=LOST,
        shows="without writing it again",
    ),
}
CORRECT = {
    "rewinds-after-abort": transactional(*REWINDING),
    "cooperative": loop(consuming(partition_assignment_strategy="cooperative-sticky")),
    "consumer-protocol": loop(('"session.timeout.ms": 6000,', ""), ('"heartbeat.interval.ms": 1000', '"group.protocol": "consumer"')),
    "static-members": loop(('"earliest",', '"earliest", "group.instance.id": os.environ["ORDEAL_TRANSACTIONAL_ID"],')),
}

if __name__ == "__main__":
    sys.exit(main(MISTAKES | CORRECT, __doc__))
