"""The placeholders of --broker-command."""

import argparse

import pytest

from ordeal.targets.command_line import CommandLine, placeholders

VALUES = dict.fromkeys(placeholders.PLACEHOLDERS, "x") | {"data": "/a b", "client": 9092}


def test_files_are_found_from_a_nodes_directory_but_subcommands_stay(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in ("broker", "start", "my.conf"):
        (tmp_path / name).touch(0o755)
    command = placeholders.checked("./broker start my.conf --data={data}")
    assert placeholders.filled(command, VALUES) == [f"{tmp_path}/broker", "start", f"{tmp_path}/my.conf", "--data=/a b"]
    assert placeholders.checked(command) == command


def test_json_and_shell_variables_are_not_placeholders():
    command = placeholders.checked("""sh -c 'run ${home} "{\\"port\\": {client}}"'""")
    assert placeholders.filled(command, VALUES)[2] == 'run ${home} "{\\"port\\": 9092}"'


@pytest.mark.parametrize(
    ("command", "message"),
    [("", "is empty"), ("sh 'a", "No closing quotation"), ("sh {port}", "{port} is not a placeholder"), ("./absent", "not an executable")],
)
def test_a_wrong_command_is_rejected(command, message):
    with pytest.raises(argparse.ArgumentTypeError, match=message):
        placeholders.checked(command)


def test_a_command_that_cannot_name_its_peers_starts_one_node():
    assert CommandLine.defaults_with({"broker_command": "b {address}"})["nodes"] == 1
    assert "nodes" not in CommandLine.defaults_with({"broker_command": "b {peers}"})
