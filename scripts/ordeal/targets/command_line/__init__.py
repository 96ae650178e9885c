"""`--target command`: any broker that a command line starts. Ordeal assumes only what the broker reports about itself."""

import re
import shlex
import tempfile
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ordeal import layout
from ordeal.config.addresses import CLIENT, CONTROLLER, LOOPBACK, REPLICATION
from ordeal.config.spec import Spec
from ordeal.errors import usage
from ordeal.kafka.admin import address_text
from ordeal.kafka.survey import OTHER, number
from ordeal.situations import settings as situation_settings
from ordeal.targets import capabilities
from ordeal.targets.base import Target, no_mutations
from ordeal.targets.command_line import inspection, placeholders
from ordeal.targets.kafka import SIGTERM_EXIT, cluster_id, kafka_properties
from ordeal.targets.started import StartedBrokers
from ordeal.terminal import Terminal, count

OPTION = "broker_command"
LAUNCHERS = re.compile(r"|env|(ba|da)?sh|java|node|python[\d.]*")  # these do not name the broker
USUAL_SESSION_MIN_MS = 6000  # Apache Kafka's default
QUICK_START_S = 3  # a single broker that starts sooner waits for no peer and no JVM, so it gets the timeouts of Ordeal's


class CommandLine(Target):
    name = "command"
    OPTIONS = (OPTION,)
    traces = False
    quorum = False  # the protocol does not require a controller
    start_s = 120

    def __init__(self, spec: Spec):
        super().__init__(spec)
        self._ids = list(range(1, spec.nodes + 1))  # by position; make_ready() learns the real ones
        self._advertised: list[str] = []
        self._left_out: list[str] = []
        self._command: str = spec.target_options.get(OPTION, "")
        program = Path(next(iter(shlex.split(self._command)), "")).name
        self.title = "the broker" if LAUNCHERS.fullmatch(program) else program

    @classmethod
    def add_options(cls, p: Any) -> None:
        text = f"start each broker with this command, in which these are replaced: {placeholders.names()}"
        p.add_argument("--broker-command", metavar="COMMAND", type=placeholders.checked, help=text)

    @classmethod
    def defaults_with(cls, options: Mapping[str, Any]) -> dict[str, Any]:
        is_cluster = placeholders.used_in(options.get(OPTION, "")) & placeholders.OF_CLUSTERS
        return {"durability": "page-cache"} | ({} if is_cluster else {"nodes": 1, "plan": "kills"})

    def make_ready(self, terminal: Terminal) -> None:
        self._check_usage()
        terminal.live("inspect", f"starting {self.title}")
        facts = self._inspect()
        self._ids, self._advertised = facts.ids, list(map(address_text, facts.advertised))
        self.survey = facts.survey
        self.software = facts.survey.software if facts.survey.defaults else OTHER  # Apache Kafka would have reported its settings
        self.patience = 1 if len(self._ids) == 1 and facts.start_s < QUICK_START_S else Target.patience
        if self._is_configurable and self.spec.situations and self.software.startswith("kafka"):
            self.spec.settings = situation_settings.for_kafka(self.spec.settings, known=None)
        if self._is_configurable:
            written = kafka_properties.properties(self.spec, 1, Path())
            facts.survey.changed = {key: value for key, value in facts.survey.changed.items() if key not in written}
        else:
            self.spec.settings = {}
        if self.spec.workload_extra.get("session_timeout_ms") == situation_settings.SESSION_TIMEOUT_MS:
            reported = facts.survey.defaults | self.spec.settings
            shortest = number(reported, "group.min.session.timeout.ms") or USUAL_SESSION_MIN_MS
            self.spec.workload_extra["session_timeout_ms"] = max(situation_settings.SESSION_TIMEOUT_MS, shortest)
        ids = f"the id{'s' if len(self._ids) > 1 else ''} {', '.join(map(str, self._ids))}"
        terminal.phase("inspect", f"{self.title} has {ids}, and advertises {count(len(facts.apis), 'API')}")
        if self.spec.command:  # it is a trial
            self._left_out = capabilities.fit(self.spec, facts.apis, facts.librdkafka_trouble, capabilities.why_no_exactly_once(facts.apis))
            terminal.lines(f"  not tested: {reason}" for reason in self._left_out)

    def _check_usage(self) -> None:
        if not self._command:
            raise usage("--target command needs the broker's command line", "--broker-command 'mybroker --listen {address}:{client}'")
        no_mutations(self.spec, self.title)
        used = placeholders.used_in(self._command)
        if self.network == LOOPBACK and not (self._is_configurable or {"address", "client"} <= used):
            raise usage("--broker-command needs {address} and {client} without namespaces, where the nodes share this machine's network")
        if self.spec.given_settings and not self._is_configurable:
            text = f"the setting {self.spec.given_settings[0]} cannot reach {self.title}"
            raise usage(text, "put it into --broker-command, or let that read the file {config}")

    def _inspect(self) -> inspection.Facts:
        began, hint = time.monotonic(), "docs/reference/targets.md describes the placeholders of --broker-command"
        with tempfile.TemporaryDirectory(prefix="ordeal-inspect-") as directory, StartedBrokers(self, Path(directory), hint) as brokers:
            return inspection.inspect(self, brokers, began)

    @property
    def _is_configurable(self) -> bool:
        return "config" in placeholders.used_in(self._command)

    def _position(self, node: int) -> int:
        return self._ids.index(node) + 1

    def nodes(self) -> list[int]:
        return list(self._ids)

    def address(self, node: int) -> str:
        return self.spec.addresses.node(self._position(node))

    def bootstrap(self) -> str:
        return ",".join(self._advertised)

    def watched(self, node: int) -> dict[str, Any]:
        """A broker that has a metadata quorum describes it on its client port too."""
        return {"id": node, **dict.fromkeys(("client", "control"), address_text(self.endpoint(node)))}

    def prepare(self, run: Path) -> None:
        for node in self.nodes():
            if self._is_configurable:
                directory = self.folder(run, node).resolve()
                kafka_properties.write(directory, kafka_properties.properties(self.spec, self._position(node), directory))
            else:
                self.data(run, node).mkdir(parents=True)

    def node(self, run: Path, node: int) -> dict[str, Any]:
        spec, position, log = self.spec, self._position(node), str(self.log(run, node))
        voters, port = layout.voters_of(spec), spec.addresses.port
        values = {
            "node": position,
            "address": self.address(node),
            "client": port(CLIENT),
            "advertised": spec.addresses.advertised(position, CLIENT).rpartition(":")[2],
            "replication": port(REPLICATION),
            "control": port(CONTROLLER),
            "data": self.data(run, node).resolve(),
            "voters": ",".join(voters),
            "peers": ",".join(spec.addresses.advertised(one, CONTROLLER) for one in range(1, spec.nodes + 1)),
            "config": self.folder(run, node).resolve() / "server.properties",
            "cluster_id": cluster_id(run.name),
            "rf": spec.rf,
            "min_isr": spec.min_isr,
        }
        process = {"argv": placeholders.filled(self._command, values), "cwd": str(self.folder(run, node)), "stdout": log, "stderr": log}
        readiness = {"port": port(CLIENT), "ready_timeout_ms": self.start_s * 1000, "wait": True}
        return {"id": f"n{node}", "kind": "node", "clean_codes": [0, SIGTERM_EXIT], **process, **readiness}

    def unsupported(self) -> dict[str, str]:
        """On loopback, a fault of a link affects only the connections that pass the proxy."""
        is_proxied = self.bootstrap() == layout.bootstrap(self.spec) and (self.spec.nodes == 1 or self._is_configurable)
        bypassed = {} if self.network != LOOPBACK or is_proxied else {"net.*": "without namespaces, the brokers must advertise the proxy"}
        return bypassed | super().unsupported()

    def not_covered(self) -> list[str]:
        return [*super().not_covered(), *self._left_out]

    def versions(self) -> dict[str, str]:
        return {"broker command": self._command}


TARGET = CommandLine
