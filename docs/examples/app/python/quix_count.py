"""A running count per key with Quix Streams. With `--no-changelog`, the count is lost when its partition moves to another instance."""

import os
import sys
from typing import Any

from quixstreams import Application


def counted(order: dict[str, Any], state: Any) -> dict[str, Any]:
    state.set("seen", state.get("seen", 0) + 1)
    return order | {"seen": state.get("seen")}


# Quix Streams 3.28.1 leaves its transaction open when it loses its partitions, and may commit it after it has rejoined.
Application._on_lost = lambda *_: os._exit(1)
app = Application(
    os.environ["ORDEAL_BOOTSTRAP_SERVERS"],
    consumer_group=os.environ["ORDEAL_GROUP_ID"],
    auto_offset_reset="earliest",
    processing_guarantee="exactly-once",
    commit_interval=1,
    state_dir=os.environ["ORDEAL_STATE_DIR"],
    use_changelog_topics="--no-changelog" not in sys.argv,
    # An instance that hangs keeps its partitions for the poll interval, five minutes by default.
    consumer_extra_config={"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000, "max.poll.interval.ms": 30000},
    # A killed instance's transaction must end before its session does, or the next owner restores only part of the changelog.
    producer_extra_config={"transaction.timeout.ms": 4000},
)
orders = app.dataframe(app.topic(os.environ["ORDEAL_INPUT_TOPIC"]))
orders.apply(counted, stateful=True).to_topic(app.topic(os.environ["ORDEAL_OUTPUT_TOPIC"]))
app.run()
