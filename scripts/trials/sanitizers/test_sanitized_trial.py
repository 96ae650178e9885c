"""Runs a trial whose brokers are built with ASan and UBSan, or with TSan."""

import itertools
import shlex

import pytest
from harness import UNTIL_CHECKED, build, ordeal, told
from sanitizer_reports import ENVIRONMENT, reports_that_count
from user_clusters import PROCESS_FAULTS, one_after_another, write_plan

from ordeal import paths

pytestmark = [pytest.mark.long, pytest.mark.alone, pytest.mark.timeout(3600)]
# LeakSanitizer lists its threads in /proc/PID, but a trial's PID namespace has the machine's /proc.
WITH_ITS_OWN_PROC = """#!/bin/sh
read pid _ </proc/self/stat
[ $pid = $$ ] && exec {broker} "$@"
exec env {variables} unshare --mount-proc {broker} "$@"
"""


def sanitized_trial(preset, tmp_path, faults, variables=""):
    """Returns the finished command, and the reports of each broker. The check of the settings runs without the variables."""
    broker, programs = build(preset, "ordeal-broker") / "bin" / "ordeal-broker", tmp_path / "bin"
    assert f"__{preset}_init".encode() in broker.read_bytes()
    programs.mkdir()
    (programs / broker.name).write_text(WITH_ITS_OWN_PROC.format(broker=shlex.quote(str(broker)), variables=variables))
    (programs / broker.name).chmod(0o755)
    for program in paths.binary(broker.name).parent.iterdir():
        if program.name != broker.name:
            (programs / program.name).symlink_to(program)
    plan = write_plan(tmp_path, one_after_another(faults, hold="4s"))
    done = ordeal(tmp_path, "run", *plan, "--rate", "200", *UNTIL_CHECKED, ORDEAL_BIN=str(programs), **ENVIRONMENT[preset])
    logs = [log.read_text(errors="replace") for log in (tmp_path / "latest").glob("nodes/*/broker.log")]
    assert len(logs) == 3, told(done)
    return done, [reports_that_count(log) for log in logs]


@pytest.mark.parametrize("preset", ["asan", "tsan"])
def test_brokers_survive_faults_without_a_report(preset, tmp_path):
    done, reports = sanitized_trial(preset, tmp_path, PROCESS_FAULTS | {"net.partition": {}})
    for report in itertools.chain(*reports):  # a broker that is killed after its report does not fail the trial
        pytest.fail(report[:6000])
    assert done.returncode == 0, told(done)


def test_a_leak_is_reported_by_every_broker(tmp_path):
    """If global variables are not roots, the memory that they hold at the exit has leaked."""
    done, reports = sanitized_trial("asan", tmp_path, {"proc.pause": {}}, "LSAN_OPTIONS=use_globals=0")
    assert done.returncode != 3, f"the trial was aborted, which kills the brokers before they look for leaks: {told(done)}"
    assert all(any("LeakSanitizer: detected memory leaks" in report for report in of_broker) for of_broker in reports), told(done)
