"""The report's files, rendered from made-up runs: right words, safe text, valid JUnit, nothing from the network."""

import json
import re
from html.parser import HTMLParser
from xml.etree import ElementTree

import pytest
from ordeal.reports.samples import make

from ordeal.reports import model, render, violations

KINDS = ("pass", "fail", "unknown")
VOID = {"meta", "link", "br", "hr", "input", "img"}


class Outline(HTMLParser):
    """Counts elements, checks that they nest, and collects what would be fetched."""

    def __init__(self):
        super().__init__()
        self.open, self.ids, self.fetched, self.links = [], set(), [], []

    def handle_starttag(self, tag, attributes):
        attributes = dict(attributes)
        if attributes.get("id"):
            assert attributes["id"] not in self.ids, f"id {attributes['id']} twice"
            self.ids.add(attributes["id"])
        for name in ("src", "href"):
            value = attributes.get(name) or ""
            (self.links if value.startswith("#") else self.fetched).append(value) if value else None
        if tag not in VOID:
            self.open.append(tag)

    def handle_startendtag(self, tag, attributes):
        pass

    def handle_endtag(self, tag):
        assert self.open and self.open.pop() == tag, f"</{tag}> closes something else"


@pytest.fixture(params=KINDS)
def run(request, tmp_path):
    folder = make.write(request.param, tmp_path / request.param)
    render.render(folder)
    return request.param, folder


def test_the_page_nests_and_fetches_nothing(run):
    _, folder = run
    page = (folder / "report.html").read_text()
    outline = Outline()
    outline.feed(page)
    assert not outline.open
    assert [f for f in outline.fetched if f != "data:,"] == []
    assert {link[1:] for link in outline.links} <= outline.ids
    assert not re.search(r"""(?:src|href)=["']https?:|@import|url\(["']?http""", page)


def test_the_page_names_the_verdict_and_every_guarantee(run):
    kind, folder = run
    page, verdict = (folder / "report.html").read_text(), json.loads((folder / "verdict.json").read_text())
    assert f"<title>{model.VERDICT_WORDS[kind]}" in page
    for row in verdict["properties"]:
        assert row["name"] in page
    for violation in verdict["violations"]:
        assert model.sentence_case(violation["title"]) in page
    assert page.count('class="spacetime"') == len(verdict["violations"])


def test_junit_has_a_case_a_property_and_no_green_unknown(run):
    kind, folder = run
    suite = ElementTree.parse(folder / "junit.xml").getroot().find("testsuite")
    verdict = json.loads((folder / "verdict.json").read_text())
    assert int(suite.get("tests")) == len(verdict["properties"]) + 1 == len(suite.findall("testcase"))
    assert int(suite.get("failures")) == len(suite.findall("testcase/failure")) == (3 if kind == "fail" else 0)
    assert int(suite.get("errors")) == len(suite.findall("testcase/error")) == (3 if kind == "unknown" else 0)
    if kind == "fail":
        assert "n2 was killed" in suite.find("testcase[@name='lost-write']/failure").text


def test_the_summary_fits_a_comment(run):
    kind, folder = run
    text = (folder / "summary.md").read_text()
    assert model.VERDICT_WORDS[kind] in text.splitlines()[0]
    assert len(text) < 8000 and "./ordeal run --seed 7" in text
    assert text.count("\n> ") <= 15


def test_text_from_a_run_cannot_become_markup(tmp_path):
    folder = make.write("fail", tmp_path)
    verdict = json.loads((folder / "verdict.json").read_text())
    evil = "</script><script>alert(1)</script>"
    verdict["sentence"] = verdict["violations"][0]["title"] = verdict["violations"][0]["story"][0] = evil
    verdict["violations"][0]["operations"][0]["process"] = evil
    (folder / "verdict.json").write_text(json.dumps(verdict))
    render.render(folder)
    assert "<script>alert" not in (folder / "report.html").read_text()
    ElementTree.parse(folder / "junit.xml")


def test_a_run_that_ended_early_still_renders(tmp_path):
    """Only a verdict: no aggregates, no trial, no faults."""
    folder = make.write("unknown", tmp_path)
    for name in ("aggregates.json", "trial.json", "faults.jsonl"):
        (folder / name).unlink()
    render.render(folder)
    assert "UNKNOWN" in (folder / "report.html").read_text()


def test_broken_promises_come_before_what_is_allowed(tmp_path):
    folder = make.write("fail", tmp_path)
    verdict = json.loads((folder / "verdict.json").read_text())
    verdict["violations"][0]["status"] = "allowed"
    (folder / "verdict.json").write_text(json.dumps(verdict))
    run = model.load(folder)
    assert [v["property"] for v in run.violations] == ["duplicate", "lost-write"]
    first = {p["name"]: p["first_violation"] for p in run.properties if p["first_violation"] is not None}
    assert first == {"duplicate": 0, "lost-write": 1}


@pytest.mark.parametrize(("targets", "nodes"), [("n2", [2]), (["n1", "n3"], [1, 3]), ({"targets": ["n2"], "epoch": 5}, [2]),
                                               ("leader n2 and n1", [2, 1]), (["c1"], []), (None, [])])
def test_nodes_are_found_in_every_form_of_target(targets, nodes):
    assert model.nodes_of(targets) == nodes


def test_a_simulated_world_has_its_messages_on_the_page(tmp_path):
    from ordeal.reports.samples import world

    from ordeal.reports import messages

    folder = world.write(tmp_path)
    page = render.render(folder).read_text()
    assert 'id="message-lanes"' in page and "Show the messages" in page
    found = messages.diagram(model.load(folder))
    assert found["lanes"] == ["c1", "c2", "n1", "n2", "n3"]
    assert {"Fetch", "Produce", "BrokerHeartbeat"} == set(found["apis"]) and "t/0" in found["partitions"]
    assert len(found["messages"]) > 3000 and found["messages"] == sorted(found["messages"], key=lambda m: m[0])
    lost = [m for m in found["messages"] if m[1] < 0]
    assert lost and all(m[8] for m in lost)
    assert [0, "down"] in [[band[0] - 3, band[3]] for band in found["bands"]], "n2 was killed"
    assert any(m[2] == "lead" and "epoch 5" in m[3] for m in found["marks"]) and any(m[2] == "raft" for m in found["marks"])


def test_fetches_that_bring_nothing_new_are_set_apart(tmp_path):
    from ordeal.reports.samples import world

    from ordeal.reports import messages

    folder = world.write(tmp_path)
    exchange = [("fetch t/0 from 5", "fetched t/0 5..6 of epoch 1, hw 5"), ("fetch t/0 from 7", "fetched t/0 nothing new, hw 7"), ("fetch t/0 from 7", "fetched t/0 nothing new, hw 7"),
                ("fetch t/0 from 7", "fetched t/0 nothing new, hw 7"), ("fetch t/0 from 7", "fetched t/0 nothing new, hw 8")]
    rows = [{"t": 10 + 2 * i + reply, "a": 20 + 2 * i, "from": ("n1", "n2")[reply], "to": ("n2", "n1")[reply], "api": "Fetch", "reply": bool(reply), "c": 3, "id": i, "p": ["t/0"], "say": said[reply]}
            for i, said in enumerate(exchange) for reply in (0, 1)]
    (folder / "messages.jsonl").write_text("".join(json.dumps(r) + "\n" for r in rows))
    found = messages.diagram(model.load(folder))
    idle = [found["apis"][m[4]] == "Fetch (idle)" for m in found["messages"]]
    assert idle == [False] * 4 + [True] * 4 + [False] * 2, "the first and a new high watermark are news"


@pytest.mark.parametrize(("violation", "partition"), [({"operations": [{"topic": "t", "partition": 3}, {"topic": "u", "partition": 0}, {"topic": "t", "partition": 3}]}, "t/3"),
                                                      ({"title": "my-topic-7: leader 3 ends at 4117", "operations": []}, "my-topic/7"),
                                                      ({"title": "term 6 has two leaders", "operations": [{"topic": None, "partition": None}]}, None)])
def test_a_violation_names_its_partition(violation, partition):
    from ordeal.reports import messages

    assert messages._partition_of(violation) == partition


def test_a_page_takes_only_the_messages_nearest_to_the_violation(tmp_path, monkeypatch):
    from ordeal.reports.samples import world

    from ordeal.reports import messages

    folder = world.write(tmp_path)
    monkeypatch.setattr(messages, "MOST", 500)
    found = messages.diagram(model.load(folder))
    assert len(found["messages"]) == 500
    [focus] = [f for f in found["focus"] if f[0] == 0]
    assert found["messages"][0][0] < focus[2] < found["messages"][-1][0]


def test_a_torn_or_missing_message_file_is_no_obstacle(tmp_path):
    from ordeal.reports.samples import world

    from ordeal.reports import messages

    folder = world.write(tmp_path)
    path = folder / "messages.jsonl"
    path.write_text("\n".join(path.read_text().splitlines()[:40]) + '\n{"t": 12')
    assert len(messages.diagram(model.load(folder))["messages"]) == 40
    path.unlink()
    assert messages.diagram(model.load(folder)) is None
    assert 'id="message-lanes"' not in render.render(folder).read_text()


def test_a_broken_invariant_is_told_in_words_with_what_happened_before(tmp_path):
    from ordeal.reports.samples import world

    folder = world.write(tmp_path)
    verdict = json.loads((folder / "verdict.json").read_text())
    moment = make.at(24.25)
    verdict["properties"].insert(0, {"name": "LeaderCompleteness", "title": "invariant of the simulated cluster", "promised": "promised", "status": "violated",
                                     "count": 1, "why": "t-0: leader 3 ends at 4117", "first_violation": 0})
    verdict["violations"].insert(0, {"property": "LeaderCompleteness", "status": "violated", "title": "t-0: leader 3 ends at 4117", "story": [], "operations": [],
                                     "records": [], "faults": [], "trace": [], "from_ns": moment, "to_ns": moment})
    (folder / "verdict.json").write_text(json.dumps(verdict))
    run = model.load(folder)
    assert run.properties[0]["title"] == "the leader has all committed records"
    told = run.violations[0]
    assert told["story"][0] == "The invariant requires that the leader has all committed records."
    assert {"f3", "f4"} <= set(told["faults"]) and all(e["t"] <= moment and e["k"] != "partition.hw" for e in told["trace"]) and told["trace"]
    page = render.render(folder).read_text()
    assert "The leader has all committed records" in page and "<h3>t-0: leader 3 ends at 4117</h3>" in page
    assert model.load(make.write("fail", tmp_path / "real")).violations[0]["property"] == "lost-write", "real trials are left alone"


def test_every_invariant_of_the_simulator_has_words():
    from ordeal.reports.invariants import TITLES

    root = render.HERE.parent
    sources = [p for folder in ("invariants", "trial") for p in (root / "simulator" / folder).glob("*.cpp") if not p.name.endswith("_test.cpp")]
    reported = {name for p in sources for name in re.findall(r'(?:report|violate)\w*\(\s*"([A-Z][A-Za-z]+)"', p.read_text())}
    asserted = (re.findall(r'ORDEAL_INVARIANT\(\s*"(\w+)"', p.read_text()) for p in (root / "broker").rglob("*.cpp"))
    reported.update(*asserted)
    assert len(reported) > 10 and reported <= TITLES.keys(), reported - TITLES.keys()


def test_appends_of_nothing_are_set_apart_from_those_that_carry_records(tmp_path):
    from ordeal.reports.samples import world

    from ordeal.reports import messages

    folder = world.write(tmp_path)
    rows = [{"t": 10 + i, "a": 20 + i, "from": ("n1", "n2")[i % 2], "to": ("n2", "n1")[i % 2], "api": "raft_append", "reply": i % 2 == 1, "c": 3 + i % 2, "id": 0, "bytes": 52 + 60 * (i == 2)}
            for i in range(6)]
    (folder / "messages.jsonl").write_text("".join(json.dumps(r) + "\n" for r in rows))
    found = messages.diagram(model.load(folder))
    assert [found["apis"][m[4]] for m in found["messages"]] == ["raft_append (idle)"] * 2 + ["raft_append"] * 2 + ["raft_append (idle)"] * 2


def test_foreign_text_does_nothing_in_junit_and_summary(tmp_path):
    folder = make.write("fail", tmp_path / "run")
    verdict, foreign = json.loads((folder / "verdict.json").read_text()), "<!-- @team \ufffe\ud800\x01\n# [a](b)"
    verdict["sentence"] = verdict["properties"][0]["name"] = verdict["violations"][0]["story"][0] = foreign
    (folder / "verdict.json").write_text(json.dumps(verdict))
    render.render(folder)
    assert ElementTree.parse(folder / "junit.xml").find(".//testcase").get("name").startswith("<!-- @team \ufffd\ufffd\ufffd")
    text = (folder / "summary.md").read_text()
    assert text.count("&lt;!--") == 2 and not re.search(r"<|@team|\n# | \[a", text)


def test_junit_names_outlive_the_seed_and_say_what_the_table_says(tmp_path):
    rows = [{"name": promised, "promised": promised, "status": "allowed", "count": 1} for promised in ("promised", "allowed")]
    root = ElementTree.fromstring(render.junit(model.Run(tmp_path, {"verdict": "pass", "properties": rows}, trial={"name": "kafka-log-4711"})))
    assert {case.get("classname") for case in root.iter("testcase")} == {"ordeal.kafka-log"}
    assert ["not guaranteed" in one.get("message") for one in root.iter("skipped")] == [False, True]


def test_the_headline_is_not_its_own_first_reason(tmp_path):
    run = model.load(make.write("unknown", tmp_path / "run"))
    run.verdict |= {"sentence": "cannot tell: first reason", "reasons": ["first reason", "second reason"]}
    for text in (render.html(run), render.summary(run)):
        assert (text.count("first reason"), text.count("second reason")) == (1, 1)


def test_a_property_that_was_not_checked_says_so_with_its_reason_in_every_output(tmp_path, capsys):
    from ordeal.terminal import Terminal
    from ordeal.trial import verdict

    run = model.load(make.write("pass", tmp_path / "run"))
    run.properties[0].update(status="unknown", checked=False, why="no consumer read a record")
    verdict.show(Terminal(), run.folder, run.verdict, "")
    assert "not checked: lost-write" in capsys.readouterr().out  # a PASS leaves the reason to the reports
    verdict.show(Terminal(), run.folder, run.verdict | {"verdict": "unknown"}, "")
    for text in (render.html(run), render.summary(run), render.junit(run), capsys.readouterr().out):
        assert "not checked" in text and "no consumer read a record" in text
    suite = ElementTree.fromstring(render.junit(run)).find("testsuite")
    assert suite.get("errors") == "0" and suite.find("testcase/skipped").get("message") == "not checked: no consumer read a record"


def test_the_steps_of_a_witness_are_in_time_order_in_every_output(tmp_path):
    run = model.load(make.write("fail", tmp_path))
    run.violations[0]["story"] = ["c1 third at 100:00.000", "c1 first at 00:08.140, until 99:00.000", "c1 remark", "c1 second at 99:59.999",
                                  "faults active then: n2 killed 00:01.000"]
    for text in (render.html(run), render.summary(run), render.junit(run)):
        assert text.index("c1 first") < text.index("c1 second") < text.index("c1 third")
    assert violations.explanation(run.violations[0]).lines()[3:] == ["c1 remark", "faults active then: n2 killed 00:01.000"]


def test_a_marker_without_a_timestamp_is_shown_after_the_operations(tmp_path):
    run = model.load(make.write("fail", tmp_path))
    operations = run.violations[0]["operations"]
    operations.insert(0, marker := operations[-1] | {"time_ns": 0, "value": None, "marker": "abort"})
    assert violations.operations(run.violations[0])[-1] is marker
    diagram = render.diagram(run, run.violations[0])
    assert diagram.index("abort marker at offset 4,117") > diagram.rindex("88,240")


def test_a_violation_names_the_active_faults_or_the_last_one_before_it(tmp_path):
    run = model.load(make.write("fail", tmp_path))
    assert violations.faults(run, run.violations[0]).items[1] == "00:23.502 to 00:27.600, n2: killed (fault f4)"
    later = violations.faults(run, {"faults": [], "from_ns": make.at(34)})
    assert later.remark.startswith("No fault was active") and later.items == ["00:23.502 to 00:27.600, n2: killed (fault f4)"]
    assert violations.faults(run, {"faults": [], "from_ns": make.at(1)}).items == []
    assert violations.faults(run, {"inputs": [7], "story": ["It goes to a dead-letter topic."], "from_ns": make.at(34)}).items == []
    run.aggregates.clear()
    assert violations.faults(run, {"faults": ["f4"], "story": ["active then: n2 killed 00:23.502"]}).items == ["n2 killed 00:23.502"]


def test_a_failure_without_a_violation_does_not_open_with_an_allowed_anomaly(tmp_path):
    run = model.load(make.write("fail", tmp_path))
    for violation in run.violations:
        violation["status"] = "allowed"
    page = render.html(run)
    assert 'id="first-violation"' not in page and "<h2>Anomalies</h2>" in page and 'id="violation-1"' in page


def test_the_tally_of_an_application_shows_a_zero_only_for_what_was_checked():
    rows = [{"name": "app-lost-input", "checked": False}, {"name": "app-doubled-output", "status": "held"}, {"name": "app-key-order", "checked": False}]
    verdict = {"properties": rows, "counts": {"app": {"lost": 0, "doubled": 0, "reordered": 3}}}
    assert model.app_tally(verdict) == ["not checked", "0", "3"]


def test_the_tally_counts_pipelined_writes_as_reordered():
    from ordeal.trial import verdict

    rows = [{"name": "nonmonotonic-send", "count": 0}, {"name": "int-nonmonotonic-send", "count": 3}]
    assert verdict._tally({"properties": rows}).startswith("reordered 3 ")
