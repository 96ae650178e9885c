"""The shell gets a placeholder's value as text, or the command is refused."""

import subprocess

import pytest

from ordeal.app.running.shell import fill_command
from ordeal.errors import OrdealError

HOSTILE = "a  b $(touch x) `touch x` \"; touch x '; touch x \\\n*"
SCRIPTS = ['sh -c "printf %s {d}"', 'printf %s "$(printf %s {d})"', "# it's\nprintf %s {d} # it's", 'eval "printf %s {d}"']


def output(command, value, directory):
    return subprocess.check_output(["sh", "-c", fill_command(command, {"d": value})], cwd=directory, text=True)


@pytest.mark.parametrize("word", ["{d}/f", '"{d}"/f', "'{d}/f'", '""{d}"/f"', '"${none}{d}/f"'])
def test_a_value_is_text_in_any_quotes(word, tmp_path):
    assert output(f"printf '%s' {word}", HOSTILE, tmp_path) == f"{HOSTILE}/f" and not any(tmp_path.iterdir())


@pytest.mark.parametrize("command", SCRIPTS)
def test_a_nested_script_takes_spaces_but_no_shell_syntax(command, tmp_path):
    assert output(command, "a  b", tmp_path) == "a  b"
    with pytest.raises(OrdealError, match="cannot be quoted safely"):
        output(command, HOSTILE, tmp_path)
