"""The brokers that a trial can be held with, by the name that --target takes.

A target is one module or package of this folder that has `TARGET`, a subclass of base.Target; nothing else names it. A user's
own is such a file anywhere, by its path (`--target mine.py`). Modules are imported only for the options of `run` and `soak`,
so they must not import anything heavy at the top.
"""

import importlib
import importlib.util
import pkgutil
from pathlib import Path

from ordeal.errors import meant, usage
from ordeal.targets.base import Target

DEFAULT = "ordeal"
OLDER_NAMES = {"compose": "ordeal-containers"}
# --bootstrap is last, because several targets take it.
IMPLIED_BY = {"compose": "docker", "containers": "docker", "inventory": "ssh", "pods": "kubernetes", "kafka_version": "kafka", "kafka_home": "kafka", "kafka_patch": "kafka", "broker_command": "command", "bootstrap": "external"}


def all_targets() -> dict[str, type[Target]]:
    found = {}
    for module in pkgutil.iter_modules(__path__):
        target = getattr(importlib.import_module(f"{__name__}.{module.name}"), "TARGET", None)
        if target:
            found[target.name] = target
    return dict(sorted(found.items()))


def find(name: str) -> type[Target]:
    if name.endswith(".py"):
        return from_file(Path(name))
    known, name = all_targets(), OLDER_NAMES.get(name, name)
    if name not in known:
        raise usage(f"there is no target '{name}'{meant(name, known)}", f"one of: {', '.join(known)}")
    return known[name]


def from_file(path: Path) -> type[Target]:
    """A target that is no part of the project: a file with TARGET in it. It has no options of its own."""
    if not path.is_file():
        raise usage(f"there is no target file {path}", f"a file, or one of: {', '.join(all_targets())}")
    spec = importlib.util.spec_from_file_location(f"ordeal_target_{path.stem}", path)
    module = importlib.util.module_from_spec(spec)
    try:
        spec.loader.exec_module(module)
    except Exception as error:  # whatever a file of somebody else's raises
        raise usage(f"{path} cannot be loaded: {type(error).__name__}: {error}", "docs/reference/targets.md shows how to write one") from error
    target = getattr(module, "TARGET", None)
    if not (isinstance(target, type) and issubclass(target, Target)):
        raise usage(f"{path} does not define TARGET as a subclass of ordeal.targets.base.Target", "docs/reference/targets.md shows how to write one")
    return target


def chosen(arguments) -> str:
    return arguments.target or next((name for option, name in IMPLIED_BY.items() if getattr(arguments, option, None)), DEFAULT)


def add_options(p, without: str = "") -> None:
    add_choice(p)
    add_own_options(p, without)


def add_choice(p, for_trials: bool = False) -> None:
    offered = [name for name, target in all_targets().items() if for_trials or not target.only_for_trials]
    p.add_argument("--target", metavar="NAME", help=f"the broker under test: {', '.join(offered)} (default {DEFAULT}, or the one whose options are given)")


def add_own_options(p, without: str = "", for_trials: bool = False) -> None:
    for target in all_targets().values():
        if target.name != without and (for_trials or not target.only_for_trials):
            target.add_options(p)


def options_of(name: str, arguments) -> dict:
    """What was given for the target's own options; those of another target are refused rather than ignored."""
    mine = find(name).OPTIONS
    for other in sorted(all_targets().values(), key=lambda target: target.only_for_trials):
        for option in other.OPTIONS:
            if option not in mine and getattr(arguments, option, None) is not None:
                raise usage(f"--{option.replace('_', '-')} needs --target {other.name}")
    return {option: getattr(arguments, option, None) for option in mine if getattr(arguments, option, None) is not None}
