"""Tests the ordinary spellings of option values, and the hints for unquoted commands and misspelled mutations."""

import argparse
import importlib
import shlex

import pytest

from ordeal.arguments import positive_duration, seconds_of
from ordeal.config import mutations
from ordeal.errors import USAGE, OrdealError
from ordeal.simulation import simulator
from ordeal.trial import options


def parsed(line: str) -> argparse.Namespace:
    command, *arguments = shlex.split(line)
    return importlib.import_module(f"ordeal.commands.{command}").parser().parse_args(arguments)


def complaint(line: str, capsys: pytest.CaptureFixture[str]) -> str:
    with pytest.raises(SystemExit) as caught:
        parsed(line)
    assert caught.value.code == USAGE
    return capsys.readouterr().err


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("90", 90),
        ("90 s", 90),
        ("500ms", 0.5),
        ("1.5h", 5400),
        ("5min", 300),
        ("1m30s", 90),
        ("1h 30min", 5400),
        ("2 hours", 7200),
        ("1m500ms", 60.5),
    ],
)
def test_durations(text: str, seconds: float) -> None:
    assert seconds_of(text) == positive_duration(text) == seconds


@pytest.mark.parametrize("text", ["", "s", "5x", "-5s", "1h30", "1m-30s", "1.2.3s", "5 months", "1e3", "inf", "5s,"])
def test_other_text_is_no_duration(text: str) -> None:
    with pytest.raises(OrdealError, match="not a duration"):
        seconds_of(text)
    with pytest.raises(argparse.ArgumentTypeError):
        positive_duration(text)


def test_a_trial_takes_these_spellings() -> None:
    spec = options.resolve(parsed("run --time 1m30s --max-unavailable 1min --acks=-1"))
    assert (spec.time_s, spec.max_unavailable_s, spec.acks, spec.workload) == (90, 60, -1, "full")


@pytest.mark.parametrize(
    ("line", "dest", "value"),
    [
        ("run --acks -1", "acks", "all"),
        ("hunt --budget 5min", "max_time", 300),
        ("sim --time 5min", "time", "300s"),
        ("sim --time 90", "time", "90s"),
        ("sim --time 1m30s", "time", "1m30s"),
        ("replay 7 --time '0.5 sec'", "time", "0.5s"),
        ("corpus --search --time 1min", "time", "60s"),
        ("check h --timeout 2min", "seconds", "120"),
        ("check h --seconds 500ms", "seconds", "1"),
        ("check h --seconds 0", "seconds", "0"),
    ],
)
def test_values_reach_the_programs_in_their_own_spelling(line: str, dest: str, value: object) -> None:
    assert getattr(parsed(line), dest) == value


@pytest.mark.parametrize(
    ("line", "hint"),
    [
        ("run --app java -jar x.jar", "--app 'java -jar x.jar'"),
        ("run --app=java -jar x.jar --seed=1", "--app 'java -jar x.jar'"),
        ("hunt --app python3 loop.py --commit-first --promise at-least-once", "--app 'python3 loop.py --commit-first'"),
        ("run --app ./service --during kubectl rollout restart", "--during 'kubectl rollout restart'"),
    ],
)
def test_an_unquoted_command_is_shown_in_quotes(line: str, hint: str, capsys: pytest.CaptureFixture[str]) -> None:
    text = complaint(line, capsys)
    assert text.endswith(f"quote the whole command: {hint}\n") and "did you mean" not in text


@pytest.mark.parametrize(
    ("line", "may_be_unquoted"),
    [
        ("run --app 'python3 loop.py' --seeed 1", False),
        ("run --app ./service --keep --seeed 1", False),
        ("run --app ./service --seeed 1", True),
    ],
)
def test_an_option_after_a_command_is_still_corrected(line: str, may_be_unquoted: bool, capsys: pytest.CaptureFixture[str]) -> None:
    text = complaint(line, capsys)
    assert "did you mean --seed?" in text and ("quote" in text) == may_be_unquoted


@pytest.mark.parametrize(
    ("name", "meant"), [("repl.truncate_hw", "repl.truncate_to_hw"), ("cli.share_stuck_on_rest", "cli.share_stuck_on_reset")]
)
def test_a_misspelled_mutation_is_corrected(name: str, meant: str) -> None:
    for reject in (lambda: options.resolve(parsed(f"run --mutate {name}")), lambda: simulator.ask("--show-world", "--mutate", name)):
        with pytest.raises(OrdealError, match=f"no such mutation; did you mean {meant}") as caught:
            reject()
        assert caught.value.code == USAGE


@pytest.mark.parametrize("rest", ["repl.truncate_to_hw", "A15a", "grp.order_by_stage_offset", "of.another_build --broker-binary /bin/true"])
def test_a_trial_takes_every_name_that_its_broker_may_know(rest: str) -> None:
    assert options.resolve(parsed(f"run --mutate {rest}")).mutations == rest.split()[:1]


def test_every_mutation_has_a_scenario_of_its_name() -> None:
    assert mutations.names() == sorted(bug["name"] for bug in simulator.ask("--list", "bugs") if "absence" not in bug)
