"""A cluster that runs already and is not ours: `--target external --bootstrap host:port[,host:port]`.

Nothing of the host's network is touched, and what happens inside the cluster is its owner's doing: nothing is claimed about it.
Faults act on clients and on their own links. Each client host is a namespace of ours; there every broker's advertised address
(loopback too) leads to a host that stands for that broker, and from there a relay in the caller's network carries the bytes on. Cuts
act on the link between the two, with the firewall and the proofs of every other target. Where the machine cannot do that, clients run
in the caller's own network and can only be paused. A step of the plan that needs more is left out and named; one that is
`required` is refused, and so is a plan that has nothing left but wants faults.
"""

import functools
import re
import socket
import time

from ordeal import credentials
from ordeal.config import catalog, plans, scenarios
from ordeal.errors import OrdealError, usage
from ordeal.targets.external import command, routes
from ordeal.injection.delegate import Fault, Injector, Missed
from ordeal.kafka.admin import address_text, call, discover_brokers, endpoints, served
from ordeal.kafka.survey import Survey
from ordeal.targets import capabilities
from ordeal.targets.external import replication
from ordeal.targets.base import Target, no_mutations
from ordeal.targets.external.probe import Probe
from ordeal.terminal import Terminal, count
from ordeal.testbed import nemesis

ANSWER_S = 10
TARGETS_HELP = "docs/reference/targets.md lists the faults of each target; --plan clients works with all"
CLIENT_ROLES = re.compile(r"(client|clients|app|spare|c\d+|one|same|\(|\)|\||&|-|\s)*")  # words that name client hosts only
OF_CLIENTS = ("client", "clients", "app", "spare")
OF_INSTANCES = ("proc.kill", "proc.restart", "proc.start")
NEEDED_FOR_LINKS = ("network namespaces", "network partitions", "nftables translates addresses", "PID namespaces")
BROKERS_MAX, NODE_ID_MAX = 80, 99999  # that our network has addresses and names for


class OnlyInstances(Injector):
    """The nemesis injects these faults into an application's instances itself, and delegates only those that name a broker."""

    verbs = OF_INSTANCES

    def begin(self, fault: Fault) -> str:
        raise Missed("the brokers are external")


class ExternalCluster(Target):
    name = "external"
    title = "an external cluster"
    OPTIONS: tuple[str, ...] = ("bootstrap", "client_config", "like", "cluster_defaults", "during")
    defaults = {"plan": "clients"}
    controlled = False
    quorum = False  # Kafka tells who the controller is on its client port too; others need not
    traces = False
    connect_s = 60
    survey: Survey  # after make_ready()

    def __init__(self, spec):
        super().__init__(spec)
        self.brokers: dict[int, tuple[str, int]] = {}
        self.verdict_notes: list[str] = []
        self.left_out: list[str] = []  # for not_covered()
        self.routes: routes.Routes | None = None
        self.why_no_links = ""  # why clients run in the caller's network, and their links cannot be cut

    @property
    def network(self) -> str:
        return "caller" if self.why_no_links else "own"

    @property
    def hosting(self) -> str:
        return "caller" if self.why_no_links else "external"

    @classmethod
    def add_options(cls, p) -> None:
        p.add_argument("--bootstrap", metavar="HOST:PORT,...", help="brokers of an existing cluster")
        credentials.add_client_config(p, "for an existing cluster: ")

    def make_ready(self, terminal: Terminal) -> None:
        no_mutations(self.spec, "an external cluster")
        if self.spec.settings:
            raise usage(f"--set {next(iter(self.spec.settings))}: Ordeal cannot configure the brokers of an external cluster")
        own = plans.parse(self.spec.plan_text.encode(), self.spec.plan_name).fields.get("cluster", {})
        if unused := [*(key for key in ("nodes", "durability") if key in own), *own.get("config", ())]:
            self.verdict_notes.append(f"the cluster keeps its own settings, so these of the plan do not apply: {', '.join(unused)}")
            terminal.line(f"  {self.verdict_notes[-1]}")
        self.credentials = credentials.of_client_config(self.spec.target_options.get("client_config"))
        self.spec.security = self.credentials.client.protocol.lower()
        self.why_no_links = why_no_links()
        self._trim_plan(terminal)
        self.brokers = self.discover(terminal)
        if not self.why_no_links and (why := self._why_no_relay()):
            self.why_no_links = why
            self._trim_plan(terminal)
        for node, at in self.brokers.items():
            if not self.locate(at):
                raise usage(f"broker {node} is advertised as {self.address(node)}, which this machine cannot resolve", "add that name to /etc/hosts")
        first = min(self.brokers)
        apis, request = served(self.brokers[first], self.dial), functools.partial(call, self.brokers[first], timeout_s=ANSWER_S, dial=self.dial)
        self._fit(terminal, apis, self._librdkafka_trouble())
        self.survey = Survey(request, first, "DescribeConfigs" in apis)
        self.software = self.survey.software
        self.verdict_notes += replication.choose(self.spec, len(self.brokers), self.survey, request) + replication.differences(self.spec, self.survey)
        self.left_out += [f"the weaker settings of the topic {name}: {text}" for name, text in replication.weaker_topics(self.spec, self.survey).items()]
        self.spec.nodes = len(self.brokers)
        self.spec.topic = f"ordeal-{self.spec.seed}-{time.strftime('%Y%m%dT%H%M%S')}"  # what is there already is not ours to write to
        if "topics" not in self.spec.workload_extra and not self.spec.app:
            self.spec.plan_text = plans.parse(self.spec.plan_text.encode(), self.spec.plan_name).text_for_topic(self.spec.topic)
        self._add_injectors(terminal)
        if self.spec.app:
            self._check_for_app()
        self.agree(terminal)
        probe = Probe(self.spec, self.survey, request)
        probe.check_topics()
        needs = capabilities.needs_of(self.spec)
        if why := probe.why_unusable(needs) or (self.why_no_markers() if needs == "transactions" else ""):
            if capabilities.is_default_workload(self.spec) and not probe.why_unusable("groups"):
                self.spec.order = "at-least-once"
                self.left_out.append(f"transactions: {why}")
                terminal.line(f"  not tested: {self.left_out[-1]}")
            else:
                self._fit(terminal, apis, "", why)
            self.verdict_notes.append(f"{'' if self.spec.order else 'groups and '}transactions were not tested: {why}")

    def agree(self, terminal: Terminal) -> None:
        """Asks for consent to faults of brokers. Nothing has been changed before, except by a target that has already asked."""

    def discover(self, terminal: Terminal) -> dict[int, tuple[str, int]]:
        """Returns the advertised address of each broker."""
        return discover_brokers(endpoints(self.spec.target_options.get("bootstrap")), self.dial)

    def locate(self, at: tuple[str, int]) -> list[tuple[str, int]]:
        """Returns the numeric addresses at which this machine reaches an advertised one."""
        return routes.resolve(at)

    def dial(self, at: tuple[str, int], timeout_s: float) -> socket.socket:
        return self.credentials.client.secure(routes.connect(self.locate(at), timeout_s), at)

    def broker_verbs(self) -> tuple[str, ...]:
        """The faults that can be injected into the brokers."""
        return (command.VERB,) if "during" in self.spec.target_options else ()

    def affects_brokers(self, step: dict) -> bool:
        return step.get("do") in self.broker_verbs()

    def is_disposable(self) -> bool:
        """Whether the trial has started the cluster and will remove it."""
        return False

    def unsupported(self) -> dict[str, str]:
        possible = {*self.broker_verbs(), *(OF_INSTANCES if self.spec.app else ())}
        return {verb: why for verb, why in super().unsupported().items() if verb not in possible}

    def _why_no_relay(self) -> str:
        if len(self.brokers) > BROKERS_MAX or max(self.brokers) > NODE_ID_MAX:
            return f"the trial's network supports {BROKERS_MAX} brokers with ids up to {NODE_ID_MAX}"
        return ""

    def _add_injectors(self, terminal: Terminal) -> None:
        instances = [OnlyInstances()] if self.spec.app else []
        self.routes = None if self.why_no_links else routes.Routes(self.relayed(), self.locate, self.aliases)
        is_alone = set(self.spec.faults) & set(self.broker_verbs()) == {command.VERB}
        during = [command.UserCommand(self.spec.target_options["during"], self.await_rollout, is_alone)] if "during" in self.spec.target_options else []
        self.injectors = (*instances, *filter(None, [self.routes]), *during)

    def why_no_markers(self) -> str:
        """Returns why a coordinator cannot send transaction markers, even to itself, or an empty string."""
        return ""

    def await_rollout(self) -> str:
        """Waits for the work that the command of --during has started, and describes it."""
        return ""

    def relayed(self) -> dict[int, tuple[str, int]]:
        """Returns the address of each node that clients can reach."""
        return self.brokers

    def aliases(self, host: str) -> set[str]:
        return set()

    def host_names(self) -> dict[str, str]:
        return self.routes.names if self.routes else {}

    def _check_for_app(self) -> None:
        """The trial copies every topic into the run directory, and the application's topics have names that may be in use."""
        if self.why_no_links:
            raise usage(f"an application cannot be tested on this cluster: {self.why_no_links}", "use --target ordeal or kafka")
        topics = call(self.brokers[min(self.brokers)], "Metadata", 1, {"Topics": None}, dial=self.dial)["Topics"]
        others = sorted(topic["Name"] for topic in topics if not topic["Name"].startswith(("__", "ordeal-")))
        if others and not self.is_disposable():
            raise usage(f"an application is tested only on a cluster without other topics, but this one has {others[0]}", "use an empty cluster")

    def _librdkafka_trouble(self) -> str:
        """With TLS, the probe must use the advertised names, which only the trial's network may resolve."""
        is_direct = all(set(self.locate(at)) <= set(routes.resolve(at)) for at in self.brokers.values())
        if self.spec.client != "librdkafka" or (self.spec.security.endswith("ssl") and not is_direct):
            return ""
        servers = self.bootstrap() if is_direct else ",".join(address_text(self.locate(at)[0]) for at in self.brokers.values())
        return capabilities.librdkafka_trouble(servers, self.spec.librdkafka, self.client_environment())

    def _fit(self, terminal: Terminal, apis: dict, trouble: str, unusable: str = "") -> None:
        for words in capabilities.fit(self.spec, apis, trouble, capabilities.why_no_exactly_once(apis), unusable):
            self.left_out.append(words)
            terminal.line(f"  not tested: {words}")

    def _trim_plan(self, terminal: Terminal) -> None:
        s = self.spec
        s.plan_text, left_out = possible_part(s.plan_name, s.plan_text, s.min_faults, not self.why_no_links, self.affects_brokers)
        plan = plans.parse(s.plan_text.encode(), s.plan_name).fields
        s.faults, s.steps = scenarios.fault_kinds(plan), [step["id"] for step in plan.get("steps", ()) if step["id"] in s.steps]
        for words in left_out:
            self.left_out.append(f"left out of the plan: {words}")
            terminal.line(f"  not supported: {words}")

    def nodes(self) -> list[int]:
        return sorted(self.brokers)

    def address(self, node: int) -> str:
        return address_text(self.brokers[node])

    def hosts(self) -> list[dict]:
        if not self.routes:
            return []
        return [{"id": f"n{node}", "ip": f"10.77.0.{10 + place}", "stands_for": self.routes.dialled(node)} for place, node in enumerate(self.nodes(), 1)]

    def bootstrap(self) -> str:
        return ",".join(self.address(n) for n in self.nodes())

    def watched(self, node: int) -> dict:
        return {"id": node, "client": self.address(node), "control": self.address(node)}

    def versions(self) -> dict:
        return {"cluster": f"{count(len(self.brokers), 'broker')} at {self.bootstrap()}; the topic {self.spec.topic} was not deleted"}

    def settings(self) -> dict:
        return {"min.insync.replicas": str(self.spec.min_isr)}  # of the topic that is made

    def not_covered(self) -> list[str]:
        other = "other " if self.broker_verbs() else ""
        return [f"all {other}faults of brokers, their disks and the links between them: the cluster is external. If brokers crashed "
                "or lost power during the trial, any resulting loss is detected, but the report cannot show its cause",
                *([f"network partitions of clients: {self.why_no_links}"] if self.why_no_links else []),
                *self.left_out]


# ---- the plan's possible part ----

def why_no_links() -> str:
    """Why links of clients cannot be cut on this machine; empty when they can."""
    try:
        found = nemesis.capabilities()
    except OrdealError as error:
        return error.message
    lacking = [name for name in NEEDED_FOR_LINKS if name not in found]
    return f"this machine lacks {', '.join(lacking)}" if lacking else ""


def possible_part(name: str, text: str, wanted: int, links: bool = True, on_brokers=lambda step: False) -> tuple[str, list[str]]:
    """The plan without what needs brokers, or links that are not of our clients (any, without `links`), and what that was, in words."""
    plan = plans.parse(text.encode(), name).fields

    def possible(step: dict, known: set) -> bool:
        return on_brokers(step) or _possible(step, known, links)

    kept, left_out = _split(plan.get("steps") or [], name, possible)
    if plan.get("steps"):
        plan["steps"] = kept
    random = plan.get("random") or {}
    chosen, not_chosen = _choices(random.get("choose") or [], name, possible)
    if chosen:
        random["choose"] = chosen
    else:
        plan.pop("random", None)
    left_out += not_chosen
    if not left_out:
        return text, []
    if not kept and not chosen and wanted:
        raise usage(f"plan {name}: none of its faults is possible on this cluster", TARGETS_HELP)
    return plans.as_text(plan), left_out


def _choices(choices: list, plan: str, possible) -> tuple[list, list[str]]:
    kept, left_out = [], []
    for choice in choices:
        if "steps" in choice:  # a manoeuvre means something only as a whole
            _, missing = _split(choice["steps"], plan, possible)
            if missing:
                left_out.append(f"the sequence {choice['name'] or '?'}")
            else:
                kept.append(choice)
        elif possible(choice, set()):
            kept.append(choice)
        else:
            left_out.append(_words(choice))
    return kept, list(dict.fromkeys(left_out))


def _split(steps: list, plan: str, possible) -> tuple[list, list[str]]:
    kept, left_out, known = [], [], set()
    for step in steps:
        when = step.get("when")
        waits = [when.get("after"), when.get("since")] if isinstance(when, dict) else []
        if possible(step, known) and all(w is None or w in known for w in waits):
            kept.append(step)
            known.add(step.get("id"))
            continue
        if step.get("required"):
            raise usage(f"plan {plan}: its step {step.get('id', '?')} is required and not possible on an external cluster "
                        f"({_words(step)})", TARGETS_HELP)
        left_out.append(f"step {step.get('id', '?')}, {_words(step)}")
    return kept, left_out


def _possible(step: dict, known: set, links: bool) -> bool:
    on, verb, shape = step.get("on"), step.get("do"), (step.get("params") or {}).get("shape", "isolate")
    if verb in OF_INSTANCES and isinstance(on, str) and re.search(r"\b(app|spare|from)\b", on):
        return _of_clients(on, known)
    if verb in catalog.unsupported("external" if links else "caller"):
        return False
    if verb == "proc.pause":
        return isinstance(on, str) and _of_clients(on, known)
    if isinstance(on, str):  # everything that a host sends and hears
        return shape == "isolate" and _of_clients(on, known)
    return isinstance(on, dict) and (any(_of_clients(on.get(end, ""), known) for end in ("from", "to")) or (shape == "client-broker" and "from" not in on))


def _of_clients(on: str, known: set) -> bool:
    """Whether these are client hosts and nobody else."""
    words = re.sub(r"\b(?:same|from)\(([^()]*)\)", lambda m: "client" if m[1].strip() in known else "nobody", on)
    return CLIENT_ROLES.fullmatch(words) is not None and (any(w in words for w in OF_CLIENTS) or re.search(r"\bc\d+\b", words) is not None)


def _words(step: dict) -> str:
    on = step.get("on")
    target = f"{on.get('from', 'any')} to {on.get('to', 'any')}" if isinstance(on, dict) else on
    return f"{step.get('do', '?')} on {target}"


TARGET = ExternalCluster
