"""Faults reach every process of a program, however a wrapper or launcher has started it."""

import contextlib
import os
import shlex
import shutil
import signal
import tempfile
import uuid
from collections.abc import Iterator, Sequence
from pathlib import Path

from nemesis_tests.driver import ECHO, PYTHON, Nemesis, wait_until

WRAPPERS = {
    "timeout": 'timeout 600 "$@"; exit $?',
    "setsid": 'setsid --wait "$@"; exit $?',
    "double fork": '(setsid "$@" &); exec sleep 600',
    "job control": 'exec bash -mc \'"$@" & wait\' bash "$@"',
    "own network": 'setsid unshare --net "$@"; exit $?',
}
LAUNCHERS = {"daemon": 'setsid --fork "$@"', "background job": 'nohup "$@" &'}
# It appends to the file $0 when it runs, and when it has handled SIGTERM, which takes a while.
WORKER = """sleep 600 &
trap 'sleep 0.05; echo stopped >> "$0"; exit 0' TERM; echo started >> "$0"; wait"""
# The first line leaves orphans in new sessions. The second uses vfork, whose caller cannot stop before its child's exec.
FORKER = """(while :; do (setsid sleep 600 &); sleep 0.01; done) &
echo started >> "$0"; while :; do /bin/true; done"""


class Program:
    """Finds a program's processes by a variable in their environment, independently of the injector."""

    def __init__(self, n: Nemesis, host: str, kind: str, argv: Sequence[str], script: str = "") -> None:
        self.mark = uuid.uuid4().hex
        self.log = Path(n.folder, self.mark)
        arguments = [*argv, *(["sh", "-c", script, str(self.log)] if script else [])]
        n.call("spawn", id=host, kind=kind, argv=arguments, env={"MARK": self.mark}, wait=True)
        if script:
            self.wait_for_start(1)

    def count(self, line: str) -> int:
        return self.log.read_text().count(line) if self.log.exists() else 0

    def wait_for_start(self, number: int) -> None:
        wait_until(lambda: self.count("started") == number, "the program's start", 30)

    def states(self) -> dict[int, str]:
        found = {}
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):  # it has exited, or belongs to another user
                if self.mark.encode() in (process / "environ").read_bytes():
                    found[int(process.name)] = (process / "stat").read_text().rpartition(")")[2].split()[0]
        return found


def wrapped(wrapper: str) -> list[str]:
    return ["sh", "-c", wrapper, "sh"]


def check_pause_and_kill(n: Nemesis, host: str, program: Program, name: str) -> None:
    pause = n.call("fault.begin", id="pause", do="proc.pause", on=host)
    assert pause["verified"] and set(program.states().values()) == {"T"}, (name, pause, program.states())
    assert all(str(pid) in pause["evidence"] for pid in program.states()), (name, pause, program.states())
    assert n.call("fault.heal", id="pause")["verified"] and "T" not in program.states().values(), name
    kill = n.call("fault.begin", id="kill", do="proc.kill", on=host)
    assert kill["verified"] and not program.states(), (name, kill, program.states())
    assert n.call("fault.heal", id="kill")["verified"], name


def check_instances(n: Nemesis) -> None:
    for name, wrapper in (WRAPPERS | LAUNCHERS).items():
        program = Program(n, "c1", "app", wrapped(wrapper), WORKER)
        check_pause_and_kill(n, "c1", program, name)
        program.wait_for_start(2)
        assert program.count("stopped") == 0, f"{name}: a kill is no clean stop"
        restart = n.call("fault.begin", id="restart", do="proc.restart", on="c1", hold="60s")
        assert restart["verified"] and program.count("stopped") >= 1 and not program.states(), (name, restart)
        assert n.call("fault.heal", id="restart")["verified"], name
        program.wait_for_start(3)
        n.call("stop", id="c1", signal="KILL")
        assert not program.states(), name
    assert all(event["expected"] for event in n.events if event["event"] == "app.exit")
    program = Program(n, "c1", "app", wrapped(LAUNCHERS["daemon"]), WORKER)
    n.close()
    assert not program.states(), "a daemon has outlived the trial"


@contextlib.contextmanager
def unprivileged(binary: str) -> Iterator[Nemesis]:
    with tempfile.TemporaryDirectory(prefix="nemesis-rootless-") as directory:
        os.chmod(directory, 0o755)
        yield Nemesis(shutil.copy(binary, directory), ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"], nodes=1)


def test_faults_reach_an_instance_behind_any_wrapper(binary: str) -> None:
    check_instances(Nemesis(binary, nodes=1))


def test_faults_reach_an_instance_behind_any_wrapper_in_a_user_namespace(binary: str) -> None:
    if os.geteuid() == 0:  # otherwise the test above has used a user namespace
        with unprivileged(binary) as n:
            check_instances(n)


def test_faults_reach_a_wrapped_client_and_spare_its_neighbours(binary: str) -> None:
    n = Nemesis(binary, nodes=1)
    neighbour = Program(n, "c2", "client", [], WORKER)
    for name, wrapper in WRAPPERS.items():
        program = Program(n, "c1", "client", wrapped(wrapper), WORKER)
        check_pause_and_kill(n, "c1", program, name)
        program.wait_for_start(2)
        n.call("stop", id="c1")
        assert not program.states(), name
    assert neighbour.states() and "T" not in neighbour.states().values() and neighbour.count("stopped") == 0
    n.close()


def test_a_client_in_the_network_of_the_caller_is_paused_with_its_adapter(binary: str) -> None:
    n = Nemesis(binary, setup=False)
    n.call("setup", network="caller", clients=[{"id": "c1"}])
    program = Program(n, "c1", "client", wrapped(WRAPPERS["double fork"]), WORKER)
    assert n.call("fault.begin", do="proc.pause", on="c1")["verified"] and set(program.states().values()) == {"T"}
    n.close()
    assert not program.states()


def test_faults_reach_a_wrapped_broker_and_its_own_exit_status_is_reported(binary: str) -> None:
    n = Nemesis(binary, nodes=1)
    for name, wrapper in {"timeout": WRAPPERS["timeout"], **LAUNCHERS}.items():
        program = Program(n, "n1", "node", [*wrapped(wrapper), PYTHON, "-S", "-c", ECHO])
        check_pause_and_kill(n, "n1", program, name)
        restart = n.call("fault.begin", id="restart", do="proc.restart", on="n1", hold="60s")
        assert restart["verified"] and "exited cleanly" in restart["evidence"] and not program.states(), (name, restart)
        assert n.call("fault.heal", id="restart")["verified"] and n.call("stop", id="n1")["code"] == 0, name
    program = Program(n, "n1", "node", [*wrapped('sleep 600 & setsid --fork "$@"'), PYTHON, "-S", "-c", ECHO])
    wait_until(lambda: len(program.states()) == 2, "the launcher's exit")
    os.kill(next(pid for pid in program.states() if os.getsid(pid) == pid), signal.SIGSEGV)
    assert n.event("node.exit", id="n1", signal=signal.SIGSEGV)["expected"] is False
    assert not program.states()
    n.close()


def test_faults_reach_processes_that_are_forked_meanwhile(binary: str) -> None:
    n = Nemesis(binary, nodes=1)
    program = Program(n, "c1", "app", [], FORKER)
    for incarnation in range(1, 6):
        program.wait_for_start(incarnation)
        check_pause_and_kill(n, "c1", program, "forker")
    stopped = n.call("stop", id="c1")
    assert not stopped["killed"] and not program.states(), stopped
    n.close()


def test_a_process_that_ignores_sigterm_or_runs_during_a_pause_fails_the_fault(binary: str) -> None:
    n = Nemesis(binary, nodes=1)
    stubborn = shlex.join(["setsid", PYTHON, "-S", "-c", ECHO, "stubborn"])
    program = Program(n, "n1", "node", ["sh", "-c", f"trap 'exit 0' TERM; {stubborn} & wait"])
    assert n.call("fault.begin", id="pause", do="proc.pause", on="n1")["verified"]
    os.kill(next(iter(program.states())), signal.SIGCONT)
    healed = n.call("fault.heal", id="pause")
    assert not healed["verified"] and "running before the end of the pause" in healed["evidence"], healed
    restart = n.call("fault.begin", do="proc.restart", on="n1", params={"timeout": "200ms"})
    assert restart["status"] == "failed" and "signal 9" in restart["evidence"], restart
    n.close()


def test_a_program_that_kills_its_supervisor_ends_the_trial(binary: str) -> None:
    n = Nemesis(binary, nodes=1)
    program = Program(n, "c1", "app", wrapped('trap "kill -KILL $PPID" USR1; setsid "$@" & wait'), "trap '' USR1; " + WORKER)
    n.call("signal", id="c1", signal="USR1")
    n.event("supervisor.gone", id="c1")
    n.process.wait(10)
    wait_until(lambda: not program.states(), "the end of what has escaped")
    n.close()
