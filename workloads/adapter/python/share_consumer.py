"""A share group member that acknowledges explicitly. It does not renew locks, because librdkafka's preview cannot."""

import contextlib
from typing import Any

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer
from confluent_kafka.admin import AdminClient, AlterConfigOpType, ConfigEntry, ConfigResource, ResourceType
from host import Host, Stuck
from settings import properties
from speech import encoded, say

CLOSE_S = 10
Fields = dict[str, Any]


class ShareHost(Host):
    def __init__(self, number: int, config: Fields) -> None:
        super().__init__(number)
        found = properties(config, consumer=True) | {"max.poll.records": config.get("max.poll.records", 500)}
        found.pop("share.acquire.mode", None)  # librdkafka supports only batch_optimized
        self.consumer: Any = ShareConsumer(found)
        self.config = config
        self.acquired: dict[tuple[str, int, int], Any] = {}
        self.closed = False

    def perform(self, command: Fields) -> None:
        what = command["cmd"]
        if what == "subscribe":
            self.consumer.subscribe(command["topics"])
            say("ready", id=self.number)
        elif what == "poll":
            self.poll(command["timeout_ms"] / 1000)
        elif what == "acknowledge":
            self.acknowledge(command["records"], command["timeout_ms"] / 1000)
        elif what == "configure":
            self.configure(command["name"], command["value"], command["timeout_ms"] / 1000)
        elif what == "leave":
            self.close(0)
            say("left", id=self.number)
        else:
            raise ValueError(f"unknown share consumer command: {what}")

    def poll(self, timeout: float) -> None:
        records, errors = [], []
        self.acquired = {}
        try:
            messages = self.consumer.poll(timeout)
        except KafkaException as raised:
            messages = []
            errors.append(told(raised.args[0]))
        for message in messages:
            where = {"topic": message.topic(), "partition": message.partition()}
            if message.error() is not None:
                errors.append(where | told(message.error()))
                continue
            self.acquired[message.topic(), message.partition(), message.offset()] = message
            records.append(where | {"offset": message.offset(), "value": encoded(message.value()), "deliveries": message.delivery_count()})
        say("polled", id=self.number, records=records, errors=errors, drained=not records and not errors)

    def acknowledge(self, records: list[Fields], timeout: float) -> None:
        for one in records:
            self.consumer.acknowledge(self.acquired[one["topic"], one["partition"], one["offset"]], AcknowledgeType[one["outcome"].upper()])
        try:
            failures = {(at.topic, at.partition): failure for at, failure in self.consumer.commit_sync(timeout).items()}
        except KafkaException as raised:
            failures = {(topic, partition): raised for topic, partition, _ in self.acquired}
        results = [
            {"topic": topic, "partition": partition} | ({} if failure is None else told(failure.args[0]))
            for (topic, partition), failure in failures.items()
        ]
        say("acknowledged", id=self.number, results=results)

    def configure(self, name: str, value: str, timeout: float) -> None:
        reach = {key: one for key, one in self.config.items() if key.startswith(("bootstrap.", "security.", "ssl.", "sasl."))}
        admin = AdminClient(properties(reach, consumer=False))
        entry = ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET)
        group = ConfigResource(ResourceType.GROUP, self.config["group.id"], incremental_configs=[entry])
        try:
            admin.incremental_alter_configs([group], request_timeout=timeout)[group].result()
        except KafkaException as raised:
            say("configured", id=self.number, **told(raised.args[0]))
        else:
            say("configured", id=self.number)

    def close(self, timeout: float) -> None:
        if self.closed:
            return
        self.closed = True
        with contextlib.suppress(Stuck, KafkaException):  # the group then removes the member when its session expires
            self.within(CLOSE_S, self.consumer.close)

    def crash(self) -> None:
        """Drops the consumer without calling close()."""

    def release(self) -> None:
        self.consumer = None


def told(error: Any) -> Fields:
    return {"error": error.name(), "text": error.str()}
