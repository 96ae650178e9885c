"""What a newcomer sees of the command line: brief help, completion, implied targets and a short verdict."""

import importlib
import subprocess

import pytest
from test_cli import ordeal

from ordeal import cli, targets
from ordeal.commands import run


@pytest.mark.parametrize("command", cli.COMMANDS)
def test_brief_help_fits_on_one_screen_and_has_an_example(command, capsys):
    with pytest.raises(SystemExit, match="0"):
        importlib.import_module(f"ordeal.commands.{command}").parser().parse_args(["-h"])
    text = capsys.readouterr().out
    assert sum(1 + (len(line) - 1) // 80 if line else 1 for line in text.splitlines()) <= 24
    assert f"  ./ordeal {command}" in text


def test_bash_completes_commands_options_and_choices():
    script = ordeal("--completion", "bash").stdout
    for words, expected in (("comp", "compare"), ("run --durab", "--durability"), ("run --durability fs", "fsync")):
        call = f"COMP_WORDS=(ordeal {words}); COMP_CWORD={len(words.split())}; _shtab_ordeal; echo ${{COMPREPLY[*]}}"
        assert subprocess.run(["bash"], input=f"{script}\n{call}", capture_output=True, text=True).stdout.split() == [expected]
    assert "#compdef ordeal" in ordeal("--completion", "zsh").stdout and ordeal("--completion", "cmd").returncode == 64


@pytest.mark.parametrize(
    ("options", "name"),
    [
        ("", "ordeal"),
        ("--compose c.yaml --bootstrap b:1", "docker"),
        ("--inventory i.yaml", "ssh"),
        ("--pods app=kafka", "kubernetes"),
        ("--bootstrap b:1", "external"),
        ("--kafka-version 4.4.0", "kafka"),
        ("--target compose", "ordeal-containers"),
    ],
)
def test_an_option_implies_its_target(options, name):
    assert targets.find(targets.chosen(run.parser().parse_args(options.split()))).name == name


def test_options_of_two_targets_are_rejected(tmp_path):
    done = ordeal("run", "--kafka-version", "4.4.0", "--bootstrap", "b:1", runs=tmp_path)
    assert done.returncode == 64 and "--bootstrap needs --target external" in done.stderr


def test_a_passing_verdict_is_a_few_lines(tmp_path):
    assert 2 <= len(ordeal("run", "--time", "1s", runs=tmp_path).stdout.partition("\nPASS")[2].splitlines()) <= 5
