"""Runs ordeal-sim and reads its output. Each simulation has a process of its own, so a crash or a hang affects no other."""

import json
import re
import subprocess
from collections.abc import Sequence

from ordeal import paths
from ordeal.campaign import children
from ordeal.config import mutations
from ordeal.errors import HARNESS, PASS, UNKNOWN, USAGE, VIOLATION, OrdealError

KNOWN_CODES = (PASS, VIOLATION, UNKNOWN, HARNESS)
OUTCOMES = {"pass": PASS, "fail": VIOLATION, "unknown": UNKNOWN, "harness": HARNESS}
WORLD_LIMIT_S = 180.0  # a world that takes longer is taken for hung
SEEDS_MAX = 10_000_000  # per command


def program() -> str:
    return str(paths.binary("ordeal-sim"))


def run(words: Sequence[str], limit_s: float = WORLD_LIMIT_S, command: Sequence[str] = ()) -> subprocess.CompletedProcess[str]:
    """`command` starts another build of the simulator."""
    try:
        done = children.run([*(command or [program()]), *words], limit_s)
    except subprocess.TimeoutExpired as error:
        raise OrdealError(f"the simulator gave no output for {limit_s:.0f} s", f"again: ordeal-sim {' '.join(words)}") from error
    if done.returncode == USAGE:
        raise refusal(done.stderr)
    return done


def world(words: list[str], limit_s: float = WORLD_LIMIT_S, command: Sequence[str] = ()) -> dict:
    """One world (or script) as ordeal-sim's JSON, with its exit code as `exit`."""
    done = run([*words, "--json"], limit_s, command)
    rows = _rows(done.stdout)
    if not rows or not explained(done.returncode, rows):
        raise OrdealError(f"the simulator exited with code {done.returncode}", f"again: ordeal-sim {' '.join(words)}", HARNESS, done.stderr)
    return rows[-1] | {"exit": done.returncode, "said": done.stderr.strip()}


def explained(code: int, rows: list[dict]) -> bool:
    """Whether an exit code is one of a world: a violation only if a world says so, since programs fail with 1, too."""
    return code in KNOWN_CODES and (code != VIOLATION or any(OUTCOMES.get(row.get("outcome")) == VIOLATION for row in rows))


def ask(*words: str):
    """A question that is no world, such as --list bugs: its JSON."""
    done = run([*words, "--json"])
    try:
        return json.loads(done.stdout)
    except ValueError:
        rows = _rows(done.stdout)
    if done.returncode != 0 or not rows:
        raise OrdealError(f"ordeal-sim {' '.join(words)} exited with code {done.returncode}", "./ordeal build", HARNESS, done.stdout + done.stderr)
    return rows


def refusal(stderr: str, command: str = "sim") -> OrdealError:
    """The usage error that ordeal-sim reported, which is the last line with its name."""
    reported = [line.removeprefix("ordeal-sim: ") for line in stderr.splitlines() if line.startswith("ordeal-sim: ")]
    if reported and (misspelled := re.match(r"--mutate: (.*) is not a known bug", reported[-1])):
        return mutations.unknown(misspelled[1])
    return OrdealError(reported[-1] if reported else stderr.strip() or "the simulator rejected its options", f"./ordeal {command} --help", USAGE)


def _rows(text: str) -> list[dict]:
    return [json.loads(line) for line in text.splitlines() if line.startswith("{") and line.endswith("}")]


def seeds_of(texts: list[str]) -> list[int]:
    """7, 12-20 and so on, as typed."""
    seeds = []
    for text in texts:
        found = re.fullmatch(r"(\d+)(?:-(\d+))?", text)
        if not found or int(found[2] or found[1]) < int(found[1]):
            raise OrdealError(f"{text}: not a seed", "write 7 or 100-120", USAGE)
        seeds += seed_range(int(found[1]), int(found[2] or found[1]) - int(found[1]) + 1)
    return sorted(set(seeds))


def seed_range(first: int, count: int) -> range:
    if count > SEEDS_MAX or first + count >= 2**64:
        raise OrdealError(f"one command runs at most {SEEDS_MAX:,} seeds, and each is less than 2^64 - 1", "./ordeal sim --help", USAGE)
    return range(first, first + count)
