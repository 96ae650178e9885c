"""`ordeal truth`: when a row agrees with what must come, campaigns that resume, and the record in docs."""

import json

import pytest
from test_cli import ordeal
from tree import ROOT

from ordeal.cli import Parser
from ordeal.config import workloads
from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION
from ordeal.reports import truth as pages
from ordeal.trial import options
from ordeal.validation import truth

BY_NAME = {c.name: c for c in truth.CONFIGS}
WORDS = ("truth", "--target", "ordeal", "--only", "all-min2", "--time", "1s")


def verdict_of(kind="pass", promised="promised", count=0, broken=(), **pipeline) -> dict:
    """`pipeline`: how many inputs were skipped and done twice."""
    found = {"lost-write": count, "input-skipped": pipeline.get("skipped", 0), "input-processed-twice": pipeline.get("twice", 0)}
    rows = [{"name": name, "promised": "allowed" if n and name != "lost-write" else promised, "status": "allowed" if n else "held", "count": n, "why": "as it is"}
            for name, n in found.items()]
    rows += [{"name": name, "promised": "promised", "status": "violated", "count": 1, "why": "as it is"} for name in broken]
    return {"verdict": kind, "sentence": "so it was", "reasons": ["something was missing"] if kind == "unknown" else [], "properties": rows, "counts": {"sends_ok": 7}}


@pytest.fixture
def judged(tmp_path, monkeypatch):
    """What is measured of a trial whose verdict was the given one; the checker finds `again` under the promise set durable."""
    monkeypatch.setattr(truth, "programs_key", lambda target: "p")

    def of(name: str, found: dict, again: int | None = None) -> dict:
        (tmp_path / "verdict.json").write_text(json.dumps(found))
        (tmp_path / "trial.json").write_text(json.dumps({"broker": "ordeal"}))
        (tmp_path / "faults.jsonl").write_text('{"event":"fault.begin","kind":"proc.kill","verified":true}\n{"event":"fault.begin","kind":"proc.pause","verified":false}\n')

        def judge(folder, promise=None):
            strictly = [p | {"violated": again if again is not None else p["count"]} for p in found["properties"]]
            (folder / "verdict.json").write_text(json.dumps(found | {"verdict": "fail", "properties": strictly} if promise else found))

        monkeypatch.setattr(truth.verdict, "judge", judge)
        return truth.measured(truth.new_row(BY_NAME[name], "ordeal", 1, 90.0), tmp_path)

    return of


@pytest.mark.parametrize("name, found, code", [
    ("all-min2", verdict_of(), truth.AGREES),
    ("all-min2", verdict_of("fail", broken=["lost-write"]), truth.DIFFERS),
    ("all-min2", verdict_of("fail", broken=["duplicate"]), truth.DIFFERS),
    ("all-min2", verdict_of(promised="allowed"), truth.DIFFERS),  # what must be promised may not be excused
    ("all-min2", verdict_of("unknown"), truth.OPEN),
    ("acks1", verdict_of(promised="allowed", count=5), truth.AGREES),
    ("acks1", verdict_of(count=5), truth.AGREES),  # promised in the partitions whose leader stayed, and none of those lost any
    ("acks1", verdict_of(promised="allowed"), truth.DIFFERS),  # a loss that must be there and was not seen
    ("acks1", verdict_of("fail", promised="allowed", broken=["phantom-value"]), truth.DIFFERS),
    ("acks1", verdict_of("unknown", promised="allowed", count=5), truth.OPEN),
    ("acks1-one-copy", verdict_of(promised="allowed"), truth.AGREES),
    ("acks1-one-copy", verdict_of(promised="allowed", count=5), truth.AGREES),
    ("exactly-once", verdict_of(), truth.AGREES),
    ("exactly-once", verdict_of(twice=1), truth.DIFFERS),
    ("at-least-once", verdict_of(twice=3), truth.AGREES),
    ("at-least-once", verdict_of(), truth.DIFFERS),  # no worker died between its work and its commit: nothing was shown
    ("at-least-once", verdict_of(twice=3, skipped=1), truth.DIFFERS),
    ("at-most-once", verdict_of(skipped=3), truth.AGREES),
    ("at-most-once", verdict_of(skipped=3, twice=1), truth.DIFFERS),
    ("effectively-once", verdict_of(), truth.AGREES),
])
def test_a_row_agrees_only_with_what_its_settings_are_worth(judged, name, found, code):
    row = judged(name, found)
    assert row["code"] == code, row["why_not"]
    assert bool(row["why_not"]) == (code != truth.AGREES)
    assert row["faults"] == {"proc.kill": 1} and row["sends"]["ok"] == 7


def test_repetitions_that_the_promise_set_exactly_once_does_not_count_are_a_disagreement(judged):
    row = judged("at-least-once", verdict_of(twice=3), again=0)
    assert row["code"] == truth.DIFFERS and "exactly-once" in row["why_not"]


def test_losses_that_the_promise_set_durable_does_not_count_are_a_disagreement(judged):
    row = judged("acks1", verdict_of(promised="allowed", count=5), again=0)
    assert row["code"] == truth.DIFFERS and "durable" in row["why_not"]


def test_the_folder_keeps_its_declared_verdict(judged, tmp_path):
    judged("acks1", verdict_of(promised="allowed", count=5))
    assert json.loads((tmp_path / "verdict.json").read_text())["verdict"] == "pass"


@pytest.mark.parametrize("codes, code", [(["agrees"], PASS), (["agrees", "differs", "undecided"], VIOLATION), (["agrees", "undecided"], UNKNOWN)])
def test_the_worst_row_is_the_outcome(codes, code):
    assert truth.outcome([{"code": c, "exit": UNKNOWN if c == truth.OPEN else PASS} for c in codes]) == code
    assert truth.outcome([truth.failed({}, "the disk is full")]) == HARNESS


def trial_of(config: truth.Config):
    parser = Parser("run", "", "")
    options.add_trial_options(parser)
    return options.resolve(parser.parse_args(truth.again(config, "ordeal", 1, 90.0).split()[2:]))


def test_the_configurations_cover_what_decides_about_losses():
    writes = {c: trial_of(c) for c in truth.CONFIGS if c.strict == "durable"}
    for field, values in {"acks": {0, 1, -1}, "idempotence": {True, False}, "min_isr": {1, 2}, "rf": {1, 3}}.items():
        assert {getattr(spec, field) for spec in writes.values()} == values, field
    for config in writes:
        (lost,) = config.asks
        weak = "acks=all" not in config.settings or "unclean election on" in config.settings or config.name == "power-all-page-cache"
        assert lost.promised == ("allowed" if weak else "promised")
        assert lost.seen == truth.NONE or lost.promised == "allowed"
    assert len({c.name for c in truth.CONFIGS}) == len(truth.CONFIGS) >= 12


def test_every_order_of_a_pipeline_has_a_row():
    assert {c.name for c in truth.CONFIGS if c.strict == "exactly-once"} == set(workloads.ORDERS)


@pytest.mark.parametrize("config", truth.CONFIGS, ids=lambda c: c.name)
def test_every_configuration_is_a_trial(config):
    spec = trial_of(config)
    assert len(spec.required) == 3 and spec.min_faults == 3 and spec.durability == ("fsync" if "fsync" in config.name else "page-cache")


@pytest.mark.long
def test_a_campaign_goes_on_where_it_stopped(tmp_path):
    def reused(*options):
        done = ordeal(*WORDS, "--only", "acks1", *options, runs=tmp_path)
        assert " of 2 as expected" in done.stdout, done.stdout + done.stderr
        return done.stdout.count("from the ledger")

    assert reused() == 0 and reused() == 0
    ledger = tmp_path / "truth" / "ledger.jsonl"
    interrupted = ledger.read_text().splitlines(keepends=True)[0]
    for options, expected in (((), 1), (("--seed", "2"), 0), (("--afresh",), 0)):
        ledger.write_text(interrupted)
        assert reused(*options) == expected


def test_a_violation_is_an_exit_code_and_shows_its_folder(tmp_path):
    done = ordeal(*WORDS, runs=tmp_path, ORDEAL_FAKE_VERDICT="fail")
    assert done.returncode == 1 and "differs" in done.stdout and "ordeal-all-min2" in done.stdout, done.stdout + done.stderr
    assert (tmp_path / "truth" / "ordeal-all-min2" / "report.html").is_file()


@pytest.mark.long
def test_a_trial_that_could_not_be_held_is_undecided_and_held_again(tmp_path):
    assert ordeal(*WORDS, runs=tmp_path, ORDEAL_FAKE="broker-never-starts").returncode == 3
    assert "from the ledger" not in ordeal(*WORDS, runs=tmp_path).stdout


def test_an_unknown_configuration_is_bad_usage(tmp_path):
    assert ordeal("truth", "--only", "acks2", runs=tmp_path).returncode == 64


def row(name="acks1", target="kafka", code="agrees", count=5, **more) -> dict:
    return truth.told(BY_NAME[name]) | {
        "target": target, "seed": 1, "time_s": 90.0, "commit": "abc with local changes", "code": code, "verdict": "pass", "allowed": {"lost-write": count},
        "found": {"lost-write": {"promised": "allowed", "because": "so", "count": count}}, "counted": f"{count} lost, allowed",
        "strictly": {"verdict": "fail", "violated": {"lost-write": count}, "witness": None}, "folder": "x", "why_not": ""} | more


def test_rows_replace_those_of_the_same_configuration_and_broker_only():
    known = [row(), row(target="ordeal"), row("unclean")]
    fresh = [row(count=9), row("unclean", code="undecided")]
    merged = {(r["name"], r["target"]): r for r in pages.merge(known, fresh)}
    assert len(merged) == 3 and merged["acks1", "kafka"]["counted"] == "9 lost, allowed" and merged["unclean", "kafka"]["code"] == "agrees"


def test_the_record_replaces_the_table_and_nothing_else(tmp_path):
    page = tmp_path / pages.PAGE
    page.parent.mkdir()
    page.write_text(f"before\n{pages.BEGIN}\nold\n{pages.END}\nafter\n")
    versions = {"ordeal": "1", "librdkafka file": "/lib/librdkafka.so"}
    pages.record(tmp_path / "truth.json", [row(versions=versions), row(target="ordeal", code="differs", why_not="no lost write was found")])
    text = page.read_text()
    assert text.startswith("before\n") and text.endswith("after\n") and "old" not in text
    assert "| agrees: pass, 5 lost |" in text and "**differs**" in text and "no lost write was found" in text
    first = json.loads((tmp_path / "truth.json").read_text())["rows"][0]
    assert "folder" not in first and first["versions"] == {"ordeal": "1"}


def test_the_page_in_docs_is_that_of_its_figures():
    path = ROOT / "docs" / "truth.json"
    text = (path.parent / pages.PAGE).read_text(encoding="utf-8")
    assert pages.filled(text, pages.table(json.loads(path.read_text())["rows"])) == text
