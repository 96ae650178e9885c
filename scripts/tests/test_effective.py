"""The settings a trial is judged by."""

from types import SimpleNamespace

from ordeal.config.scenarios import clock_shift_s
from ordeal.trial.effective import settings
from ordeal.trial.options import PAGE_CACHE

SPEC = SimpleNamespace(acks=-1, idempotence=True, rf=3, min_isr=2, durability="fsync", settings={}, topic="t", workload_extra={}, topic_changes=[],
                       app={}, script={}, faults=[], time_s=60, workload="full", clock_shift_s=0)
TOPIC = {"flush.messages": "1", "min.insync.replicas": "2", "unclean.leader.election.enable": "false"}


def answers(**changes) -> dict:
    broker = {"log.flush.interval.messages": "1"}
    return {"brokers": {"1": broker, "2": dict(broker)}, "topics": {"t": dict(TOPIC)}, "replication": {"t": 3}} | changes


def test_before_the_cluster_was_asked_the_intention_stands():
    assert settings(SPEC, None)["min.insync.replicas"] == 2 and settings(SPEC, None)["acks"] == "all"


def test_what_the_cluster_answers_overrules_the_intention():
    found = settings(SPEC, answers(topics={"t": TOPIC | {"min.insync.replicas": "1"}}, replication={"t": 2}))
    assert found["min.insync.replicas"] == "1" and found["replication.factor"] == 2


def test_one_weak_broker_makes_the_cluster_weak():
    back = answers()
    back["brokers"]["2"]["log.flush.interval.messages"] = PAGE_CACHE
    assert settings(SPEC, back)["log.flush.interval.messages"] == PAGE_CACHE


def test_of_the_topics_of_a_scenario_the_weakest_counts():
    spec = SimpleNamespace(**vars(SPEC) | {"workload": "log", "script": {}, "workload_extra": {"topics": [{"name": "t"}, {"name": "u"}]}})
    weak = TOPIC | {"min.insync.replicas": "1", "cleanup.policy": "compact"}
    found = settings(spec, answers(topics={"t": TOPIC, "u": weak}, replication={"t": 3, "u": 1}))
    assert (found["replication.factor"], found["min.insync.replicas"], found["cleanup.policy"]) == (1, "1", "compact")


def test_what_a_plan_sets_during_the_trial_weakens_all_of_it():
    changes = [{"min.insync.replicas": "1", "retention.ms": "800"}, {"unclean.leader.election.enable": "true", "flush.messages": "9"}]
    found = settings(SimpleNamespace(**vars(SPEC) | {"topic_changes": changes, "script": {}, "workload": "log"}), answers())
    assert found["min.insync.replicas"] == "1" and found["log.flush.interval.messages"] == PAGE_CACHE
    assert found["log.retention.acts"] == found["unclean.leader.election.enable"] == "true"


def test_the_log_start_is_fixed_only_if_nothing_may_delete_records():
    def fixed(topic: dict, **spec) -> bool:
        default = {"cleanup.policy": "delete", "retention.ms": "604800000", "retention.bytes": "-1"}
        return "log.start.fixed" in settings(SimpleNamespace(**vars(SPEC) | spec), answers(topics={"t": default | topic}))

    assert fixed({}) and fixed({"retention.ms": "-1"}, faults=["proc.kill"])
    assert not any(map(fixed, ({"retention.ms": "60000"}, {"retention.bytes": "1000000"}, {"cleanup.policy": "compact,delete"})))
    assert not any(fixed({}, **spec) for spec in ({"faults": ["records.delete"]}, {"faults": ["clock.jump"]}, {"app": {"command": "x"}}, {"time_s": 10**6}))
    assert "log.start.fixed" not in settings(SPEC, answers())  # the cluster did not report its retention


def test_the_lowest_retention_limits_include_changes_and_clock_faults():
    def limits(**spec) -> tuple:
        topics = {"t": {"retention.ms": "600000", "retention.bytes": "-1"}, "u": {"retention.ms": "-1", "retention.bytes": "9000"}}
        found = settings(SimpleNamespace(**vars(SPEC) | spec), answers(topics=topics))
        return found["lowest.retention.ms"], found["lowest.retention.bytes"]

    assert limits() == limits(topic_changes=[{"segment.ms": "5"}]) == (600_000, 9000)
    assert limits(topic_changes=[{"retention.ms": "800"}], script={"retention": [{"retention.bytes": 1}]}) == (800, 1)
    steps = [{"do": "clock.jump", "params": {"offset": "-1m30s"}}, {"let": {"offset": "end(n1, t2x/0)"}}, {"clock": {"drift_ppm": 100_000}}]
    assert limits(clock_shift_s=clock_shift_s(steps, 100)) == (500_000, 9000)
    assert "lowest.retention.ms" not in settings(SPEC, answers())
