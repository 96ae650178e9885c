"""Each guarantee that a stored trial or a simulated run reports as upheld fails once a violation is planted in it."""

import shutil
from pathlib import Path

import planted
import pytest
from harness import ordeal, told


def test_planted_violations_fail_a_stored_trial_with_librdkafka(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[1] / "released-7ce1db7" / "real.tar.xz", tmp_path)
    assert planted.CHECKED["full"] <= planted.detected_in(tmp_path / "run", "--plants", "1")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("options", "expected"),
    [
        (
            ("1", "--workload", "txn", "--plain", "--time", "8s"),
            planted.CHECKED["txn"] | {"zombie-write", "aborted-read", "aborted-transaction-read"},
        ),
        (
            ("3", "--workload", "share", "--plain", "--time", "12s"),
            planted.CHECKED["share"] | {"delivery-limit", "lock-not-returned", "forgotten-record"},
        ),
        (("1", "--scenario", str(Path(__file__).with_name("share_backlog.yaml"))), {"starved-partition"}),
        (("1", "--scenario", "grp.accept_old_generation_commit"), {"double-ownership", "fenced-commit"}),
        (("1", "--workload", "log", "--plain", "--time", "8s", "--plan", "moves"), {"unsafe-move"}),
    ],
)
def test_planted_violations_fail_a_simulated_run(tmp_path, options, expected):
    done = ordeal(tmp_path, "sim", *options, "--keep", "--out", str(tmp_path / "kept"))
    assert done.returncode == 0, told(done)
    [history] = (tmp_path / "kept").glob("*/history")
    assert expected <= planted.detected_in(history.parent)
