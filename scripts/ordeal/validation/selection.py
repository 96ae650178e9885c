"""Selects the bugs that `--bug` names."""

from collections.abc import Callable, Sequence

from ordeal.errors import meant, usage


def select[Bug](bugs: Sequence[Bug], name: str | None, names_of: Callable[[Bug], Sequence[str]], problem: str) -> list[Bug]:
    """Ignores case, and returns all bugs if there is no name. The first name of a bug is its id."""
    chosen = [bug for bug in bugs if name is None or name.lower() in map(str.lower, names_of(bug))]
    if not chosen:
        known = [one for bug in bugs for one in names_of(bug)]
        raise usage(f"{problem}{meant(str(name), known)}", f"one of: {', '.join(names_of(bug)[0] for bug in bugs)}")
    return chosen
