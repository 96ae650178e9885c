"""Runs a trial whose brokers are built with ASan and UBSan, or with TSan."""

import itertools
import shlex

import pytest
from harness import UNTIL_CHECKED, build, ordeal, told
from sanitizer_reports import is_within_rocksdb, reports_in
from user_clusters import PROCESS_FAULTS, one_after_another, write_plan

from ordeal import paths

# LeakSanitizer lists its threads in /proc/PID, but a trial's PID namespace has the machine's /proc.
WITH_ITS_OWN_PROC = """#!/bin/sh
read pid _ </proc/self/stat
[ $pid = $$ ] && exec {broker} "$@"
exec unshare --mount-proc {broker} "$@"
"""


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("preset", ["asan", "tsan"])
def test_brokers_survive_faults_without_a_report(preset, tmp_path):
    broker, programs = build(preset, "ordeal-broker") / "bin" / "ordeal-broker", tmp_path / "bin"
    assert f"__{preset}_init".encode() in broker.read_bytes()
    programs.mkdir()
    (programs / broker.name).write_text(WITH_ITS_OWN_PROC.format(broker=shlex.quote(str(broker))))
    (programs / broker.name).chmod(0o755)
    for program in paths.binary(broker.name).parent.iterdir():
        if program.name != broker.name:
            (programs / program.name).symlink_to(program)
    plan = write_plan(tmp_path, one_after_another(PROCESS_FAULTS | {"net.partition": {}}, hold="4s"))
    # After a report within RocksDB, TSan's exit code would fail a restart. TSan reads the options of UBSan last.
    options = {"UBSAN_OPTIONS": "exitcode=0"} if preset == "tsan" else {}
    done = ordeal(tmp_path, "run", *plan, "--rate", "200", *UNTIL_CHECKED, ORDEAL_BIN=str(programs), **options)
    logs = [log.read_text(errors="replace") for log in (tmp_path / "latest").glob("nodes/*/broker.log")]
    for log in logs:  # a broker that is killed after its report does not fail the trial
        for report in itertools.filterfalse(is_within_rocksdb, reports_in(log)):
            pytest.fail(report[:6000])
    assert done.returncode == 0 and len(logs) == 3, told(done)
