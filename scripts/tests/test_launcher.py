"""Tests the launcher in a separate checkout with a fake Python: on any failure it exits with code 3 and runs nothing."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from tree import ROOT

# The program of the fake checkout prints its arguments, and exits with the code in ENDS.
PROGRAM = 'import os, sys\nprint("ran", *sys.argv[1:])\nsys.exit(int(os.environ.get("ENDS", "0")))\n'
# A fake `python3` that creates environments. They use this test's interpreter and packages, and their pip does nothing.
PYTHON = """#!/bin/sh
[ "$1 $2" = "-m venv" ] || exec {real} "$@"
{making}
mkdir -p "$3/bin"
printf '#!/bin/sh\\ncase "$*" in *"-m pip"*) {pip} ;; esac\\nexec {real} {how} "$@"\\n' > "$3/bin/python"
chmod +x "$3/bin/python"
"""


class Checkout:
    def __init__(self, directory: Path) -> None:
        self.directory, self.venv, self.bin = directory / "checkout", directory / "checkout" / ".venv", directory / "bin"
        lists = self.directory / "scripts" / "ordeal"
        lists.mkdir(parents=True)
        shutil.copy(ROOT / "ordeal", self.directory)
        for name in ("packages.txt", "requirements.txt", "requirements-test.txt", "requirements-lint.txt"):
            shutil.copy(ROOT / "scripts" / "ordeal" / name, lists)
        (lists / "__init__.py").touch()
        (lists / "__main__.py").write_text(PROGRAM)
        stamps = self.directory / ".cache" / "stamps"  # marks the Debian packages as installed
        stamps.mkdir(parents=True)
        (stamps / "packages-base").touch()
        self.bin.mkdir()
        self.python()
        assert self.run("doctor").returncode == 0, "the first command creates the environment"

    def python(self, making: str = "", pip: str = "exit 0", how: str = "") -> None:
        """Sets the behaviour of `python3 -m venv`, `pip` and the environment's interpreter."""
        program = self.bin / "python3"
        program.write_text(PYTHON.format(real=sys.executable, making=making, pip=pip, how=how))
        program.chmod(0o755)

    def run(self, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
        path = f"{self.bin}:{os.environ['PATH']}"
        env = {**os.environ, "PATH": path, "PYTHONPATH": "", **environment}
        return subprocess.run([str(self.directory / "ordeal"), *arguments], capture_output=True, text=True, env=env, timeout=60)


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    return Checkout(tmp_path)


def interpreter_gone(venv: Path) -> None:
    (venv / "bin" / "python").unlink()
    (venv / "bin" / "python").symlink_to("/usr/bin/python-of-last-year")


def another_python(venv: Path) -> None:
    """The interpreter exists, but it now looks for its packages in another directory."""
    (venv / "bin" / "python").write_text(f'#!/bin/sh\nexec {sys.executable} -S "$@"\n')


def test_the_exit_code_of_the_program_is_passed_on(checkout: Checkout) -> None:
    for code in (0, 1, 2, 64):
        done = checkout.run("run", "--seed", "7", "--yes", ENDS=str(code))
        assert (done.returncode, done.stdout, done.stderr) == (code, "ran run --seed 7\n", "")


@pytest.mark.parametrize("lose", [interpreter_gone, another_python])
def test_an_environment_that_lost_its_interpreter_is_recreated_before_anything_runs(checkout: Checkout, lose) -> None:
    lose(checkout.venv)
    done = checkout.run("run")
    assert done.returncode == 0 and done.stdout == "ran run\n", done.stderr
    assert "creating a Python environment" in done.stderr
    assert checkout.run("run").stderr == "", "the environment is recreated only once"


@pytest.mark.parametrize(
    ("wrong", "message"),
    [
        ({"making": "exit 1"}, "python3 -m venv failed"),
        ({"pip": "exit 1"}, "pip could not install"),
        ({"how": "-S"}, "newly created Python environment in .venv does not work"),
    ],
)
def test_an_environment_that_cannot_be_created_gives_no_verdict(checkout: Checkout, wrong: dict[str, str], message: str) -> None:
    checkout.python(**wrong)
    interpreter_gone(checkout.venv)
    done = checkout.run("run")
    assert done.returncode == 3 and done.stdout == "" and message in done.stderr, done.stderr


def test_an_environment_of_the_user_is_not_deleted(checkout: Checkout) -> None:
    shutil.rmtree(checkout.venv)
    checkout.venv.mkdir()
    (checkout.venv / "patched.py").write_text("mine")
    done = checkout.run("run")
    assert done.stdout == "ran run\n" and "moving it to .venv.saved-" in done.stderr, done.stderr
    assert [file.read_text() for file in checkout.directory.glob(".venv.saved-*/patched.py")] == ["mine"]


def test_a_failed_command_of_the_launcher_gives_no_verdict(checkout: Checkout) -> None:
    shutil.rmtree(checkout.directory / ".cache")
    (checkout.directory / ".cache").write_text("a file where a directory should be")
    done = checkout.run("run")
    assert done.returncode == 3 and done.stdout == "" and "nothing was run" in done.stderr, done.stderr
    assert checkout.run("--help").returncode == 0, "help needs no directory"


def test_a_python_that_does_not_start_gives_no_verdict(checkout: Checkout) -> None:
    shutil.rmtree(checkout.venv)
    (checkout.bin / "python3").write_text("#!/no/such/interpreter\n")
    for arguments in (["--version"], ["run"]):
        done = checkout.run(*arguments)
        assert done.returncode == 3 and done.stdout == "", done.stderr


def test_an_old_python_is_named(checkout: Checkout) -> None:
    shutil.rmtree(checkout.venv)
    (checkout.bin / "python3").write_text('#!/bin/sh\n[ "$1" = --version ] && echo Python 3.9.2\n')
    for argument in ("run", "--help"):
        done = checkout.run(argument)
        assert done.returncode == 3 and "3.15 or later is needed, but python3 is Python 3.9.2" in done.stderr, done.stderr


def test_without_dpkg_the_advice_can_be_followed(checkout: Checkout) -> None:
    shutil.rmtree(checkout.directory / ".cache")
    for tool in ("bash", "dirname", "readlink", "mkdir", "awk", "grep"):
        (checkout.bin / tool).symlink_to(shutil.which(tool))
    done = checkout.run("run", PATH=str(checkout.bin))
    assert done.returncode == 3 and "lld-22" in done.stderr, done.stderr
    Path(done.stderr.partition("touch ")[2].partition(": ")[0]).touch()
    assert checkout.run("run", PATH=str(checkout.bin)).stdout == "ran run\n"
