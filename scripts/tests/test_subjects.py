"""Tests which changes make a long test stale."""

import re
import subprocess

import pytest
from tree import ROOT

from ordeal import checkout, paths
from ordeal.dev.testing import selection
from ordeal.dev.testing.subjects import Subjects

TRIALS = "scripts/trials/"
# Sources that no long test is about, with the reason. A new entry needs one too.
WITHOUT_LONG_TESTS = {
    "scripts/ordeal/__main__.py": "every command runs it",
    "scripts/ordeal/reports.py": "it only makes reports/ importable",
    "scripts/ordeal/fixtures.py": "pytest loads it as a plugin",
}


@pytest.fixture(scope="module")
def subjects():
    found = Subjects()
    is_long = re.compile(r'mark\.long|test_suite\("long"\)').search
    tests = [file for file in checkout.files() if re.search(r"/test_\w+\.py$|_test\.cpp$|nemesis_tests/.*\.py$", file)]
    return {test: found.prefixes_of(test) for test in tests if is_long((ROOT / test).read_text())}


@pytest.mark.parametrize(
    ("test", "included", "excluded"),
    [
        ("real/test_hunt_on_brokers.py", "scripts/ordeal/hunt/ scripts/ordeal/situations/", "scripts/ordeal/bench/ checker/cycles/"),
        ("kafka/test_kafka_rediscovery.py", "scripts/ordeal/hunt/ scripts/ordeal/targets/kafka/", "broker/replica/"),
        ("real/test_pipelines.py", "workloads/eos/ workloads/adapter/java/", "scripts/ordeal/hunt/ scripts/ordeal/app/"),
        ("real/test_app_trials.py", "scripts/ordeal/app/ docs/examples/app/", "scripts/ordeal/targets/ssh/"),
        ("real/test_ssh_target.py", "scripts/ordeal/targets/ssh/ scripts/ordeal/targets/disturbed/", "scripts/ordeal/conform/"),
        ("compose/test_compose_shapes.py", "scripts/ordeal/targets/docker/ scripts/trials/compose/shapes/", "simulator/search/"),
        ("tools/test_tools.py", "broker/server/ broker/coord/", "checker/cycles/ scripts/ordeal/hunt/"),
        ("sim/test_new_seeds.py", "simulator/trial/ broker/replica/ checker/verdict/", "faults/real/"),
        ("sanitizers/test_sanitized_units.py", "broker/ checker/linear/ faults/real/ workloads/ cmake/", "scripts/ordeal/hunt/"),
    ],
)
def test_a_subject_has_the_code_under_test_and_not_all_that_runs(subjects, test, included, excluded):
    def counted(directories):
        return {file: file.startswith(subjects[TRIALS + test]) for file in checkout.files() if file.startswith(tuple(directories.split()))}

    assert set(counted(included).values()) == {True} and set(counted(excluded).values()) == {False}


def test_every_source_is_the_subject_of_a_long_test(subjects):
    prefixes = tuple({prefix for subject in subjects.values() for prefix in subject})
    sources = [file for file in checkout.files() if file.endswith((".py", ".cpp", ".h", ".java", ".js", ".proto"))]
    product = [file for file in sources if not file.startswith(("docs/", "scripts/tests/", TRIALS)) and not file.endswith("/__init__.py")]
    assert {file for file in product if not file.startswith(prefixes)} == set(WITHOUT_LONG_TESTS)


def test_a_directory_selects_the_tests_of_the_files_in_it():
    chosen = selection.choose(["scripts/ordeal/monitoring"], "", by_subject=True).files
    assert f"{TRIALS}real/test_trials.py" in chosen and f"{TRIALS}tools/test_dump_log.py" not in chosen


def test_a_subject_follows_only_what_the_test_uses_and_ends_in_the_core(tmp_path, monkeypatch):
    counted = {
        "scripts/trials/a/test_x.py": "import helper\ndef test_x(fixture): helper.used('run', ROOT / 'docs' / 'page.md')",
        "scripts/trials/helper.py": "def used(): return COMMAND\nCOMMAND = 'one'\ndef unused(): return 'two'",
        "scripts/trials/conftest.py": "def fixture(): return 'calm'\ndef other(): return 'wild'",
        "docs/page.md": "",
        "faults/plan/plans/calm.yaml": "",
        "scripts/ordeal/commands/one.py": "from ordeal.own import first",
        "scripts/ordeal/own/first.py": "def f():\n    from ordeal.core.near import g\nPROGRAM = 'tool'",
        "scripts/ordeal/own/data.json": "",
        "scripts/ordeal/core/near.py": "import ordeal.far\nfrom . import beside",
        "scripts/ordeal/core/beside.py": "syntax error",
        "x/tool/CMakeLists.txt": "ordeal_program(tool main.cpp)",
        "x/tool/main.cpp": '#include "x/library/a.h"',
        "x/library/a.h": "",
        "x/library/a.cpp": '#include "x/base/b.h"',
        "x/library/a_test.cpp": '#include "x/mocks/c.h"',
        "x/base/b.h": "",
    }
    others = {
        "scripts/ordeal/commands/run.py": "from ordeal.core import near, unused",
        "scripts/ordeal/commands/two.py": "",
        "scripts/ordeal/core/unused.py": "",
        "scripts/ordeal/far.py": "",
        "faults/plan/plans/wild.yaml": "",
        "docs/other.md": "",
        "x/mocks/c.h": "",
    }
    for name, text in (counted | others).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    subject = Subjects().prefixes_of("scripts/trials/a/test_x.py")
    assert {file for file in checkout.files() if file.startswith(subject)} == set(counted)
