"""What every measured cluster has beside its nodes: the load generator on the client's host, and what the nodes use."""

import json
import os
import time
from pathlib import Path

from ordeal import paths
from ordeal.config import librdkafka
from ordeal.errors import OrdealError

CLIENT = "c1"  # the load generator's host
# Linux's default. Some machines choose BBR, which sets a timer for every packet: that would be counted as the brokers' work.
CONGESTION_CONTROL = "cubic"


class Loads:
    """For a cluster with `folder`, `nemesis` and `pids` (of its nodes, by number)."""

    preset = "dev"  # of the load generator
    load_s = 120  # the longest that a load may take where nothing else is said
    _loads = 0

    def bootstrap(self) -> str:
        raise NotImplementedError

    def resident_mb(self) -> list[float]:
        """Resident memory, a value a node, 10^6 bytes."""
        return [_status_kb(pid, "VmRSS") * 1024 / 1e6 for pid in self.pids.values()]

    def cpu_seconds(self) -> float:
        return sum(cpu_seconds(pid) for pid in self.pids.values())

    def start_load(self, command: str, *words, host: str = CLIENT) -> tuple[str, Path]:
        """Starts ordeal-load with the librdkafka of trials; returns its process name and where its JSON goes."""
        self._loads += 1
        name, out = f"load-{self._loads}", self.folder / f"load-{self._loads}.json"
        argv = [str(paths.binary("ordeal-load", self.preset)), command, "--bootstrap", self.bootstrap(), *map(str, words)]
        self.nemesis.call("spawn", id=name, kind="client", host=host, argv=argv, cwd=str(self.folder), stdout=str(out),
                          stderr=str(self.folder / f"{name}.err"), env=librdkafka.environment(""))
        return name, out

    def wait_load(self, name: str, out: Path, timeout_s: float) -> dict:
        ended = self.nemesis.call("wait", timeout_s + 5, id=name, timeout_ms=int(timeout_s * 1000))
        if ended.get("code") != 0:
            error = (self.folder / f"{name}.err").read_text(errors="replace").strip()
            raise OrdealError(f"ordeal-load ended with {ended.get('code', ended.get('signal'))}: {error}", f"logs: {paths.shown(self.folder)}")
        return json.loads(out.read_text())

    def load(self, command: str, *words) -> dict:
        return self.wait_load(*self.start_load(command, *words), self.load_s)

    def checked_load(self, command: str, *words) -> dict:
        """Produces or fetches, and raises an error unless that moved records without errors."""
        done = self.load(command, *words)
        if done["errors"] or not done["records"]:
            raise OrdealError(f"{command} had {done['errors']} errors and {done['records']} records", f"logs: {paths.shown(self.folder)}")
        return done

    def fault_times(self, fault: str) -> tuple[int, int]:
        """When it was ordered, and when it was proven."""
        seen, until = {}, time.monotonic() + 5
        while time.monotonic() < until and not {"fault.invoke", "fault.begin"} <= seen.keys():
            seen |= {row["event"]: row["t"] for row in self.nemesis.events() if row.get("id") == fault and "t" in row}
            time.sleep(0.02)
        if not {"fault.invoke", "fault.begin"} <= seen.keys():
            raise OrdealError("the fault injector did not report when the fault began")
        return seen["fault.invoke"], seen["fault.begin"]


def _status_kb(pid: int, field: str) -> int:
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(field + ":"):
            return int(line.split()[1])
    raise OrdealError(f"process {pid} has no {field}")


def cpu_seconds(pid: int, main_thread_only: bool = False) -> float:
    fields = Path(f"/proc/{pid}/task/{pid}/stat" if main_thread_only else f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
