"""Reports new producer epochs, whose cause librdkafka records only in its `eos` debug log."""

import logging
import re
from typing import Any

from speech import say

REJECTION = re.compile(
    r"ProduceRequest for (\S+) \[(\d+)\] .*? failed due to (unknown producer id|skipped sequence numbers) "
    r"\(PID\{Id:(\d+),Epoch:(\d+)\}, base seq (\d+)"
)
UNKNOWN_PRODUCER_ID = 59


class ResetLog(logging.Logger):
    def __init__(self, producer: int):
        super().__init__("librdkafka")
        self._producer = producer

    def added_to(self, properties: dict[str, Any]) -> dict[str, Any]:
        """A transactional producer aborts instead of resending, and a user's own debug output stays as it is."""
        if "transactional.id" in properties or "debug" in properties:
            return properties
        return properties | {"debug": "eos", "log_level": "7", "logger": self}

    def handle(self, record: logging.LogRecord) -> None:
        if not (found := REJECTION.search(record.getMessage())):
            return
        topic, partition, cause, producer_id, epoch, sequence = found.groups()
        batch = {
            "topic": topic,
            "partition": int(partition),
            "sequence": int(sequence),
            "error": "UNKNOWN_PRODUCER_ID",
            "code": UNKNOWN_PRODUCER_ID,
        }
        refused = [batch] if cause == "unknown producer id" else []  # a batch after a failed one is out of order for every broker
        say("reset", id=self._producer, old_producer_id=int(producer_id), old_epoch=int(epoch), refused=refused)
