"""Tests which tests `./ordeal test PATH` selects."""

import subprocess
import sys

import pytest
from tree import ROOT

from ordeal.dev.testing import selection

TABLE = """broker/log/ordeal_log_test broker/log/append_test.cpp
broker/log/ordeal_log_test broker/log/recovery_test.cpp
checker/ordeal_checker_test checker/check_test.cpp
checker/ordeal_checker_test checker/properties/checks/check_polls_test.cpp
faults/plan/ordeal_plan_test faults/plan/parse_test.cpp
"""
LOG = {"broker/log/append_test.cpp", "broker/log/recovery_test.cpp"}


@pytest.mark.parametrize(
    ("name", "cases"),
    [
        ("broker/log/segment.cpp", LOG),  # the tests in the same directory
        ("broker/log", LOG),
        ("broker/log/recovery_test.cpp", {"broker/log/recovery_test.cpp"}),  # a test selects itself
        ("checker/properties/checks/check_polls.cpp", {"checker/properties/checks/check_polls_test.cpp"}),
        ("checker/deeper/trial.cpp", {"checker/check_test.cpp"}),  # the tests in a parent directory
        ("faults/plan/plans/mixed.yaml", {"faults/plan/parse_test.cpp"}),  # data files select tests too
    ],
)
def test_cases_come_from_the_same_or_a_parent_directory(name, cases):
    chosen = selection.choose([name], TABLE)
    assert set().union(*chosen.cases.values()) == cases
    assert not chosen.files and not chosen.alone


@pytest.mark.parametrize(
    ("name", "file"),
    [
        ("scripts/ordeal/validation/truth.py", "scripts/tests/test_truth.py"),
        ("scripts/tests/test_cli.py", "scripts/tests/test_cli.py"),
        ("workloads/adapter/python/adapter.py", "scripts/trials/clients/test_adapters.py"),
        ("checker/command/trial.cpp", "scripts/tests/test_check_operations.py"),
        ("faults/real/nemesis_tests/cuts.py", "faults/real/nemesis_tests/cuts.py"),
    ],
)
def test_python_is_tested_where_its_tests_are(name, file):
    assert selection.choose([name], TABLE).files == {file}


def test_only_what_the_tests_need_is_built():
    assert selection.choose(["broker/log/append.cpp"], TABLE).targets() == ("broker/log/ordeal_log_test",)
    assert selection.choose(["scripts/ordeal/validation/truth.py"], TABLE).targets() == ("ordeal-nemesis",)
    assert selection.choose(["scripts/tests/test_effective.py"], TABLE).targets() == ()
    assert "ordeal-broker" in selection.choose(["workloads/adapter/python/adapter.py"], TABLE).targets()


def test_every_cpp_file_has_tests():
    files = [
        str(p.relative_to(ROOT))
        for top in ("broker", "checker", "faults", "simulator", "testbroker", "workloads")
        for p in (ROOT / top).rglob("*.cpp")
    ]
    assert not selection.choose(files, "".join(f"program {name}\n" for name in files if name.endswith("_test.cpp"))).alone


def test_a_path_without_tests_is_reported():
    assert selection.choose(["LICENSE", "README.md"], TABLE).alone == ["LICENSE"]


@pytest.mark.parametrize("argument", ["no-such-suite", "no/such/file.cpp", "/"])
def test_a_path_outside_the_project_is_bad_usage(argument):
    done = subprocess.run(
        [sys.executable, "-m", "ordeal", "test", argument],
        capture_output=True,
        text=True,
        cwd=ROOT,
        env={"PYTHONPATH": f"{ROOT / 'scripts'}:{ROOT}", "PATH": "/usr/bin:/bin"},
    )
    assert done.returncode == 64
    assert argument in done.stderr
