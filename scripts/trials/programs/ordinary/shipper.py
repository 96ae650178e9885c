"""confluent-kafka: follows a log file, and saves its position when the lines before it have been delivered."""

import json
import os
import socket
import sys
import time
from pathlib import Path

from confluent_kafka import Producer

log, saved = Path(os.environ["ORDEAL_SHARED_DIR"], "service.log"), Path(os.environ["ORDEAL_STATE_DIR"], "position")
producer = Producer({"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"], "compression.type": "lz4"})
position = int(saved.read_text()) if saved.exists() else 0
failures = []

log.touch()
with log.open("rb") as file:
    while True:
        time.sleep(0.5)
        file.seek(position)
        for line in (line for line in file.readlines(1 << 20) if line.endswith(b"\n")):
            event = json.dumps({"host": socket.gethostname(), "position": position, "time": time.time(), "message": line.decode().strip()})
            producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], event, on_delivery=lambda error, _: error and failures.append(error))
            position += len(line)
        producer.flush()
        if failures:
            sys.exit(f"a write failed: {failures[0]}")
        saved.with_suffix(".new").write_text(str(position))
        saved.with_suffix(".new").replace(saved)
