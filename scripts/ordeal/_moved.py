"""Keeps the module names of version 0.1 importable, for targets that users wrote by copying a built-in one.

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
    "ordeal.conform.schema": "ordeal.kafka.schema",
    "ordeal.containers": "ordeal.testbed.containers",
    "ordeal.java": "ordeal.toolchain.java",
    "ordeal.options": "ordeal.trial.options",
    "ordeal.reach": "ordeal.targets.capabilities",
    "ordeal.spec": "ordeal.config.spec",
    "ordeal.workloads": "ordeal.config.workloads",
}


class MovedModules:
    """An import finder and loader for the names in MOVED."""

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        return ModuleSpec(name, self) if name in MOVED else None  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = importlib.import_module(MOVED[module.__name__])


def install() -> None:
    sys.meta_path.append(MovedModules())
