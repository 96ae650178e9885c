"""Runs `ordeal-check-audit`, which plants violations in copies of a recorded run and checks each copy."""

import json
import subprocess
from pathlib import Path

from harness import UNTIL_CHECKED, ordeal, told

from ordeal import paths

CLIENTS = ("librdkafka", "native", "java", "python")
# The properties for which a short trial of each workload always has evidence, with every client and target.
PLAIN = {"lost-write", "inconsistent-offsets", "duplicate", "phantom-value", "corrupt-value", "log-epoch-order", "end-offset-regression"}
TRANSACTIONS = {"intermediate-read", "lost-commit", "hanging-transaction"}
PIPELINE = {"input-skipped", "input-processed-twice", "output-without-commit", "commit-without-output"}
TWO_FAULTS = "steps: [{when: 8s, do: proc.pause, on: c1, hold: 2s}, {when: 10s, do: proc.kill, on: leader, hold: 2s}]"
CHECKED = {
    "full": PLAIN | TRANSACTIONS | PIPELINE | {"vanished-read", "poll-skip", "nonmonotonic-poll", "committed-offset-regression"},
    "txn": PLAIN | TRANSACTIONS | {"torn-transaction", "fused-transactions"},
    "group": PLAIN | {"committed-offset-regression"},
    "share": {"lost-write", "delivered-after-ack", "double-lock", "delivery-count-regression"},
}
# librdkafka's share consumer is reached through the Python client.
MATRIX = [(workload, client) for workload in CHECKED for client in CLIENTS if (workload, client) != ("share", "librdkafka")]


def detected_in(run: Path, *options: str) -> set[str]:
    """Asserts that no planted violation passes without an allowance, and returns the properties that failed with one."""
    done = subprocess.run([paths.binary("ordeal-check-audit"), "--json", *options, run], capture_output=True, text=True, check=False)
    assert done.returncode == 0, told(done)
    return {name for name, row in json.loads(done.stdout).items() if row["result"] == "detected"}


def audit_trial(runs: Path, workload: str, client: str, *options: str, plan: str = "") -> None:
    """Runs a short trial and audits its verdict. Without a plan, it has the default one."""
    if workload == "share" and client != "native":  # a prefetching client's locks are checked only between faults
        (runs / "plan.yaml").write_text(TWO_FAULTS)
        plan = str(runs / "plan.yaml")
    if plan:
        options = (*options, "--plan", plan)
    wanted = ",".join(sorted(CHECKED[workload]))
    done = ordeal(runs, "run", "--workload", workload, "--client", client, *UNTIL_CHECKED, wanted, "--rate", "1000", *options)
    assert done.returncode == 0, told(done)
    # Under faults, most of a prefetching client's sites can be within an allowance.
    for name in CHECKED[workload] - detected_in(runs / "latest"):
        assert detected_in(runs / "latest", "--property", name, "--plants", "50") == {name}
