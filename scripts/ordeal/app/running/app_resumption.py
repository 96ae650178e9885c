"""Finds out whether an application resumes from the offsets that it commits, by moving them back while it is stopped.

Frameworks such as Flink commit offsets only for monitoring, outside of their transactions, and resume from their own checkpoints.
In the logs, they look like an application that has forgotten sendOffsetsToTransaction.
"""

import contextlib

from ordeal.app.declared.declaration import App
from ordeal.app.logs import Logs, Partition
from ordeal.app.running.app_processes import READ_S, AppProcesses
from ordeal.credentials import Credentials, secured
from ordeal.errors import OrdealError
from ordeal.kafka import admin
from ordeal.kafka.client import Client, rows_by_topic
from ordeal.kafka.error_codes import first_error, name_of
from ordeal.kafka.routing import Coordinator, Router
from ordeal.tail import Tail

REWIND = 200  # inputs per partition
FILE = "resumed.jsonl"


def is_unclear(app: App, logs: Logs) -> bool:
    """The members of a consumer group are taken to resume from its offsets."""
    if app.resume:
        return False
    outcomes = {record.batch.outcome for topic in app.output_topics for record in logs.records[topic]}
    transactional = {commit.batch.producer >= 0 for commit in logs.commits if commit.group == app.group}
    return transactional == {False} and "committed" in outcomes and "plain" not in outcomes and app.group not in logs.joined


def settle(processes: AppProcesses, final: Logs, credentials: Credentials | None) -> list[str]:
    """Sets `resume`, and returns what to report. `final` was read before, so what the application writes now does not count."""
    app, dial = processes.instances.app, secured(processes.dialer().dial, credentials)
    ends = _latest_offsets(final, app.group)
    rewound = {of: max(0, end - REWIND) for of, end in ends.items()}
    try:
        _commit(app.group, rewound, processes.instances.bootstrap, dial)
        logs = _restart(processes, final, rewound)
    except OrdealError as error:
        return [f"the application resumes from its offsets, which could not be tested: {error.message} (--app-resume)"]
    if logs.count(app.output_topics) > final.count(app.output_topics):
        return []
    if _latest_offsets(logs, app.group) != ends:
        return ["the application resumes from its offsets, although a restart did not show that (--app-resume)"]
    app.resume = "checkpoints"
    return ["the application resumes from its own checkpoints: after a restart, it ignored rewound offsets"]


def _restart(processes: AppProcesses, final: Logs, rewound: dict[Partition, int]) -> Logs:
    """Runs the application until it writes an output or is back at its last offsets, and returns the logs."""
    app, monitor, file = processes.instances.app, processes.monitor, processes.instances.directory / FILE
    logs, lines, ends = Logs(), Tail(file), _latest_offsets(final, app.group)

    def further_outputs() -> int:
        for line in lines.rows():
            logs.add(line)
            logs.records.clear()  # only their number matters
        return logs.count(app.output_topics) - final.count(app.output_topics)

    def is_rewound() -> bool:
        return further_outputs() >= 0 and _latest_offsets(logs, app.group) == rewound

    text = "testing what the application resumes from"
    processes.start_helper("follow", FILE)
    monitor.wait_for(is_rewound, READ_S, "drain", text)
    if not is_rewound():
        processes.stop_helper("follow")
        raise OrdealError(f"the rewound offsets were not in the log after {READ_S} s")
    processes.start_instances()
    monitor.wait_for(lambda: further_outputs() > 0 or _latest_offsets(logs, app.group) == ends, app.start_s, "drain", text)
    processes.stop_instances()
    monitor.wait_for(lambda: further_outputs() > 0, 1)  # the outputs may be read later than the commit
    processes.stop_helper("follow")
    file.unlink()
    return logs


def _latest_offsets(logs: Logs, group: str) -> dict[Partition, int]:
    return {commit.of: commit.offset for commit in logs.commits if commit.group == group}


def _commit(group: str, offsets: dict[Partition, int], bootstrap: str, dial: admin.Dial) -> None:
    topics = rows_by_topic((at, {"PartitionIndex": at[1], "CommittedOffset": offset}) for at, offset in offsets.items())
    request = {"GroupId": group, "Topics": [{"Name": name, "Partitions": partitions} for name, partitions in topics.items()]}
    with contextlib.closing(Client(admin.discover_brokers(admin.endpoints(bootstrap), dial), dial)) as client:
        client.negotiate()
        response = Router(client).request(Coordinator(group), "OffsetCommit", request, 5, retry_s=READ_S)
    if code := first_error(response):
        raise OrdealError(f"OffsetCommit failed with {name_of(code)}")
