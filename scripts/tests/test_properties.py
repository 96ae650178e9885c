"""The report groups properties by the areas that the checker gives them."""

from ordeal.reports.guarantees import areas


def test_a_row_is_listed_in_the_area_that_it_names():
    rows = [
        {"name": "settings", "area": None},
        {"name": "poll-skip"},
        {"name": "unlucky-offset", "area": {"title": "Luck", "says": "none is bad"}},
    ]
    assert [(area.title, area.rows) for area in areas(rows)] == [("Reads", [rows[1]]), ("Luck", [rows[2]]), ("Other", [rows[0]])]
