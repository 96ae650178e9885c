"""Tests `./ordeal test` on a small project, with the real CTest, pytest and doctest."""

import datetime
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest
from tree import ROOT

from ordeal import capacity, cli, paths
from ordeal.dev.testing import ctest, jobs, ledger, summary
from ordeal.dev.testing.suites import LONG, Case, Result
from ordeal.terminal import Terminal

DOCTEST_MAIN = next(paths.build_dir().glob("CMakeFiles/*/broker/base/doctest_main.cpp.o"), "")
TIERS = """
def test_default(): pass
@pytest.mark.slow
def test_slow(): pass
@pytest.mark.ci
def test_ci(): pass
@pytest.mark.long
@pytest.mark.parametrize("n", range(2))
def test_long(n): assert n == 0
"""


class Project:
    def __init__(self, root, capsys):
        self.root, self.capsys = root, capsys
        shutil.copy(ROOT / "pytest.ini", root)
        self.write("build/dev/tests.txt", "")
        self.write(summary.ALLOWED_SKIPS, "# a comment\n*::test_listed: no moon\n")
        subprocess.run(["git", "init", "-q"], cwd=root, check=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def tests(self, text, name="tests/test_a.py"):
        self.write(f"scripts/{name}", f"import os, signal, subprocess, time, pytest\n{text}")
        return f"scripts/{name}"

    def run(self, *arguments):
        """Returns the exit code, the outcome or state of each test by name, and the text."""
        code = cli.main(["test", "--json", *arguments])
        out, text = self.capsys.readouterr()
        tests = json.loads(out).get("tests", ()) if out else ()
        return code, {test["id"].partition("::")[2]: test.get("outcome") or test["state"] for test in tests}, text


@pytest.fixture
def project(tmp_path, monkeypatch, capsys):
    for name, value in {"ORDEAL_BIN": tmp_path, "PYTHONPATH": ROOT / "scripts", "CI": "", "ORDEAL_DRAFT": "1"}.items():
        monkeypatch.setenv(name, str(value))
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    monkeypatch.setattr(paths, "BUILD", tmp_path / "build")
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "build"))
    monkeypatch.setattr(capacity, "cpus", lambda: 1)
    monkeypatch.chdir(tmp_path)
    return Project(tmp_path, capsys)


def test_every_kind_of_failure_is_named_and_none_is_retried(project):
    project.tests("""
@pytest.fixture
def broken():
    yield
    raise OSError("in the teardown")
def test_fails():
    open("attempts", "a").write("x")
    assert 1 == 2
def test_teardown(broken): pass
@pytest.mark.timeout(0.2)
def test_hangs(): time.sleep(999)
def test_passes(): pass
def test_exits(): os._exit(0)
def test_never_starts(): pass
""")
    code, outcomes, text = project.run("--junit", "junit.xml")
    assert code == 1 and list(outcomes.values()) == ["failed", "failed", "failed", "passed", "failed", "skipped"]
    assert all(part in text for part in ("assert 1 == 2", "in the teardown", "Timeout", "failed: scripts/tests/test_a.py::test_hangs"))
    assert text.endswith("\n1 passed, 4 failed\n") and Path("attempts").read_text() == "x"
    assert len(ElementTree.parse("junit.xml").findall(".//failure")) == 4


def test_doctest_cases_are_reported_singly_and_a_hang_is_named(project):
    source = """#include <doctest/doctest.h>
#include <unistd.h>
TEST_CASE("passes, with; [odd] \\\\ signs" * doctest::timeout(5)) { CHECK(true); }
TEST_CASE("fails" * doctest::timeout(5)) { CHECK(1 == 2); }
TEST_CASE("is skipped" * doctest::skip() * doctest::timeout(5)) {}
TEST_CASE("is long" * doctest::test_suite("long")) { CHECK(false); }
TEST_CASE("hangs" * doctest::timeout(5)) { pause(); }
"""
    project.write("broker/a_test.cpp", source)
    project.write("build/dev/tests.txt", "a_test broker/a_test.cpp\n")
    subprocess.run(["g++", "broker/a_test.cpp", DOCTEST_MAIN, "-o", "build/dev/a_test"], check=True)
    code, outcomes, text = project.run()
    assert outcomes == {"passes, with; [odd] \\ signs": "passed", "fails": "failed", "is skipped": "skipped", "hangs": "failed"}
    assert code == 1 and "CHECK( 1 == 2 )" in text and "was running when its process timed out after 5 s" in text


def test_an_error_after_the_last_test_fails(project):
    project.tests("import atexit\ndef test_a(): atexit.register(os._exit, 99)")
    assert project.run()[:2] == (1, {"test_a": "failed"})


@pytest.mark.parametrize("text", ["import no_such_module", "pytest.importorskip('no_such_module')"])
def test_a_file_that_cannot_be_loaded_fails_the_run(project, text):
    project.tests(text)
    project.tests("def test_b(): pass", "tests/test_b.py")
    code, _, text = project.run()
    assert code == 3 and "test_a.py" in text


def test_skips_are_named_and_only_listed_ones_pass_in_ci(project, monkeypatch):
    project.tests("def test_listed(): pytest.skip('no moon')\ndef test_other(): pytest.skip('no moon')")
    code, _, text = project.run()
    assert code == 0 and "skipped: scripts/tests/test_a.py::test_other: no moon" in text
    monkeypatch.setenv("CI", "true")
    assert project.run()[:2] == (1, {"test_listed": "skipped", "test_other": "failed"})


def test_light_tests_overlap_and_a_test_that_runs_alone_does_not(project):
    meet = "@pytest.mark.cpus(0.2)\ndef test_{0}():\n    os.mkdir('{0}')\n    while not os.path.exists('{1}'): time.sleep(0.01)\n"
    project.tests(meet.format("a", "b"))
    project.tests(meet.format("b", "a"), "tests/test_b.py")
    siblings = "subprocess.check_output(['pgrep', '-P', str(os.getppid())]).split()"
    project.tests(f"@pytest.mark.alone\n@pytest.mark.cpus(0.1)\ndef test_c(): assert len({siblings}) == 1", "tests/test_c.py")
    assert project.run()[:2] == (0, dict.fromkeys(("test_a", "test_b", "test_c"), "passed"))


def test_tiers_and_shards_lose_no_test(project):
    project.tests(TIERS)
    only_long = project.tests("@pytest.mark.long\ndef test_b(): pass", "tests/test_b.py")

    def listed(*arguments):
        return list(project.run("--list", *arguments)[1])

    assert listed("--quick") == ["test_default"]
    assert listed("--ci") == ["test_default", "test_slow", "test_ci"]
    assert listed(only_long) == ["test_b"]
    assert sorted(listed("--long", "--shard", "1/2") + listed("--long", "--shard", "2/2")) == ["test_b", "test_long[0]", "test_long[1]"]


@pytest.mark.parametrize(("outer", "inner", "in_ci"), [("ci", "long", "test_a[0]"), ("long", "ci", "test_a[1]")])
def test_the_tier_of_a_parameter_overrides_that_of_its_test(project, outer, inner, in_ci):
    cases = f"[0, pytest.param(1, marks=pytest.mark.{inner})]"
    project.tests(f"@pytest.mark.{outer}\n@pytest.mark.parametrize('n', {cases})\ndef test_a(n): pass")
    assert list(project.run("--list", "--ci")[1]) == [in_ci]


def test_long_tests_are_recorded_and_resumed(project):
    file = project.tests(TIERS)
    project.write(ledger.FILE, "removed.py::test\tpassed\t2026-01-01T00:00Z\t1\t0\n")
    assert project.run("--long", "--budget", "1h")[:2] == (1, {"test_long[0]": "passed", "test_long[1]": "failed"})
    assert "removed" not in Path(ledger.FILE).read_text()
    assert project.run("--long", "--stale", "--list")[1] == {"test_long[1]": "failed"}
    results = []
    ctest.run(jobs.group([Case(f"{file}::test_default")]), Terminal(), results.extend, deadline=1)
    assert not results, "no job starts after the deadline"


def test_long_tests_are_ordered_by_failure_change_and_age(project, monkeypatch):
    names = ("fresh", "old", "older", "never", "lint", "failed")
    cases = {name: Case(project.tests("", f"tests/test_{name}.py") + f"::{name}", LONG) for name in names}
    past, today = ledger.Ledger(cases.values()), ledger._now()
    for name, days in {"older": 30, "old": 15, "fresh": 13, "lint": 0, "failed": 0}.items():
        monkeypatch.setattr(ledger, "_now", lambda days=days: today - datetime.timedelta(days))
        past.record([Result(cases[name], "failed" if name == "failed" else "passed", 100)])
    past.record([Result(cases["failed"], "skipped")])
    project.write("scripts/ordeal/lint/new.py", "")
    past = ledger.Ledger(cases.values())
    queue = past.ordered(jobs.group(cases.values()))
    assert [job.cases[0].name for job in queue] == list(reversed(names))
    assert [past.state(job.cases[0]) for job in queue] == ["failed", "changed", "never run", "old", "old", "fresh"]
    assert [past.fitting(queue, budget_s) for budget_s in (1, 150, 9999)] == [1, 2, 6]


def test_the_list_of_long_tests_has_their_expected_time(project, monkeypatch):
    """The light jobs all run beside the heavy one, two at a time. The test that runs alone has no recorded duration."""
    monkeypatch.setattr(capacity, "cpus", lambda: 2)
    marked = "@pytest.mark.long\n@pytest.mark.cpus({})\n@pytest.mark.parametrize('n', range({}))\ndef test_a(n): pass"
    light, heavy = project.tests(marked.format(0.5, 3)), project.tests(marked.format(1.5, 1), "trials/kafka/test_b.py")
    project.tests("@pytest.mark.long\ndef test_c(): pass", "trials/kafka/test_c.py")
    durations = {f"{light}::test_a[{n}]": 100 for n in range(3)} | {f"{heavy}::test_a[0]": 250}
    project.write(ledger.FILE, "".join(f"{name}\tpassed\t2026-01-01T00:00Z\t{took}\t0\n" for name, took in durations.items()))
    assert "5 tests: about 5 min 10 s on 2 CPUs, or 10 min 10 s one after another; this assumes 60 s" in project.run("--long", "--list")[2]


def test_concatenated_ledgers_merge_and_a_corrupt_line_is_named(project):
    case = Case(project.tests(TIERS) + "::test_long[0]")
    rows = [f"{case.id}\t{outcome}\t2026-01-0{day}T00:00Z\t1\t0" for outcome, day in (("failed", 2), ("passed", 1))]
    project.write(ledger.FILE, "\ufeff" + "".join(f"{ledger.HEADER}\r\n{row}\r\n" for row in rows))
    assert ledger.Ledger([case]).state(case) == "failed"
    project.write(ledger.FILE, f"{rows[0]}\n<<<<<<< HEAD\n")
    code, _, text = project.run("--long")
    assert code == 3 and f"{ledger.FILE}:2" in text


@pytest.mark.parametrize("arguments", ["--budget 1m", "--stale", "--long --budget soon", "--long --budget 0", "--shard 3/2", "kafka"])
def test_bad_usage(project, arguments):
    assert project.run(*arguments.split())[0] == 64


def test_the_table_of_optimization_levels_names_existing_files():
    files = subprocess.check_output(["git", "ls-files"], cwd=ROOT, text=True).split(os.linesep)
    lists = re.search(r"set\(ORDEAL_SOURCES_.*?\n\n", (ROOT / "cmake" / "Optimization.cmake").read_text(), re.DOTALL)[0]
    patterns = [rf"{pattern}\.cpp$" for pattern in re.findall('"(.+?)"', lists)]
    assert not [pattern for pattern in patterns if not any(map(re.compile(pattern).match, files))]
