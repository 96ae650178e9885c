"""Starts the other copies of an application, which share its steps, and adds their results to the evidence of the first."""

import pickle
import shutil
import subprocess
import time
from dataclasses import replace
from pathlib import Path

from ordeal import paths
from ordeal.app.recorded import stored
from ordeal.app.recorded.evidence import Sharing
from ordeal.app.running import copy_count, outside_state
from ordeal.app.running.app_phases import AppPhases
from ordeal.app.running.copy_phases import Inferred
from ordeal.app.running.step_board import FIRST
from ordeal.terminal import count

MODULE = "ordeal.trial.copy_process"
CLOSE_S = 60  # for a copy to stop its processes


class Copies:
    def __init__(self, first: AppPhases, run: Path):
        self._first, self._spec, self._run = first, first.spec, run
        self._load, self._began_unix_ns, self._started_ms = copy_count.Load(), time.time_ns(), 0
        self._processes: dict[int, subprocess.Popen[bytes]] = {}

    @property
    def directories(self) -> list[Path]:
        return [self._run / stored.directory_of(copy) for copy in self._processes]

    def start(self) -> None:
        """Call it at the end of the warm-up."""
        first, spec = self._first, self._spec
        if not first.steps or first.board.copy != FIRST or (total := self._count()) == 1:
            return
        steps = count(len(first.board.steps), "step")
        first.terminal.phase("copies", f"{total} copies of the application share {steps}, each with its own cluster")
        (self._run / stored.COPIES).mkdir()
        inferred, self._started_ms = Inferred.of(first), time.time_ns() // 10**6
        for copy in range(FIRST + 1, total + 1):
            directory, argv = self._run / stored.directory_of(copy), paths.python_running(MODULE)
            with directory.with_suffix(".log").open("wb") as log:  # Ctrl-C does not reach a new session, so close() stops it
                process = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=log, stderr=log, start_new_session=True)
            self._processes[copy] = process
            assert process.stdin
            pickle.dump((replace(spec, out=str(directory), seed=spec.seed + copy), inferred, copy), process.stdin)
            process.stdin.flush()

    def _count(self) -> int:
        first, step_count = self._first, len(self._first.board.steps)
        if self._spec.repeats_app_steps and not first.app.copies:
            return 1
        wanted = min(first.app.copies, step_count) or self._load.copies_for(first.monitor.nemesis.pid, step_count, first.pace.slowdown)
        if wanted > 1 and (obstacle := self._obstacle(wanted)):
            first.terminal.phase("copies", f"the steps run one after another, because {obstacle}")
            return 1
        return wanted

    def _obstacle(self, wanted: int) -> str:
        first, spec = self._first, self._spec
        if obstacle := copy_count.obstacle_in(spec):
            return obstacle
        if first.fixed_ports:
            return f"{first.fixed_ports[0]} has a fixed port, and the trial has no network of its own"
        if first.app.copies:  # the user vouches that they share no state
            return ""
        sign = copy_count.sign_of_outside_state(first.app, spec, self._run, first.pids.values(), self._began_unix_ns)
        return sign and f"{sign}; if copies would share no state, add --app-set copies={wanted}"

    def finish(self) -> None:
        """Even a copy without a step must end its warm-up, which may show that it has disturbed the others."""
        first, board = self._first, self._first.board
        if not self._processes:
            return
        first.until(lambda: all(one.poll() is not None for one in self._processes.values()), "copies", "waiting for the other copies")
        board.read()
        assert first.evidence
        evidence = first.evidence
        for copy, process in self._processes.items():
            has_steps, log = copy in board.claims.values(), f"{stored.directory_of(copy)}.log"
            if process.returncode != 0:
                failure = f"copy {copy} failed: {board.errors.get(copy, f'it exited with code {process.returncode}')} (see {log})"
                (evidence.doubts if has_steps else evidence.notes).append(failure)
            elif copy in board.withdrawn:
                shutil.rmtree(self._run / stored.directory_of(copy))
            else:
                evidence.copies.append(copy)
        if sign := self._common_failure() or self._changed_file():
            evidence.sharing = Sharing(sign, self._started_ms)
        first.store([run for copy, run in board.runs if copy in evidence.copies])

    def _common_failure(self) -> str:
        """State of the first copy would affect every other one. A failure of only some is a matter of timing."""
        board = self._first.board
        if not board.failed_warmups or any(one.returncode == 0 for one in self._processes.values()):
            return ""
        return f"no other copy got through its warm-up: {board.errors[board.failed_warmups[0]]}"

    def _changed_file(self) -> str:
        app = self._first.app
        file = None if app.copies else outside_state.changed_file(app, self._run, self._spec.name, self._began_unix_ns)
        return f"{paths.shown(file)} changed during the trial" if file else ""

    def close(self) -> None:
        """A copy stops at the end of its input."""
        for process in self._processes.values():
            assert process.stdin
            process.stdin.close()
        for process in self._processes.values():
            try:
                process.wait(CLOSE_S)
            except subprocess.TimeoutExpired:  # its nemesis then ends the rest
                process.kill()
                process.wait()
