"""A producer, with transactions if it has an id for them.

The library does not hand out librdkafka's message status, so only a record that produce() itself refused counts as never
sent; every later failure is `maybe`.
"""

import queue

from confluent_kafka import KafkaError, KafkaException, Producer
from consumer import places
from host import Host, Stuck
from resets import ResetLog
from settings import properties
from speech import decoded, say

RESULTS_MAX = 500  # of one `sent` line
POLL_S = 0.01  # it looks for outcomes this often when no command comes
PATIENCE_S = 15  # beyond the time that a call was given
PURGE_S = 8  # well below the 15 s after which the harness takes the whole adapter to hang


class ProducerHost(Host):
    idle_s = POLL_S

    def __init__(self, number: int, config: dict):
        super().__init__(number)
        self.results: list[dict] = []
        self.open: set[int] = set()  # tags whose outcome was not told yet
        self.fatal = self.stuck = False
        self.refused = False  # produce() has rejected a record of this transaction
        self.members: queue.SimpleQueue = queue.SimpleQueue()  # that offsets are sent for, in the order of the commands
        self.producer = Producer(ResetLog(number).added_to(properties(config, consumer=False)) | {"error_cb": self.on_error})

    def perform(self, command: dict) -> None:
        what = command["cmd"]
        if what == "send":
            for record in command["records"]:
                self.send(record)
            self.idle()
        elif what in ("init", "begin", "send_offsets", "commit", "abort"):
            self.transact(what, command)
        else:
            raise ValueError(f"unknown producer command: {what}")

    def send(self, record: dict) -> None:
        tag = record["tag"]
        self.open.add(tag)
        if self.closing:
            self.failed(tag, "_NEVER_SENT", "the producer is being closed", "no")
            return
        try:
            self.producer.produce(record["topic"], decoded(record["value"]), decoded(record.get("key")), record["partition"],
                                  on_delivery=lambda error, message: self.delivered(tag, error, message))
        except BufferError as error:
            self.refused = True
            self.failed(tag, "_QUEUE_FULL", str(error), "no")
        except KafkaException as error:  # produce() has queued nothing when it raises
            self.refused = True
            self.failed(tag, error.args[0].name(), error.args[0].str(), "no")

    def delivered(self, tag: int, error: KafkaError | None, message) -> None:
        if error is not None:
            self.failed(tag, error.name(), error.str(), "maybe")
            return
        if tag not in self.open:
            return  # of a client that was given up
        self.open.discard(tag)
        offset = message.offset()
        self.results.append({"tag": tag, "offset": offset if offset is not None and offset >= 0 else -1})
        if len(self.results) >= RESULTS_MAX:
            self.flush_results()

    def failed(self, tag: int, error: str, text: str, persisted: str) -> None:
        if tag in self.open:
            self.open.discard(tag)
            say("failed", id=self.number, tag=tag, error=error, text=text, persisted=persisted)

    def on_error(self, error: KafkaError) -> None:
        if error.fatal() and not self.fatal:
            self.fatal = True
            say("fatal", id=self.number, error=error.name(), text=error.str())

    def commits_for(self, consumer) -> None:
        """Called when the command is read: the member as it is then."""
        self.members.put(consumer.metadata if consumer else None)

    def transact(self, call: str, command: dict) -> None:
        """Outcomes of records are told before the call's own; the client serves them while it ends a transaction."""
        limit, told = command["timeout_ms"] / 1000, {}
        if call == "commit" and self.refused:  # librdkafka would commit the transaction without that record
            return say("txn", id=self.number, call=call, error="_NEVER_SENT", text="a record of the transaction was rejected", next="abort")
        if call == "send_offsets":
            member = self.members.get()
            if member is None:
                raise ValueError("there is no member to send offsets for")
            what = (self.producer.send_offsets_to_transaction, places(command["offsets"]), member, limit)
        elif call == "begin":
            what, self.refused = (self.producer.begin_transaction,), False
        else:
            what = ({"init": self.producer.init_transactions, "commit": self.producer.commit_transaction, "abort": self.producer.abort_transaction}[call], limit)
        try:
            self.within(limit + PATIENCE_S, *what)
        except KafkaException as raised:
            error = raised.args[0]
            told = {"error": error.name(), "text": error.str(), "next": next_of(error)}
        except Stuck as stuck:
            self.stuck = True
            told = {"error": "_STUCK", "text": str(stuck), "next": "end"}
        self.flush_results()
        say("txn", id=self.number, call=call, **told)

    def flush_results(self) -> None:
        if self.results:
            say("sent", id=self.number, results=self.results)
            self.results = []

    def idle(self) -> None:
        if not self.stuck:
            self.serve(self.producer.poll, 0)
        self.flush_results()

    def serve(self, wait, timeout: float) -> None:
        """poll() or flush(), which run the callbacks. A producer that gave up raises its fatal error out of them, every time."""
        try:
            wait(timeout)
        except KafkaException as error:
            if not error.args[0].fatal():
                raise
            self.on_error(error.args[0])

    def close(self, timeout: float) -> None:
        if not self.stuck:
            try:
                self.within(timeout + PURGE_S, self.drain, timeout)
            except Stuck:
                self.stuck = True
        self.flush_results()
        if self.stuck:  # nothing more is asked of it; what is open may be anywhere
            for tag in sorted(self.open):
                self.failed(tag, "_STUCK", "the client did not return from a call", "maybe")

    def drain(self, timeout: float) -> None:
        self.serve(self.producer.flush, timeout)
        self.producer.purge(in_queue=True, in_flight=True, blocking=True)
        while len(self.producer):  # purged records are told like all others
            self.serve(self.producer.poll, 0.01)

    def release(self) -> None:
        self.producer = None


def next_of(error: KafkaError) -> str:
    """What may follow a failed call, as the error says it of itself; one that says nothing ends the producer (librdkafka's advice)."""
    if error.fatal():
        return "end"
    if error.txn_requires_abort():
        return "abort"
    return "again" if error.retriable() else "end"
