"""`ordeal bench versus`: compares Ordeal's broker with another on the same machine, under the same loads and faults.

One cluster of each is warmed up, and every load then alternates between the two, so that a machine that slows down affects both. The
start and the faults are measured on new clusters. With page-cache durability, both sides have equal timeouts; with fsync, their defaults.
"""

import contextlib
import statistics
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from ordeal import capacity, layout, targets
from ordeal.bench import java_tools, ratios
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
LIMITS_PORT = 9099
EQUAL = {"broker.session.timeout.ms": 3000, "broker.heartbeat.interval.ms": 500, "controller.quorum.election.timeout.ms": 1000,
         "controller.quorum.fetch.timeout.ms": 2000, "group.initial.rebalance.delay.ms": 0}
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
    java_batch: int = 0  # the batch.size of Kafka's Java tools; 0 selects ordeal-load

    def key(self, durability: str) -> str:
        client = f".java-{self.java_batch}" if self.java_batch else ".prebuilt" if self.prebuilt else ""
        return f"{durability}.acks-{self.acks}.{self.partitions}.{self.codec}{client}"

    @property
    def client(self) -> str:
        return f"Java, batch.size={self.java_batch}" if self.java_batch else "prebuilt" if self.prebuilt else "librdkafka"

    def title(self, durability: str) -> str:
        codec = "" if self.codec == "none" else f", {self.codec}"
        return f"{WORDS[durability]}, acks={self.acks}, {self.partitions} partition{'s' if self.partitions > 1 else ''}{codec}, {self.client}"

    def fetch_title(self, durability: str) -> str:
        return f"{WORDS[durability]}, {self.partitions} partitions, {self.client}"


MAIN = Row("all", 12)  # latencies are taken with these settings, but without linger
PREBUILT = replace(MAIN, prebuilt=True)
JAVA = tuple(replace(MAIN, java_batch=size) for size in (java_tools.DEFAULT_BATCH, java_tools.LARGE_BATCH))
FETCHED = (MAIN, PREBUILT, *JAVA)  # the rows whose records are read afterwards
DEFAULT_PAGE = (*FETCHED, Row("1", 12), Row("all", 1), Row("all", 100), Row("all", 12, "lz4"))
ALL = tuple(Row(acks, partitions, codec) for acks in ("all", "1") for partitions in (12, 1, 100) for codec in ("none", "lz4"))


@dataclass(frozen=True)
class Plan:
    rounds: int = 3
    produce_s: float = 4
    fetch_s: float = 4
    java_mb: int = MB_MAX  # the Java tools end after a number of records, not after a time
    queue_s: float = 4
    single_s: float = 2
    latency_s: float = 8
    fsync_samples: int = 10_000  # of latency, at least; with fewer, one stall of the disk decides the p99
    groups: bool = True
    rows: dict = field(default_factory=lambda: {PAGE: DEFAULT_PAGE, FSYNC: (MAIN, PREBUILT)})
    faults: dict = field(default_factory=lambda: {PAGE: ("kill", "cut"), FSYNC: ("kill", "cut")})
    memory_mb: int = 5 * MB_MAX  # made ready for each throughput measurement: three replicas, with the warm-up
    repeats: int = 1  # of each fault in a turn
    warm_up_rounds: int = ROUNDS_MAX  # at most
    idle_s: float = 3
    settle_s: float = 2  # of writing before a fault
    behind_s: float = 3  # of load while the killed node is away


DEFAULT = Plan()
FULL = replace(DEFAULT, rounds=5, produce_s=6, latency_s=20, rows={PAGE: (*ALL, PREBUILT, *JAVA), FSYNC: (*ALL, PREBUILT)}, repeats=2)
DATA_PATH = replace(DEFAULT, rows={PAGE: FETCHED}, faults={PAGE: ()}, groups=False)
QUICK = Plan(rounds=1, fsync_samples=0, warm_up_rounds=0, memory_mb=100, produce_s=1, fetch_s=1, java_mb=20, queue_s=0.5, single_s=1, latency_s=1, rows={PAGE: FETCHED, FSYNC: (MAIN,)}, faults={PAGE: ("kill",), FSYNC: ()}, idle_s=0.5, settle_s=0.5, behind_s=0.5)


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
        self.sides = (theirs, OURS)  # theirs is first, because its throughput sets the fixed rates of both
        self.java: dict[str, java_tools.JavaTools] = {}  # by side
        self.skipped: list[str] = []
        self._started = 0

    def measure(self) -> dict:
        for durability in self.plan.rows:
            self._on_warm_clusters(durability)
            self._alternate(durability, {"a new cluster": partial(self._on_new_cluster, durability)})
        return self.document()

    def _alternate(self, durability: str, steps: dict[str, Callable[[str], None]]) -> None:
        """Runs each step on both sides in every round. One failure is reported with the results; a second ends the comparison."""
        for turn in range(self.plan.rounds):
            for what, step in steps.items():
                for side in self.sides:
                    self.terminal.live("versus", f"turn {turn + 1}/{self.plan.rounds} · {side} · {what}")
                    try:
                        step(side)
                    except OrdealError as error:
                        if self.plan.rounds == 1 or self.failures:
                            raise
                        self.failures.append(f"turn {turn + 1}, {side}, {WORDS[durability]}: {error.message}")
                        self.terminal.line(f"  failed    {self.failures[-1]}")

    def _cluster(self, side: str, durability: str) -> Field:
        self._started += 1
        settings, options = EQUAL if durability == PAGE else {}, self.options if side == self.theirs else {}
        return Field(self.folder / f"{self._started}-{side}-{durability}", side, durability, settings, options, self.terminal)

    def _on_new_cluster(self, durability: str, side: str) -> None:
        """Faults move leaders and restart JVMs, so a cluster is not used again after them."""
        with self._cluster(side, durability) as cluster:
            self.samples.add("start.first-write", side, cluster.first_write_ms)
            self.samples.add("start.ports", side, cluster.ports_ms)
            if durability == PAGE:
                time.sleep(self.plan.idle_s)
                self.samples.add("memory.idle", side, statistics.mean(cluster.resident_mb()))
            self._faults(cluster, side, durability)

    def _on_warm_clusters(self, durability: str) -> None:
        java = self._java_command() if any(row.java_batch for row in self.plan.rows[durability]) else None
        rows = [row for row in self.plan.rows[durability] if java or not row.java_batch]
        with contextlib.ExitStack() as stack:
            clusters = {side: stack.enter_context(self._cluster(side, durability)) for side in self.sides}
            for side, cluster in clusters.items():
                self._warm_up(cluster, side, durability, java)

            def on_cluster(step: Callable[..., None], *arguments: object) -> Callable[[str], None]:
                return lambda side: step(clusters[side], side, *arguments)

            steps = {row.title(durability): on_cluster(self._throughput, durability, row) for row in rows}
            if PREBUILT in rows:
                steps["the kernel's limit"] = on_cluster(self._kernel_limit)
            self._alternate(durability, steps | {"unbatched records": on_cluster(self._single, durability)})
            self._alternate(durability, {"latency": on_cluster(self._latency, durability)})
            self._idle_cpu(clusters, durability)
            if durability == PAGE and self.plan.groups:  # last: they leave many partitions behind
                self._alternate(durability, {"a share group": on_cluster(self._queue), "a consumer group": on_cluster(self._rebalance)})

    def _java_command(self) -> list[str] | None:
        """The other rows need neither a JDK nor a download, so they are measured without these."""
        try:
            return java_tools.command(self.terminal)
        except OrdealError as error:
            self.skipped.append(f"the Java client: {error.message}")
            return None

    def _warm_up(self, cluster: Field, side: str, durability: str, java: list[str] | None) -> None:
        self.terminal.live("versus", f"{side} · {WORDS[durability]} · warm-up")
        self.titles[side], self.settings[f"{side} {durability}"] = cluster.target.title, cluster.target.settings()
        self.versions |= cluster.target.versions()
        if java:
            self.java[side] = java_tools.JavaTools(cluster, java)
            self.samples.add("warm-up.java-client", side, self.java[side].warm_up(self.plan.warm_up_rounds))
        self.samples.add(f"warm-up.{durability}", side, warm_up(cluster, self.plan.warm_up_rounds))

    def _idle_cpu(self, clusters: dict[str, Field], durability: str) -> None:
        """The cores that a cluster takes from the other's loads. It is not paused, because its sessions would expire."""
        before = {side: cluster.cpu_seconds() for side, cluster in clusters.items()}
        time.sleep(self.plan.idle_s)
        for side, cluster in clusters.items():
            self.samples.add(f"idle.{durability}", side, (cluster.cpu_seconds() - before[side]) / self.plan.idle_s)

    def _throughput(self, cluster: Field, side: str, durability: str, row: Row) -> None:
        key = row.key(durability)
        with cluster.temporary_topic(row.partitions) as topic:
            where = ("--topic", topic, "--partitions", row.partitions, *(["--prebuilt"] if row.prebuilt else []))
            prepare_machine(self.plan.memory_mb)
            before = cluster.cpu_seconds()
            if row.java_batch:
                done = self.java[side].produce(topic, self.plan.java_mb * 10**6 // SIZE, row.acks, row.java_batch)
            else:
                done = cluster.load("produce", *where, "--acks", row.acks, "--size", SIZE, "--compression", row.codec, "--seconds", self.plan.produce_s, "--mb-max", MB_MAX)
            # Followers copy what acks=1 did not wait for: their work belongs to it.
            cluster.settle()
            self._add_load(side, f"produce.{key}", f"cpu.{key}", f"client.{key}", done, cluster.cpu_seconds() - before)
            if row in FETCHED:
                before = cluster.cpu_seconds()
                read = self.java[side].fetch(topic, done["acked"]) if row.java_batch else cluster.load("fetch", *where, "--seconds", self.plan.fetch_s)
                self._add_load(side, f"fetch.{key}", f"cpu-fetch.{key}", f"client.fetch.{key}", read, cluster.cpu_seconds() - before)
                if read["errors"]:
                    self.samples.remark(f"fetch.{key}", f"{side}: {read['errors']:,} errors")
                done.setdefault("stored", read["records"])  # ProducerPerformance does not look at the logs
            self.samples.check_acks(f"produce.{key}", side, done)
            if durability == PAGE and row == MAIN:
                self.samples.add("memory.loaded", side, statistics.mean(cluster.resident_mb()))
        if side == self.theirs and row == MAIN:
            self.load_rates.setdefault(durability, ratios.fixed_rate(done["records_per_s"]))

    def _add_load(self, side: str, throughput_key: str, cpu_key: str, client_key: str, done: dict, broker_cpu_s: float) -> None:
        self.samples.add(throughput_key, side, done["mb_per_s"])
        if done["seconds"]:
            self.samples.add(client_key, side, done["cpu_s"] / done["seconds"])
        if records := done.get("acked", done["records"]):  # a producer also writes before its timed window
            self.samples.add(cpu_key, side, broker_cpu_s / (records * SIZE / 1e9))

    def _kernel_limit(self, cluster: Field, side: str) -> None:
        """The least that brokers can spend: each replica receives a byte into the page cache, and each follower or consumer is sent it.
        The program runs on a node's host and its client on the client's host, so that it uses the same links as the brokers."""
        megabytes = min(MB_MAX, self.plan.memory_mb)
        prepare_machine(2 * megabytes)
        both = ("--address", f"{layout.node_address(1)}:{LIMITS_PORT}", "--mb-max", megabytes)
        server = cluster.start_load("limits", *both, "--path", cluster.folder / "limits", host="n1")
        cluster.load("limits-client", *both)
        limits = cluster.wait_load(*server, cluster.load_s)
        receive, send = (limits[direction]["cpu_s_per_gb"] for direction in ("receive", "send"))
        self.samples.add("kernel", "produce", NODES * receive + (NODES - 1) * send)
        self.samples.add("kernel", "fetch", send)

    def _single(self, cluster: Field, side: str, durability: str) -> None:
        """What a side can keep up with when nothing is batched: without linger, and with no more records under way than there are partitions.
        Far less than with batches, and so the only maximum that says which rate is a fair one for latencies."""
        with cluster.temporary_topic(MAIN.partitions) as topic:
            done = cluster.load("produce", "--topic", topic, "--partitions", MAIN.partitions, "--acks", MAIN.acks, "--size", SIZE, "--linger-ms", 0,
                                "--property", f"queue.buffering.max.messages={MAIN.partitions}", "--seconds", self.plan.single_s)
        self.samples.check_acks(f"single.{durability}", side, done)
        self.samples.add(f"single.{durability}", side, done["records_per_s"])
        if side == self.theirs:
            self.rates[durability] = ratios.fixed_rate(min(self.samples.of(f"single.{durability}", side)))

    def _latency(self, cluster: Field, side: str, durability: str) -> None:
        rate = self.rates.get(durability)
        if rate is None:  # their turn failed before it was known
            return
        seconds = max(self.plan.latency_s, self.plan.fsync_samples // rate + 1 if durability == FSYNC else 0)
        cluster.load_s += seconds
        with cluster.temporary_topic(MAIN.partitions) as topic:
            await_calm(cluster.folder, self.plan.latency_s)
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

    def _faults(self, cluster: Field, side: str, durability: str) -> None:
        kinds = self.plan.faults[durability]
        if not kinds:
            return
        cluster.watch()
        for kind in kinds:
            for _ in range(self.plan.repeats):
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
        with cluster.temporary_topic(MAIN.partitions) as topic:
            where = ("--topic", topic, "--partitions", MAIN.partitions)
            cluster.load("produce", *where, "--size", SIZE, "--property", f"batch.size={java_tools.DEFAULT_BATCH}", "--rate", 20_000, "--seconds", 2 * self.plan.queue_s)
            cluster.settle()
            results = {f"queue.{n}": cluster.load("queue", *where, "--members", n, "--seconds", self.plan.queue_s) for n in SHARERS}
        for key, done in results.items():
            if not done["seconds"]:
                self.samples.remark(key, f"{side}: has no share groups")
                continue
            if done["errors"]:
                self.samples.remark(key, f"{side}: {done['errors']:,} errors")
            self.samples.add(key, side, done["records"] / done["seconds"])
            self.samples.add(f"client.{key}", side, done["cpu_s"] / done["seconds"])

    def _rebalance(self, cluster: Field, side: str) -> None:
        with cluster.temporary_topic(2 * MEMBERS) as topic:
            rounds = cluster.load("rebalance", "--topic", topic, "--partitions", 2 * MEMBERS, "--members", MEMBERS)["seconds"]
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
            made += [row(f"fetch.{r.key(durability)}", "fetch", r.fetch_title(durability), "MB/s", ratios.MORE, *self._client_words(f"fetch.{r.key(durability)}")) for r in rows if r in FETCHED]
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
                "idle_processors": {d: self.samples.values[f"idle.{d}"] for d in self.plan.rows}, "skipped": self.skipped,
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
    terminal.line(f"\n{'median of ' + str(figures['rounds']) + ' alternating rounds':<82}{'ours':>9}{theirs:>21}{'better by':>12}")
    for row in figures["rows"]:
        if row["kind"] != shown:
            shown = row["kind"]
            terminal.line(terminal.paint(kinds[shown], "bold"))
        said = row["shown"]
        terminal.line(f"  {row['title'] + ', ' + row['unit']:<80}{said['ours']:>9}{said['theirs']:>21}{said['times']:>12}")
        for remark in row["remarks"]:
            terminal.line(f"      {remark}")
    terminal.line()
    if limit := figures["kernel_cpu_s_per_gb"]:
        terminal.line(f"kernel limit, CPU s/GB: {limit['produce']:.2f} to produce to {figures['nodes']} replicas, {limit['fetch']:.2f} to fetch")
    if not any(costs for sides in figures["warm_up_cpu_s_per_gb"].values() for costs in sides.get(figures["theirs"], [])):
        terminal.line("the brokers were not warmed up, which understates a JVM several times")
    for failure in figures["failures"]:
        terminal.line(f"failed: {failure}")
    for skipped in figures["skipped"]:
        terminal.line(f"not measured: {skipped}")
    for name, cpu in figures["cpu_over_kernel_limit"].items():
        terminal.line(f"our CPU time to {name} prebuilt batches is {cpu['times']:.3f} times the kernel limit")
