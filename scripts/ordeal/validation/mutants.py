"""Finds the decision points of the broker's state machines, and makes small random changes to them."""

import hashlib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

DECIDERS = (
    "broker/log/producer_state.cpp",
    "broker/meta/controller*.cpp",
    "broker/meta/raft*.cpp",
    "broker/replica/partition*.cpp",
    "broker/coord/group/group.cpp",
    "broker/coord/group/*shard*.cpp",
    "broker/coord/group/consumer/c*.cpp",
    "broker/coord/group/share/*.cpp",
    "broker/coord/share/share_partition.cpp",
    "broker/coord/txn/txn_shard*.cpp",
)
KINDS = ("comparison", "check", "write")
FLIPPED = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "=="}
# A mutant evaluates its condition twice, and the known bugs are no part of the correct broker.
UNSUITABLE = re.compile(r"co_await|exchange|erase|insert|emplace|extract|move\(|\+\+|--|switches|invariants_observed|//| = |;")
WRITE = re.compile(
    r"(\+\+[\w.]+|[a-z_][\w.>\[\]-]* [+|]?= [^;]+|write\([^;]+|[a-z_][\w.>\[\]-]*\.(erase|clear|reset|push_back|insert|set_\w+)\([^;]*);"
)
EXITS = re.compile(r"\s*(\{\s*(ORDEAL_MARK\([^;]*;\s*)?)?(co_)?(return|continue|break)\b")
NOT_BEHAVIOUR = re.compile(r"^[^\s/#][^\n]*\b(assert_\w+|may_follow|durable|to_string)\([^;]*?\{$.*?^\}", re.MULTILINE | re.DOTALL)


@dataclass(frozen=True)
class Mutant:
    file: str
    line: int
    kind: str
    original: str
    changed: str  # empty for a write that is dropped
    occurrence: int  # among equal texts of the file, so that another revision can have the same mutant

    def __str__(self) -> str:
        before, after = (" ".join(text.split()) for text in (self.original, self.changed))
        return f"{self.file}:{self.line}: {f'{before} -> {after}' if after else f'without {before}'}"

    def start_in(self, text: str) -> int | None:
        starts = [start for start, original, _, _ in _sites(text) if original == self.original]
        return dict(enumerate(dict.fromkeys(starts))).get(self.occurrence)

    def switchable(self, number: int) -> str:
        if self.changed:
            return (
                f"(ordeal_mutant({number}) ? ordeal_differs({number}, bool({self.original}), bool({self.changed})) : bool({self.original}))"
            )
        return f"if (ordeal_mutant({number})) {{ ordeal_differs({number}, true, false); }} else {{ {self.original} }}"


def _depths(text: str, start: int = 0) -> Iterator[tuple[int, int]]:
    """Yields each position outside string literals with its depth of brackets."""
    depth = 0
    for token in re.compile(r'"(?:\\.|[^"\\])*"|.', re.DOTALL).finditer(text, start):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        yield token.start(), depth


def _clauses(condition: str) -> tuple[str, list[str]]:
    top = [at for at, depth in _depths(condition) if depth == 0]
    for operator in ("||", "&&"):
        if cuts := [at for at in top if condition.startswith(operator, at)]:
            return operator, [condition[a + 2 : b].strip() for a, b in zip([-2, *cuts], [*cuts, len(condition)], strict=True)]
    return "", [condition]


def _changes(condition: str, guards_exit: bool) -> Iterator[tuple[str, str]]:
    for found in re.finditer(r"(?<=\s)(<=?|>=?|[=!]=)(?=\s(?!nullptr|[\w.>-]*end\(\)))", condition):
        yield "comparison", condition[: found.start()] + FLIPPED[found[0]] + condition[found.end() :]
    operator, clauses = _clauses(condition)
    for at, clause in enumerate(clauses):
        is_safety = re.search(r"nullptr|end\(\)|^!?[\w.>-]+$", clause)  # without it the broker merely crashes, or it is no check
        if not is_safety and "?" not in condition and (operator or guards_exit):
            yield "check", f" {operator} ".join(clauses[:at] + clauses[at + 1 :]) or "false"


def _sites(text: str) -> Iterator[tuple[int, str, str, str]]:
    """Yields the start, the original text, the kind and the changed text of every possible mutant."""
    excluded = [range(*found.span()) for found in NOT_BEHAVIOUR.finditer(text)]
    for found in re.finditer(r"^ +(?:\} else )?if \(|^ +const bool \w+ =\s+|(?<=[;{}]\n) +(?=\S)", text, re.MULTILINE):
        start = found.end()
        if any(start in span for span in excluded):
            continue
        if found[0].isspace():
            write = WRITE.match(text, start)
            if write and "\n" not in write[0] and not re.search(r"^(response|result|described)\b|switches|overlooked", write[0]):
                yield start, write[0], "write", ""
            continue
        closer = ")" if found[0].endswith("(") else ";"
        end = next(at for at, depth in _depths(text, start) if text[at] == closer and depth == -(closer == ")"))
        if not UNSUITABLE.search(condition := text[start:end]):
            for kind, changed in _changes(condition, closer == ")" and bool(EXITS.match(text, end + 1))):
                yield start, condition, kind, changed


def every_mutant(root: Path) -> list[Mutant]:
    found = []
    for file in sorted({file for pattern in DECIDERS for file in root.glob(pattern) if not file.stem.endswith(("_test", "_invariants"))}):
        text = file.read_text()
        starts: dict[str, list[int]] = {}
        for start, original, kind, changed in _sites(text):
            known = starts.setdefault(original, [])
            if start not in known:
                known.append(start)
            found.append(Mutant(str(file.relative_to(root)), text.count("\n", 0, start) + 1, kind, original, changed, known.index(start)))
    return found


def sample(root: Path, seed: int, size: int) -> list[Mutant]:
    """The kinds take turns, and no two mutants share a line. A change elsewhere in the broker leaves a mutant in its sample."""

    def rank(mutant: Mutant) -> bytes:
        return hashlib.sha256(
            repr((seed, mutant.file, mutant.original.split(), mutant.changed.split(), mutant.occurrence)).encode()
        ).digest()

    shuffled = sorted(every_mutant(root), key=rank)
    by_kind = [iter([mutant for mutant in shuffled if mutant.kind == kind]) for kind in KINDS]
    chosen: dict[tuple[str, int], Mutant] = {}
    for mutants in zip(*by_kind, strict=False):
        for mutant in mutants:
            if len(chosen) < size:
                chosen.setdefault((mutant.file, mutant.line), mutant)
    return list(chosen.values())
