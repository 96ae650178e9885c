"""Checks the command that starts a broker, while that broker is still running."""

from __future__ import annotations

import os
import re
import shlex

from .nodes import Failure, run

IDEMPOTENT = re.compile(r"(sudo (-n )?)?(/\S+/)?(systemctl (--user )?start|docker start) ([\w@.:-]+|'[^']+')")
WRAPPERS = ("exec", "nohup", "setsid", "env")


def check_start(command: str, may_run: bool) -> bool:
    """Returns whether the command can be tried without effect. Of others, only the syntax and the first program are checked."""
    try:
        if IDEMPOTENT.fullmatch(command):
            if may_run:
                run(command)
            return True
        run(["sh", "-n", "-c", command])
        _check_program(re.split(r"\S*[$`'\"\\~*(<>]|[;&|\n]", command)[0].split())
    except Failure as error:
        raise Failure(f"no fault was injected, because the broker could not be started again: {error}") from error
    return False


def _check_program(words: list[str]) -> None:
    while words and (words[0] in WRAPPERS or "=" in words[0]):
        words = words[1:]
    if not words or words[0].startswith("-"):
        return
    program, argument = shlex.quote(words[0]), [*words, "-"][1]
    run(f"test -x {program}" if "/" in program else f"command -v {program}")
    if program in ("sh", "bash", "cd") and not argument.startswith("-") and not os.access(argument, os.R_OK):
        raise Failure(f"{argument} cannot be read")
    if program == "sudo":
        run(["sudo", "-n", "-l"])
