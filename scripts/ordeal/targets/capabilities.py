"""Fits a trial to a broker that lacks APIs, or that librdkafka cannot talk to, and names what is left out.

Only defaults are dropped. An explicit option that is not supported ends the trial before it starts: a pass must not appear to be
about transactions, or about a client, that never ran.
"""

import json
import os
import shlex
import subprocess
from collections.abc import Collection, Iterable, Mapping

from ordeal import paths
from ordeal.config import group_protocol, librdkafka, plans, workloads
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, UNKNOWN, OrdealError
from ordeal.kafka.schema import Range

RECORDS = ("CreateTopics", "Produce", "Fetch", "ListOffsets")
OFFSETS = ("FindCoordinator", "OffsetCommit", "OffsetFetch")
GROUPS = (*OFFSETS, "JoinGroup", "SyncGroup", "Heartbeat", "LeaveGroup")
TRANSACTIONS = (*GROUPS, "InitProducerId", "AddPartitionsToTxn", "AddOffsetsToTxn", "TxnOffsetCommit", "EndTxn")
SHARES = ("FindCoordinator", "ShareGroupHeartbeat", "ShareFetch", "ShareAcknowledge", "IncrementalAlterConfigs")
OF_THE_WORKLOAD = {"workload", "order", "workers", "promise"}
ALIASES = {"delivery": "order", "guarantee": "promise"}  # other spellings of the options that fit() looks for
# The APIs that each kind of workload needs in addition to RECORDS.
NEEDS = {"records": (), "offsets": OFFSETS, "groups": GROUPS, "transactions": TRANSACTIONS, "shares": SHARES}
ALL = frozenset({*RECORDS, *TRANSACTIONS, *SHARES, "ConsumerGroupHeartbeat"})


def librdkafka_trouble(bootstrap: str, file: str = "", environment: dict[str, str] | None = None) -> str:
    """Returns librdkafka's version and the reason that it cannot talk to these brokers, or "" if it can."""
    variables = os.environ | librdkafka.environment(file) | (environment or {})
    done = subprocess.run(librdkafka_probe(bootstrap), env=variables, capture_output=True, text=True)
    return trouble_of_probe(done.returncode, done.stdout, done.stderr)


def librdkafka_probe(bootstrap: str) -> list[str]:
    return [str(paths.binary("ordeal-workload")), "probe", bootstrap]


def trouble_of_probe(code: int, output: str, errors: str) -> str:
    if code not in (0, UNKNOWN):
        raise OrdealError(f"ordeal-workload probe exited with code {code}", "./ordeal doctor", HARNESS, errors)
    return str(json.loads(output)["text"]) if code else ""


def why_no_exactly_once(served: Mapping[str, Range]) -> str:
    """Returns why a pipeline cannot be exactly-once on a cluster that serves these versions, or "" if it can."""
    if "TxnOffsetCommit" not in served or served["TxnOffsetCommit"].last >= 3:
        return ""
    return "the cluster lacks TxnOffsetCommit v3, which fences transactional offset commits by group generation (KIP-447)"


def needs_of(spec: Spec) -> str:
    return workloads.find(spec.workload).needs if spec.order in ("", "exactly-once") else "groups"


def is_default_workload(spec: Spec) -> bool:
    return not OF_THE_WORKLOAD & _asked_for(spec)


def fit(spec: Spec, served: Collection[str], client_trouble: str, no_exactly_once: str = "", unusable: str = "") -> list[str]:
    """Reduces `spec` to what the cluster supports. Returns what is no longer tested, with the reasons.

    `no_exactly_once` says why transactions that commit a group's offsets are not safe, although the cluster serves their APIs.
    `unusable` says why the workload's groups or transactions cannot be used at all.
    """
    left_out = []

    def lacking(apis: Iterable[str]) -> str:
        missing = [api for api in apis if api not in served]
        return f"the cluster does not support {', '.join(missing)}" if missing else ""

    def give_up(what: str, why: str, options: set[str], instead: str) -> None:
        if options & _asked_for(spec):
            raise OrdealError(f"{what} cannot be tested: {why}", instead, HARNESS)
        left_out.append(f"{what}: {why}")

    if why := lacking(RECORDS):
        raise OrdealError(f"no trial can run: {why}", "./ordeal conform with the same --target shows which APIs it supports", HARNESS)
    if group_protocol.of(spec) != "classic" and (why := lacking(["ConsumerGroupHeartbeat"])):
        raise OrdealError(f"the consumer protocol cannot be tested: {why}", "--group-protocol classic", HARNESS)
    needs = needs_of(spec)
    why = unusable or lacking(NEEDS[needs]) or (no_exactly_once if needs == "transactions" else "")
    if client_trouble:
        give_up("the client librdkafka", client_trouble, {"client", "librdkafka"}, "--client native, java or python")
        spec.client = "native"
        why = (
            why
            or "the native client runs plain records instead, because offsets are audited through librdkafka "
            f"({client_trouble.partition(':')[0]})"
        )
    if why and spec.workload != "log":
        give_up("groups and transactions", why, OF_THE_WORKLOAD, "--workload log")
        spec.workload, spec.order, spec.workload_extra = "log", "", {}
    if spec.idempotence and (why := lacking(["InitProducerId"])):
        give_up("idempotent producers", why, {"idempotence", "promise"}, "--no-idempotence")
        spec.idempotence = False
    return left_out


def _asked_for(spec: Spec) -> set[str]:
    """The options that the command line or the plan names."""
    of_plan = plans.parse(spec.plan_text.encode(), spec.plan_name).fields.get("workload", {})
    typed = (word[2:].partition("=")[0] for word in shlex.split(spec.command) if word.startswith("--"))
    asked = {ALIASES.get(name, name) for name in typed} | set(of_plan)
    return asked | {
        name for name, said in (("workload", of_plan or spec.workload != "full"), ("promise", spec.promises != "declared")) if said
    }
