"""Rejects a misspelled `--mutate` before any process starts."""

import re

from ordeal import paths
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, meant, usage

# Each mutation has a scenario of its name. The simulator could list them too, but a trial does not build it.
SCENARIOS = paths.ROOT / "faults" / "scenario" / "corpus"
FORMER_NAMES = ("grp.order_by_stage_offset",)  # as in find_bug() of broker/mutation/mutation.cpp
ID = re.compile(r"[A-Z]\d+[a-z]?")  # such as A15a; only the programs know the ids


def names() -> list[str]:
    return sorted(file.stem for file in SCENARIOS.glob("*.yaml"))


def unknown(name: str) -> OrdealError:
    return usage(f"--mutate {name}: there is no such mutation{meant(name, names())}", "docs/evidence/known-bugs.md lists the mutations")


def check(spec: Spec) -> None:
    """Another build of the broker may have other mutations, and other brokers reject all of them with a message of their own."""
    has_this_broker = spec.target in ("ordeal", "ordeal-containers") and not spec.target_options.get("broker_binary")
    for name in spec.mutations if has_this_broker else spec.client_mutations:
        if name not in (*names(), *FORMER_NAMES) and not ID.fullmatch(name):
            raise unknown(name)
