"""Tests `ordeal plans`, `ordeal faults`, the aliases of options, and the generated reference pages."""

import importlib
import json
import re
from pathlib import Path

import pytest

from ordeal.commands import docs
from ordeal.config import catalog, plans
from ordeal.dev import reference
from ordeal.errors import USAGE, OrdealError
from ordeal.terminal import Terminal


@pytest.fixture
def ordeal(capsys):
    def run(*arguments):
        command = importlib.import_module(f"ordeal.commands.{arguments[0]}")
        parsed = command.parser().parse_args(arguments[1:])
        return command.main(parsed, Terminal(json_mode=parsed.json)), capsys.readouterr().out

    return run


def test_the_reference_pages_are_up_to_date():
    stale = [path.name for path in reference.stale_pages(docs.commands())]
    assert not stale, "run ./ordeal docs to regenerate these pages of docs/reference"


def test_docs_reports_a_stale_page_and_regenerates_it(ordeal, tmp_path, monkeypatch):
    monkeypatch.setattr(reference, "DIRECTORY", tmp_path)
    assert ordeal("docs")[0] == 0
    pages = {"allowances", "application-steps", "commands", "faults", "guarantees", "injected-errors", "plans", "situations"}
    assert {path.stem for path in tmp_path.iterdir()} == pages
    page = tmp_path / "faults.md"
    page.write_text("edited")
    code, output = ordeal("docs", "--check", "--json")
    assert code == 1 and json.loads(output)["stale"] == [str(page)] and page.read_text() == "edited"
    assert ordeal("docs")[0] == 0 and "`net.partition`" in page.read_text()


def test_the_options_of_a_trial_are_listed_once():
    page = (reference.DIRECTORY / "commands.md").read_text()
    assert [page.count(f"| `{option}`") for option in ("--app", "--fail-fast", "--min-isr", "--acks", "--pods")] == [1] * 5


def test_help_text_is_safe_as_markdown():
    text = "Use --plan (see docs/formats/plan.md), cli.* or runs/<time>-sim, as `./ordeal sim --seeds` does."
    expected = "Use `--plan` (see [formats/plan.md](../formats/plan.md)), `cli.*` or `runs/<time>-sim`, as `ordeal sim --seeds` does."
    assert reference.markdown(text) == expected


def test_exactly_the_faults_and_parameters_of_the_nemesis_are_described():
    rows = catalog.printed_table("ordeal-nemesis", "--faults")
    assert {row[0].strip("`") for row in rows} == set(catalog.DESCRIPTIONS)
    assert {parameter for row in rows for parameter in row[1].split()} == set(catalog.PARAMETERS)


@pytest.mark.parametrize(("command", "heading"), [("plans", "General plans:"), ("faults", "Faults:")])
def test_a_list_shows_everything_that_is_built_in(ordeal, command, heading):
    code, output = ordeal(command)
    names = re.findall(r"^  (\S+)  *\w", output.partition(heading)[2], re.MULTILINE)  # a build may report its progress first
    assert code == 0 and sorted(names) == sorted(plans.names() if command == "plans" else catalog.DESCRIPTIONS)
    assert [row["name"] for row in json.loads(ordeal(command, "--json")[1])[command]] == (plans.names() if command == "plans" else names)


def test_a_printed_plan_can_be_used_as_a_file(ordeal, tmp_path: Path):
    file = tmp_path / "mine.yaml"
    file.write_text(ordeal("plans", "outsider")[1])
    assert plans.read(str(file)).fields == plans.read("outsider").fields
    (row,) = json.loads(ordeal("plans", "outsider", "--json")[1])["plans"]
    assert row["yaml"] == file.read_text() and row["faults"] == ["net.partition", "proc.kill", "proc.pause"]


def test_a_fault_is_described_with_its_parameters(ordeal):
    output = ordeal("faults", "clock.drift")[1]
    assert re.search(r"^  ppm +the drift", output, re.MULTILINE)
    (row,) = json.loads(ordeal("faults", "clock.drift", "--json")[1])["faults"]
    assert list(row["parameters"]) == ["ppm", "timers"]


@pytest.mark.parametrize(("command", "name", "meant"), [("plans", "mixt", "mixed"), ("faults", "proc.kil", "proc.kill")])
def test_a_misspelled_name_is_bad_usage(ordeal, command, name, meant):
    with pytest.raises(OrdealError, match=f"did you mean {meant}") as caught:
        ordeal(command, name)
    assert caught.value.code == USAGE


@pytest.mark.parametrize(
    ("command", "released", "alias"),
    [
        ("run", "--promise durable --rf 2 --nodes 5", "--guarantee durable --replication-factor 2 --brokers 5"),
        ("run", "--clients 3 --order at-most-once", "--client-hosts 3 --delivery at-most-once"),
        ("sim", "--first 3 --twice --marks", "--first-seed 3 --check-determinism --coverage"),
        ("sim", "--limit 9s --plain", "--timeout 9s --default-settings"),
        ("check", "--profile serializable --seconds 5", "--consistency serializable --timeout 5"),
        ("replay", "latest --times 2", "latest --repeat 2"),
        ("corpus", "--cap 5s", "--cpu-time 5s"),
        ("conform", "--fresh", "--live"),
        ("truth", "--afresh", "--rerun"),
    ],
)
def test_an_alias_means_the_same_as_the_released_option(command, released, alias):
    parser = importlib.import_module(f"ordeal.commands.{command}").parser()
    assert parser.parse_args(alias.split()) == parser.parse_args(released.split())
