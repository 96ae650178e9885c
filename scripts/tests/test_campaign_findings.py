"""The exit code of a campaign and its junit.xml always agree."""

from xml.etree import ElementTree

import pytest

from ordeal.campaign import findings
from ordeal.terminal import Terminal


@pytest.mark.parametrize(
    ("codes", "unmet", "expected"),
    [
        ([], "", 2),
        ([0], "", 0),
        ([0], "why", 2),
        ([1], "why", 1),
        ([2] + [0] * 49, "", 0),
        ([2] + [0] * 48, "", 2),
        ([2, 3] + [0] * 99, "", 3),
    ],
)
def test_the_report_is_green_only_for_a_pass(codes, unmet, expected, tmp_path):
    rows = [{"seed": seed, "exit": code} for seed, code in enumerate(codes)]
    assert findings.conclude(rows, "run", tmp_path, Terminal(), unmet, inconclusive_max=0.02)["exit"] == expected
    tags = {element.tag for element in ElementTree.parse(tmp_path / "junit.xml").iter()}
    assert ("failure" in tags, bool(tags & {"failure", "error"})) == (expected == 1, expected != 0)
