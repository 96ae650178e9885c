"""The files of the checkout, and which of them import or include each other."""

import ast
import functools
import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import PurePosixPath

import ordeal
from ordeal import checkout, paths

PACKAGE = "scripts/ordeal/"
PRODUCT = (PACKAGE, "reports/")  # the latter is imported as ordeal.reports
LOADED_BY_NAME = (f"{PACKAGE}commands/", f"{PACKAGE}targets/")
CPP = (".cpp", ".h")


_INCLUDE = re.compile(r'^#include "(.+?)"', re.MULTILINE)
_PROGRAM = re.compile(r"ordeal_program\((\S+) ([\w.]+)")


def part_of(file: str) -> str:
    """Returns the prefix of the files that count as one with this file: a Python package, a command, a target or a C++ directory."""
    if file.startswith("reports/"):
        return "reports/"
    for parent in (*LOADED_BY_NAME, PACKAGE):
        if file.startswith(parent):
            return parent + "".join(file.removeprefix(parent).partition("/")[:2])
    return f"{PurePosixPath(file).parent}/" if file.endswith(CPP) else file


def reachable[Node](starts: Iterable[Node], successors: Callable[[Node], Iterable[Node]]) -> set[Node]:
    found, waiting = set(), list(starts)
    while waiting:
        if (node := waiting.pop()) not in found:
            found.add(node)
            waiting += successors(node)
    return found


class Sources:
    def __init__(self) -> None:
        self.files = checkout.files()
        self._known = set(self.files)
        self.text = functools.cache(lambda file: (paths.ROOT / file).read_text(errors="replace"))
        self.tree = functools.cache(self._tree)
        self.module = functools.cache(self._module)
        self.used_by = functools.cache(self._used_by)

    @functools.cached_property
    def programs(self) -> dict[str, str]:
        """The main file of each C++ program."""
        lists = [file for file in self.files if file.endswith("/CMakeLists.txt")]
        return {name: str(PurePosixPath(file).with_name(main)) for file in lists for name, main in _PROGRAM.findall(self.text(file))}

    def imported(self, file: str, statement: ast.Import | ast.ImportFrom, name: str) -> str | None:
        """Returns the file that provides one name of an import statement."""
        if isinstance(statement, ast.Import):
            return self.module(file, name)
        parent, level = statement.module or "", statement.level
        if parent == "ordeal" and name in ordeal.__all__:  # the root package takes these from the API on demand
            parent = "ordeal.api"
        return self.module(file, f"{parent}.{name}", level) or self.module(file, parent, level)

    def _module(self, importer: str, name: str, level: int = 0) -> str | None:
        """Returns the file of a module, or None for a third party's. Tests find their helpers in their own and in parent directories."""
        parents = list(PurePosixPath(importer).parents)
        if level:
            directories = [parents[level - 1]]
        elif name.partition(".")[0] == "ordeal" or importer.startswith(PRODUCT):
            directories = [PurePosixPath(PACKAGE).parent]
        else:
            directories = parents
        stems = [str(directory.joinpath(*name.split("."))).replace(f"{PACKAGE}reports", "reports") for directory in directories]
        return next((file for stem in stems for file in (f"{stem}.py", f"{stem}/__init__.py") if file in self._known), None)

    def _tree(self, file: str) -> ast.Module:
        try:
            return ast.parse(self.text(file))
        except SyntaxError:  # the tests that load the file report this
            return ast.Module([], [])

    def _used_by(self, file: str) -> frozenset[str]:
        """A C++ file uses its headers, and a header uses the sources in its directory, which may implement it."""
        if file.endswith(".py"):
            return frozenset(filter(None, self._imports(file)))
        if not file.endswith(CPP):
            return frozenset()
        included = self._known.intersection(_INCLUDE.findall(self.text(file)))
        return frozenset(included | self._libraries.get(part_of(file), set()))

    def _imports(self, file: str) -> Iterator[str | None]:
        for node in ast.walk(self.tree(file)):
            if isinstance(node, ast.Import | ast.ImportFrom):
                yield from (self.imported(file, node, alias.name) for alias in node.names)

    @functools.cached_property
    def _libraries(self) -> dict[str, set[str]]:
        found: dict[str, set[str]] = {}
        for file in self.files:
            if file.endswith(".cpp") and not file.endswith(("_test.cpp", "_fuzz.cpp", "/main.cpp")):
                found.setdefault(part_of(file), set()).add(file)
        return found
