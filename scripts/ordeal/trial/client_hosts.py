"""Runs `ordeal-workload` on the client hosts of a trial: the workload, a script's clients, the settings query and the final read."""

import time
from pathlib import Path
from typing import Any

from ordeal import layout, paths
from ordeal.config import clients, librdkafka, workloads
from ordeal.errors import HARNESS, UNKNOWN, OrdealError
from ordeal.injection.delegate import with_environment
from ordeal.monitoring.monitor import Monitor, client_failed
from ordeal.tail import Tail, last_lines
from ordeal.targets.base import STATE, Target

ORDERS = "orders.jsonl"
FLUSH_S = 45  # for clients to learn the outcome of their last writes
SCRIPT_FLUSH_S = 120  # for a script's clients to find out whether the healed cluster serves them
SETTINGS_TRIES = 3
SETTINGS_RETRY_S = 0.5
AUDIT_S = 300


class ClientHosts:
    def __init__(
        self, target: Target, directory: Path, monitor: Monitor, workload_hosts: list[str], script_hosts: list[str], env: dict[str, str]
    ):
        """`env` applies to the workload's clients only. The final read always uses the default client library."""
        self.workload_hosts, self.script_hosts = workload_hosts, script_hosts
        self.all = [*workload_hosts, *script_hosts]
        self._spec, self._target, self._directory, self._monitor, self._env = target.spec, target, directory, monitor, env

    def file(self, host: str, name: str) -> Path:
        return layout.client_file(self._directory, host, name)

    def start(self) -> None:
        """Returns when the clients are ready for the first step of the script or the plan."""
        for host in self.all:
            self._spawn(host, host, self._spec.workload if host in self.workload_hosts else "script")
        limit, monitor = self._target.connect_s + clients.start_s(self._spec.client), self._monitor
        if self._spec.script:
            log = self.file("c1", "out.log")
            monitor.wait_for(lambda: '"started"' in log.read_text(errors="replace"), limit, "drive", "waiting for the clients")
            return
        monitor.wait_for(lambda: not self._without_write(), limit, "drive", "waiting for the first write")
        if late := self._without_write():
            versions = "".join(f" ({name} {version})" for name, version in clients.versions([self.file(late[0], "out.log")]).items())
            log = self.file(late[0], "err.log")
            message = f"no write of {', '.join(late)} was acknowledged within {limit} s{versions}"
            raise OrdealError(message, f"its log: {paths.shown(log)}", detail=last_lines(log))
        if workloads.find(self._spec.workload).needs == "shares":
            # A fault while Kafka initializes a share group leaves the group idle for 30 s (group.share.initialize.retry.interval.ms).
            # The checker reports a group that never delivers.
            monitor.wait_for(lambda: monitor.live.total("member_commits"), limit, "drive", "waiting for the first delivery")
        elif self._spec.situations and self._spec.order and (self._spec.rounds or not self._target.controlled):
            # With that plan's timers, a group without offsets expires as soon as a fault has removed its members.
            # Rounds that are not listed wait for this commit themselves, while the episodes begin.
            monitor.wait_for(lambda: monitor.live.total("member_commits"), limit, "drive", "waiting for the first commit")

    def read_settings(self) -> dict[str, Any]:
        """Queries the cluster's settings, which decide the guarantees. The result has `unread` if the cluster does not report them."""
        host, limit, began = self.workload_hosts[0], self._target.connect_s, time.monotonic()
        while True:
            ended = self._run(host, "settings", limit, "drive", "reading the settings back")
            output = Tail(self.file(host, "out-settings.log")).read()
            rows: list[dict[str, Any]] = [row for row in output if row.get("event") == "settings"]
            errors = [row["text"] for row in output if row.get("event") == "error"]
            if ended.get("code") == 0 and rows:
                return rows[-1]
            if not self._target.tells_settings and len(errors) >= SETTINGS_TRIES:
                return {"brokers": {}, "topics": {}, "replication": {}, "unread": errors[-1]}
            if ended.get("code") != HARNESS or time.monotonic() - began > limit:
                raise client_failed("reading the settings back", ended, self.file(host, "err-settings.log"))
            time.sleep(SETTINGS_RETRY_S)

    def stop(self, slowdown: float = 1) -> list[str]:
        """Stops the clients, and returns their reports of requests that the healed cluster did not serve."""
        monitor, unserved = self._monitor, []
        finish_s = max(workloads.find(self._spec.workload).finish_s, float(self._spec.workload_extra.get("drain_max_s", 0)))
        limit = round(slowdown * FLUSH_S + finish_s + (SCRIPT_FLUSH_S if self.script_hosts else 0))
        # A script's clients stop one at a time, because they may share a transactional id and would fence each other.
        for hosts in (*([host] for host in self.script_hosts), self.workload_hosts):
            running = [host for host in hosts if host not in monitor.exited_clients]
            for host, pending in [(host, monitor.nemesis.send("stop", id=host, timeout_ms=limit * 1000)) for host in running]:
                ended = monitor.wait_while(pending, "drain", "waiting for the outcome of the last writes", limit + 10)
                if ended.get("killed"):
                    raise OrdealError(
                        f"the client on {host} did not finish its last operations within {limit} s, so the history is incomplete",
                        f"check whether the cluster was still unavailable: its logs are in {paths.shown(self._directory / 'nodes')}",
                        HARNESS,
                    )
                if ended.get("code") != 0:
                    raise client_failed("a client", ended, self.file(host, "err.log"))
                unserved += [row["text"] for row in Tail(self.file(host, "out.log")).read() if row.get("event") == "unserved"]
        return unserved

    def audit(self) -> dict[str, Any]:
        """Reads every partition to its end, and returns the auditor's summary."""
        host = self.workload_hosts[0]
        ended = self._run(host, "audit", AUDIT_S, "drain", "reading every partition to its end")
        if ended.get("code") not in (0, UNKNOWN):
            raise client_failed("the auditor", ended, self.file(host, "err-audit.log"))
        return next((row for row in Tail(self.file(host, "out-audit.log")).read() if row.get("event") == "audited"), {})

    def sample(self, out: Path) -> None:
        """Reads what the partitions hold now into a history in `out`, while the workload continues."""
        host = self.workload_hosts[0]
        ended = self._run(host, "sample", AUDIT_S, "drive", "looking for evidence", out)
        if ended.get("code") != 0:
            raise client_failed("the auditor", ended, self.file(host, "err-sample.log"))

    def _without_write(self) -> list[str]:
        with_producers = self.workload_hosts[: self._spec.producers or None]
        return [host for host in with_producers if not self._monitor.live.totals.get(host, {}).get("ok")]

    def _run(self, host: str, command: str, limit_s: int, phase: str, text: str, out: Path | None = None) -> dict[str, Any]:
        self._spawn(host, command, command, out)
        return self._monitor.wait_while(
            self._monitor.nemesis.send("wait", id=command, timeout_ms=limit_s * 1000), phase, text, limit_s + 10
        )

    def _spawn(self, host: str, name: str, command: str, out: Path | None = None) -> None:
        config, is_main = self.file(host, "workload.json"), name == host
        argv = [paths.binary("ordeal-workload"), command, "--config", config, "--out", out or self._directory / "history", "--host", host]
        planned = "clients.pause" in self._spec.faults
        if is_main and (self._spec.script or planned):
            self.file(host, ORDERS).touch()
            argv += ["--orders", self.file(host, ORDERS), *(["--planned"] if planned else [])]
        if is_main and (self._spec.needs_states or planned):
            argv += ["--state", self.file(host, STATE)]
        suffix = "" if is_main else f"-{name}"
        logs = {"stdout": str(self.file(host, f"out{suffix}.log")), "stderr": str(self.file(host, f"err{suffix}.log"))}
        credentials = self._target.workload_credentials
        env = self._env | (credentials.environment if credentials else {})
        process = {"argv": list(map(str, argv)), "cwd": str(config.parent), "env": env if is_main else librdkafka.environment("")}
        spawn = with_environment({"id": name, **process, **logs}, self._target.injectors if is_main else ())
        self._monitor.nemesis.call("spawn", 30, kind="client", host=host, **spawn)
