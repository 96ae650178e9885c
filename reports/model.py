"""Reads a run folder and shapes it for the page, the JUnit file and the summary: words, units and order, no figures.

A run may have ended early (the harness failed), so each file but verdict.json may be missing; what was not recorded is
said as such instead of being drawn as zero.
"""

import json
import re
import shlex
from dataclasses import dataclass, field
from pathlib import Path

from . import invariants

ROOT = Path(__file__).resolve().parent.parent
COMMAND = "./ordeal" if (ROOT / "ordeal").is_file() else "ordeal"
SECOND = 1_000_000_000

PROMISE_WORDS = {"promised": "yes", "allowed": "no", "not-judged": "not applicable"}
NOT_CHECKED = "not checked"
APP_COUNTS = {"lost": {"app-lost-input"}, "doubled": {"app-doubled-output", "app-doubled-in-sink"}, "reordered": {"app-key-order"}}
VERDICT_WORDS = {"pass": "PASS", "fail": "FAIL", "unknown": "UNKNOWN", "warning": "WARNING"}
VERDICT_SAYS = {"pass": "no guarantee was violated, and every requested guarantee was checked", "fail": "a guarantee was violated",
                "unknown": "no violation was found, but the evidence is not sufficient for a pass",
                "warning": "the application lost inputs; the exit code is 0 only because no guarantee was requested"}
APP_LOSSES = ("app-lost-input", "app-state-lost")

KIND_WORDS = {
    "net.isolate": "isolated", "net.partition": "network partition", "net.link": "link blocked",
    "net.simplex": "one-way network partition", "net.message": "message fault", "proc.kill": "killed", "proc.pause": "paused",
    "proc.restart": "restarted", "proc.stop": "stopped", "net.reset": "connections reset", "proc.start": "added",
    "partition.move": "replica reassigned", "partition.elect": "leader election", "node.power_cut": "power loss", "node.crash": "crashed",
    "clients.pause": "paused", "net.damage": "network corruption", "net.corrupt": "network corruption", "net.loss": "packet loss",
    "net.duplicate": "duplicated packets", "net.reorder": "reordered packets", "net.rate": "limited bandwidth",
    "node.rollback": "disk rolled back", "node.upgrade": "upgraded", "node.amnesia": "disk lost", "cpu.limit": "CPU limit", "memory.limit": "memory limit",
    "topic.set": "topic settings changed", "partition.add": "partitions added", "quorum.voters": "voters changed", "broker.remove": "removed",
    "records.delete": "records deleted", "tls.rotate": "certificate rotated", "token.expire": "token expired", "acl.revoke": "ACL revoked",
    "quota.lower": "quota lowered", "command.run": "user command", "pod.delete": "pod deleted", "pod.evict": "pod evicted",
    "dns.delay": "slow DNS", "dns.fail": "failing DNS", "app.request": "request fault", "thread.stall": "thread stalls",
}
FAULT_FAMILIES = {"net": "network ", "disk": "disk ", "clock": "clock "}


@dataclass
class Run:
    folder: Path
    verdict: dict
    aggregates: dict = field(default_factory=dict)
    trial: dict = field(default_factory=dict)
    events: list = field(default_factory=list)

    @property
    def further_reasons(self) -> list[str]:
        """Those that the headline does not say already."""
        return [reason for reason in self.verdict.get("reasons", []) if reason not in self.verdict.get("sentence", "")] + [f"Note: {note}" for note in self.verdict.get("notes", [])]

    @property
    def kind(self) -> str:
        return kind_of(self.verdict)

    @property
    def t0(self) -> int:
        return self.aggregates.get("t0_ns") or 0

    @property
    def name(self) -> str:
        return self.trial.get("name") or self.verdict.get("run_id") or self.folder.name

    @property
    def violations(self) -> list:
        return self.verdict.get("violations", [])

    @property
    def properties(self) -> list:
        return self.verdict.get("properties", [])

    def command(self, name: str) -> str:
        """The command line that applies a command, such as replay, to this run directory."""
        return f"{COMMAND} {name} {shlex.quote(_shown(self.folder))}"

    def faults(self) -> list:
        return self.aggregates.get("faults", [])

    def traces(self) -> list[dict]:
        """The events of all brokers, by time."""
        events = (event for path in self.folder.glob("nodes/*/trace.jsonl") for event in json_lines(path))
        return sorted((event for event in events if isinstance(event.get("t"), int)), key=lambda event: event["t"])

    def evidence(self, fault: dict) -> str:
        """What proved that the fault acted, or why it did not."""
        whys = [e.get("why") for e in self.events if e.get("id") == fault.get("id") and e.get("why")]
        return "; ".join([p for p in [fault.get("evidence")] if p] or whys) or "–"

    def moment(self, t_ns: int | None, digits: int = 3) -> str:
        """Time since the trial's start: 00:23.418."""
        if not isinstance(t_ns, int) or t_ns < 0:
            return "not recorded"
        value = (t_ns - self.t0) / SECOND
        sign, value = ("-", -value) if value < 0 else ("", value)
        return f"{sign}{int(value) // 60:02d}:{value % 60:0{3 + digits}.{digits}f}"


def kind_of(verdict: dict) -> str:
    """The verdict as reports show it. A pass is a warning if an application lost inputs and at-most-once was not requested."""
    kind, app = verdict.get("verdict", "unknown"), (verdict.get("counts") or {}).get("app") or {}
    has_lost = any(row.get("name") in APP_LOSSES and row.get("count") for row in verdict.get("properties", []))
    return "warning" if kind == "pass" and has_lost and not app.get("promise") else kind


def load(folder: Path) -> Run:
    folder = Path(folder)
    trial = _object(folder / "trial.json", {})
    if trial.get("world") == "sim":
        trial["command"] = f"{COMMAND} replay {shlex.quote(_shown(folder))}"  # the program that wrote it does not know where it will be read
    verdict, aggregates = _worst_first(_object(folder / "verdict.json")), _object(folder / "aggregates.json", {})
    if lanes := aggregates.get("lanes"):  # what the clients wrote to stands above the brokers' own topics
        hidden = ("situation.", "probe-", "probe.") if "situations" in verdict else ()  # there are hundreds
        shown = [lane for lane in lanes.get("partitions", []) if not str(lane.get("topic", "")).startswith(hidden)]
        lanes["partitions"] = sorted(shown, key=lambda lane: str(lane.get("topic", "")).startswith("__"))
    run = Run(folder=folder, verdict=verdict, aggregates=aggregates, trial=trial, events=json_lines(folder / "faults.jsonl"))
    if trial.get("world") == "sim":
        invariants.explain(run)
    return run


def _shown(folder: Path) -> str:
    """As somebody would type it who stands in the tree, if the folder is inside it."""
    try:
        return str(folder.resolve().relative_to(ROOT))
    except ValueError:
        return str(folder.resolve())


def _worst_first(verdict: dict) -> dict:
    """Broken promises before what was merely seen; the properties' references follow."""
    ranks = {"violated": 0, "unknown": 1}
    old = verdict.get("violations", [])
    order = sorted(range(len(old)), key=lambda i: ranks.get(old[i].get("status"), 2))
    verdict["violations"] = [old[i] for i in order]
    for row in verdict.get("properties", []):
        if row.get("first_violation") in order:
            row["first_violation"] = order.index(row["first_violation"])
    return verdict


def _object(path: Path, default=None) -> dict:
    if default is not None and not path.exists():
        return default
    return json.loads(path.read_text())


def json_lines(path: Path) -> list:
    """The rows before the first that is torn; none without the file."""
    if not path.is_file():
        return []
    rows = []
    for line in path.read_text().splitlines():
        try:
            rows.append(json.loads(line))
        except json.JSONDecodeError:
            break  # a torn tail: the writer was killed
    return rows


def outcome(row: dict) -> str:
    """The status of a property as a reader sees it."""
    return NOT_CHECKED if row.get("checked") is False else row.get("status", "unknown")


def label(status: str) -> str:
    """The word that reports show for a status of verdict.json."""
    return "upheld" if status == "held" else status


def not_checked(rows: list) -> dict[str, list[str]]:
    """The names of the properties that were not checked, by reason."""
    names: dict[str, list[str]] = {}
    for row in rows:
        if outcome(row) == NOT_CHECKED:
            names.setdefault(row.get("why", ""), []).append(row.get("name", "?"))
    return names


def reached_line(verdict: dict) -> str:
    rows = verdict["situations"]
    pairs = " and {covered} of {pairs} pairs of choices".format(**verdict["choices"]) if "choices" in verdict else ""
    lacking = sum(bool(row.get("unsupported")) for row in rows)
    others = f" ({lacking} need what this cluster lacks)" if lacking > 1 else ""
    return f"reached {sum(bool(row['reached']) for row in rows)} of {len(rows)} situations{others}{pairs}"


def turned_off(verdict: dict) -> list[str]:
    return [f"{one['by']} turned off {one['what']}" for one in verdict.get("turned_off", [])]


def promised(row: dict) -> str:
    """Whether the configuration guarantees a property. Anomalies of the client library are allowed where the brokers guarantee it."""
    if row.get("promised") == "promised" and row.get("by_client") and row.get("status") == "allowed":
        return "by the brokers"
    return PROMISE_WORDS.get(row.get("promised"), "–")


def number(value) -> str:
    """18,204 and never 18204.0; what is absent is a dash."""
    if not isinstance(value, (int, float)):
        return "–"
    if isinstance(value, float) and not value.is_integer():
        return f"{value:,.3g}" if abs(value) < 1000 else f"{value:,.0f}"
    return f"{int(value):,}"


def plural(count: int, one: str) -> str:
    return f"{number(count)} {one if count == 1 else one + 's'}"


def nodes_of(value) -> list[int]:
    """Broker numbers in whatever names a fault's targets: "n2", ["n1","n3"], 2, {"targets":["n2"]}, "n2 and n1"."""
    if isinstance(value, bool) or value is None:
        return []
    if isinstance(value, int):
        return [value]
    if isinstance(value, str):
        return [int(n) for n in re.findall(r"\bn(\d+)\b", value)]
    if isinstance(value, dict):
        value = [value.get("targets")]
    return [n for item in value for n in nodes_of(item)]


def words_of(value) -> str:
    if not value and value != 0:
        return "–"
    if isinstance(value, (list, tuple)):
        return ", ".join(words_of(v) for v in value)
    if isinstance(value, dict):
        return ", ".join(f"{k} {words_of(v)}" for k, v in value.items())
    return str(value)


def kind_words(kind: str) -> str:
    family, _, name = kind.rpartition(".")
    return KIND_WORDS.get(kind, FAULT_FAMILIES.get(family, "") + name.replace("_", " "))


def sentence_case(text: str) -> str:
    """Names such as t-0 or n2 stay as they are."""
    first = text.split(" ", 1)[0]
    return text[:1].upper() + text[1:] if first.isalpha() else text


def process_words(process) -> str:
    return f"client {process}" if isinstance(process, int) else str(process)


def configuration(run: Run) -> list[str]:
    """The line under the sentence: what was judged, in the fewest words."""
    trial, load_ = run.trial, run.trial.get("workload", {})
    topics = load_.get("topics") or [{}]
    parts = []
    if trial.get("nodes"):
        parts.append(plural(len(trial["nodes"]), "broker"))
    if trial.get("target"):
        parts.append("simulated" if trial.get("world") == "sim" else trial.get("broker") or trial["target"])
    durability = {"fsync": "fsync before acknowledging", "page-cache": "no fsync before acknowledging"}
    parts.append(durability.get(trial.get("durability"), trial.get("durability")))
    if app := (trial.get("spec") or {}).get("app"):
        parts.append(f"{plural(app['instances'], 'instance')} of {app['command']}")
        load_ = {}  # of the few records beside it
    if "acks" in load_:
        parts.append(f"acks={'all' if load_['acks'] == -1 else load_['acks']}")
    if "idempotence" in load_:
        parts.append("idempotent producers" if load_["idempotence"] else "idempotence off")
    config = trial.get("config") or {}
    if isinstance(config, dict) and config.get("min.insync.replicas"):
        parts.append(f"min ISR {config['min.insync.replicas']}")
    if topics[0].get("replication"):
        parts.append(f"{plural(sum(t.get('partitions', 0) for t in topics), 'topic partition')} × {topics[0]['replication']} replicas")
    if trial.get("time_s"):
        parts.append(f"{number(trial['time_s'])} s")
    if trial.get("seed") is not None:
        parts.append(f"seed {trial['seed']}")
    parts += [f"mutation {m}" for m in trial.get("mutations", [])]
    return [p for p in parts if p]


def more_tiles(counts: dict) -> list[tuple[str, str, str]]:
    """Only what the workload has."""
    rows = []
    if txns := counts.get("transactions"):
        rows.append((number(txns.get("committed")), "transactions committed", f"{number(txns.get('aborted'))} aborted, {number(txns.get('unknown'))} with unknown outcome"))
    if pipeline := counts.get("pipeline"):
        rows.append((f"{number(pipeline.get('inputs_done'))} / {number(pipeline.get('inputs'))}", "inputs with an output", f"{number(pipeline.get('outputs'))} outputs"))
    if groups := counts.get("groups"):
        rows.append((number(groups.get("offset_commits")), "offset commits accepted", f"{number(groups.get('gains'))} partition assignments"))
    return rows


def app_tally(verdict: dict) -> list[str]:
    """How many inputs of an application were lost, duplicated and reordered. A zero is shown only if it was checked."""
    checked = {row.get("name") for row in verdict.get("properties", []) if outcome(row) != NOT_CHECKED}
    app = verdict["counts"]["app"]
    return [number(app[key]) if app[key] or checked & names else NOT_CHECKED for key, names in APP_COUNTS.items()]


def app_tiles(verdict: dict, acted: int, planned: int) -> list[tuple[str, str, str]]:
    app, (lost, doubled, reordered) = verdict["counts"]["app"], app_tally(verdict)
    recovery = "–" if app["recovery_s"] is None else f"{number(app['recovery_s'])} s"
    faults = number(app["faults"]) if app.get("copies", 1) > 1 else f"{acted} / {planned}"
    return [(number(app["inputs"]), "inputs", f"{number(app['commits'])} offsets committed"),
            (number(app["outputs"]), "outputs", f"{number(app['outputs_aborted'])} more in aborted transactions"),
            (f"{lost} / {doubled}", "inputs lost / duplicated", f"out of order: {reordered}"),
            (recovery, "to catch up after the faults", plural(app["ends"], "unexpected exit")),
            (faults, "faults took effect", f"{number(app['faults_at_work'])} while it was processing records")]


def tiles(run: Run) -> list[tuple[str, str, str]]:
    """(figure, what it counts, a remark) for the row under the sentence."""
    c = run.verdict.get("counts", {})
    acted = [f for f in run.faults() if f.get("status") in ("acted", "healed", "ok", None) and f.get("verified", True)]
    if c.get("app"):
        return app_tiles(run.verdict, len(acted), len(run.faults()))
    landed = f"{number(c.get('info_landed'))} were appended, {number(c.get('info_absent'))} were not"
    rows = [(number(c.get("sends_ok")), "writes acknowledged", f"{number(c.get('sends_fail'))} failed"),
            (number(c.get("sends_info")), "writes with unknown outcome", landed),
            (number(c.get("reads")), "records read", plural(c.get("polls") or 0, "poll")),
            (f"{number(c.get('partitions_drained'))} / {number(c.get('partitions'))}", "partitions read to their end",
             f"{number(c.get('audited'))} records audited"),
            (f"{len(acted)} / {len(run.faults())}", "faults took effect", "each one was verified")]
    return rows + more_tiles(c)
