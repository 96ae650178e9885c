"""Tests `./ordeal lint` on small trees: findings have their line, old files are skipped, and the list of old files only shrinks."""

import importlib.util
import json
import shutil
import subprocess

import pytest
from tree import ROOT

from ordeal import cli, paths
from ordeal.lint import files, tidy, tools

needs_python_tools = pytest.mark.skipif(
    not all(map(importlib.util.find_spec, ("ruff", "mypy"))), reason="ruff or mypy is missing; ./ordeal lint installs them"
)
needs_clang_tools = pytest.mark.skipif(
    not all(map(shutil.which, ("clang-format-22", "clang-tidy-22"))),
    reason="clang-format or clang-tidy is missing; ./ordeal lint installs them",
)

UGLY_CPP = "int  f( int a ){return a;}\n"
UGLY_PYTHON = "import os\ndef f( a ):\n    return a\n"
CMAKE = """cmake_minimum_required(VERSION 4.4)
project(small LANGUAGES CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(made ${CMAKE_BINARY_DIR}/generated/made.h)
add_custom_command(OUTPUT ${made} COMMAND ${CMAKE_COMMAND} -E touch ${made})
add_custom_target(make_it DEPENDS ${made})
add_library(small broker/new.cpp)
target_include_directories(small PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)
target_compile_definitions(small PRIVATE SMALL=1)
"""
PRESETS = {
    "version": 5,
    "configurePresets": [
        {"name": "lint", "generator": "Ninja", "binaryDir": "build/lint", "cacheVariables": {"CMAKE_CXX_COMPILER": "clang++-22"}}
    ],
}


class Tree:
    """A git work tree with the project's settings and two old files that would fail the linters."""

    def __init__(self, root, capsys):
        self.root, self.capsys = root, capsys
        for name in (".clang-format", ".clang-tidy", ".ruff.toml", ".mypy.ini", ".gitignore"):
            shutil.copy(ROOT / name, root)
        self.write("broker/old.h", UGLY_CPP)
        self.write("scripts/old.py", UGLY_PYTHON)
        self.write(files.OLD_FILES, "broker/old.h\nscripts/old.py\n")
        self.git("init", "-q")
        self.commit()

    def write(self, name: str, text: str) -> None:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@localhost", *arguments], cwd=self.root, check=True)

    def commit(self) -> None:
        self.git("add", "-A")
        self.git("commit", "-q", "--allow-empty", "-m", "t")

    def lint(self, *arguments: str) -> tuple[int, str]:
        """Returns the exit code and all output."""
        try:
            code = cli.main(["lint", *arguments])
        except SystemExit as end:
            code = end.code
        output = self.capsys.readouterr()
        return code, output.out + output.err


@pytest.fixture
def tree(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    monkeypatch.setattr(files, "CEILING", 2)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / ".git" / "cache"))
    return Tree(tmp_path, capsys)


def test_old_files_are_not_checked(tree):
    assert tree.lint() == (0, "nothing to lint: the selection has no new C++ or Python file\n")
    assert tree.lint("scripts/old.py")[0] == 0
    tree.lint("--fix")
    assert (tree.root / "scripts/old.py").read_text() == UGLY_PYTHON


@pytest.mark.ci
@needs_python_tools
@pytest.mark.parametrize(
    ("name", "text", "tool", "place"),
    [
        ("scripts/new.py", '"""New."""\n\nimport os\n', "ruff check", "scripts/new.py:3:8: F401"),
        ("scripts/new.py", "x = 1\ny  = 2\n", "ruff format", "scripts/new.py:2:"),
        ("scripts/new.py", "x = 1\n\n\ndef f(a):\n    return a\n", "mypy", "scripts/new.py:4: error: Function is missing"),
        ("scripts/new.py", "def f(:\n", "ruff check", "scripts/new.py:1:7: invalid-syntax"),
        ("tool", "#!/usr/bin/env python3\nimport os\n", "ruff check", "tool:2:8: F401"),
        ("scripts/tests/test_new.py", "import os\n", "ruff check", "scripts/tests/test_new.py:1:8: F401"),
    ],
)
def test_a_python_finding_is_reported_with_its_line(tree, name, text, tool, place):
    tree.write(name, text)
    code, output = tree.lint()
    assert code == 1 and place in output
    assert any(tool in line and "FAIL" in line for line in output.splitlines())


@needs_python_tools
def test_a_new_file_is_not_blamed_for_an_old_one_and_a_test_needs_no_types(tree):
    tree.write("scripts/new.py", "import old\n\n\ndef g() -> int:\n    return old.f(1)\n")
    tree.write("scripts/tests/test_new.py", "def test_it(tree):\n    assert tree\n")
    code, output = tree.lint()
    assert code == 0 and "clean: 2 new files" in output, output


@needs_clang_tools
def test_cpp_is_checked_with_the_flags_of_its_own_build_directory(tree):
    tree.write("CMakeLists.txt", CMAKE)
    tree.write("CMakePresets.json", json.dumps(PRESETS))
    tree.write("broker/new.cpp", '#include "broker/new.h"\n\n#include "broker/old.h"\n#include "made.h"\n\nstatic_assert(SMALL);\n')
    tree.write("broker/new.h", "#pragma once\n\nint good(int a);\n")
    code, output = tree.lint()
    assert code == 0 and "clean: 2 new files" in output, output

    tree.write("broker/new.h", "#pragma once\n\nint Bad(int a);\nint  f( );\n")
    tree.write(
        "broker/new.cpp",
        '#include "broker/new.h"\n\nnamespace {\nstruct Node {\n  int x;\n};\n}  // namespace\n\nint f() {\n  Node n;\n  return n.x;\n}\n',
    )
    code, output = tree.lint("--json")
    findings = {t["tool"]: [(f["file"], f["line"]) for f in t["findings"]] for t in json.loads(output.splitlines()[0])["tools"]}
    assert code == 1
    assert findings["clang-format"] == [("broker/new.h", 4)] * 2
    assert ("broker/new.h", 3) in findings["clang-tidy"] and ("broker/new.cpp", 10) in findings["clang-tidy"]


@pytest.mark.ci
@needs_clang_tools
def test_a_clean_file_is_checked_again_only_if_it_or_its_includes_changed(tree, monkeypatch):
    tree.write("CMakeLists.txt", CMAKE)
    tree.write("CMakePresets.json", json.dumps(PRESETS))
    tree.write("broker/new.cpp", '#include "broker/new.h"\n\n#include "made.h"\n')
    tree.write("broker/new.h", "#pragma once\n\nint good(int a);\n")
    checked = []
    really = tools.run

    def run(tool, command, names):
        checked.extend(names if tool == "clang-tidy" else [])
        return really(tool, command, names)

    monkeypatch.setattr(tools, "run", run)
    for change, expected in (
        (None, ["broker/new.cpp", "broker/new.h"]),
        (None, []),
        ("int other(int a);", ["broker/new.cpp", "broker/new.h"]),
        ("int Bad(int a);", ["broker/new.cpp", "broker/new.h"]),
        (None, ["broker/new.h"]),  # it has a finding, and findings are never cached
    ):
        if change:
            tree.write("broker/new.h", f"#pragma once\n\n{change}\n")
        code, output = tree.lint()
        assert sorted(checked) == expected, output
        assert code == (1 if "Bad" in (tree.root / "broker/new.h").read_text() else 0)
        checked.clear()


@needs_python_tools
def test_fix_writes_what_the_tools_can_fix(tree):
    tree.write("scripts/new.py", "import os\nx  = 1\n")
    code, output = tree.lint("--fix")
    assert code == 0 and "fixed" in output
    assert (tree.root / "scripts/new.py").read_text() == "x = 1\n"


@pytest.mark.ci
@needs_python_tools
def test_only_the_named_paths_are_checked(tree, monkeypatch):
    tree.write("scripts/a/new.py", "x = 1\n")
    tree.write("scripts/b/new.py", "import os\n")
    assert tree.lint("scripts/a")[0] == 0
    assert tree.lint("scripts/a", "scripts/b/new.py")[0] == 1
    monkeypatch.chdir(tree.root / "scripts")
    assert tree.lint("b")[0] == 1


def test_a_missing_path_is_bad_usage(tree):
    for argument in ("scripts/nowhere.py", "/"):
        code, output = tree.lint(argument)
        assert code == 64 and f"{argument} " in output


def test_a_moved_old_file_needs_its_line(tree):
    tree.git("mv", "broker/old.h", "old.h")
    code, output = tree.lint()
    assert code == 1 and f"{files.OLD_FILES}:1: 'broker/old.h' does not exist; if it moved to old.h" in output
    tree.write(files.OLD_FILES, "old.h\nscripts/old.py\n")
    assert tree.lint()[0] == 0


@pytest.mark.parametrize("line", ["broker/new.h", "broker/old.h"])
def test_the_list_cannot_grow(tree, line, monkeypatch):
    tree.write("broker/new.h", UGLY_CPP)
    tree.write(files.OLD_FILES, f"broker/old.h\nscripts/old.py\n{line}\n")
    for _ in ("as edited", "as committed"):
        code, output = tree.lint()
        assert code == 1 and f"{files.OLD_FILES}:3: '{line}' was added" in output
        tree.commit()
        monkeypatch.setattr(files, "CEILING", 3)  # raising the ceiling does not help


def test_a_removed_line_cannot_be_reused(tree):
    tree.git("rm", "-q", "broker/old.h")
    tree.write(files.OLD_FILES, "scripts/old.py\n")
    tree.commit()
    assert tree.lint()[0] == 0
    tree.write("broker/new.h", UGLY_CPP)
    tree.write(files.OLD_FILES, "broker/new.h\nscripts/old.py\n")
    code, output = tree.lint()
    assert code == 1 and f"{files.OLD_FILES}:1: 'broker/new.h' was added" in output


@pytest.mark.parametrize(
    ("name", "module", "command"),
    [
        ("scripts/new.py", "RUFF", (*tools.RUFF[:-1], "no_such_ruff")),
        ("scripts/new.py", "MYPY", (*tools.MYPY[:-1], "no_such_mypy")),
        ("broker/new.h", "CLANG_FORMAT", ("no-such-clang-format",)),
        ("broker/new.h", "CLANG_TIDY", ("no-such-clang-tidy",)),
    ],
)
def test_a_missing_tool_is_never_clean(tree, monkeypatch, name, module, command):
    for holder in (tools, tidy):  # the others find nothing
        for constant in ("RUFF", "MYPY", "CLANG_FORMAT", "CLANG_TIDY"):
            if hasattr(holder, constant):
                monkeypatch.setattr(holder, constant, command if constant == module else ("true",))
    monkeypatch.setattr(tidy, "_prepare", lambda directory: None)
    tree.write(name, "")
    code, output = tree.lint()
    assert code == 3 and command[-1] in output and "clean:" not in output


@needs_clang_tools
def test_a_tree_that_cannot_be_configured_is_never_clean(tree):
    tree.write("CMakePresets.json", "{")
    tree.write("broker/new.h", "#pragma once\n")
    code, output = tree.lint()
    assert code == 3 and "could not run: cmake ended with code 1" in output and "clean:" not in output


def test_without_git_nothing_is_clean(tree):
    shutil.rmtree(tree.root / ".git")
    code, output = tree.lint()
    assert code == 3 and "not a git repository" in output


@pytest.mark.parametrize(("lint", "tests", "code"), [(0, 0, 0), (1, 0, 1), (0, 1, 1), (3, 1, 1)])
def test_ci_runs_the_tests_regardless_of_lint_and_fails_if_either_fails(tmp_path, lint, tests, code):
    (tmp_path / ".ci").mkdir()
    shutil.copy(ROOT / ".ci" / "run", tmp_path / ".ci")
    (tmp_path / "ordeal").write_text(f'#!/bin/sh\necho "$@"\ncase $1 in lint) exit {lint} ;; test) exit {tests} ;; esac\n')
    (tmp_path / "ordeal").chmod(0o755)
    done = subprocess.run([tmp_path / ".ci" / "run", "--json"], capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (code, "test --ci --json\nlint\n")


@pytest.mark.ci
@needs_clang_tools
@pytest.mark.parametrize(
    ("name", "text", "code"),
    [
        ("second.cpp", "namespace {\nint twin;\n}\n", 0),  # it clashes only in the batch
        ("second.cpp", "static_assert(true);\n", 0),
        ("second.cpp", "int undeclared() { return 1; }\n", 1),
        ("second.cpp", "static_assert(sizeof(Known) > 0);\n", 1),  # only its neighbor includes the header
        ("unused.h", "int Bad();\n", 1),
    ],
)
def test_a_batch_has_the_findings_of_its_single_files(tree, monkeypatch, name, text, code):
    monkeypatch.setattr(tidy, "PRECOMPILE_FROM", 1)
    tree.write("cmake/precompiled.h", "// This header is empty.\n")
    tree.write("CMakeLists.txt", CMAKE + "target_compile_options(small PRIVATE -O2 -std=c++23 -march=native)\n")
    tree.write("CMakePresets.json", json.dumps(PRESETS))
    tree.write("broker/new.cpp", '#include "broker/new.h"\n\nnamespace {\nint twin;\n}\n')
    tree.write("broker/new.h", "#pragma once\n\nstruct Known {};\n")
    tree.write(f"broker/{name}", text)
    found, output = tree.lint()
    assert found == code and (f"broker/{name}:1:" in output) == bool(code), output
