"""The process of one more copy of an application. It reads its task from standard input, and stops when that is closed."""

import functools
import os
import pickle
import signal
import sys
import threading

from ordeal.app.running.copy_phases import CopyPhases, Withdrawn
from ordeal.app.running.step_board import Board
from ordeal.errors import HARNESS, OrdealError
from ordeal.terminal import Terminal
from ordeal.trial.trial import Trial


def _stop_with_parent() -> None:
    while os.read(0, 1):
        pass
    os.kill(os.getpid(), signal.SIGTERM)


def main() -> int:
    spec, inferred, copy = pickle.load(sys.stdin.buffer)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    threading.Thread(target=_stop_with_parent, daemon=True).start()
    phases = None
    try:
        trial = Trial(spec, Terminal(), functools.partial(CopyPhases, inferred, copy))
        phases = trial.app
        trial.record()
    except Withdrawn:
        pass
    except OrdealError as error:
        print(error.message, error.detail, sep="\n")
        in_warmup = isinstance(phases, CopyPhases) and bool(phases.processes.started) and not phases.is_warm
        Board(inferred.board, copy).report_error(error.message, in_warmup)
        return HARNESS
    return 0


if __name__ == "__main__":
    sys.exit(main())
