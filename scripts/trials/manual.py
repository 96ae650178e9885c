"""Runs the commands of a page of the manual as they are written, in an empty directory with `ordeal` on the PATH."""

import os
import re
import shlex
import shutil
import subprocess

from harness import ROOT, TRIAL_TIMEOUT_S, command, environment, row, told, verdict

DOCS = ROOT / "docs"
PASS, FAIL = 0, 1


class Reader:
    """A user who follows one page."""

    def __init__(self, page, directory):
        self.text = (DOCS / page).read_text()
        self.directory = directory
        self.runs = directory / "runs"
        launcher = directory / "bin" / "ordeal"
        launcher.parent.mkdir()
        launcher.write_text(f'#!/bin/sh\nexec {shlex.join(command())} "$@"\n')
        launcher.chmod(0o755)
        self.environment = environment(self.runs, PATH=f"{launcher.parent}:{os.environ['PATH']}")
        for name, content in re.findall(r"Save this as `(.+?)`:\n\n```\w*\n(.*?)```", self.text, re.DOTALL):
            (directory / name).write_text(content)

    def commands(self):
        blocks = re.findall(r"^```(\w*)\n(.*?)^```", self.text, re.DOTALL | re.MULTILINE)
        return [line for language, block in blocks if language in ("", "bash") for line in block.splitlines()]

    def command_with(self, text):
        (line,) = (line for line in self.commands() if text in line)
        return line

    def copy_examples(self):
        """For a page whose commands run in a clone. Whatever they build then stays out of the real one."""
        shutil.copytree(DOCS / "examples", self.directory / "docs" / "examples", ignore=shutil.ignore_patterns("target"))

    def run(self, line, expected, timeout_s=TRIAL_TIMEOUT_S):
        done = subprocess.run(
            ["bash", "-c", line], cwd=self.directory, env=self.environment, capture_output=True, text=True, timeout=timeout_s
        )
        assert done.returncode == expected, f"{line}\n{told(done)}"
        return done.stdout

    def lost_writes(self):
        return row(verdict(self.runs), "lost-write")
