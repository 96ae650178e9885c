"""Tests the build: a second checkout is served from the compiler cache, and an edited file is compiled separately."""

import io
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from unittest import mock

import pytest
from tree import ROOT

from ordeal import paths
from ordeal.commands import package
from ordeal.package import home
from ordeal.package.debian import HOST
from ordeal.terminal import Terminal
from ordeal.toolchain import build, edited_files

SOURCES = ("CMakeLists.txt", "CMakePresets.json", "cmake", "broker", "checker", "faults", "simulator", "testbroker", "workloads")
READ_BY_CMAKE = ("scripts/ordeal/__init__.py", "scripts/ordeal/kafka/messages.txt")
ALWAYS_APART = "command_line.cpp"


def copied(directory):
    for name in (*SOURCES, *READ_BY_CMAKE):
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (shutil.copytree if (ROOT / name).is_dir() else shutil.copy2)(ROOT / name, directory / name)
    return directory


def built(directory, target, cache, **environment):
    """Builds a target of the dev preset; returns what the compiler cache counted."""
    env = {**os.environ, "CCACHE_DIR": str(cache), **environment}
    env.pop("CCACHE_DISABLE", None)
    for command in (["ccache", "--zero-stats"], ["cmake", "--preset", "dev"], ["ninja", "-C", "build/dev", target]):
        done = subprocess.run(command, cwd=directory, env=env, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
    stats = subprocess.run(["ccache", "--print-stats"], env=env, capture_output=True, text=True, check=True).stdout
    return dict(line.split("\t") for line in stats.splitlines())


@pytest.mark.long
def test_a_second_checkout_is_built_from_the_cache(tmp_path):
    for name in ("first", "second"):
        (tmp_path / name).mkdir()
    first = built(copied(tmp_path / "first"), "ordeal_base", tmp_path / "cache")
    other = copied(tmp_path / "second")
    for command in (["cmake", "--preset", "dev"], ["ninja", "-C", "build/dev", "ordeal_precompiled_plain-O2"]):
        subprocess.run(command, cwd=other, capture_output=True, check=True)
    precompiled = other / "build/dev/precompiled/plain-O2.h.gch"
    made = precompiled.stat()
    precompiled.write_bytes(precompiled.read_bytes() + bytes(4))  # GCC's output is not reproducible
    os.utime(precompiled, ns=(made.st_atime_ns, made.st_mtime_ns))
    second = built(other, "ordeal_base", tmp_path / "cache")
    assert int(first["cache_miss"]) > 0
    assert second["cache_miss"] == "0"
    assert int(second["direct_cache_hit"]) == int(first["cache_miss"])


def compiled(directory):
    """Returns the files that the build compiles for ordeal_base, with their contents."""
    done = subprocess.run(["ninja", "-C", "build/dev", "-t", "compdb"], cwd=directory, capture_output=True, text=True, check=True)
    files = {command["file"] for command in json.loads(done.stdout) if "/ordeal_base.dir/" in command["output"]}
    return {
        file.removeprefix(f"{directory}/"): open(file).read() for file in files if file.endswith(".cpp") and not file.endswith(ALWAYS_APART)
    }


@pytest.mark.long
def test_an_edited_file_leaves_its_batch_and_other_files_stay(tmp_path, monkeypatch):
    monkeypatch.setattr(paths, "ROOT", copied(tmp_path))
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    for arguments in (["init", "-q"], ["add", "."], ["commit", "-q", "-m", "all"]):
        subprocess.run([*git, *arguments], cwd=tmp_path, check=True)
    directory = tmp_path / "build" / "dev"
    directory.mkdir(parents=True)

    def configured(all_targets=False, draft=False):
        edited_files.update(directory, all_targets, draft)
        subprocess.run(["cmake", "--preset", "dev"], cwd=tmp_path, capture_output=True, check=True)
        return compiled(tmp_path)

    def drafts():
        commands = json.loads((directory / "compile_commands.json").read_text())
        return {one["file"].removeprefix(f"{tmp_path}/") for one in commands if "-O0 -g1" in one["command"]}

    before = configured()
    assert all(file.startswith("build/dev/batches/") for file in before)
    (tmp_path / "broker/base/random.cpp").open("a").write("// changed\n")
    (tmp_path / "broker/base/a_new_file.cpp").write_text("// new\n")
    after = configured(draft=True)
    assert drafts() == set(after) - set(before)
    assert {"broker/base/random.cpp", "broker/base/a_new_file.cpp"} <= set(after)
    shared = "".join(text for file, text in after.items() if file.startswith("build/"))
    assert "random.cpp" not in shared and "a_new_file.cpp" not in shared
    assert sorted((shared + '#include "broker/base/random.cpp"\n').splitlines()) == sorted("".join(before.values()).splitlines())
    subprocess.run([*git, "commit", "-qam", "edited"], cwd=tmp_path, check=True)
    assert "broker/base/random.cpp" in configured(), "a commit alone moves nothing"
    assert not drafts(), "programs for trials and benchmarks are optimised"
    everything = configured(all_targets=True)
    assert all(file.startswith("build/dev/batches/") for file in everything)
    assert "a_new_file.cpp" in "".join(everything.values())


@pytest.mark.parametrize("known", ["", "set(ORDEAL_EDITED\n  broker/base/gone.cpp)\nset(ORDEAL_ADDED)\n"])
def test_no_file_is_compiled_separately_without_git_or_after_its_deletion(tmp_path, monkeypatch, known):
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    (tmp_path / "apart.cmake").write_text(known)
    edited_files.update(tmp_path, all_targets=False)
    assert (tmp_path / "apart.cmake").read_text() == "set(ORDEAL_EDITED)\nset(ORDEAL_ADDED)\n"


@pytest.mark.parametrize("edited", range(5))
def test_each_file_is_compiled_once_however_many_are_edited(tmp_path, edited):
    names = [f"{letter}.cpp" for letter in "abcd"]
    binary_dir = tmp_path / "build"
    binary_dir.mkdir()
    (binary_dir / "apart.cmake").write_text(f"set(ORDEAL_EDITED {' '.join(names[:edited])})\nset(ORDEAL_ADDED)\n")
    (tmp_path / "CMakeLists.txt").write_text(
        f"""cmake_minimum_required(VERSION 4.4)
project(batches LANGUAGES NONE)
include({ROOT}/cmake/Batches.cmake)
ordeal_batches(compiled it {" ".join(f"${{CMAKE_SOURCE_DIR}}/{name}" for name in names)})
file(WRITE ${{CMAKE_BINARY_DIR}}/compiled.txt "${{compiled}}")
"""
    )
    done = subprocess.run(["cmake", "-GNinja", "-S", tmp_path, "-B", binary_dir], capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    sources = []
    for file in map(Path, (binary_dir / "compiled.txt").read_text().split(";")):
        sources += re.findall('"(.*)"', file.read_text()) if binary_dir in file.parents else [file.name]
    assert sorted(sources) == names


def test_a_build_reports_steps_only_if_it_built_something(tmp_path, monkeypatch):
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    monkeypatch.setattr(paths, "prebuilt", lambda: None)
    monkeypatch.setattr(paths, "build_dir", lambda preset: tmp_path / "build")
    preset = {"name": "dev", "generator": "Ninja", "binaryDir": "build"}
    (tmp_path / "CMakePresets.json").write_text(json.dumps({"version": 3, "configurePresets": [preset]}))
    (tmp_path / "CMakeLists.txt").write_text(
        """cmake_minimum_required(VERSION 4.4)
project(globbing LANGUAGES NONE)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_custom_command(OUTPUT program COMMAND touch program)
add_custom_target(programs ALL DEPENDS program)
"""
    )

    def printed():
        stream = io.StringIO()
        build.ensure(Terminal(stream), ())
        return stream.getvalue()

    assert " steps in " in printed()
    assert " steps in " not in printed(), "ninja only checked the glob"
    (tmp_path / "unused.cpp").touch()
    assert " steps in " not in printed(), "CMake ran again, but nothing was built"
    (tmp_path / "build" / "program").unlink()
    assert " steps in " in printed()


def test_the_wheel_is_fully_optimized(tmp_path):
    subprocess.run(["cmake", "--preset", home.preset(HOST), "-B", tmp_path], cwd=ROOT, capture_output=True, check=True)
    commands = (tmp_path / "compile_commands.json").read_text()
    assert set(re.findall(r" -O\w", commands)) == {" -O2"} and "-DORDEAL_MUTATIONS=1" in commands


@pytest.mark.parametrize(("program", "optimized"), [("broker", "ordeal_log.dir"), ("sim", "ordeal_meta_again")])
def test_optimized_objects_are_linked_first(program, optimized):
    link = subprocess.check_output(["ninja", "-C", paths.build_dir(), "-t", "commands", "-s", f"bin/ordeal-{program}"], text=True)
    assert link.index(optimized) < link.index("main.cpp.o") < link.index("libordeal_")


@pytest.mark.ci
@pytest.mark.parametrize("preset", ["asan", "fuzz", "wheel"])
def test_the_presets_of_the_long_tests_can_be_configured(preset, tmp_path):
    subprocess.run(["cmake", "--preset", preset, "-B", tmp_path], cwd=ROOT, check=True)
    assert (tmp_path / "build.ninja").is_file()


@pytest.mark.parametrize(("options", "preset", "sysroot"), [([], "wheel", "own"), (["--arch", "arm64"], "wheel-arm64", "unpacked")])
def test_only_the_option_selects_the_architecture_of_the_wheel(tmp_path, monkeypatch, options, preset, sysroot):
    monkeypatch.setitem(package.debian.ARCHITECTURES, HOST.machine, "amd64")
    monkeypatch.setattr(package.sysroot, "arm64", lambda: Path("unpacked"))
    monkeypatch.setattr(build, "ensure", ensure := mock.Mock(side_effect=InterruptedError))
    with mock.patch.dict(os.environ, ORDEAL_SYSROOT="own"):
        with pytest.raises(InterruptedError):
            package.main(package.parser().parse_args([*options, "--out", str(tmp_path)]), Terminal(io.StringIO()))
        assert (ensure.call_args.args[2], os.environ["ORDEAL_SYSROOT"]) == (preset, sysroot)
