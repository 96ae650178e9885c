"""Builds one simulator that contains all mutants of a sample. An environment variable enables one of them."""

import io
import struct
import subprocess
import tarfile
from collections import defaultdict
from pathlib import Path

from ordeal import checkout, paths
from ordeal.errors import OrdealError, usage
from ordeal.terminal import Terminal
from ordeal.toolchain import build
from ordeal.validation.mutants import Mutant

MUTANTS_MAX = 1000
ENABLED, COUNTS = "ORDEAL_MUTANT", "ORDEAL_MUTANT_COUNTS"
HEADER = f"""#pragma once
#include <fcntl.h>
#include <sys/mman.h>

#include <cstdlib>

// Per mutant, whether it was reached and whether it changed a decision. The flags are in a file, so they survive a crash.
inline char* ordeal_mutant_flags() {{
  static char unused[2 * {MUTANTS_MAX}];
  static const char* const file = std::getenv("{COUNTS}");
  static void* const flags = file ? mmap(nullptr, sizeof unused, PROT_WRITE | PROT_READ, MAP_SHARED, open(file, O_RDWR), 0) : unused;
  return static_cast<char*>(flags);
}}
[[gnu::noinline]] inline bool ordeal_mutant(int number) {{
  static const int enabled = std::getenv("{ENABLED}") ? std::atoi(std::getenv("{ENABLED}")) : -1;
  ordeal_mutant_flags()[2 * number] = 1;
  return number == enabled;
}}
[[gnu::noinline]] inline bool ordeal_differs(int number, bool original, bool changed) {{
  if (original != changed) ordeal_mutant_flags()[2 * number + 1] = 1;
  return changed;
}}
"""


def new_counts(file: Path) -> None:
    file.write_bytes(bytes(2 * MUTANTS_MAX))


def counts_in(file: Path) -> list[tuple[bool, bool]]:
    return list(struct.iter_unpack("??", file.read_bytes()))


def _git(*arguments: str) -> bytes:
    done = subprocess.run(["git", "-C", paths.ROOT, *arguments], capture_output=True)
    if done.returncode != 0:
        raise usage(f"git {arguments[0]} failed: {done.stderr.decode(errors='replace').strip()}")
    return done.stdout


def _sources(revision: str | None) -> dict[str, bytes]:
    if revision is None:
        return {name: (paths.ROOT / name).read_bytes() for name in checkout.files()}
    with tarfile.open(fileobj=io.BytesIO(_git("archive", "--end-of-options", revision))) as archive:
        return {member.name: content.read() for member in archive if member.isfile() and (content := archive.extractfile(member))}


def _plant(sources: dict[str, bytes], mutants: list[Mutant]) -> set[int]:
    """Returns the numbers of the mutants whose code these sources have."""
    by_file = defaultdict(list)
    for number, mutant in enumerate(mutants):
        if (start := mutant.start_in(sources.get(mutant.file, b"").decode())) is not None:
            by_file[mutant.file].append((start, number))
    for name, places in by_file.items():
        text = sources[name].decode()
        for start, number in sorted(places, reverse=True):
            text = text[:start] + mutants[number].switchable(number) + text[start + len(mutants[number].original) :]
        sources[name] = f'#include "mutant.h"\n#line 1\n{text}'.encode()
    sources["mutant.h"] = HEADER.encode()
    return {number for places in by_file.values() for _, number in places}


def prepare(mutants: list[Mutant], revision: str | None, terminal: Terminal) -> tuple[Path, set[int]]:
    """Returns the directory of the program, and the mutants that it contains. The checkout itself is not changed."""
    tree, sources = paths.BUILD / "mutants", _sources(revision)
    planted = _plant(sources, mutants)
    for file in tree.rglob("*"):
        if file.is_file() and (name := str(file.relative_to(tree))) not in sources and not name.startswith("build/"):
            file.unlink()
    for name, content in sources.items():
        if not (tree / name).is_file() or (tree / name).read_bytes() != content:  # so that only changes are compiled
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_bytes(content)
    terminal.phase("build", f"compiling the simulator in {paths.shown(tree)}")
    for command in (["cmake", "--preset", "dev"], ["ninja", "-C", "build/dev", f"-j{build.jobs()}", "ordeal-sim"]):
        done = subprocess.run(command, cwd=tree, capture_output=True, text=True, errors="replace")
        if done.returncode != 0:
            raise OrdealError("the simulator with the mutants does not build", "try another --sample", detail=done.stdout + done.stderr)
    return tree / "build" / "dev" / "bin", planted
