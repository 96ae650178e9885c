"""What a trial asks of the broker it is held with. docs/reference/targets.md shows how to write one more.

The trial knows nodes n1, n2, ... with the addresses and ports of layout.py, starts each by the words that the target gives,
and acts on processes and links through the nemesis. Everything that differs from broker to broker is asked here.
"""

import json
import os
import secrets
from collections.abc import Sequence
from pathlib import Path

from ordeal import layout, paths, runs
from ordeal.config import catalog, workloads
from ordeal.config.addresses import CLIENT, CONTROLLER, LOOPBACK
from ordeal.config.spec import PAGE_CACHE, Spec
from ordeal.credentials import LISTENERS, Credentials
from ordeal.errors import HARNESS, USAGE, OrdealError, usage
from ordeal.injection import security
from ordeal.injection.delegate import Injector
from ordeal.kafka.survey import Survey
from ordeal.terminal import Terminal

INTERNAL_TOPICS = ("__consumer_offsets", "__transaction_state", "__share_group_state")
WATCH_FOLDER = "watch"  # under nodes/: where the watcher's trace stands, so that whoever reads traces finds it
STATE = "state.jsonl"
WATCH_EVERY_MS = 100
# A target's not_covered() may return this.
DISK_FAULTS = "power failures and disk faults: the plan has none (see the plans power and disks)"


class Target:
    name = ""  # of --target
    title = ""  # as the report and the terminal call it
    OPTIONS: tuple[str, ...] = ()  # names of its own options, as argparse stores them
    defaults: dict = {}  # trial options that have another default with this broker (config/settings.py)
    controlled = True  # its nodes are ours to start, stop, kill, pause and cut; otherwise they run already, in the caller's network
    only_for_trials = False  # conform and bench do not offer it
    quorum = True  # the active controller can be seen: the cluster is whole only with one
    controllers = "kafka"  # what is spoken on the controllers' listener: Kafka's protocol, our own (`ordeal`) or `zookeeper`
    traces = True  # its brokers write trace.jsonl; otherwise a watcher does
    tells_settings = False  # it serves DescribeConfigs for certain; a trial of another goes on if the answer cannot be had
    hosting = "local"  # or containers, external or caller; faults/plan/catalog.h states which faults each supports
    impossible: dict[str, str] = {}  # further faults that this target does not support, and why; a key may be a pattern such as disk.*
    tells_state = False  # its brokers write state.jsonl beside their trace, when conditions are asked
    secures = False  # prepare() adds security_settings() to those of the brokers, so --security works
    credentials: Credentials | None = None  # of the harness's clients; None means PLAINTEXT
    reloading_listeners: tuple[str, ...] = ()  # those that reload a changed keystore only on request
    injectors: tuple[Injector, ...] = ()  # of the faults that the nemesis delegates; known after prepare()
    verdict_notes: Sequence[str] = ()  # what the verdict should mention about the cluster
    permitted_requests: Sequence[str] = ()  # the administrative faults that work although the brokers are external
    unrestored: Sequence[str] = ()  # after close(): what does not run as it was found
    unverified: Sequence[str] = ()  # after finish(): why the brokers may not have run the code under test
    software = ""  # `ordeal`, or `kafka` and perhaps its release, or `other`; empty if it is not known
    survey: Survey | None = None  # after make_ready(): what a broker reports whose settings Ordeal does not know
    _restricted: Credentials | None = None
    patience = 4  # a script waits so many times as long as it says: its times are those of our broker
    benchmarked = False  # a benchmark sets this, so that the brokers get the resources that their makers recommend
    start_s = 30  # for a node to serve
    connect_s = 30  # for every client host to complete a first write
    converge_s = 60
    stop_s = 30

    def __init__(self, spec: Spec):
        self.spec = spec

    @classmethod
    def add_options(cls, p) -> None:
        """Adds what OPTIONS names; each with default None."""

    @classmethod
    def defaults_with(cls, options) -> dict:
        """The `defaults`, if they depend on the target's own options."""
        return cls.defaults

    @classmethod
    def plays_scenarios(cls) -> bool:
        return cls.controlled and (cls.tells_state or not cls.traces)

    def state_words(self, folder: Path) -> list[str]:
        return ["--state", str(folder / STATE)] if self.spec.needs_states else []

    def make_ready(self, terminal: Terminal) -> None:
        """Before the run's folder exists: what must be there (a download, an interpreter). Says what takes long."""

    def prepare(self, run: Path) -> None:
        """Writes the files of each node and refuses bad settings, before anything starts."""

    def security_settings(self) -> dict[str, str]:
        """Generates the credentials of --security, and returns the broker settings for all listeners. Call it once."""
        if self.spec.security == "plaintext":
            return {}
        self.credentials = Credentials()
        hosts = ["localhost", "127.0.0.1", *map(self.address, self.servers())] if self.spec.security.endswith("ssl") else []
        users = {"ordeal": secrets.token_urlsafe(18)} if self.spec.security.startswith("sasl") else {}
        verbs = [verb for verb in self.spec.all_faults if verb in security.NEEDS]
        users |= {security.USER: secrets.token_urlsafe(18)} if users and verbs else {}
        settings = self.credentials.generate(LISTENERS, hosts, users, "tls.rotate" in verbs)
        if not verbs:
            return settings
        brokers = {node: self.endpoint(node) for node in self.nodes()}
        topic = workloads.find(self.spec.workload).topics(self.spec)[0]
        faults = security.SecurityFaults(verbs, self.credentials, users.get(security.USER, ""), brokers, topic, self.reloading_listeners)
        self.injectors, self._restricted = (*self.injectors, faults), faults.clients
        return settings | faults.broker_settings()

    @property
    def workload_credentials(self) -> Credentials | None:
        """The credentials of the workload and the application, which faults may restrict."""
        found = self._restricted or self.credentials
        return found if found and found.client.protocol != "PLAINTEXT" else None

    def client_environment(self) -> dict[str, str]:
        if not (self.credentials and (clients := self.workload_credentials)):
            return {}
        # Before each login, Java looks up the peer's name. No name server is reachable from a trial, so that would time out.
        found = self.credentials.environment | ({"RES_OPTIONS": "attempts:0"} if self.network == "own" else {})
        if clients.tokens:
            allowed = f"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={clients.key_set_url},{clients.client.token_url}"
            found["JAVA_TOOL_OPTIONS"] = f"{os.environ.get('JAVA_TOOL_OPTIONS', '')} {allowed}".strip()
        return found

    @property
    def network(self) -> str:
        """Of the nemesis's `setup`: `own` where hosts are namespaces of ours, `caller` where clients run where we were called."""
        return LOOPBACK if self.spec.testbed == LOOPBACK else "own" if self.controlled else "caller"

    @property
    def has_machines(self) -> bool:
        """Whether the nemesis can give each broker a disk and a clock of its own."""
        return self.controlled

    def has_lost_topic(self) -> bool:
        """Whether every broker lacks the trial's topic or some of its partitions, so that waiting for full ISRs is pointless."""
        return False

    def release_disks(self) -> None:
        """Ends the brokers that use the nemesis's volumes, if the nemesis has not started them."""

    def host_names(self) -> dict[str, str]:
        """The names that resolve in the trial's network, with their addresses there."""
        return {}

    def app_options(self) -> list[str]:
        """Further options of `docker create` for the instances of an application."""
        return []

    def node(self, run: Path, node: int) -> dict:
        """The words of the nemesis's `spawn` for a node (docs/internals/nemesis.md)."""
        raise NotImplementedError

    def versions(self) -> dict:
        """For trial.json, beside ours."""
        return {}

    def nodes(self) -> list[int]:
        return list(range(1, self.spec.nodes + 1))

    def metadata_nodes(self) -> list[int]:
        """The ZooKeeper servers or dedicated controllers, numbered from layout.FIRST_METADATA_NODE. node() starts them too."""
        return []

    def note_combined_nodes(self, terminal: Terminal) -> None:
        """Explains in advance why a scenario that does not get its dedicated controller may end as UNKNOWN."""
        if self.spec.script.get("dedicated_controller") and not self.metadata_nodes():
            note = "the scenario has no dedicated controller here, which can keep it from reaching its state"
            self.verdict_notes = [*self.verdict_notes, note]
            terminal.line(f"  {note}")

    def servers(self) -> list[int]:
        return [*self.metadata_nodes(), *self.nodes()]

    def upgraded_argv(self, run: Path, node: int) -> list[str]:
        """The command line of a broker with the build of --upgrade-to."""
        raise usage(f"--upgrade-to is not supported with {self.title}", "use --target ordeal or kafka")

    def address(self, node: int) -> str:
        return self.spec.addresses.node(node)

    def endpoint(self, node: int, listener: str = CLIENT) -> tuple[str, int]:
        """Where the harness reaches a listener, unaffected by the proxy."""
        return self.address(node), self.spec.addresses.port(listener)

    def hosts(self) -> list[dict]:
        """The nodes of the nemesis's `setup`."""
        return [{"id": f"n{n}", "ip": self.address(n)} for n in self.nodes()] + [{"id": f"n{n}", "ip": self.address(n), "broker": False} for n in self.metadata_nodes()]

    def bootstrap(self) -> str:
        return layout.bootstrap(self.spec)

    def folder(self, run: Path, node: int) -> Path:
        return run / "nodes" / str(node)

    def log(self, run: Path, node: int) -> Path:
        return self.folder(run, node) / "broker.log"

    def data(self, run: Path, node: int) -> Path:
        return self.folder(run, node) / "data"

    def trace_files(self, run: Path) -> list[Path]:
        names = [str(n) for n in (*self.nodes(), *self.metadata_nodes())] if self.traces else [WATCH_FOLDER]
        return [run / "nodes" / name / "trace.jsonl" for name in names]

    def settings(self) -> dict:
        """The broker settings of the trial that a reader should know, for trial.json: Kafka's names."""
        flush = "1" if self.spec.durability == "fsync" else PAGE_CACHE
        return {"min.insync.replicas": str(self.spec.min_isr), "log.flush.interval.messages": flush, **self.spec.settings}

    def unsupported(self) -> dict[str, str]:
        """The faults that cannot be injected, as in `impossible`."""
        secured = {"net.message": "it is not supported with --security"} if self.spec.security != "plaintext" else {}
        hosting = LOOPBACK if self.spec.testbed == LOOPBACK else self.hosting
        return ({} if hosting == "local" else catalog.unsupported(hosting)) | self.impossible | secured

    def not_covered(self) -> list[str]:
        """Faults that cannot be injected here, and what the watcher cannot see, for the report."""
        reasons = self.unsupported()
        return [f"{', '.join(verb for verb in reasons if reasons[verb] == why)}: {why}" for why in dict.fromkeys(reasons.values())]

    def tidy(self, run: Path) -> None:
        """After a pass without --keep: drops what only somebody who looks for a fault would want."""
        runs.drop_node_data(run)

    def close(self) -> None:
        """However the trial ended, after the nemesis has gone with all its children: what it would not have ended."""

    def finish(self, run: Path) -> None:
        """After every broker has stopped and before anything is judged: what the data folders tell that a watcher could not."""

    def watched(self, node: int) -> dict:
        """Where the watcher asks a node for metadata, and for the metadata quorum."""
        address, ports = self.address(node), self.spec.addresses
        control = {"control": f"{address}:{ports.port(CONTROLLER)}"} if node <= layout.VOTERS_MAX else {}
        return {"id": node, "client": f"{address}:{ports.port(CLIENT)}"} | control

    def watch_config(self) -> dict:
        declared = [one for side in ("inputs", "outputs") for one in (self.spec.app or {}).get(side, ())]
        of_app = [one["topic"] for one in declared if not one.get("feed") and not one.get("command")]  # those two are not topics
        of_plan = [topic["name"] for topic in self.spec.workload_extra.get("topics", ())]
        topics = [*(of_plan or workloads.find(self.spec.workload).topics(self.spec)), *of_app]
        if self.spec.workload != "log" or self.spec.script:
            topics += INTERNAL_TOPICS
        return {"nodes": [self.watched(n) for n in self.nodes()], "topics": topics, "interval_ms": WATCH_EVERY_MS}

    def watchers(self, run: Path) -> list[dict]:
        """The arguments of `spawn` for every process that writes a trace in place of the brokers. Each id begins with `watch`."""
        return [watcher] if (watcher := self.watcher(run)) else []

    def watcher(self, run: Path) -> dict | None:
        """The words of `spawn` for the process that writes the roles of brokers without a trace; writes its configuration."""
        if self.traces:
            return None
        folder = run / "nodes" / WATCH_FOLDER
        folder.mkdir(parents=True)
        config = folder / "watch.json"
        config.write_text(json.dumps(self.watch_config(), indent=2) + "\n")
        trace = folder / "trace.jsonl"
        return {"id": "watch", "kind": "client", "host": "harness", "cwd": str(folder), "stdout": str(folder / "out.log"),
                "stderr": str(folder / "err.log"), "trace": str(trace),
                "argv": [str(paths.binary("ordeal-workload")), "watch", "--config", str(config), "--out", str(trace), *self.state_words(folder)]}


def refused(what: str, code: int, said: str) -> OrdealError:
    """A program that only checks its input said no: that is bad usage, unless it could not even run."""
    return OrdealError(f"{what} rejected", "fix the error shown above", USAGE if code in (1, 2, 64) else HARNESS, said)


def no_mutations(spec: Spec, title: str) -> None:
    if spec.broker_mutations:
        raise usage(f"--mutate {spec.broker_mutations[0]}: {title} does not support mutations", "leave out either --target or --mutate")
