"""The import order of the Python package, as test_include_graph.py checks it for C++, and the imports that users rely on."""

import ast
import graphlib
import subprocess
import sys

import pytest
from tree import ROOT

import ordeal
from ordeal._moved import MOVED

PACKAGE = ROOT / "scripts" / "ordeal"
# A part (a subpackage or a top-level module) may import the parts of earlier layers, and no other part of its own layer.
LAYERS = (
    "_moved errors printable capacity locks pace tail repeated_options unquoted_commands verdict_document",
    "paths ports arguments confinement kafka tokens",
    "brief_help terminal checkout facts runs reports credentials",
    "toolchain testbed cli interception",
    "config defects throwaway balance lint __main__",
    "layout api package injection situations",
    "targets fixtures",
    "monitoring jvm",
    "app",
    "trial conform bench",
    "campaign",
    "simulation hunt",
    "compare",
    "validation dev",
    "commands __init__",
)
LAYER = {part: number for number, parts in enumerate(LAYERS) for part in parts.split()}
# The documented imports, and those of the targets of version 0.1, which users copy to write their own.
RELEASED_IMPORTS = """
from ordeal import Broker, OrdealError, Property, Verdict, World, check, command, read, run, sim
from ordeal import layout, paths, reach, runs, workloads
from ordeal.conform import primitives, schema
from ordeal.conform.link import offered_apis
from ordeal.conform.primitives import Malformed
from ordeal.containers import Containers
from ordeal.errors import HARNESS, USAGE, OrdealError, meant, usage
from ordeal.fixtures import ordeal_broker, ordeal_trial
from ordeal.locks import locked
from ordeal.options import PAGE_CACHE, Spec
from ordeal.spec import PAGE_CACHE, Spec
from ordeal.tail import last_lines
from ordeal.targets import kafka_files, kafka_metadata
from ordeal.targets.base import Target, no_mutations, refused
from ordeal.targets.compose import ComposeBrokers
from ordeal.targets.external import ExternalCluster
from ordeal.targets.kafka import KafkaBroker
from ordeal.targets.ordeal import OrdealBroker
from ordeal.terminal import Terminal, count, seconds
import ordeal.java

assert all(map(callable, (check, command, read, run, sim, ordeal.sim, ordeal.java.find, reach.fit, workloads.find)))
assert layout.CLIENT_PORT == 9092
"""


def name_of(file):
    return ".".join(file.relative_to(PACKAGE.parent).with_suffix("").parts).removesuffix(".__init__")


MODULES = {name_of(file): file for file in PACKAGE.rglob("*.py")}


def imported_by(file):
    """Yields every module that a file imports by absolute name, including inside functions."""
    tree = ast.parse(file.read_text())
    for node in ast.walk(tree):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and not node.level:
            for name in (f"{node.module}.{alias.name}" for alias in node.names):
                yield name if name in MODULES or name in MOVED else node.module


# Every import runs the root package first, and that loads the API only on demand, so an import of the root adds no dependency.
GRAPH = {name: {other for other in imported_by(file) if other.startswith("ordeal.")} for name, file in MODULES.items()}


def part_of(module):
    return [*module.split("."), "__init__"][1]


def test_every_part_has_a_layer():
    assert set(map(part_of, MODULES)) == set(LAYER)


def test_no_part_has_the_name_of_an_api_function():
    """Importing a subpackage `ordeal.sim` would replace the function `ordeal.sim`."""
    assert not set(LAYER) & set(ordeal.__all__)


def test_parts_import_only_earlier_layers():
    edges = [(name, other) for name, others in GRAPH.items() for other in others if other not in MOVED]
    assert not [(a, b) for a, b in edges if part_of(a) != part_of(b) and LAYER[part_of(b)] >= LAYER[part_of(a)]]


@pytest.mark.parametrize("depth", range(2, 6))
def test_neither_modules_nor_subpackages_form_a_cycle(depth):
    """Imports for type annotations count too. At each depth, the modules of a deeper subpackage count as one."""
    order = graphlib.TopologicalSorter()
    for name, others in GRAPH.items():
        own, *imported = (tuple(module.split(".")[:depth]) for module in (name, *others))
        order.add(own, *set(imported) - {own})
    order.prepare()


def test_every_module_is_imported_under_one_name():
    """The directory reports/ is the package `ordeal.reports`, and the names in MOVED are for users only."""
    files = [*(ROOT / "scripts").rglob("*.py"), *(ROOT / "reports").rglob("*.py")]
    imports = [(str(file.relative_to(ROOT)), name) for file in files for name in imported_by(file)]
    assert not [(file, name) for file, name in imports if name in MOVED or name.split(".")[0] == "reports"]


@pytest.mark.parametrize("first", ["", "import ordeal.commands.sim, ordeal.commands.run"])
def test_imports_of_released_versions_still_work(first):
    same = "".join(f"import {old}, {new}; assert {old} is sys.modules['{new}']\n" for old, new in MOVED.items())
    script = f"import sys\n{first}\n{RELEASED_IMPORTS}\n{same}"
    done = subprocess.run([sys.executable, "-c", script], cwd=PACKAGE.parent, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
