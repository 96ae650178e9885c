"""Copies its inputs with Quix Streams."""

import os

from quixstreams import Application

app = Application(
    broker_address=os.environ["ORDEAL_BOOTSTRAP_SERVERS"],
    consumer_group=os.environ["ORDEAL_GROUP_ID"],
    auto_offset_reset="earliest",
    state_dir=os.environ["ORDEAL_STATE_DIR"],
    consumer_extra_config={"session.timeout.ms": 6000, "heartbeat.interval.ms": 1000},
    producer_extra_config={"enable.idempotence": True},
)
app.run(app.dataframe(app.topic(os.environ["ORDEAL_INPUT_TOPIC"])).to_topic(app.topic(os.environ["ORDEAL_OUTPUT_TOPIC"])))
