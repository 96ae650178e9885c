"""Keeps the module names of earlier versions importable, for targets that users wrote by copying a built-in one.

Each old name refers to the same module object as its new name. Code in this package uses only the new names.
"""

import importlib
import sys
from importlib.machinery import ModuleSpec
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


class MovedModules:
    """An import finder and loader for the names in MOVED."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        return ModuleSpec(name, self) if name in MOVED else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(MOVED[module.__name__])


def install() -> None:
    sys.meta_path.insert(0, MovedModules())  # the path of a moved package would load its modules a second time
