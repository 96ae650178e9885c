"""kafka-reassign-partitions.sh generates, executes, lists, cancels and verifies reassignments on this broker."""

import json

import placed
import pytest
from harness import until

COMMAND = "reassign.ReassignPartitionsCommand"


@pytest.mark.long
def test_a_throttled_reassignment_is_cancelled_and_an_unthrottled_one_verified(tools, cluster, tmp_path):
    def tool(*arguments):
        return tools.says(COMMAND, "--bootstrap-server", cluster.bootstrap, *arguments)

    values = [f"{n:01000}" for n in range(1000)]
    placed.create(cluster, "moved", [[3, 1, 2]])
    placed.write(cluster, "moved", values)
    (tmp_path / "topics.json").write_text(json.dumps({"version": 1, "topics": [{"topic": "moved"}]}))
    proposed = tool("--generate", "--topics-to-move-json-file", tmp_path / "topics.json", "--broker-list", "2,3,4").splitlines()[-1]
    (move,) = json.loads(proposed)["partitions"]
    assert sorted(move["replicas"]) == [2, 3, 4]
    move["log_dirs"] = [str(cluster.folder / "n2") if broker == 2 else "any" for broker in move["replicas"]]
    (tmp_path / "plan.json").write_text(json.dumps({"version": 1, "partitions": [move]}))
    plan = ("--reassignment-json-file", tmp_path / "plan.json")

    assert "Successfully started partition reassignment for moved-0" in tool("--execute", *plan, "--throttle", 100)
    assert "adding: 4. removing: 1." in tool("--list")
    assert "Successfully cancelled partition reassignment for: moved-0" in tool("--cancel", *plan)
    until(lambda: placed.holders(cluster, "moved-0") == [1, 2, 3], 30, "the newcomer has deleted its copy")
    until(lambda: placed.replicas(cluster, "moved") == [[3, 1, 2]], 30, "the replicas are those from before")

    tool("--execute", *plan)
    until(lambda: placed.holders(cluster, "moved-0") == [2, 3, 4], 30, "the replica has moved")
    assert "Reassignment of partition moved-0 is completed." in tool("--verify", *plan)
    assert placed.read(cluster, "moved") == values
