"""`ordeal doctor`: what this machine can do, and what each missing thing costs."""

import json
import os
import shutil
import subprocess
from dataclasses import asdict, dataclass
from pathlib import Path

from ordeal import capacity, paths
from ordeal.cli import Parser
from ordeal.errors import OrdealError
from ordeal.testbed.nemesis import has_namespaces, machine_report
from ordeal.trial import testbeds

NEEDED, WANTED, EXTRA = "needed", "wanted", "extra"
TRANSLATION = "nftables translates addresses"


@dataclass
class Finding:
    name: str
    there: bool
    weight: str
    detail: str
    cost: str  # what is lost without it, or what to do


def parser() -> Parser:
    p = Parser("doctor", "Check whether this machine can run trials, and list the features that each missing tool disables. The command "
                        "changes nothing.\nExit codes: 0 nothing required is missing, 3 something required is missing.", "  ./ordeal doctor\n  ./ordeal doctor --json")
    p.add_argument("--json", action="store_true", help="print the findings as JSON")
    return p


def main(arguments, terminal) -> int:
    nemesis, problem = _nemesis()
    tried = _tried(nemesis, problem)
    names = {f.name for f in tried}  # what the injector has tried replaces a guess about the same thing
    findings = [*(f for f in (*_tools(), *_kernel(), *_machine()) if f.name not in names), *tried]
    lacks_namespaces = bool(nemesis) and not nemesis.get("able")
    if nemesis:
        obstacle = testbeds.problem_of_loopback()
        findings.append(Finding("trials on loopback", not obstacle, EXTRA, "no privileges are needed", f"a trial needs namespaces ({obstacle})"))
        for f in findings if not obstacle else ():
            f.weight = EXTRA if f.name in (*names, "network namespaces") else f.weight
    if arguments.json:
        print(json.dumps({"findings": [asdict(f) for f in findings], "nemesis": nemesis or {}, "nemesis_problem": problem}))
    for f in findings:
        mark = terminal.paint("yes", "green") if f.there else terminal.paint("no ", "red" if f.weight == NEEDED else "yellow")
        terminal.line(f"  {mark}  {f.name:<29} {f.detail if f.there else f.cost}")
    missing = [f.name for f in findings if not f.there and f.weight == NEEDED]
    if missing:
        terminal.line(f"not ready: {', '.join(missing)}; next: see the lines marked 'no' above" + ("" if paths.INSTALLED else "; ./ordeal build --yes installs missing Debian packages"))
    elif nemesis is None:
        terminal.line(f"not checked: the fault injector is needed to test whether trials can run here, but {problem}; next: ./ordeal "
                      "build, then ./ordeal doctor")
    elif lacks_namespaces:
        terminal.line("ready without privileges: trials of Ordeal's broker, Apache Kafka and applications run on loopback, with kills, pauses, "
                      f"partitions, delays and message faults; next: ./ordeal run{' --testbed loopback' * has_namespaces()}")
    elif any(f.name == TRANSLATION and not f.there for f in findings):
        terminal.line("partly ready: trials with kills, pauses and network partitions can run here, except those that need address "
                      "translation (see above); next: ./ordeal run")
    else:
        terminal.line("ready: trials with kills, pauses and network partitions can run here; next: ./ordeal run")
    return 3 if missing else 0


def _version(*command: str) -> str:
    try:
        done = subprocess.run(command, capture_output=True, text=True, timeout=10)
    except (OSError, subprocess.TimeoutExpired):
        return ""
    text = (done.stdout or done.stderr).strip()
    return text.splitlines()[0] if done.returncode == 0 and text else ""


def _tool(name: str, weight: str, cost: str, *command: str) -> Finding:
    version = _version(*command)
    return Finding(name, bool(version), weight, version, cost)


def _tools() -> list[Finding]:
    if paths.INSTALLED:
        return [
            _tool("broker", NEEDED, "the broker does not start: the package was built for a newer system", str(paths.binary("ordeal-broker")), "--version"),
            _tool("java", EXTRA, "--target kafka and --client java are unavailable", "java", "-version"),
            _tool("maven", EXTRA, "--target kafka needs --kafka-home, and --client java is unavailable", "mvn", "--version"),
        ]
    return [
        _tool("g++", NEEDED, "nothing can be built without GCC 16 or later", "g++", "--version"),
        _tool("cmake, ninja", NEEDED, "nothing can be built", "ninja", "--version"),
        _tool("ccache", WANTED, "rebuilds after a branch switch take minutes", "ccache", "--version"),
        _tool("kcat", EXTRA, "the kcat client test fails", "kcat", "-V"),
        _tool("chromium", EXTRA, "the report's browser test fails", "chromium", "--version"),
        _tool("java", EXTRA, "--target kafka and --client java are unavailable; the Java client test and the dump-log comparison fail", "java", "-version"),
        _tool("maven", EXTRA, "--target kafka needs --kafka-home; --client java cannot be built, and its tests fail", "mvn", "--version"),
        _tool("docker engine", EXTRA, "--target ordeal-containers is unavailable; its tests start their own engine if permitted, and are skipped otherwise", "docker", "version", "--format", "{{.Server.Version}}"),
    ]


def _namespaces() -> tuple[bool, str]:
    """Root makes network namespaces itself; anyone else needs user namespaces."""
    root = os.geteuid() == 0
    command = ["unshare", "-nm" if root else "-Urnm", "--propagation", "unchanged", "true"]
    works = bool(shutil.which("unshare")) and subprocess.run(command, capture_output=True).returncode == 0
    return works, "as root" if root else "in a user namespace"


def _kernel() -> list[Finding]:
    there, how = _namespaces()
    limit = Path("/proc/sys/kernel/unprivileged_userns_clone")
    advice = "trials run on loopback. For namespaces, run as root" + (", or: sysctl kernel.unprivileged_userns_clone=1" if limit.exists() else "")
    apparmor = Path("/proc/sys/kernel/apparmor_restrict_unprivileged_userns")
    if os.geteuid() == 0:
        advice = "trials run on loopback. For namespaces, start the container with --privileged"
    elif apparmor.exists():
        advice = "trials run on loopback. For namespaces, run as root, or: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"
    uname = os.uname()
    return [
        Finding("network namespaces", there, NEEDED, how, advice),
        Finding("FUSE", os.access("/dev/fuse", os.R_OK | os.W_OK), EXTRA, "/dev/fuse", "disk faults are available only in simulation"),
        Finding("kernel", True, EXTRA, f"{uname.sysname} {uname.release} {uname.machine}", ""),
    ]


def _machine() -> list[Finding]:
    memory = capacity.memory() / 2**30
    free = shutil.disk_usage(next(p for p in (paths.runs_dir(), *paths.runs_dir().parents) if p.exists())).free / 2**30
    least, needs = (1, "a trial needs") if paths.INSTALLED else (5, "a build and a trial need")
    return [
        Finding("processors", capacity.cpus() >= 2, WANTED, str(capacity.cpus()), "only one CPU: trials are slow, and scheduling delays look like faults"),
        Finding("memory", memory >= 3.5, WANTED, f"{memory:.0f} GiB", f"{memory:.1f} GiB: the build may run out of memory; 4 GiB is recommended"),
        Finding("disk", free >= least, NEEDED, f"{free:.0f} GiB free", f"{free:.1f} GiB free: {needs} {least} GiB"),
    ]


def _nemesis() -> tuple[dict | None, str]:
    """The injector's report, or the reason why there is none. None means that a checkout has not built it yet."""
    try:
        paths.binary("ordeal-nemesis")
    except OrdealError as error:
        return {} if paths.INSTALLED else None, str(error)
    try:
        return machine_report(), ""
    except OrdealError as error:
        return {}, error.message


def _tried(nemesis: dict | None, problem: str) -> list[Finding]:
    """What the injector found by building a network and injecting faults into it."""
    if nemesis is None:
        return []
    found = [
        Finding(row["name"], row["ok"], NEEDED if row.get("needed") else EXTRA, row["detail"], "" if row["ok"] else f"{row['costs']} ({row['detail']})")
        for row in nemesis.get("capabilities", [])
    ]
    if not nemesis.get("able") and all(f.there or f.weight != NEEDED for f in found):
        found.append(Finding("fault injector", False, NEEDED, "", problem or "the fault injector reports that trials cannot run here"))
    return found
