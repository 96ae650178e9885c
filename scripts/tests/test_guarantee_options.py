"""Which guarantees reach the cluster and the application, and how a trial without one reports lost inputs."""

import io
import json
import shlex
from xml.etree import ElementTree

import pytest
from app_recording import Recording
from test_app_verdicts import cluster_results, run_directory

from ordeal.app.checking.assessment import Recorded, combine
from ordeal.app.recorded import stored
from ordeal.campaign import findings
from ordeal.errors import USAGE, OrdealError
from ordeal.reports import junit, model, summary
from ordeal.terminal import Terminal
from ordeal.trial import options, verdict, warnings


def spec_of(directory, plan, line=""):
    (file := directory / "plan.yaml").write_text(plan)
    return options.of_command(f"ordeal run {line}" + f" --plan {shlex.quote(str(file))}" * bool(plan))


@pytest.mark.parametrize(
    ("plan", "line", "of_cluster", "of_application"),
    [
        ("", "--app a", "declared", ""),
        ("", "--app a --promise durable", "durable", "durable"),
        ("", "--app a --promise idempotent", "idempotent", ""),
        ("", "--app a --promise ordered --promise durable", "durable,ordered", "at-least-once"),
        ("", "--app a --promise exactly-once --promise durable", "durable", "exactly-once"),
        ("", "--app a --promise durable --promise at-most-once", "durable", "at-most-once"),
        ("", "--app a --promise exactly-once --promise at-least-once", "declared", "exactly-once"),
        ("", "--promise exactly-once --promise durable --promise declared", "durable,exactly-once", None),
        ("guarantees: exactly-once\napp: {command: a}", "", "declared", "exactly-once"),
        ("guarantees: at-least-once", "--app a", "declared", "at-least-once"),
        ("promises: durable\napp: {command: a}", "", "durable", "durable"),
        ("guarantees: durable, exactly-once\napp: {command: a}", "", "durable", "exactly-once"),
        ("guarantees: durable\napp: {command: a, guarantee: at-most-once}", "", "durable", "at-most-once"),
        ("guarantees: durable\napp: {command: a}", "--promise exactly-once", "durable", "exactly-once"),
        ("guarantees: durable\napp: {command: a}", "--promise declared", "declared", ""),
        ("guarantees: exactly-once\napp: {command: a}", "--promise durable", "durable", "exactly-once"),
        ("guarantees: exactly-once\napp: {command: a}", "--promise at-most-once", "declared", "at-most-once"),
    ],
)
def test_each_guarantee_reaches_its_subject(tmp_path, plan, line, of_cluster, of_application):
    spec = spec_of(tmp_path, plan, line)
    assert (spec.promises, spec.app.get("promise")) == (of_cluster, of_application)
    assert list(warnings.of(spec)) == [warnings.NO_GUARANTEE] * (of_application == "")


@pytest.mark.parametrize(
    ("plan", "line", "message"),
    [
        ("guarantees: at-least-once", "", "plan.yaml:1:1: guarantees: at-least-once requires an application"),
        ("guarantees: durable, at-least-one\napp: {command: a}", "", "'at-least-one' is unknown.*at-least-once"),
        ("guarantees: at-least-once, at-most-once\napp: {command: a}", "", "cannot be combined"),
        ("guarantees: exactly-once\napp: {command: a, promise: at-most-once}", "", "exactly-once contradicts app.promise"),
        ("guarantees: effectively-once\napp: {command: a}", "", "requires app.sink"),
        ("", "--promise at-least-once --promise durable", "--promise at-least-once requires an application"),
    ],
)
def test_a_guarantee_that_cannot_apply_is_rejected(tmp_path, plan, line, message):
    with pytest.raises(OrdealError, match=message) as caught:
        spec_of(tmp_path, plan, line)
    assert caught.value.code == USAGE


def with_outputs(*numbers):
    recording = Recording(3)
    recording.output(*numbers)
    recording.commit(3)
    return recording


@pytest.mark.parametrize(
    ("outputs", "recorded", "requested", "kind"),
    [
        ((0, 2), "", None, "warning"),
        ((0, 2), "", "idempotent", "warning"),
        ((0, 2), "durable", None, "fail"),
        ((0, 2), "", "durable", "fail"),
        ((0, 2), "at-most-once", "durable", "pass"),
        ((0, 2), "durable", "at-most-once", "pass"),
        ((0, 1, 2), "", None, "pass"),
        ((0, 1, 1, 2), "durable", None, "pass"),
        ((0, 2, 1), "durable", None, "pass"),
        ((0, 2, 1), "durable", "durable,ordered", "fail"),
        ((0, 2, 1), "durable", "at-least-once", "fail"),
    ],
)
def test_no_report_shows_a_success_for_losses_that_were_not_accepted(tmp_path, outputs, recorded, requested, kind):
    run_directory(tmp_path, with_outputs(*outputs), promise=recorded, aborted=False)
    found, _ = combine(tmp_path, Recorded(stored.read(tmp_path), *cluster_results()), {}, requested)
    assert found["verdict"] == ("fail" if kind == "fail" else "pass")
    (tmp_path / "verdict.json").write_text(json.dumps(found))
    (tmp_path / "trial.json").unlink()  # it is too incomplete for a report
    verdict.show(Terminal(console := io.StringIO()), tmp_path, found, "")
    run, page = model.load(tmp_path), verdict.render(tmp_path).read_text()
    assert console.getvalue().split()[0] == kind.upper()
    assert f'class="verdict {kind}' in page and f"<title>{kind.upper()} " in page
    assert summary.summary(run).splitlines()[0].endswith(kind.upper())
    assert (ElementTree.fromstring(junit.junit(run)).find(".//failure") is None) == (kind == "pass")
    assert ("--promise at-least-once" in " ".join(found["reasons"])) == (kind == "warning")


def test_a_campaign_reports_the_losses_of_its_passing_trials(tmp_path):
    rows = [{"seed": 1, "exit": 0}, {"seed": 2, "exit": 0, "warning": "7 inputs lost"}]
    assert findings.conclude(rows, "trial", tmp_path, Terminal(console := io.StringIO()))["exit"] == 0
    assert "WARNING: the application lost inputs in 1 " in console.getvalue()
    assert "seed 2: 7 inputs lost" in ElementTree.parse(tmp_path / "junit.xml").find(".//failure").get("message")


@pytest.mark.parametrize(
    ("rounds", "suspects"),
    [
        ("[hold-metadata n1, elect n2, elect n1]", [0]),
        ("[elect n1, kill n1, idle, fence n2]", [1, 3]),
        ("\n- hold-records n1 n2\n- elect n2", [0]),
        ('["hold-metadata n1, elect n2, elect n1"]', []),
        ('["kill n1", "kill n2"]', []),
        ("\n- kill n1\n- idle, kill n1, elect n2", []),
        ("[kill n1]", []),
        ("[crash, elect n1, idle]", []),
    ],
)
def test_a_round_that_commas_have_split_gets_a_warning(tmp_path, rounds, suspects):
    found = list(warnings.of(spec_of(tmp_path, f"situations: [replication]\nrounds: {rounds}")))
    assert len(found) == len(suspects)
    assert all(f"plan.yaml:2:1: rounds[{number}]" in text and "quote" in text for number, text in zip(suspects, found, strict=True))
