"""A cluster that runs already and is not ours: `--target external --bootstrap host:port[,host:port]`.

Nothing of the host's network is touched, and what happens inside the cluster is its owner's doing: nothing is claimed about it.
Faults act on clients and on their own links. Each client host is a namespace of ours; there every broker's advertised address
(loopback too) leads to a host that stands for that broker, and from there a relay in the caller's network carries the bytes on. Cuts
act on the link between the two, with the firewall and the proofs of every other target. Where the machine cannot do that, clients run
in the caller's own network and can only be paused. A step of the plan that needs more is left out and named; one that is
`required` is refused, and so is a plan that has nothing left but wants faults.
"""

import json
import re
import socket
import subprocess
import time

from ordeal import credentials, paths
from ordeal.config import catalog, plans
from ordeal.errors import usage
from ordeal.kafka import schema
from ordeal.kafka.admin import discover_brokers, endpoints
from ordeal.kafka.connection import offered_apis
from ordeal.targets import capabilities
from ordeal.targets.base import Target, no_mutations
from ordeal.terminal import Terminal, count

ANSWER_S = 10
CLIENT_ROLES = re.compile(r"(client|clients|c\d+|one|same|\(|\)|\||&|-|\s)*")  # words that name client hosts only
OF_CLIENTS = ("client", "clients")
NEEDED_FOR_LINKS = ("network namespaces", "network partitions", "nftables translates addresses", "PID namespaces")
BROKERS_MAX, NODE_ID_MAX = 80, 99999  # that our network has addresses and names for


class ExternalCluster(Target):
    name = "external"
    title = "an external cluster"
    OPTIONS = ("bootstrap", "client_config")
    defaults = {"plan": "clients"}
    controlled = False
    quorum = False  # Kafka tells who the controller is on its client port too; others need not
    traces = False
    connect_s = 60

    def __init__(self, spec):
        super().__init__(spec)
        self._brokers: dict[int, tuple[str, int]] = {}
        self._left_out: list[str] = []
        self._beyond_reach: list[str] = []
        self._no_links = ""  # why clients run in the caller's network, and their links cannot be cut

    @property
    def network(self) -> str:
        return "caller" if self._no_links else "own"

    @property
    def hosting(self) -> str:
        return "caller" if self._no_links else "external"

    @classmethod
    def add_options(cls, p) -> None:
        p.add_argument("--bootstrap", metavar="HOST:PORT,...", help="with --target external: brokers of the cluster to try")
        credentials.add_client_config(p, "with --target external: ")

    def make_ready(self, terminal: Terminal) -> None:
        no_mutations(self.spec, "an external cluster")
        if self.spec.settings:
            raise usage(f"--set {next(iter(self.spec.settings))}: Ordeal cannot configure the brokers of an external cluster")
        servers = endpoints(self.spec.target_options.get("bootstrap"))
        self.credentials = credentials.of_client_config(self.spec.target_options.get("client_config"))
        self.spec.security = self.credentials.client.protocol.lower()
        self._no_links = why_no_links()
        self._trim_plan(terminal)
        self._brokers = discover_brokers(servers, self.credentials.client.dial)
        if not self._no_links and (len(self._brokers) > BROKERS_MAX or max(self._brokers) > NODE_ID_MAX):
            self._no_links = f"the trial's network supports {BROKERS_MAX} brokers with ids up to {NODE_ID_MAX}"
            self._trim_plan(terminal)
        for node, (host, port) in self._brokers.items():
            if not numeric(host):
                raise usage(f"broker {node} is advertised as {host}:{port}, and the auditor needs an IPv4 address there", "use an IPv4 address in advertised.listeners")
        if self.spec.rf > len(self._brokers):
            raise usage(f"--rf {self.spec.rf}: the cluster has {count(len(self._brokers), 'broker')}", f"--rf {len(self._brokers)} --min-isr 1")
        self._fit(terminal)
        self.spec.nodes = len(self._brokers)
        self.spec.topic = f"ordeal-{self.spec.seed}-{time.strftime('%Y%m%dT%H%M%S')}"  # what is there already is not ours to write to

    def _fit(self, terminal: Terminal) -> None:
        trouble = capabilities.librdkafka_trouble(self.bootstrap(), self.spec.librdkafka, self.client_environment()) if self.spec.client == "librdkafka" else ""
        apis = served(self._brokers[min(self._brokers)], self.credentials.client.dial)
        self._beyond_reach = capabilities.fit(self.spec, apis, trouble, capabilities.why_no_exactly_once(apis))
        for words in self._beyond_reach:
            terminal.line(f"  not tested: {words}")

    def _trim_plan(self, terminal: Terminal) -> None:
        self.spec.plan_text, left_out = possible_part(self.spec.plan_name, self.spec.plan_text, self.spec.min_faults, not self._no_links)
        self._left_out += left_out
        self.spec.faults = [verb for verb in self.spec.faults if verb not in self.unsupported()]
        for words in left_out:
            terminal.line(f"  not supported: {words}")

    def nodes(self) -> list[int]:
        return sorted(self._brokers)

    def address(self, node: int) -> str:
        return "%s:%d" % self._brokers[node]

    def hosts(self) -> list[dict]:
        if self._no_links:
            return []
        return [{"id": f"n{node}", "ip": f"10.77.0.{10 + place}", "stands_for": self.address(node)} for place, node in enumerate(self.nodes(), 1)]

    def bootstrap(self) -> str:
        return ",".join(self.address(n) for n in self.nodes())

    def watched(self, node: int) -> dict:
        return {"id": node, "client": self.address(node), "control": self.address(node)}

    def versions(self) -> dict:
        return {"cluster": f"{count(len(self._brokers), 'broker')} at {self.bootstrap()}; the topic {self.spec.topic} was not deleted"}

    def settings(self) -> dict:
        return {"min.insync.replicas": str(self.spec.min_isr)}  # of the topic that is made

    def not_covered(self) -> list[str]:
        return ["all faults of brokers, their disks and the links between them: the cluster is external. If brokers crashed "
                "or lost power during the trial, any resulting loss is detected, but the report cannot show its cause",
                *([f"network partitions of clients: {self._no_links}"] if self._no_links else []),
                *self._beyond_reach,
                *(f"left out of the plan: {words}" for words in self._left_out)]


# ---- the plan's possible part ----

def why_no_links() -> str:
    """Why links of clients cannot be cut on this machine; empty when they can."""
    try:
        done = subprocess.run([str(paths.binary("ordeal-nemesis")), "--doctor", "--json"], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=60)
        found = {row["name"]: row for row in json.loads(done.stdout)["capabilities"]}
    except (OSError, ValueError, KeyError, TypeError, subprocess.TimeoutExpired):
        return "the nemesis did not report this machine's capabilities"
    lacking = [name for name in NEEDED_FOR_LINKS if not found.get(name, {}).get("ok")]
    return f"this machine lacks {', '.join(lacking)}" if lacking else ""


def possible_part(name: str, text: str, wanted: int, links: bool = True) -> tuple[str, list[str]]:
    """The plan without what needs brokers, or links that are not of our clients (any, without `links`), and what that was, in words."""
    plan = plans.parse(text.encode(), name).fields
    kept, left_out = _split(plan.get("steps") or [], name, links)
    if plan.get("steps"):
        plan["steps"] = kept
    random = plan.get("random") or {}
    chosen, not_chosen = _choices(random.get("choose") or [], name, links)
    if chosen:
        random["choose"] = chosen
    else:
        plan.pop("random", None)
    left_out += not_chosen
    if not left_out:
        return text, []
    if not kept and not chosen and wanted:
        raise usage(f"plan {name}: none of its faults is possible on an external cluster, which supports only pauses {'and network partitions ' if links else ''}of clients",
                    "use --plan clients, or --plan none to run without faults")
    return plans.as_text(plan), left_out


def _choices(choices: list, plan: str, links: bool) -> tuple[list, list[str]]:
    kept, left_out = [], []
    for choice in choices:
        if "steps" in choice:  # a manoeuvre means something only as a whole
            _, missing = _split(choice["steps"], plan, links)
            if missing:
                left_out.append(f"the sequence {choice['name'] or '?'}")
            else:
                kept.append(choice)
        elif _possible(choice, set(), links):
            kept.append(choice)
        else:
            left_out.append(_words(choice))
    return kept, list(dict.fromkeys(left_out))


def _split(steps: list, plan: str, links: bool) -> tuple[list, list[str]]:
    kept, left_out, known = [], [], set()
    for step in steps:
        when = step.get("when")
        waits = [when.get("after"), when.get("since")] if isinstance(when, dict) else []
        if _possible(step, known, links) and all(w is None or w in known for w in waits):
            kept.append(step)
            known.add(step.get("id"))
            continue
        if step.get("required"):
            raise usage(f"plan {plan}: its step {step.get('id', '?')} is required and not possible on an external cluster "
                        f"({_words(step)})", "with --target external clients can be paused" + (", and partitioned from the brokers" if links else ""))
        left_out.append(f"step {step.get('id', '?')}, {_words(step)}")
    return kept, left_out


def _possible(step: dict, known: set, links: bool) -> bool:
    on, verb, shape = step.get("on"), step.get("do"), (step.get("params") or {}).get("shape", "isolate")
    if verb in catalog.unsupported("external" if links else "caller"):
        return False
    if verb == "proc.pause":
        return isinstance(on, str) and _of_clients(on, known)
    if isinstance(on, str):  # everything that a host sends and hears
        return shape == "isolate" and _of_clients(on, known)
    return isinstance(on, dict) and (any(_of_clients(on.get(end, ""), known) for end in ("from", "to")) or (shape == "client-broker" and "from" not in on))


def _of_clients(on: str, known: set) -> bool:
    """Whether these are client hosts and nobody else."""
    words = re.sub(r"\bsame\(([^()]*)\)", lambda m: "client" if m[1].strip() in known else "nobody", on)
    return CLIENT_ROLES.fullmatch(words) is not None and (any(w in words for w in OF_CLIENTS) or re.search(r"\bc\d+\b", words) is not None)


def _words(step: dict) -> str:
    on = step.get("on")
    target = f"{on.get('from', 'any')} to {on.get('to', 'any')}" if isinstance(on, dict) else on
    return f"{step.get('do', '?')} on {target}"


# ---- who is in the cluster ----

def numeric(host: str) -> bool:
    try:
        socket.inet_aton(host)
        return host.count(".") == 3
    except OSError:
        return False


def served(broker: tuple[str, int], dial=socket.create_connection) -> dict[str, schema.Range]:
    """The versions of the APIs that it lists, by name."""
    offered = offered_apis(lambda: dial(broker, ANSWER_S), "the broker at %s:%d" % broker)
    return {name: offered[api.key] for name, api in schema.apis().items() if api.key in offered}


TARGET = ExternalCluster
