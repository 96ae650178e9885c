"""The manual and the report take what they say of properties from the checker."""

import subprocess

from ordeal.reports.guarantees import areas
from tree import ROOT

from ordeal import paths


def test_the_manual_says_every_property_in_the_checkers_sentence():
    page = (ROOT / "docs" / "properties.md").read_text()
    table = subprocess.check_output([paths.binary("ordeal-check"), "--properties"], text=True)
    assert "lost-write" in table and table in page


def test_a_row_stands_in_the_area_that_it_names():
    rows = [
        {"name": "settings", "area": None},
        {"name": "poll-skip"},
        {"name": "unlucky-offset", "area": {"title": "Luck", "says": "none is bad"}},
    ]
    assert [(area.title, area.rows) for area in areas(rows)] == [("Reads", [rows[1]]), ("Luck", [rows[2]]), ("Other", [rows[0]])]
