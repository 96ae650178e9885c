"""The launcher by itself, in a checkout of its own with a pretended Python: whatever goes wrong in it exits 3, and nothing is run."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from tree import ROOT

# What the pretended checkout runs: it tells that it ran, and ends as it is told.
PROGRAM = 'import os, sys\nprint("ran", *sys.argv[1:])\nsys.exit(int(os.environ.get("ENDS", "0")))\n'
# `python3`, which makes environments: their interpreter is the one of this test, whose packages it has, and pip does nothing.
PYTHON = """#!/bin/sh
[ "$1 $2" = "-m venv" ] || exec {real} "$@"
{making}
mkdir -p "$3/bin"
printf '#!/bin/sh\\ncase "$*" in *"-m pip"*) {pip} ;; esac\\nexec {real} {how} "$@"\\n' > "$3/bin/python"
chmod +x "$3/bin/python"
"""


class Checkout:
    def __init__(self, folder: Path) -> None:
        self.folder, self.venv, self.bin = folder / "checkout", folder / "checkout" / ".venv", folder / "bin"
        lists = self.folder / "scripts" / "ordeal"
        lists.mkdir(parents=True)
        shutil.copy(ROOT / "ordeal", self.folder)
        for name in ("packages.txt", "requirements.txt", "requirements-test.txt", "requirements-lint.txt"):
            shutil.copy(ROOT / "scripts" / "ordeal" / name, lists)
        (lists / "__init__.py").touch()
        (lists / "__main__.py").write_text(PROGRAM)
        stamps = self.folder / ".cache" / "stamps"  # Debian's packages are there
        stamps.mkdir(parents=True)
        (stamps / "packages-base").touch()
        self.bin.mkdir()
        self.python()
        assert self.run("doctor").returncode == 0, "makes the environment"

    def python(self, making: str = "", pip: str = "exit 0", how: str = "") -> None:
        """How `python3 -m venv`, `pip` and the environment's interpreter do from now on."""
        program = self.bin / "python3"
        program.write_text(PYTHON.format(real=sys.executable, making=making, pip=pip, how=how))
        program.chmod(0o755)

    def run(self, *words: str, **environment: str) -> subprocess.CompletedProcess[str]:
        path = f"{self.bin}:{os.environ['PATH']}"
        env = {**os.environ, "PATH": path, "PYTHONPATH": "", **environment}
        return subprocess.run([str(self.folder / "ordeal"), *words], capture_output=True, text=True, env=env, timeout=60)


@pytest.fixture
def checkout(tmp_path: Path) -> Checkout:
    return Checkout(tmp_path)


def interpreter_gone(venv: Path) -> None:
    (venv / "bin" / "python").unlink()
    (venv / "bin" / "python").symlink_to("/usr/bin/python-of-last-year")


def another_python(venv: Path) -> None:
    """The interpreter is there, but it looks for its packages in another folder now."""
    (venv / "bin" / "python").write_text(f'#!/bin/sh\nexec {sys.executable} -S "$@"\n')


def test_what_the_program_ends_with_is_the_exit_code(checkout: Checkout) -> None:
    for code in (0, 1, 2, 64):
        done = checkout.run("run", "--seed", "7", "--yes", ENDS=str(code))
        assert (done.returncode, done.stdout, done.stderr) == (code, "ran run --seed 7\n", "")


@pytest.mark.parametrize("lose", [interpreter_gone, another_python])
def test_an_environment_that_lost_its_interpreter_is_made_again_before_anything_runs(checkout: Checkout, lose) -> None:
    lose(checkout.venv)
    done = checkout.run("run")
    assert done.returncode == 0 and done.stdout == "ran run\n", done.stderr
    assert "creating a Python environment" in done.stderr
    assert checkout.run("run").stderr == "", "once"


@pytest.mark.parametrize(
    ("wrong", "says"),
    [
        ({"making": "exit 1"}, "python3 -m venv failed"),
        ({"pip": "exit 1"}, "pip could not install"),
        ({"how": "-S"}, "newly created Python environment in .venv does not work"),
    ],
)
def test_an_environment_that_cannot_be_made_is_no_verdict(checkout: Checkout, wrong: dict[str, str], says: str) -> None:
    checkout.python(**wrong)
    interpreter_gone(checkout.venv)
    done = checkout.run("run")
    assert done.returncode == 3 and done.stdout == "" and says in done.stderr, done.stderr


def test_an_environment_of_the_user_is_not_deleted(checkout: Checkout) -> None:
    shutil.rmtree(checkout.venv)
    checkout.venv.mkdir()
    (checkout.venv / "patched.py").write_text("mine")
    done = checkout.run("run")
    assert done.stdout == "ran run\n" and "moving it to .venv.saved-" in done.stderr, done.stderr
    assert [file.read_text() for file in checkout.folder.glob(".venv.saved-*/patched.py")] == ["mine"]


def test_a_command_of_the_launcher_that_fails_is_no_verdict(checkout: Checkout) -> None:
    shutil.rmtree(checkout.folder / ".cache")
    (checkout.folder / ".cache").write_text("a file where a folder should be")
    done = checkout.run("run")
    assert done.returncode == 3 and done.stdout == "" and "nothing was run" in done.stderr, done.stderr
    assert checkout.run("--help").returncode == 0, "help needs no folder"


def test_a_python_that_does_not_start_is_no_verdict(checkout: Checkout) -> None:
    shutil.rmtree(checkout.venv)
    (checkout.bin / "python3").write_text("#!/no/such/interpreter\n")
    for words in (["--version"], ["run"]):
        done = checkout.run(*words)
        assert done.returncode == 3 and done.stdout == "", done.stderr


def test_an_old_python_is_named(checkout: Checkout) -> None:
    shutil.rmtree(checkout.venv)
    (checkout.bin / "python3").write_text('#!/bin/sh\n[ "$1" = --version ] && echo Python 3.9.2\n')
    for word in ("run", "--help"):
        done = checkout.run(word)
        assert done.returncode == 3 and "3.11 or later is needed, but python3 is Python 3.9.2" in done.stderr, done.stderr


def test_without_dpkg_the_advice_can_be_followed(checkout: Checkout) -> None:
    shutil.rmtree(checkout.folder / ".cache")
    for tool in ("bash", "dirname", "readlink", "mkdir", "awk", "grep"):
        (checkout.bin / tool).symlink_to(shutil.which(tool))
    done = checkout.run("run", PATH=str(checkout.bin))
    assert done.returncode == 3 and "clang-19" in done.stderr, done.stderr
    Path(done.stderr.partition("touch ")[2].partition(": ")[0]).touch()
    assert checkout.run("run", PATH=str(checkout.bin)).stdout == "ran run\n"
