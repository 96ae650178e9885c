"""What the clients of a trial do: one class a workload, with what it needs of topics, brokers and time.

The fields of a workload's own section of workload.json (docs/formats/workload.md) may stand in a plan's `workload:` beside its name.
`full`, the default, is several of them beside one another, each with clients of its own, in one history.
"""

from dataclasses import dataclass, field, replace

from ordeal.errors import usage

ORDERS = ("exactly-once", "at-least-once", "at-most-once", "effectively-once")


@dataclass(frozen=True)
class Workload:
    name: str
    defaults: dict = field(default_factory=dict)  # options whose default differs from the general one
    fields: tuple = ()  # of its section
    more_topics: tuple = ()  # suffixes: beside the one that plans know as `t`
    brokers: dict = field(default_factory=dict)  # broker settings that a trial is run with unless others are given
    audit: dict = field(default_factory=dict)  # further fields of workload.json
    finish_s: int = 0  # how much longer its clients may take to end
    not_covered: str = ""
    parts: tuple = ()  # of several beside one another

    def topics(self, spec) -> list[str]:
        if spec.script:
            return [topic["name"] for topic in spec.workload_extra["topics"]]
        return [spec.topic, *(spec.topic + suffix for suffix in self.more_topics)]

    def section(self, spec, share, topics: list[str] | None = None) -> dict:
        """Its part of a host's workload.json; `share` splits a total over the hosts."""
        if not self.fields:
            return {}
        named = dict(zip(("source", "sink"), topics or self.topics(spec))) if "sink" in self.fields else {}
        own = {k: v for k, v in spec.workload_extra.items() if k in self.fields} | ({"order": spec.order} if "order" in self.fields else {})
        own = {k: v for k, v in own.items() if v not in (None, "")}
        if spec.workers:
            own["workers"] = spec.workers
        own["workers"] = share(int(own.get("workers") or self.defaults["workers"]))
        return {self.name: named | own}

    def extra(self, spec) -> dict:
        """What a plan's workload says beyond options and sections goes into workload.json as it is."""
        of_sections = {*self.fields, *(name for part in self.parts for name in part.of.fields)}
        return self.audit | {k: v for k, v in spec.workload_extra.items() if k not in of_sections}


@dataclass(frozen=True)
class Part:
    """A workload beside others, on topics that none of them writes but it. `load`: what it does not take from the options of the whole."""

    of: Workload
    topics: tuple  # suffixes
    load: dict = field(default_factory=dict)

    def names(self, spec) -> list[str]:
        return [spec.topic + suffix for suffix in self.topics]


# Quick elections of members and a quick look for transactions that outlived their time: a trial is short.
GROUPS = {"group.initial.rebalance.delay.ms": "0"}
TRANSACTIONS = GROUPS | {"transaction.abort.timed.out.transaction.cleanup.interval.ms": "2000"}
COMMON = ("group", "workers", "session_timeout_ms", "assignor", "static_members", "crash_every_s", "back_after_s", "slow_every_s", "slow_s")

LOG = Workload("log", not_covered="transactions and consumer groups: the log workload writes and reads assigned partitions")
EOS = Workload("eos", {"rate": 600, "consumers": 2, "producers": 2, "workers": 4}, (*COMMON, "order", "declared", "source", "sink", "batch_max", "transaction_timeout_ms", "drain_s"),
               ("-out",), TRANSACTIONS, {"audit_stable_s": 30}, 160, "transactions over several topics and partitions at will: the eos workload writes one sink topic")
TXN = Workload("txn", {"rate": 400, "consumers": 2, "producers": 0, "workers": 8}, (*(f for f in COMMON if f != "static_members"), "length_max", "poll_max", "poll_wait_ms", "poll_share",
               "abort_share", "subscribe_share", "reassign_every_s", "transaction_timeout_ms"), (), TRANSACTIONS, {"audit_stable_s": 30}, 60,
               "offsets and outputs of one pipeline joined: that is the eos workload")
GROUP = Workload("group", {"rate": 1000, "consumers": 0, "producers": 2, "workers": 5}, (*(f for f in COMMON if f != "static_members"), "static_share", "poll_max",
                 "commit_share", "fetch_share", "leave_every_s"), (), GROUPS, {}, 60, "transactions: the group workload commits outside of them")
REGISTER = Workload("register", {"rate": 200, "consumers": 0, "producers": 2, "workers": 6}, ("group", "workers", "registers", "commit_share", "pause_ms", "crash_every_s", "back_after_s"),
                    (), GROUPS, {}, 60, "members of groups, and what they read: the register workload commits offsets as nobody's member")
FULL = Workload("full", {"rate": 4000, "consumers": 2, "producers": 2, "workers": 4}, (), ("-in", "-out"), TRANSACTIONS, EOS.audit, EOS.finish_s,
            "transactions over several topics and partitions at will, and members that commit outside of them: --workload txn and group",
            # The pipeline first: where its sink recognises repetitions, that one stands on the host whose value ids begin at 0.
            parts=(Part(EOS, ("-in", "-out"), {"producers": 2, "consumers": 2, "rate": 300}), Part(LOG, ("",)),
                   Part(replace(REGISTER, defaults={"workers": 4}), ("",), {"producers": 0, "consumers": 0, "rate": 0})))
ALL = {w.name: w for w in (FULL, LOG, EOS, GROUP, TXN, REGISTER)}
CHOICES = tuple(ALL)


def find(name: str) -> Workload:
    if name not in ALL:
        raise usage(f"there is no workload '{name}'", f"one of {', '.join(CHOICES)}")
    return ALL[name]
