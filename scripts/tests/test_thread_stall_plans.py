"""Which hosts thread.stall can affect, when an application gets its step, and which stalls a verdict shows."""

import json

import pytest

from ordeal import targets
from ordeal.app.declared import steps
from ordeal.app.declared.declaration import App
from ordeal.commands import run
from ordeal.errors import USAGE, OrdealError
from ordeal.jvm import hosts, suspects
from ordeal.jvm.hosts import Kind
from ordeal.trial import options

MS = 1_000_000


def kinds_of(tmp_path, on, arguments):
    plan = [{"id": "first", "do": "proc.pause", "on": "client", "hold": "1s"}, {"do": "thread.stall", "on": on, "hold": "1s"}]
    (tmp_path / "plan.yaml").write_text(json.dumps({"steps": plan}))
    spec = options.resolve(run.parser().parse_args(["--plan", str(tmp_path / "plan.yaml"), *arguments.split()]))
    return hosts.stalled_kinds(targets.find(spec.target)(spec))


@pytest.mark.parametrize(
    ("on", "arguments", "kinds"),
    [
        ("one(clients) - c2", "--client java --target kafka", {Kind.CLIENT}),
        ("leader(app/0)", "--client java --target kafka", {Kind.BROKER}),
        ("one", "--target kafka", {Kind.BROKER}),
        ("n1 | client", "--client java --target kafka", {Kind.BROKER, Kind.CLIENT}),
        ("one(app) | c102", "--app a", {Kind.INSTANCE}),
        ("same(first)", "--client java", {Kind.CLIENT}),
    ],
)
def test_only_the_hosts_that_a_step_can_select_get_the_agent(tmp_path, on, arguments, kinds):
    assert kinds_of(tmp_path, on, arguments) == kinds


@pytest.mark.parametrize(
    ("on", "arguments", "message"),
    [
        ("leader", "--client java", "is not a JVM that Ordeal starts"),
        ("clients", "--target kafka", "the client librdkafka does not run in a JVM"),
        ("c101", "--client java", "the trial has none"),
        ("app", "--app-image a", "into a container"),
        ("services", "--app a", "cannot affect a service"),
        ("same(first)", "", "is not a JVM"),
    ],
)
def test_a_target_that_is_no_jvm_is_rejected(tmp_path, on, arguments, message):
    with pytest.raises(OrdealError, match=message) as raised:
        kinds_of(tmp_path, on, arguments)
    assert raised.value.code == USAGE


@pytest.mark.parametrize(("patterns", "has_step"), [("all", False), ("-outage", False), ("thread-stall", True), ("all,thread-stall", True)])
def test_an_application_gets_the_step_only_by_name(patterns, has_step):
    spec = options.resolve(run.parser().parse_args(["--app", "a", f"--app-steps={patterns}"]))
    names = [step.name for step in steps.listed(App.of(spec.app), {"": ()}, {"": ()})]
    assert ("thread-stall" in names, "thread.stall" in spec.faults) == (has_step, has_step)


def record(run_directory, host, *stalls):
    (run_directory / "stalls" / host).mkdir(parents=True)
    rows = [{"event": "stall", "thread": "t", "point": point, "from_ns": at * MS, "to_ns": (at + 20) * MS} for point, at in stalls]
    lines = [*map(json.dumps, rows), '{"event": "stall", "from_ns": "corrupt"}', '{"event": "sta']
    (run_directory / "stalls" / host / "jvm-1.jsonl").write_text("\n".join(lines))


def violation_at(ms):
    return {"story": [], "operations": [{"type": "invoke", "writer": "c1-client-0", "time_ns": ms * MS}]}


def test_the_verdict_names_the_point_that_the_violations_have_in_common(tmp_path):
    record(tmp_path, "c1", ("bystander", 95), ("race", 90), ("race", 490), ("earlier", 50), ("later", 200))
    record(tmp_path, "c2", ("other client", 90), ("other client", 490))
    record(tmp_path, "n1", ("broker", 490))
    violations = [violation_at(100), violation_at(500), violation_at(900)]
    assert suspects.add_to(violations, tmp_path) == ['near 2 of 3 listed violations, a thread was stalled at race (first "t" of c1)']
    points = [[stall["point"] for stall in one.get("stalls", ())] for one in violations]
    assert points == [["race", "bystander"], ["race", "broker"], []]
    assert violations[0]["story"][0] == 'thread "t" of c1 was stalled for 20 ms at race'


def test_a_violation_without_operations_gets_the_stalls_of_its_time(tmp_path):
    record(tmp_path, "c101", ("before", 50), ("during", 150))
    violation = {"story": [], "operations": [], "from_ns": 100 * MS, "to_ns": 200 * MS}
    suspects.add_to([violation], tmp_path)
    assert [stall["point"] for stall in violation["stalls"]] == ["during"]
