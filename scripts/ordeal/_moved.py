"""Keeps the names of earlier versions importable, for targets that users wrote by copying a built-in one.

Each old name refers to the same module object as its new name. Code in this package uses only the new names.
"""

import importlib
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

MOVED = {
    "ordeal.conform.batches": "ordeal.kafka.batches",
    "ordeal.conform.codec": "ordeal.kafka.codec",
    "ordeal.conform.link": "ordeal.kafka.connection",
    "ordeal.conform.primitives": "ordeal.kafka.primitives",
    "ordeal.conform.roles": "ordeal.kafka.roles",
    "ordeal.conform.schema": "ordeal.kafka.schema",
    "ordeal.containers": "ordeal.testbed.containers",
    "ordeal.java": "ordeal.toolchain.java",
    "ordeal.options": "ordeal.trial.options",
    "ordeal.reach": "ordeal.targets.capabilities",
    "ordeal.spec": "ordeal.config.spec",
    "ordeal.workloads": "ordeal.config.workloads",
    "ordeal.agent": "ordeal.targets.disturbed.agent",
    "ordeal.workers": "ordeal.campaign.workers",
    "ordeal.simulation.guided": "ordeal.simulation.sweeps",
    "ordeal.simulation.soak": "ordeal.commands.soak",
    "ordeal.app.phases": "ordeal.app.running.app_phases",
    "ordeal.conform.conversation": "ordeal.conform.cases",
    "ordeal.conform.door": "ordeal.testbed.dialer",
    "ordeal.replayed": "ordeal.simulation.replay",
    "ordeal.beside": "ordeal.dev.testing.selection",
    "ordeal.interception.faults": "ordeal.throwaway.supervisor",
    "ordeal.dev.suite_runner": "ordeal.dev.testing.summary",
}
# Modules that have the same name in another package.
_BY_PACKAGE = {
    ("app", "app.declared"): "declaration flags section validation user_code hook_process matching aggregates services",
    ("app", "app.recorded"): "evidence stored transactions clocks keys baseline state totals",
    ("app", "app.checking"): "assessment atomicity causes checks coverage disruptions explanations properties",
    ("app", "app.running"): ("alternatives collector drain feeds http_sink image instances pacing pipes shell startup topic_feed warmup"),
    ("trial", "app.running"): "app_baseline app_evidence app_phases app_processes app_resumption",
    ("trial", "monitoring"): "monitor live",
    ("targets", "targets.kafka"): (
        "kafka_files kafka_metadata kafka_properties kafka_releases zookeeper zookeeper_log zookeeper_roles zookeeper_watch"
    ),
    ("targets", "targets.external"): "probe replication consent",
    ("injection", "targets.external"): "command routes",
    ("injection", "targets.disturbed"): "agent_link members member_dns member_links member_processes",
    ("injection", "targets.docker"): "member_machines project_machines",
    ("testbed", "targets.docker"): "projects",
    ("targets", "targets.kubernetes"): "pod_safety",
    ("testbed", "targets.kubernetes"): "pods",
    ("config", "targets.ssh"): "inventory",
    ("agent", "targets.disturbed.agent"): "dns firewall impairer mounts network nodes pods relay server startup",
    ("simulation", "campaign"): "findings shards",
    ("dev", "dev.testing"): "selection suites",
    ("compare", "campaign"): "availability",
}
MOVED |= {f"ordeal.{old}.{name}": f"ordeal.{new}.{name}" for (old, new), names in _BY_PACKAGE.items() for name in names.split()}
# Modules that were at the top of the package.
_FROM_TOP = {
    "toolchain": "build",
    "config": "clients group_protocol librdkafka scenarios",
    "validation": "corpus corpus_real truth",
    "trial": "document effective failfast verdict",
    "simulation": "ledger marks simulator",
    "monitoring": "live",
    "testbed": "nemesis",
    "dev.testing": "suites",
}
MOVED |= {f"ordeal.{name}": f"ordeal.{new}.{name}" for new, names in _FROM_TOP.items() for name in names.split()}
# Classes and functions that have left a module which still exists, with their new modules.
MOVED_NAMES = {
    "ordeal.app.checking.checks": {
        "without_commit": "ordeal.app.checking.atomicity",
        **dict.fromkeys(("doubts_of_loss", "doubts_of_matching"), "ordeal.app.checking.coverage"),
    },
    "ordeal.app.declared.declaration": {"wanted": "ordeal.app.declared.flags"},
    "ordeal.app.running.instances": {"instance_on": "ordeal.testbed.app_hosts"},
    "ordeal.simulation.simulator": {"Sweep": "ordeal.simulation.sweeps"},
    "ordeal.situations.outcomes": {"Journal": "ordeal.situations.journal"},
    "ordeal.targets.compose": dict.fromkeys(("Docker", "owner", "program_of", "sweep"), "ordeal.testbed.containers"),
    "ordeal.targets.docker.projects": {"Project": "ordeal.targets.docker.project"},
    "ordeal.targets.kafka.kafka_properties": {"voters_of": "ordeal.layout"},
    "ordeal.throwaway.cluster": {"Broker": "ordeal.throwaway.broker"},
    "ordeal.trial": {"Trial": "ordeal.trial.trial"},
}


class WithMovedNames(SourceFileLoader):
    """Loads a module of MOVED_NAMES."""

    def exec_module(self, module: ModuleType) -> None:
        def moved(name: str) -> object:
            if name not in MOVED_NAMES[self.name]:
                raise AttributeError(f"module {self.name!r} has no attribute {name!r}")
            return getattr(importlib.import_module(MOVED_NAMES[self.name][name]), name)

        vars(module)["__getattr__"] = moved
        super().exec_module(module)


class MovedModules:
    """An import finder and loader for the names in MOVED."""

    def find_spec(self, name: str, path: Sequence[str] | None = None, target: object = None) -> ModuleSpec | None:
        if name in MOVED_NAMES and (spec := PathFinder.find_spec(name, path)) and spec.origin:
            spec.loader = WithMovedNames(name, spec.origin)
            return spec
        return ModuleSpec(name, self) if name in MOVED else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(MOVED[module.__name__])


def install() -> None:
    sys.meta_path.insert(0, MovedModules())  # the path of a moved package would load its modules a second time
