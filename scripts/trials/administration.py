"""A plan that changes the voters, partitions and brokers of a cluster, and what its trial must show."""

from harness import events, ordeal, told, verdict

from ordeal.tail import Tail

PLAN = """
cluster: {nodes: 4}
workload: {partitions: 4, rate: 300}
steps:
  - {id: grow, when: 500ms, do: partition.add, hold: 0s, required: true}
  - {id: delete, when: 2s, do: records.delete, on: leader(t/0), hold: 0s, required: true}
  - {id: leave, when: {after: grow}, do: quorum.voters, on: n4, params: {change: remove}, hold: 0s, required: true}
  - {id: too-few, when: {after: leave}, do: quorum.voters, on: n3, params: {change: remove}, hold: 0s}
  - {id: join, when: {after: leave, delay: 3s}, do: quorum.voters, on: observers, hold: 0s, required: true}
  - {id: remove, when: {after: join}, do: broker.remove, on: one(followers(t/0)), hold: 500ms, required: true}
"""


def check_trial(runs, time, *arguments):
    (runs / "plan.yaml").write_text(PLAN)
    done = ordeal(runs, "run", "--plan", str(runs / "plan.yaml"), "--time", time, *arguments)
    assert done.returncode == 0, told(done)
    missed = {event["id"]: event["why"] for event in events(runs) if event["event"] in ("fault.missed", "fault.failed")}
    assert list(missed) == ["too-few"] and "at least 3 voters" in missed["too-few"]
    counts = verdict(runs)["counts"]
    assert counts["partitions_drained"] == counts["partitions"]
    check_removal(runs / "latest")


def check_removal(run):
    """The removed broker had a replica of t/0, and lost it."""
    begun = next(row for row in Tail(run / "faults.jsonl").read() if row["event"] == "fault.begin" and row["id"] == "remove")
    rows = [row for file in run.glob("nodes/*/trace.jsonl") for row in Tail(file).read() if "replicas" in row]
    states = sorted((row["t"], row["replicas"]) for row in rows if (row["topic"], row["partition"]) == ("t", 0))
    hosted = [begun["targets"][0][1:] in replicas.split(",") for _, replicas in states]
    assert hosted[0] and not all(hosted)
