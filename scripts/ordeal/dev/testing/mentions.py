"""Finds what a Python test file refers to, itself or through the helpers and fixtures that it uses."""

import ast
import functools
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import PurePosixPath

from ordeal.dev.testing.sources import PRODUCT, Sources, reachable

Statement = tuple[str, ast.stmt]  # at the top level of this file


@dataclass
class Mentions:
    helpers: set[str] = field(default_factory=set)  # the test file, its conftest.py files and the helper modules
    modules: set[str] = field(default_factory=set)  # the imported files of the product
    strings: set[str] = field(default_factory=set)


def of_test(test_file: str, sources: Sources) -> Mentions:
    """Of a helper module or a conftest.py, only the definitions that the tests use count."""
    conftests = {str(directory / "conftest.py") for directory in PurePosixPath(test_file).parents}.intersection(sources.files)
    found = Mentions(helpers={test_file, *conftests})

    def definitions(file: str, name: str) -> list[Statement]:
        return [(file, statement) for statement in sources.tree(file).body if name in _defined_by(statement)]

    def used_by(place: Statement) -> Iterator[Statement]:
        file, statement = place
        found.strings.update(strings_in(statement))
        for node in ast.walk(statement):
            match node:
                case ast.Name(id=name):
                    yield from definitions(file, name)
                case ast.arg(arg=name) | ast.Constant(value=str(name)):  # may be the name of a fixture
                    yield from (fixture for conftest in conftests for fixture in definitions(conftest, name))
                case ast.Attribute(value=ast.Name(id=module), attr=name):
                    if helper := sources.module(file, module):
                        yield from definitions(helper, name)
                case ast.Import() | ast.ImportFrom():
                    for alias in node.names:
                        if (imported := sources.imported(file, node, alias.name)) and imported.startswith(PRODUCT):
                            found.modules.add(imported)
                        elif imported:
                            found.helpers.add(imported)
                            yield from definitions(imported, alias.name)

    reachable([(test_file, statement) for statement in sources.tree(test_file).body], used_by)
    return found


def strings_in(node: ast.AST) -> Iterator[str]:
    """Yields the string literals, except for the keys that are looked up. `ROOT / "a" / "b"` is the one string "a/b"."""
    match node:
        case ast.Constant(value=str(text)):
            yield text
        case ast.Subscript(value, ast.Constant()):
            yield from strings_in(value)
        case ast.BinOp(left, ast.Div(), ast.Constant(value=str(last))):
            strings = list(strings_in(left))
            is_continued = isinstance(left, ast.BinOp) and isinstance(left.right, ast.Constant) and strings
            yield from [*strings[:-1], f"{strings[-1]}/{last}"] if is_continued else [*strings, last]
        case _:
            for child in ast.iter_child_nodes(node):
                yield from strings_in(child)


@functools.cache
def _defined_by(statement: ast.stmt) -> Iterable[str]:
    match statement:
        case ast.FunctionDef(name=name) | ast.ClassDef(name=name):
            return [name]
        case ast.Import(names=aliases) | ast.ImportFrom(names=aliases):
            return [alias.asname or alias.name.partition(".")[0] for alias in aliases]
    return [node.id for node in ast.walk(statement) if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)]
