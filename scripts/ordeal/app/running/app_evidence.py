"""Reads an application's topics to their ends after a trial, and builds the evidence that is stored."""

import json
from array import array
from collections.abc import Iterator

from ordeal.app.declared.declaration import HTTP_SINK
from ordeal.app.logs import OFFSETS, Logs
from ordeal.app.recorded import stages
from ordeal.app.recorded.clocks import BrokerClocks
from ordeal.app.recorded.evidence import Evidence
from ordeal.app.running import http_sink
from ordeal.app.running.app_processes import READ_S, AppProcesses
from ordeal.app.running.deleted_inputs import DeletedInputs, Deletion
from ordeal.app.running.hidden_offsets import HiddenOffsets
from ordeal.app.running.instances import Instances
from ordeal.errors import UNKNOWN
from ordeal.tail import Tail
from ordeal.terminal import count


class Transcript:
    def __init__(self, processes: AppProcesses, followed: Logs, offsets: HiddenOffsets, deletions: list[Deletion]):
        """Retains only digests of the logs that were read during the trial."""
        self._processes, self._app, self._directory = processes, processes.instances.app, processes.instances.directory
        self._offsets, self._deleted = offsets, DeletedInputs(deletions)
        self._seen = {topic: array("q", _digests(followed, topic)) for topic in (*self._app.topics, OFFSETS)}
        self._decoder = followed.decoder  # a fault may have made the registry forget its schemas
        self._other_topics = [*followed.other_topics(self._app.topics), *stages.intermediate_topics(followed, self._app.topics)]

    def read(self, clocks: BrokerClocks) -> tuple[Logs, list[str]]:
        """Returns the logs, also of undeclared topics, and the reasons to distrust them."""
        monitor, config = self._processes.monitor, json.loads((self._directory / "workload.json").read_text())
        others = [config["topics"][0] | {"name": name} for name in self._other_topics] if config["topics"] else []
        (self._directory / "transcript.json").write_text(json.dumps(config | {"topics": config["topics"] + others}, indent=2) + "\n")
        self._offsets.query()
        self._processes.start_helper("transcript", "transcript.jsonl", "transcript.json")
        waiting = monitor.nemesis.send("wait", id="transcript", timeout_ms=2 * READ_S * 1000)
        ended = monitor.wait_while(waiting, "drain", "reading the application's topics", 2 * READ_S + 10)
        if ended.get("code") not in (0, UNKNOWN):
            raise self._processes.helper_failed("transcript", ended)
        final = Logs(clocks.skewed_from_ms, (source.topic for source in self._app.inputs))
        final.decoder = self._decoder
        for line in self._deleted.restored(Tail(self._directory / "followed.jsonl"), Tail(self._directory / "transcript.jsonl")):
            final.add(clocks.dated(line))
        self._deleted.mark_unprocessed(final)
        log = Tail(self._directory / "transcript.log").read()
        doubts = [f"the logs were not read to their ends: {row['text']}" for row in log if row.get("event") == "error"]
        if not doubts:
            self._offsets.compare(final)
        if self._offsets.group:  # the checks that need them are undecided, and the others are not affected
            del self._seen[OFFSETS]
        return final, doubts + self._losses(final)

    def _losses(self, final: Logs) -> list[str]:
        """Reports gaps in the final logs, and records that were read during the trial but are missing from them."""
        gaps = [
            f"{topic}/{partition} is incomplete: {why}" for (topic, partition), why in sorted(final.gaps.items()) if topic in self._seen
        ]
        gone = {topic: len(set(seen).difference(_digests(final, topic))) for topic, seen in self._seen.items()}
        return gaps[:3] + [
            f"the cluster lost {count(many, 'record')} of {topic} that had been read" for topic, many in gone.items() if many
        ]


def _digests(logs: Logs, topic: str) -> Iterator[int]:
    if topic == OFFSETS:
        return (hash((commit.log_offset, commit.group, commit.of, commit.offset)) for commit in logs.commits)
    # The value of an input is not stored, and its id stands in for it.
    return (hash((r.batch.partition, r.offset, r.key, None if r.matched_by else r.ids, r.value)) for r in logs.records[topic])


def describe(evidence: Evidence, instances: Instances, logs: Logs) -> None:
    """Adds the settings that the checks need, and what the verdict has to mention."""
    app = instances.app
    evidence.promise, evidence.settle_s, evidence.aborted = app.promise, app.settle_s, app.aborted
    evidence.ordered = app.ordered and app.resume != "shares"
    evidence.sign_of_state = next((f"the topic {name}" for name in evidence.other_topics if "changelog" in name), "")
    if not evidence.checkpoints and any(instances.directory.glob("instance-*/state/*")):
        evidence.sign_of_state = evidence.sign_of_state or "files in ORDEAL_STATE_DIR"
    if app.has_http_sink:
        directory = instances.service_directory(HTTP_SINK)
        evidence.notes.append(http_sink.failures(directory))
        evidence.sink_times_ms = http_sink.times_ms(directory)
    evidence.notes += filter(None, [logs.decoder.first_error, *instances.outputs.notes()])
    evidence.copied_markers = sum(record.is_copied_marker for topic in app.output_topics for record in logs.records[topic])
    if evidence.poisoned:
        evidence.notes.append(f"the inputs included {count(len(evidence.poisoned), 'poison record')}")
    elif app.poison:
        evidence.doubts.append("no poison record was written (lower --app-poison, or raise --time)")
    if app.oracle:
        evidence.notes.append(
            f"the outputs were compared with a run without faults, except for {', '.join(['timestamps', *app.ignore])} and UUIDs"
        )
        evidence.notes += [
            f"{name} was not compared, because it is not in app.outputs" for name in evidence.other_topics if "changelog" not in name
        ]
