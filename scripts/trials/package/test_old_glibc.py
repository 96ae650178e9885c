"""Tests the wheel on the oldest C library that its tag allows, as a user without privileges or namespaces."""

import shutil

import pytest
from systems import OLD_GLIBC, OLDEST, System

from ordeal.package import glibc, home

pytestmark = pytest.mark.skipif(OLDEST != "bookworm", reason="only a wheel that is built on Debian 12 runs on glibc 2.28")
ORDEAL = "ordeal/bin/ordeal"
APP = f"{ORDEAL} run --promise at-least-once --app-steps Produce:kill-before --app"


@pytest.fixture(scope="module")
def system(wheel, tmp_path_factory):
    system = System(tmp_path_factory.mktemp("system"), wheel, OLD_GLIBC)
    system.add_service()
    assert system.run("python3 -c 'import os; print(os.confstr(\"CS_GNU_LIBC_VERSION\"))'") == "glibc 2.28\n"
    system.run_unprivileged(f"python3 -m venv ordeal; ordeal/bin/pip install {system.wheel}")
    yield system
    shutil.rmtree(system.root)


@pytest.mark.ci
def test_every_symbol_is_bound(system):
    script = 'for program in ordeal/lib/python3.15/*/ordeal/_home/bin/ordeal-*; do LD_TRACE_LOADED_OBJECTS=1 "$program"; done'
    output = system.run_unprivileged(script, LD_BIND_NOW="1", LD_WARN="1")  # as `ldd -r` does
    assert output.count(glibc.COMPAT + " =>") == len(home.PROGRAMS) and "undefined" not in output and "not found" not in output, output


@pytest.mark.ci
def test_a_faulty_application_fails_with_its_cause(system):
    output = " ".join(system.run_unprivileged(f"{APP} './service --commit-first'", 1).split())
    assert "the trial runs on loopback" in output and "before the output" in output.partition("Cause: ")[2]


@pytest.mark.ci
def test_an_exception_is_caught(system):
    """The parser of options throws, and unwinding needs a function that the wheel provides itself."""
    assert "--no-such" in system.run_unprivileged("ordeal/lib/*/*/ordeal/_home/bin/ordeal-sim --no-such", 64)


@pytest.mark.long
def test_a_correct_application_passes(system):
    system.run_unprivileged(f"{APP} ./service")


@pytest.mark.long
def test_the_default_trial_passes(system):
    system.run_unprivileged(f"{ORDEAL} run")


@pytest.mark.long
def test_clock_faults_and_a_simulation(system):
    system.run_unprivileged(f"{ORDEAL} run --plan clocks --time 20s")
    assert "clock." in (system.root / "job/runs/latest/summary.md").read_text().partition("Faults that took effect")[2]
    assert "1 passed" in system.run_unprivileged(f"{ORDEAL} sim 7 --small")
