"""`ordeal bench versus`: our broker and another, turn by turn on the same machine, under the same load and faults.

Theirs, ours, theirs, ours: a machine that slows down slows both down. Each turn starts two clusters of three nodes. The first leaves
durability to the page cache, with timeouts that are equal on both sides; the second flushes before it acknowledges, with each side's
own default timeouts. Figures, never verdicts: the table says for each aim whether it holds.
"""

import statistics
import time
from dataclasses import dataclass, field, replace
from pathlib import Path

from ordeal import capacity, targets
from ordeal.bench import ratios
from ordeal.bench.field import NODES, Field
from ordeal.bench.readiness import await_calm, prepare_machine
from ordeal.bench.warm_up import ROUNDS_MAX, warm_up
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal

OURS = "ordeal"
SIZE = 1024
MEMBERS = 100  # of a consumer group, with two partitions each
SHARERS = (1, 10, 100)  # consumers of a share group
MB_MAX = 1000  # of one throughput measurement: three replicas of it are still fewer bytes than may be dirty at once
NOTHING = "no record that was due in the window was delivered"
RATE_SHARE_MAX = 0.3  # of their own maximum without linger: the latency of a side that is driven to its limit says nothing
EQUAL = {"broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500, "controller.quorum.election.timeout.ms": 1000,
         "controller.quorum.fetch.timeout.ms": 2000}
KILL = {"do": "proc.kill"}
CUT = {"do": "net.partition", "params": {"shape": "isolate"}}
PAGE, FSYNC = "page-cache", "fsync"
WORDS = {PAGE: "page cache", FSYNC: "fsync"}


@dataclass(frozen=True)
class Row:
    """One throughput measurement."""

    acks: str
    partitions: int
    codec: str = "none"
    prebuilt: bool = False  # the load generator repeats one batch and parses no records, which leaves the CPUs to the brokers

    def key(self, durability: str) -> str:
        return f"{durability}.acks-{self.acks}.{self.partitions}.{self.codec}{'.prebuilt' * self.prebuilt}"

    def title(self, durability: str) -> str:
        codec = "" if self.codec == "none" else f", {self.codec}"
        return f"{WORDS[durability]}, acks={self.acks}, {self.partitions} partition{'s' if self.partitions > 1 else ''}{codec}{', prebuilt' * self.prebuilt}"

    def fetch_title(self, durability: str) -> str:
        return f"{WORDS[durability]}, {self.partitions} partitions{', prebuilt' * self.prebuilt}"


MAIN = Row("all", 12)  # latencies are taken with these settings, but without linger
PREBUILT = replace(MAIN, prebuilt=True)
FETCHED = (MAIN, PREBUILT)  # the rows whose records are read afterwards
DEFAULT_PAGE = (*FETCHED, Row("1", 12), Row("all", 1), Row("all", 100), Row("all", 12, "lz4"))
ALL = tuple(Row(acks, partitions, codec) for acks in ("all", "1") for partitions in (12, 1, 100) for codec in ("none", "lz4"))


@dataclass(frozen=True)
class Plan:
    rounds: int = 3
    produce_s: float = 4
    fetch_s: float = 4
    queue_s: float = 4
    single_s: float = 2
    latency_s: float = 8
    fsync_samples: int = 10_000  # of latency, at least; with fewer, one stall of the disk decides the p99
    groups: bool = True
    rows: dict = field(default_factory=lambda: {PAGE: DEFAULT_PAGE, FSYNC: FETCHED})
    faults: dict = field(default_factory=lambda: {PAGE: ("kill", "cut"), FSYNC: ("kill", "cut")})
    memory_mb: int = 5 * MB_MAX  # made ready for each throughput measurement: three replicas, with the warm-up
    repeats: int = 1  # of each fault in a turn
    warm_up_rounds: int = ROUNDS_MAX  # at most
    idle_s: float = 3
    settle_s: float = 2  # of writing before a fault
    behind_s: float = 3  # of load while the killed node is away


DEFAULT = Plan()
FULL = replace(DEFAULT, rounds=5, produce_s=6, latency_s=20, rows={PAGE: (*ALL, PREBUILT), FSYNC: (*ALL, PREBUILT)}, repeats=2)
DATA_PATH = replace(DEFAULT, rows={PAGE: FETCHED, FSYNC: ()}, faults={PAGE: (), FSYNC: ()}, groups=False)
QUICK = Plan(rounds=1, fsync_samples=0, warm_up_rounds=0, memory_mb=100, produce_s=1, fetch_s=1, queue_s=0.5, single_s=1, latency_s=1, rows={PAGE: FETCHED, FSYNC: (MAIN,)}, faults={PAGE: ("kill",), FSYNC: ()}, idle_s=0.5, settle_s=0.5, behind_s=0.5)


class Samples:
    """What each side measured, by row, in the order of the turns; and what is to be said about a row."""

    def __init__(self):
        self.values: dict[str, dict[str, list]] = {}
        self.remarks: dict[str, list[str]] = {}

    def add(self, key: str, side: str, value: float) -> None:
        self.values.setdefault(key, {}).setdefault(side, []).append(value)

    def of(self, key: str, side: str) -> list:
        return self.values.get(key, {}).get(side, [])

    def remark(self, key: str, text: str) -> None:
        said = self.remarks.setdefault(key, [])
        if text not in said:
            said.append(text)

    def check_acks(self, key: str, side: str, done: dict) -> None:
        """An acknowledgement counts only if the record is there afterwards."""
        if done["errors"]:
            self.remark(key, f"{side}: {done['errors']:,} writes failed")
        if done["stored"] < done["acked"]:
            self.remark(key, f"{side}: {done['acked'] - done['stored']:,} acknowledged records are not in the log half a minute later")
        elif done["stored"] > done["acked"] + done["errors"]:
            self.remark(key, f"{side}: {done['stored'] - done['acked']:,} more records were stored than acknowledged (client retries)")


class Versus:
    def __init__(self, folder: Path, theirs: str, options: dict, plan: Plan, terminal: Terminal):
        self.folder, self.theirs, self.options, self.plan, self.terminal = folder, theirs, options, plan, terminal
        self.samples, self.titles, self.versions = Samples(), {}, {}
        self.rates: dict[str, int] = {}  # of latencies, by durability
        self.load_rates: dict[str, int] = {}  # of batches while a node is away
        self.settings: dict[str, dict] = {}
        self.failures: list[str] = []

    def measure(self) -> dict:
        for turn in range(self.plan.rounds):
            for side in (self.theirs, OURS):
                for durability in (PAGE, FSYNC):
                    self._turn_or_say(turn, side, durability)
        return self.document()

    def _turn_or_say(self, turn: int, side: str, durability: str) -> None:
        """One turn of several may fail: it is named, and what it measured up to then counts. A second one ends the comparison."""
        try:
            self._turn(turn, side, durability)
        except OrdealError as error:
            if self.plan.rounds == 1 or self.failures:
                raise
            self.failures.append(f"turn {turn + 1}, {side}, {WORDS[durability]}: {error.message}")
            self.terminal.line(f"  failed    {self.failures[-1]}")

    def _turn(self, turn: int, side: str, durability: str) -> None:
        def live(what: str) -> None:
            self.terminal.live("versus", f"turn {turn + 1}/{self.plan.rounds} · {side} · {WORDS[durability]} · {what}")

        settings = EQUAL if durability == PAGE else {}
        options = self.options if side == self.theirs else {}
        live("start")
        with Field(self.folder / f"{turn}-{side}-{durability}", side, durability, settings, options, self.terminal) as cluster:
            self.titles[side], self.settings[f"{side} {durability}"] = cluster.target.title, cluster.target.settings()
            self.versions |= cluster.target.versions()
            self.samples.add("start.first-write", side, cluster.first_write_ms)
            self.samples.add("start.ports", side, cluster.ports_ms)
            if durability == PAGE:
                time.sleep(self.plan.idle_s)
                self.samples.add("memory.idle", side, statistics.mean(cluster.resident_mb()))
            live("warm-up")
            self.samples.add(f"warm-up.{durability}", side, warm_up(cluster, self.plan.warm_up_rounds))
            for row in self.plan.rows[durability]:
                live(row.title(durability))
                self._throughput(cluster, side, durability, row)
            if PREBUILT in self.plan.rows[durability]:
                self._kernel_limit(cluster)
            live("latency")
            self._single(cluster, side, durability)
            self._latency(cluster, side, durability)
            if durability == PAGE:
                self.samples.add("memory.loaded", side, statistics.mean(cluster.resident_mb()))
            self._faults(cluster, side, durability, live)
            if durability == PAGE and self.plan.groups:  # last: they leave many partitions behind
                live("a share group")
                self._queue(cluster, side)
                live("a consumer group")
                self._rebalance(cluster, side)

    def _throughput(self, cluster: Field, side: str, durability: str, row: Row) -> None:
        topic, key = f"p-{row.acks}-{row.partitions}-{row.codec}{'-prebuilt' * row.prebuilt}", row.key(durability)
        how = ("--prebuilt",) * row.prebuilt
        cluster.topic(topic, row.partitions)
        cluster.settle()
        prepare_machine(self.plan.memory_mb)
        before = cluster.cpu_seconds()
        done = cluster.load("produce", "--topic", topic, "--partitions", row.partitions, "--acks", row.acks, "--size", SIZE, "--compression", row.codec,
                            "--seconds", self.plan.produce_s, "--mb-max", MB_MAX, *how)
        # Followers copy what acks=1 did not wait for: their work belongs to it.
        cluster.settle()
        used = cluster.cpu_seconds() - before
        self.samples.check_acks(f"produce.{key}", side, done)
        self.samples.add(f"produce.{key}", side, done["mb_per_s"])
        self.samples.add(f"client.{key}", side, done["cpu_s"] / done["seconds"])
        if done["acked"]:
            self.samples.add(f"cpu.{key}", side, used / (done["acked"] * SIZE / 1e9))
        if row in FETCHED:
            before = cluster.cpu_seconds()
            read = cluster.load("fetch", "--topic", topic, "--partitions", row.partitions, "--seconds", self.plan.fetch_s, *how)
            used = cluster.cpu_seconds() - before
            if read["errors"]:
                self.samples.remark(f"fetch.{key}", f"{side}: {read['errors']:,} errors")
            self.samples.add(f"fetch.{key}", side, read["mb_per_s"])
            if read["records"]:
                self.samples.add(f"cpu-fetch.{key}", side, used / (read["records"] * SIZE / 1e9))
            if side == self.theirs and row == MAIN:
                self.load_rates.setdefault(durability, ratios.fixed_rate(done["records_per_s"]))

    def _kernel_limit(self, cluster: Field) -> None:
        """The least that brokers can spend: each replica receives a byte into the page cache, and each follower or consumer is sent it."""
        prepare_machine(self.plan.memory_mb)
        limits = cluster.load("limits", "--path", cluster.folder / "limits", "--mb-max", min(MB_MAX, self.plan.memory_mb))
        receive, send = (limits[direction]["cpu_s_per_gb"] for direction in ("receive", "send"))
        self.samples.add("kernel", "produce", NODES * receive + (NODES - 1) * send)
        self.samples.add("kernel", "fetch", send)

    def _single(self, cluster: Field, side: str, durability: str) -> None:
        """What a side can keep up with when nothing is batched: without linger, and with no more records under way than there are partitions.
        Far less than with batches, and so the only maximum that says which rate is a fair one for latencies."""
        topic = f"single-{durability}"
        cluster.topic(topic, MAIN.partitions)
        cluster.settle()
        done = cluster.load("produce", "--topic", topic, "--partitions", MAIN.partitions, "--acks", MAIN.acks, "--size", SIZE, "--linger-ms", 0,
                            "--property", f"queue.buffering.max.messages={MAIN.partitions}", "--seconds", self.plan.single_s)
        self.samples.check_acks(f"single.{durability}", side, done)
        self.samples.add(f"single.{durability}", side, done["records_per_s"])
        if side == self.theirs:
            self.rates.setdefault(durability, ratios.fixed_rate(done["records_per_s"]))

    def _latency(self, cluster: Field, side: str, durability: str) -> None:
        topic, rate = f"latency-{durability}", self.rates.get(durability)
        if rate is None:  # their turn failed before it was known
            return
        cluster.topic(topic, MAIN.partitions)
        cluster.settle()
        await_calm(cluster.folder, self.plan.latency_s)
        seconds = max(self.plan.latency_s, self.plan.fsync_samples // rate + 1 if durability == FSYNC else 0)
        cluster.load_s += seconds
        done = cluster.load("latency", "--topic", topic, "--partitions", MAIN.partitions, "--acks", MAIN.acks, "--size", SIZE, "--rate", rate, "--linger-ms", 0,
                            "--seconds", seconds)
        self.samples.add(f"samples.{durability}", side, done["acked"])
        for kind, name, count in (("ack", "ack_us", done["acked"]), ("end-to-end", "end_to_end_us", done["received"])):
            for quantile in ("p50", "p99", "p999"):
                if not count:  # of no records there is no latency, least of all one of 0 ms
                    self.samples.remark(f"{quantile}.{durability}.{kind}", f"{side}: {NOTHING}")
                    continue
                self.samples.add(f"{quantile}.{durability}.{kind}", side, done[name][quantile] / 1e3)
        key = f"p99.{durability}.end-to-end"
        if done["errors"] or done["received"] != done["acked"]:
            self.samples.remark(key, f"{side}: {done['errors']:,} errors, {done['received']:,} of {done['acked']:,} records received")
        self.samples.add(f"behind.{durability}", side, done["behind_us"] / 1e3)
        self.samples.add(f"client.latency.{durability}", side, done["cpu_s"] / done["seconds"])

    def _faults(self, cluster: Field, side: str, durability: str, live) -> None:
        kinds = self.plan.faults[durability]
        if not kinds:
            return
        cluster.watch()
        for kind in kinds:
            for _ in range(self.plan.repeats):
                live({"kill": "SIGKILL of a leader", "cut": "a leader isolated"}[kind])
                behind = (lambda: self._load_meanwhile(cluster, durability)) if kind == "kill" and durability == PAGE else None
                done = cluster.failover(KILL if kind == "kill" else CUT, self.plan.settle_s, behind)
                self.samples.add(f"failover.{durability}.{kind}", side, done["failover_ms"])
                if done["controller"]:
                    self.samples.remark(f"failover.{durability}.{kind}", f"{side}: every leader was the active controller too")
                if behind:
                    self.samples.add("catchup.kill", side, done["whole_ms"])
                    self.samples.add("held", side, cluster.log_mb())
                elif kind == "cut":
                    self.samples.add(f"catchup.cut.{durability}", side, done["whole_ms"])

    def _queue(self, cluster: Field, side: str) -> None:
        """Both sides get the same records, in batches of the Java producer's default size."""
        where = ("--topic", "queue", "--partitions", MAIN.partitions)
        cluster.topic("queue", MAIN.partitions)
        cluster.load("produce", *where, "--size", SIZE, "--property", "batch.size=16384", "--rate", 20_000, "--seconds", 2 * self.plan.queue_s)
        cluster.settle()
        for consumers in SHARERS:
            key, done = f"queue.{consumers}", cluster.load("queue", *where, "--members", consumers, "--seconds", self.plan.queue_s)
            if not done["seconds"]:
                self.samples.remark(key, f"{side}: has no share groups")
                continue
            if done["errors"]:
                self.samples.remark(key, f"{side}: {done['errors']:,} errors")
            self.samples.add(key, side, done["records"] / done["seconds"])
            self.samples.add(f"client.{key}", side, done["cpu_s"] / done["seconds"])

    def _rebalance(self, cluster: Field, side: str) -> None:
        cluster.topic("shared", 2 * MEMBERS)
        rounds = cluster.load("rebalance", "--topic", "shared", "--partitions", 2 * MEMBERS, "--members", MEMBERS)["seconds"]
        if rounds:
            self.samples.add("rebalance", side, statistics.median(rounds) * 1e3)
        else:
            self.samples.remark("rebalance", f"{side}: has no consumer.assignment.interval.ms")

    def _load_meanwhile(self, cluster: Field, durability: str) -> None:
        """The same records on both sides for the node that is away to copy later."""
        if durability not in self.load_rates:
            return
        cluster.load("produce", "--topic", "f", "--partitions", 3, "--acks", "all", "--size", SIZE, "--rate", self.load_rates[durability], "--seconds", self.plan.behind_s)

    # ---- what came of it

    def _share(self, durability: str) -> float | None:
        """The rate of the latencies, as a share of the least that they reached without linger."""
        reached = self.samples.of(f"single.{durability}", self.theirs)
        return self.rates[durability] / min(reached) if reached and min(reached) > 0 and durability in self.rates else None

    def rows(self) -> list[dict]:
        s = self.samples

        def row(key: str, kind: str, title: str, unit: str, better: str, *remarks: str) -> dict:
            return ratios.row(key, kind, title, unit, better, s.of(key, OURS), s.of(key, self.theirs), [*s.remarks.get(key, []), *remarks])

        made = [row("start.first-write", "start", "from starting three nodes to the first acknowledged write (3 replicas)", "ms", ratios.LESS),
                row("memory.idle", "memory", "resident memory per node, idle", "MB", ratios.LESS), row("memory.loaded", "memory", "resident memory per node, after the load", "MB", ratios.LESS)]
        for durability, rows in self.plan.rows.items():
            made += [row(f"produce.{r.key(durability)}", "produce", r.title(durability), "MB/s", ratios.MORE, *self._client_words(r.key(durability))) for r in rows]
        for durability, rows in self.plan.rows.items():
            made += [row(f"fetch.{r.key(durability)}", "fetch", r.fetch_title(durability), "MB/s", ratios.MORE) for r in rows if r in FETCHED]
        for durability, rows in self.plan.rows.items():
            made += [row(f"cpu.{r.key(durability)}", "cpu", "produce: " + r.title(durability), "s/GB", ratios.LESS) for r in rows]
            made += [row(f"cpu-fetch.{r.key(durability)}", "cpu", "fetch: " + r.fetch_title(durability), "s/GB", ratios.LESS) for r in rows if r in FETCHED]
        made += [row(f"single.{d}", "single", f"{WORDS[d]}, acks=all, {MAIN.partitions} partitions", "records/s", ratios.MORE) for d in self.plan.rows]
        for durability in self.plan.rows:
            share = self._share(durability)
            over = share is not None and share > RATE_SHARE_MAX
            remark = [f"the rate is {share:.0%} of their lowest maximum without linger, which is too high for a comparison"] if over else []
            for quantile in ("p50", "p99", "p999"):
                made += [row(f"{quantile}.{durability}.{kind}", quantile, f"{WORDS[durability]}, {self.rates.get(durability, 0):,}/s, {words}", "ms", ratios.LESS, *remark)
                         for kind, words in (("ack", "to the acknowledgement"), ("end-to-end", "to the consumer"))]
        timeouts = {PAGE: "equal timeouts", FSYNC: "default timeouts"}
        for durability, kinds in self.plan.faults.items():
            made += [row(f"failover.{durability}.{kind}", "failover", f"{words}, {timeouts[durability]}, {WORDS[durability]}", "ms", ratios.LESS)
                     for kind, words in (("kill", "SIGKILL of a leader"), ("cut", "a leader isolated")) if kind in kinds]
        made.append(row("catchup.kill", "catchup", "from restarting a killed node to a full ISR", "ms", ratios.LESS, *self._held()))
        made += [row(f"catchup.cut.{d}", "catchup", f"from healing a network partition to a full ISR, {timeouts[d]}", "ms", ratios.LESS) for d, kinds in self.plan.faults.items() if "cut" in kinds]
        made.append(row("rebalance", "rebalance", f"{MEMBERS} members join together, until each has its assignment", "ms", ratios.LESS))
        made += [row(f"queue.{n}", "queue", f"{n} consumer{'s' * (n > 1)}, {MAIN.partitions} partitions, acquired and acknowledged", "records/s", ratios.MORE,
                     *self._client_words(f"queue.{n}")) for n in SHARERS]
        return [r | {"shown": ratios.shown(r)} for r in made if r["ours"] or r["theirs"]]

    def _client_words(self, key: str) -> list[str]:
        """The load generator shares the processors: where it takes most of one, the brokers could do more than they were asked."""
        cores = capacity.cpus()
        out = []
        for side in (self.theirs, OURS):
            used = self.samples.of(f"client.{key}", side)
            if used and max(used) > 0.5 * cores:
                out.append(f"{side}: the load generator took {max(used):.1f} of {cores} CPUs")
        return out

    def _held(self) -> list[str]:
        """A killed node reads what it had not flushed before it copies anything, and the faster side has written more."""
        held = {side: self.samples.of("held", side) for side in (self.theirs, OURS)}
        return [", ".join(f"{side} had {statistics.median(mb):,.0f} MB of logs to recover" for side, mb in held.items())] if all(mb and max(mb) >= 1 for mb in held.values()) else []

    def document(self) -> dict:
        rows = self.rows()
        limits = {k: statistics.median(v) for k, v in self.samples.values.get("kernel", {}).items()}
        return {"ours": OURS, "theirs": self.theirs, "titles": self.titles, "rounds": self.plan.rounds, "nodes": NODES, "rows": rows, "kinds": [list(k) for k in ratios.KINDS],
                "aims": [{"kind": k, "title": t, "holds": h, "of": n, "factor": ratios.AIMS[k]} for k, t, h, n in ratios.aims_met(rows)],
                "rates": {d: {"records_per_s": r, "share_of_their_maximum": self._share(d)} for d, r in self.rates.items()},
                "client_processors": {k.removeprefix("client."): v for k, v in self.samples.values.items() if k.startswith("client.")},
                "generator_behind_ms": {k.removeprefix("behind."): v for k, v in self.samples.values.items() if k.startswith("behind.")},
                "warm_up_cpu_s_per_gb": {k.removeprefix("warm-up."): v for k, v in self.samples.values.items() if k.startswith("warm-up.")},
                "kernel_cpu_s_per_gb": limits, "cpu_over_kernel_limit": ratios.over_kernel_limit(rows, limits),
                "latency_samples": {d: self.samples.values.get(f"samples.{d}", {}) for d in self.plan.rows},
                "ports_open_ms": self.samples.values.get("start.ports", {}), "failures": self.failures, "equal_timeouts": EQUAL, "settings": self.settings}


def measure(folder: Path, arguments, terminal: Terminal) -> tuple[dict, dict]:
    """(figures, versions)"""
    plan = FULL if arguments.full else QUICK if arguments.quick else DATA_PATH if arguments.only else DEFAULT
    if arguments.rounds:
        plan = replace(plan, rounds=arguments.rounds)
    options = targets.options_of(arguments.target, arguments)
    duel = Versus(folder, arguments.target, options, plan, terminal)
    return duel.measure(), duel.versions


def show(terminal: Terminal, figures: dict) -> None:
    kinds = dict(ratios.KINDS)
    shown = None
    theirs = figures["titles"].get(figures["theirs"], figures["theirs"])
    terminal.line(f"\n{'median of ' + str(figures['rounds']) + ' alternating rounds':<82}{'ours':>9}{theirs:>21}{'better by':>12}{'aim':>6}")
    for row in figures["rows"]:
        if row["kind"] != shown:
            shown = row["kind"]
            terminal.line(terminal.paint(kinds[shown], "bold"))
        said = row["shown"]
        painted = terminal.paint(said["verdict"], "green" if row["holds"] else "yellow") if said["verdict"] else ""
        terminal.line(f"  {row['title'] + ', ' + row['unit']:<80}{said['ours']:>9}{said['theirs']:>21}{said['times']:>12}{said['aim']:>6}  {painted}".rstrip())
        for remark in row["remarks"]:
            terminal.line(f"      {remark}")
    terminal.line()
    if limit := figures["kernel_cpu_s_per_gb"]:
        terminal.line(f"kernel limit, CPU s/GB: {limit['produce']:.2f} to produce to {figures['nodes']} replicas, {limit['fetch']:.2f} to fetch")
    if not any(costs for sides in figures["warm_up_cpu_s_per_gb"].values() for costs in sides.get(figures["theirs"], [])):
        terminal.line("the brokers were not warmed up, which understates a JVM several times")
    for failure in figures["failures"]:
        terminal.line(f"failed: {failure}")
    for aim in figures["aims"]:
        terminal.line(f"aim: {aim['title'].lower()} at least {aim['factor']:g} times better: {aim['holds']} of {aim['of']} rows hold")
    for name, cpu in figures["cpu_over_kernel_limit"].items():
        terminal.line(f"aim: CPU time to {name} at most {cpu['aim']:g} times the kernel limit: {cpu['times']:.3f}, {ratios.verdict_words(cpu)}")
