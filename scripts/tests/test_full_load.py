"""Tests the full-load section of `bench broker`: its analysis of the brokers' traces, its output and its options."""

import io

import pytest

from ordeal.bench import full_load
from ordeal.commands import bench
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

BEGUN = 1_000_000_000


def partition(ms, leader, epoch, number=0):
    return {
        "t": BEGUN + ms * 1_000_000,
        "n": 1,
        "k": "controller.partition",
        "topic": "load-all",
        "partition": number,
        "leader": leader,
        "leader_epoch": epoch,
    }


def event(at_ms, node, kind, **fields):
    return {"t": BEGUN + at_ms * 1_000_000, "n": node, "k": kind, **fields}


def test_only_changes_under_load_count_and_those_repeated_by_a_new_controller_do_not():
    summary = full_load.seen(
        {
            1: [
                partition(-500, 1, 0),
                partition(-500, 2, 0, 1),
                partition(300, 3, 1),
                event(-600, 1, "controller.active"),
                event(700, 1, "controller.resigned"),
            ],
            2: [event(800, 2, "controller.active"), partition(801, 3, 1), partition(801, 2, 0, 1), partition(900, -1, 1, 1)],
            3: [],
        },
        BEGUN,
    )
    assert summary["leaders_changed"] == 2 and summary["controllers_changed"] == 1
    assert [change["what"] for change in summary["changes"]] == [
        "load-all/0: n1 to n3",
        "n1 resigns as the controller",
        "n2 is the active controller",
        "load-all/1: n2 to no leader",
    ]
    assert [change["at_ms"] for change in summary["changes"]] == [300, 700, 800, 900]


def test_simultaneous_leader_changes_between_two_brokers_are_one_line():
    events = [partition(-1, 1, 0, n) for n in range(5)] + [
        partition(301, 2, 1, 0),
        partition(302, 2, 1, 1),
        partition(303, 3, 1, 2),
        partition(650, 2, 1, 3),
    ]
    summary = full_load.seen({1: events}, BEGUN)
    assert summary["leaders_changed"] == 4
    assert [change["what"] for change in summary["changes"]] == ["2 partitions: n1 to n2", "load-all/2: n1 to n3", "load-all/3: n1 to n2"]


def test_the_longest_step_of_each_broker_is_named():
    steps = [
        event(-10, 1, "loop.busy", ms=900, step="start", processor_ms=5),
        event(10, 1, "loop.busy", ms=120, step="Produce", processor_ms=30),
        event(20, 1, "loop.busy", ms=40, step="Fetch", processor_ms=40),
    ]
    summary = full_load.seen({1: steps, 2: []}, BEGUN)
    assert summary["loop_stood_still"] == {
        "1": {"ms": 120, "step": "Produce", "processor_ms": 30},
        "2": {"ms": 0, "step": "", "processor_ms": 0},
    }


def run(**fields):
    calm = {str(n): {"ms": 0, "step": "", "processor_ms": 0} for n in (1, 2, 3)}
    return {
        "round": 1,
        "acks": "all",
        "produce_mb_per_s": 200.0,
        "errors": 0,
        "broker_cpu_s_per_gb": 4.0,
        "followers_done": True,
        "machine_stood_still_ms": 3.0,
        "counts": True,
        "loop_stood_still": calm,
        "changes": [],
        "leaders_changed": 0,
        "controllers_changed": 0,
        "trace_dropped": 0,
    } | fields


def test_a_load_during_which_the_machine_paused_is_shown_and_discarded():
    out = io.StringIO()
    limit = {"mb_per_s": 2000.0, "cpu_s_per_gb": 0.5}
    changed = {"changes": [{"at_ms": 1500, "what": "n1 resigns as the controller"}], "controllers_changed": 1}
    runs = [run(), run(acks="1", counts=False, machine_stood_still_ms=400.0, **changed), run(acks="1", **changed)]
    full_load.show(Terminal(out), {"runs": runs, "limits": {"receive": limit, "send": limit}})
    message = out.getvalue()
    assert "no leader or controller change: 1 of 2 valid loads" in message
    assert "discarded: the machine itself paused for 400 ms" in message
    assert "after 1.5 s n1 resigns as the controller" in message


@pytest.mark.parametrize(
    "arguments, message",
    [
        (["sim", "--only", "full-load"], "--only is an option of `bench broker`"),
        (
            ["check", "--rounds", "3"],
            "--rounds is an option of `bench versus`, `bench moves`, `bench throwaway`, `bench verdict` and `bench broker`",
        ),
        (["broker", "--rounds", "0"], "--rounds must be at least 1"),
    ],
)
def test_bad_usage_is_refused(arguments, message):
    with pytest.raises(OrdealError) as refused:
        bench._refuse(bench.parser().parse_args(arguments))
    assert message in str(refused.value)


def test_the_section_can_run_alone():
    bench._refuse(bench.parser().parse_args(["broker", "--only", "full-load", "--rounds", "20"]))
