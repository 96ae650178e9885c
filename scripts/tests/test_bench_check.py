"""`./ordeal bench check`: its options, its curves as the real checker measures them, and its page."""

import json
import re
import subprocess

import pytest
from tree import ROOT

from ordeal import paths
from ordeal.bench import judges
from ordeal.commands import bench
from ordeal.errors import OrdealError
from ordeal.reports import checker as page


@pytest.fixture(scope="module")
def curves() -> list:
    return judges.figures("dev", True, "--curves", part="curves")


def document(curves: list) -> dict:
    row = {"histories": 1, "operations": 2_000_000, "clients": 5, "seconds": 0.5, "verdicts": {"pass": 1}}
    return {"command": "./ordeal bench check", "preset": "dev", "figures": {"curves": curves, "operations": [
        {"title": "log, 64 partitions", **row}, {"title": "registers", **row, "theirs": {"seconds": 99.99, "verdicts": {"pass": 1}}}]}}


def test_cost_is_measured_against_length_concurrency_and_unknown_outcomes(curves):
    assert [c["name"] for c in curves] == ["length", "concurrency", "unknowns"]
    for curve in curves:
        assert len(curve["lines"]) == 5
        for line in curve["lines"]:
            assert len(line["points"]) >= 3 and all(p["seconds"] > 0 and p["verdict"] == "pass" for p in line["points"]), line


def test_the_page_draws_a_line_for_each_engine(curves, tmp_path):
    curves = json.loads(json.dumps(curves))
    curves[1]["lines"][3]["points"][-1]["verdict"] = "unknown"
    text = page.render(tmp_path, document(curves)).read_text()
    assert text.count('class="cost"') == 15 and text.count('class="open"') == 1 and "undecided" in text
    assert text.count('class="done"') == sum(len(line["points"]) for c in curves for line in c["lines"]) - 1
    assert "199x" in text and "200x" not in text  # cut off, never rounded up
    assert not re.search(r'(src|href)="https?:', text)


def test_names_of_lines_do_not_cover_each_other():
    places = page.spread([290.0, 100.0, 101.0, 295.0, 296.0])
    assert places[1] == 100 and places[2] == 100 + page.LABEL  # what has room stays
    ordered = sorted(places)
    assert all(b - a >= page.LABEL for a, b in zip(ordered, ordered[1:], strict=False)) and ordered[-1] <= page.HEIGHT - page.BOTTOM


def test_logs_of_jepsen_tests_are_judged_where_they_lie(tmp_path):
    """A failed cas had compared there, so the second history has no order: the register held what it expected all the time."""
    def log(name: str, *events: str) -> None:
        (tmp_path / name).write_text("".join(f"INFO  jepsen.util - {e}\n" for e in events))

    log("a.log", "0\t:invoke\t:write\t1", "0\t:ok\t:write\t1", "1\t:invoke\t:cas\t[2 3]", "1\t:fail\t:cas\t[2 3]")
    log("b.log", "0\t:invoke\t:write\t1", "0\t:ok\t:write\t1", "1\t:invoke\t:cas\t[1 3]", "1\t:fail\t:cas\t[1 3]")
    log("c.log")
    (row,) = judges.figures("dev", True, f"--recorded={tmp_path}")
    assert row["verdicts"] == {"pass": 1, "fail": 1} and [f["verdict"] for f in row["files"]] == ["pass", "fail"]
    with pytest.raises(OrdealError):
        judges.figures("dev", True, f"--recorded={tmp_path / 'nowhere'}")


def test_each_model_is_measured_and_some_histories_are_written_for_porcupine(tmp_path):
    rows = judges.model_figures("dev", True, tmp_path)
    assert {row["name"] for row in rows} == {"set", "counter", "bank", "unique-ids", "kv", "multi-register", "rw-register", "long-fork"}
    assert all(row["verdicts"] == {"pass": 1} for row in rows)
    assert {row["model"] for row in rows if "files" in row} == {file.stem for file in tmp_path.iterdir()} != set()


def test_a_log_of_any_length():
    (row,) = judges.figures("dev", True, "--log=100000")
    assert row["operations"] == 100_000 and row["verdicts"] == {"pass": 1}


@pytest.mark.parametrize("words", [["sim", "--log", "5"], ["check", "--log", "0"], ["check", "--log", "5", "--versus", "porcupine"]], ids=" ".join)
def test_a_log_is_for_our_checker_alone(words):
    with pytest.raises(OrdealError, match="--log"):
        bench._refuse(bench.parser().parse_args(words))
