"""Runs a trial whose brokers are built with ASan and UBSan, or with TSan."""

import re

import pytest
from harness import UNTIL_CHECKED, build, ordeal, told
from user_clusters import PROCESS_FAULTS, one_after_another, write_plan

from ordeal import paths

REPORT = re.compile(r"(WARNING|ERROR|FATAL): \w+Sanitizer|runtime error:")


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("preset", ["asan", "tsan"])
def test_brokers_survive_faults_without_a_report(preset, tmp_path):
    broker, programs = build(preset, "ordeal-broker") / "bin" / "ordeal-broker", tmp_path / "bin"
    assert f"__{preset}_init".encode() in broker.read_bytes()
    programs.mkdir()
    for program in paths.binary(broker.name).parent.iterdir():
        (programs / program.name).symlink_to(broker if program.name == broker.name else program)
    plan = write_plan(tmp_path, one_after_another(PROCESS_FAULTS | {"net.partition": {}}, hold="4s"))
    done = ordeal(tmp_path, "run", *plan, "--rate", "200", *UNTIL_CHECKED, ORDEAL_BIN=str(programs))
    logs = [log.read_text(errors="replace") for log in (tmp_path / "latest").glob("nodes/*/broker.log")]
    for log in logs:  # a broker that is killed after its report does not fail the trial
        if report := REPORT.search(log):
            pytest.fail(log[report.start() :][:6000])
    assert done.returncode == 0 and len(logs) == 3, told(done)
