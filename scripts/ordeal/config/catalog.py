"""Describes the faults and the built-in plans to users.

`ordeal-nemesis` is the source for which faults exist, their parameters and where they are supported. This module adds the
descriptions, and a test checks that the two agree.
"""

import functools
import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass

from ordeal import paths
from ordeal.config import plans
from ordeal.errors import OrdealError

LINKS = "`from` and `to` for one direction, or a set of nodes for all its links"

# The targets and the effect of each fault.
DESCRIPTIONS = {
    "net.partition": ("depend on `shape`", "Drops all traffic between two groups of hosts, in both directions."),
    "net.simplex": ("`from` and `to`, or a set of nodes with `direction`", "Drops traffic in one direction only."),
    "net.delay": (LINKS, "Delays all traffic on the links. It needs `by` or `jitter`."),
    "net.clog": (LINKS, "Delivers nothing on the links until the fault is healed."),
    "net.loss": (LINKS, "Drops `percent` of the packets."),
    "net.duplicate": (LINKS, "Delivers `percent` of the packets twice."),
    "net.reorder": (LINKS, "Holds `percent` of the packets back for `by` (default 10ms), so that later ones overtake them."),
    "net.rate": (LINKS, "Limits each link to `bytes_per_s`. Packets that would wait for more than a second are dropped."),
    "net.corrupt": (
        LINKS,
        "Flips a bit in `percent` of the packets. With `checksum: valid`, TCP does not notice, and the bit is in the records of a batch.",
    ),
    "net.reset": (LINKS, "Resets every connection on the links when the fault begins."),
    "net.half_open": (LINKS, "Makes the `from` end forget its connections. The other end notices when it next sends."),
    "net.refuse": ("nodes", "Refuses new connections."),
    "net.message": (
        "`from` and `to`; an omitted end matches every host",
        "Delays, drops or duplicates individual requests or responses. Later messages on the connection stay in order.",
    ),
    "proc.kill": ("nodes", "Kills the process with SIGKILL. The process restarts when the fault is healed."),
    "proc.pause": ("nodes", "Pauses the process with SIGSTOP. The process resumes when the fault is healed."),
    "proc.restart": ("nodes", "Stops the process with SIGTERM and starts it again. The default `hold` is 0s."),
    "proc.start": (
        "`spare`",
        "Starts one more instance of your application. The instance gets SIGTERM when the fault is healed. Simulations do not support it.",
    ),
    "node.crash": ("nodes", "Crashes the machine during a file operation. The node goes silent and loses its unsynced data."),
    "node.power_cut": ("nodes", "Cuts the machine's power. The node goes silent and loses its unsynced data."),
    "node.amnesia": ("nodes", "Cuts the machine's power and replaces its disk with an empty one. It restarts as after `proc.kill`."),
    "node.rollback": ("nodes", "Copies the disk, cuts the power `by` later (default 3s), and restarts the node on the copy."),
    "disk.eio": ("nodes", "Fails file operations without any effect on the file. The default `op` is `write`."),
    "disk.short_write": ("nodes", "Fails writes after part of the data is written."),
    "disk.full": ("nodes", "Fills the disk."),
    "disk.slow": ("nodes", "Slows down file operations. It needs `by`, and the default `op` is `sync`."),
    "disk.stall": ("nodes", "Blocks file operations until the fault is healed. The default `op` is `sync`."),
    "disk.fsync_lie": ("nodes", "Makes fsync report success without persisting anything."),
    "disk.bitflip": ("nodes", "Flips one bit in a file."),
    "disk.truncate": ("nodes", "Removes the end of one file."),
    "disk.wipe": ("nodes that are down", "Replaces the disk with an empty one."),
    "clock.jump": ("nodes", "Shifts the wall clock until the fault is healed. It needs `offset`."),
    "clock.drift": ("nodes", "Makes the wall clock run fast or slow. It needs `ppm`."),
    "clock.strobe": ("nodes", "Switches the wall clock between the true time and `offset` every `period`."),
    "cpu.limit": ("nodes", "Limits the node to `percent` of one core (default 10). Simulations do not support it."),
    "memory.limit": (
        "nodes",
        "Limits the node's memory to what the kernel cannot reclaim, plus `room`. The node loses its page cache, and is killed if it "
        "needs more. Simulations do not support it.",
    ),
    "partition.elect": ("a partition role, or none", "Sends an ElectLeaders request for the preferred replica. It is instantaneous."),
    "partition.move": (
        "a partition role",
        "Reassigns one replica to a random node that has none. If there is no such node, the replica is removed, provided that two "
        "replicas and `min.insync.replicas` remain. Healing requests the original assignment. Neither step waits for the data to be "
        "copied.",
    ),
    "quorum.voters": (
        "nodes",
        "Adds or removes voters of the metadata quorum, one at a time. At least three voters remain. It is instantaneous.",
    ),
    "partition.add": (
        "none",
        "Adds one partition to each topic of the workload. With this fault in the plan, topics start with half of their partitions, and "
        "any that are still missing are added after the last fault. It is instantaneous.",
    ),
    "records.delete": (
        "a partition role, or none",
        "Deletes the older half of a partition with DeleteRecords, usually inside a batch. Records below the new log start offset "
        "are no longer checked, which can leave the verdict of a pipeline unknown. It is instantaneous.",
    ),
    "broker.remove": (
        "nodes",
        "Removes the broker from the cluster, and adds it again when the fault is healed. Its replicas are reassigned to the other "
        "brokers, it is stopped and unregistered, and later it gets its replicas back. The cluster needs more brokers than replicas.",
    ),
    "node.upgrade": (
        "nodes",
        "Restarts the brokers with the build of `--upgrade-to`, one at a time. Before each, it waits up to `timeout` for full ISRs. "
        "Healing restarts them with the first build in the same way. Simulations do not support it.",
    ),
    "clients.pause": ("none", "Stops all producers from sending new records."),
    "topic.set": ("none", "Changes topic settings until the fault is healed. It needs `set`."),
    "tls.rotate": (
        "none",
        "Replaces the key and certificate of every broker without a restart. The new certificate is from a second trusted authority. "
        "It is instantaneous. Simulations do not support it.",
    ),
    "token.expire": (
        "none",
        "Stops renewing the clients' OAuth token, as if its issuer were unavailable. With this fault in the plan, clients use "
        "OAUTHBEARER with tokens that last 8 s. The `hold` starts when the last one has expired. Simulations do not support it.",
    ),
    "acl.revoke": ("none", "Denies an `operation` on all topics to the clients' user. Simulations do not support it."),
    "quota.lower": (
        "none",
        "Limits the clients' user to `bytes_per_s` per broker, for writes and for reads. Simulations do not support it.",
    ),
    "command.run": ("none", "Runs the command of `--during`. The fault lasts until the command exits. Simulations do not support it."),
    "pod.delete": (
        "nodes",
        "Deletes the node's Kubernetes pod. The pod has its own grace period, and the fault lasts until its replacement serves.",
    ),
    "pod.evict": ("nodes", "Evicts the node's Kubernetes pod, as a drain does. The step is skipped if a disruption budget forbids that."),
    "dns.delay": ("nodes", "Delays the DNS responses to a container or pod. It needs `by`."),
    "dns.fail": ("nodes", "Replaces the DNS responses to a container or pod with SERVFAIL."),
    "thread.stall": (
        "Java clients, instances of a Java application, or nodes of `--target kafka`",
        "Stalls single threads of a JVM before they synchronize. The seed selects [threads and points](../guides/thread-stalls.md), and "
        "each stall lasts up to `by` (default 20ms). Simulations do not support it.",
    ),
    "app.request": (
        "instances of your application",
        "Gives their requests of one `api` an `outcome`: all of them, or the first `count`. With `reply`, the broker applies them first. "
        "The `hold` starts with the first request, and without one the step is missed after `timeout`. Simulations do not support it.",
    ),
}

PARAMETERS = {
    "action": "`delay` (default), `drop`, `duplicate`, or `hold` until the step ends; simulations also support `damage`, which corrupts it",
    "api": "the API to match, such as `Fetch`, `raft_append` or `alter_partition` (default: any)",
    "at": "`byte` flips at position `byte`, and `value` inside a record value, in the first matching file (default: a random position)",
    "back": "`false` leaves the new assignment or build in place when the fault is healed",
    "bit": "the bit to flip when `at` is given, 0 to 7 (default 3)",
    "by": "the added delay, the longest stall for `thread.stall`, or the age of the copy for `node.rollback`",
    "byte": "the position in the file for `at: byte`; a negative position counts from the end",
    "bytes": "the number of bytes to remove (default: a random part of the file)",
    "bytes_per_s": "the rate of each directed link, or the quota; at least 1000",
    "checksum": "`invalid` (default) or `valid`",
    "call": "crash during the Nth file operation from now that changes data (default: one of the next few)",
    "change": "`add` or `remove`",
    "clients": "`keep` or `cut`: whether clients can still reach the targets (default: depends on `shape`)",
    "count": "the number of operations, or of messages per pair of hosts, to affect (default 1; faults that describe a state, such as "
    "`disk.slow`, last until they are healed)",
    "direction": "`out` (default) drops what the targets send, and `in` drops what they receive",
    "error": "`io` (default) or `no_space`",
    "jitter": "the maximum random delay on top of `by`",
    "listeners": "affect only these listeners: a list of `client`, `replication` and `control` (default: all traffic)",
    "offset": "the clock shift; `-90s` sets the clock back",
    "one_in": "also reset the connection on one in this many writes (default 0: never); for `thread.stall`, select one in this many lock "
    "acquisitions (default 20)",
    "op": "the file operation to affect, such as `read`, `write`, `sync`, `rename` or `any`",
    "operation": "`write` (default), `read` or `all`",
    "outcome": "an [error](injected-errors.md), which without `api` affects each API that can return it; `lose_response`; `hold` until "
    "the fault is healed; or `drop`, which holds the message and then resets its connection",
    "path": "affect only files whose path contains this text",
    "percent": "a share from 0.1 to 100",
    "period": "the time between two changes of the clock (default 100ms)",
    "ppm": "the drift in parts per million; a negative value slows the clock",
    "process": "`true` crashes only the process, not the machine",
    "purge": "`false` keeps the affected connections open at the heal, so that TCP delivers the stuck data late",
    "reply": "`true` matches responses instead of requests",
    "restart": "`false` leaves the node down when the fault is healed",
    "restart_after": "the same as the step's `hold`",
    "room": "the number of bytes that can still be written or allocated (default 0)",
    "set": "the topic settings, such as `{retention.ms: 800}`",
    "shape": "`isolate` (default), `brokers-not-clients`, `halves`, `link`, `bridge`, `ring` or `client-broker`",
    "skip": "the number of matching operations or messages to let through first (default 0)",
    "timeout": "how long to wait for a clean stop, for the node to serve again, or for replicas to be reassigned (default 30s)",
    "timers": "`true` also makes the node's timeouts drift",
    "topic": "the topic (default: the topic of the step's partition; for `app.request`, any)",
    "transient": "`true` corrupts the data returned by `count` reads instead of the stored data",
    "unclean": "`true` requests an unclean election, which may choose any replica",
}


@dataclass(frozen=True)
class Fault:
    name: str
    description: str
    targets: str
    parameters: dict[str, str]
    verified_by: str

    @property
    def summary(self) -> str:
        return self.description.partition(". ")[0].removesuffix(".") + "."


@dataclass(frozen=True)
class BuiltinPlan:
    name: str
    description: str
    faults: list[str]


def printed_table(program: str, option: str) -> list[list[str]]:
    """Runs a program that prints a Markdown table, and returns the cells of the rows below the header."""
    done = subprocess.run([paths.binary(program), option], capture_output=True, text=True)
    rows = [[cell.strip() for cell in line.split("|")[1:-1]] for line in done.stdout.splitlines()[2:]]
    if done.returncode != 0 or not rows:
        raise OrdealError(f"{program} {option} printed no table (exit code {done.returncode})", "./ordeal build", detail=done.stderr)
    return rows


def faults() -> list[Fault]:
    """Returns all faults, grouped by the prefix of their names."""
    found = {}
    for quoted, parameters, verified_by, _ in printed_table("ordeal-nemesis", "--faults"):
        name = quoted.strip("`")
        targets, description = DESCRIPTIONS[name]
        described = {parameter: PARAMETERS[parameter] for parameter in parameters.split()}
        found[name] = Fault(name, description, targets, described, verified_by)
    return [found[name] for name in DESCRIPTIONS]


@functools.cache
def unsupported(hosting: str) -> dict[str, str]:
    """Returns the faults that a kind of hosting (`Target.hosting`) rules out, each with the reason."""
    done = subprocess.run([paths.binary("ordeal-nemesis"), "--unsupported"], capture_output=True, text=True)
    if done.returncode != 0:
        raise OrdealError(f"ordeal-nemesis --unsupported exited with code {done.returncode}", "./ordeal build", detail=done.stderr)
    return dict(json.loads(done.stdout)[hosting])


def plan_text(name: str) -> str:
    return (paths.PLANS / f"{name}.yaml").read_text(encoding="utf-8")


def by_purpose(found: list[BuiltinPlan]) -> dict[str, list[BuiltinPlan]]:
    general = (
        "situations",
        "search",
        "mixed",
        "app",
        "kills",
        "pauses",
        "partitions",
        "links",
        "messages",
        "power",
        "disks",
        "clocks",
        "everything",
    )
    of_a_bug = ("acks1-loss", "deaf-follower", "delivery-timeouts", "double-failover", "forgetful-leader", "hard-of-hearing", "late-end",
                "late-proposal", "lone-tail", "lonely-leader", "longer-follower", "lost-replies", "outsider", "short-heir", "truth",
                "turncoats", "zombie-controller", "zombie-leader")  # fmt: skip
    return {
        "General plans": [plan for name in general for plan in found if plan.name == name],
        "Plans for one feature or target": [plan for plan in found if plan.name not in general + of_a_bug],
        "Plans that aim at one bug or loss": [plan for plan in found if plan.name in of_a_bug],
    }


def builtin_plans() -> list[BuiltinPlan]:
    found = []
    for name in plans.names():
        fields = plans.parse(plan_text(name).encode(), name).fields
        used = sorted(set(_fault_names([fields.get("steps"), fields.get("random")])))
        found.append(BuiltinPlan(name, " ".join(fields["description"].split()), used))
    return found


def _fault_names(node: object) -> Iterator[str]:
    if isinstance(node, dict):
        if "do" in node:
            yield node["do"]
        node = list(node.values())
    if isinstance(node, list):
        for item in node:
            yield from _fault_names(item)
