"""The public names of docs/reference/python.md still have the methods and parameters of every release."""

import ast
import functools
import importlib
import inspect
import subprocess

import pytest
from tree import ROOT

import ordeal
from ordeal import _moved

RELEASES = ("7ce1db7", "274856e6", "5228d27d", "ead52a54")
OF_TARGETS = {"ordeal.targets.base": {"Target", "no_mutations"}, "ordeal.errors": {"OrdealError", "usage"}}
UNDOCUMENTED = ("Fault.__init__", "Fault.fire")  # only a Broker called these
DEFINITION = ast.FunctionDef | ast.ClassDef


@functools.cache
def released_tree(commit, module):
    stem = f"{commit}:scripts/{module.replace('.', '/')}"
    shown = [subprocess.run(["git", "show", stem + end], cwd=ROOT, capture_output=True, text=True) for end in (".py", "/__init__.py")]
    return ast.parse("".join(done.stdout for done in shown))


def definition(commit, module, name):
    """Follows imports to the definition in that release, and returns None if it had no such name."""
    for node in released_tree(commit, module).body:
        if isinstance(node, DEFINITION) and node.name == name:
            return node
        if isinstance(node, ast.ImportFrom) and any(one.name == name for one in node.names):
            return definition(commit, node.module, name)
    return None


def breaks(released, today, where):
    if isinstance(released, ast.ClassDef):
        methods = [one for one in released.body if isinstance(one, ast.FunctionDef) and (one.name == "__init__" or one.name[0] != "_")]
        methods = [one for one in methods if f"{released.name}.{one.name}" not in UNDOCUMENTED]
        return [text for one in methods for text in breaks(one, inspect.getattr_static(today, one.name, None), f"{where}.{one.name}")]
    if today is None:
        return [f"{where} is gone"]
    if not inspect.isfunction(today := getattr(today, "__func__", today)):  # a property
        return []
    positional = [one.arg for one in (*released.args.posonlyargs, *released.args.args)]
    signature = inspect.signature(today)
    try:
        signature.bind(*positional, **{one.arg: None for one in released.args.kwonlyargs})
    except TypeError as error:
        return [f"{where}: {error}"]
    return [] if list(signature.parameters)[: len(positional)] == positional else [f"{where} has renamed a parameter"]


@pytest.mark.parametrize("commit", RELEASES)
def test_the_public_names_of_a_release_accept_its_calls(commit):
    if subprocess.run(["git", "cat-file", "-e", commit], cwd=ROOT, capture_output=True).returncode:
        pytest.skip(f"this clone has no commit {commit}")
    of_layout = {node.name for node in released_tree(commit, "ordeal.layout").body if isinstance(node, DEFINITION) and node.name[0] != "_"}
    found, compared = [], 0
    for module, names in (OF_TARGETS | {"ordeal.layout": of_layout, "ordeal.api": set(ordeal.__all__)}).items():
        for name in names:
            if released := definition(commit, module, name):
                found += breaks(released, getattr(importlib.import_module(module), name, None), f"{module}.{name}")
                compared += 1
    assert compared > len(of_layout) > 0 and not found, "\n".join(found)


def test_an_object_that_has_moved_imports_under_its_old_name():
    for module, names in _moved.MOVED_NAMES.items():
        for name, new in names.items():
            assert getattr(importlib.import_module(module), name) is vars(importlib.import_module(new))[name]
        assert not hasattr(importlib.import_module(module), "no_such_name")
