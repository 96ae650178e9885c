"""Finds what an application may store outside of its trial. A second trial has the same input ids, so it must not meet that."""

import itertools
import os
import re
import shlex
from collections import deque
from collections.abc import Iterator
from pathlib import Path

from ordeal.app.declared.declaration import App
from ordeal.app.schemas import registry

STREAMS_STATE = Path("/tmp/kafka-streams")  # the default of Kafka Streams, with one directory per group
OWN_DIRECTORY = re.compile(r"(\{(state|shared)_dir}|\$ORDEAL_(STATE|SHARED)_DIR|\$\{ORDEAL_(STATE|SHARED)_DIR})(/|$)")
OPERATORS = ";&|<>()\n"
HOST = re.compile(r"(?:^-h |^--host[ =]|\bhost=|://(?:[^/@\s]*@)?)([^\s/]+)", re.IGNORECASE)
PATH = re.compile(r"(?<![\w}/.~-])(?:~|\.\.?)?/[\w.~-][\w./~-]*")
NO_STATE = re.compile(r"\.git|\.venv|node_modules|__pycache__|\.\w*cache")  # names of directories
OF_KERNEL = (Path("/dev"), Path("/proc"), Path("/sys"))
ENTRIES_MAX = 50_000  # that are inspected below one path, the nearest first
HEADLINE_BYTES = 4096


def is_declared(app: App, has_host_names: bool) -> bool:
    """Whether a service, a sink or a feed may be the user's own. With `has_host_names`, a started service's name resolves to it."""
    if app.services.keys() - app.service_commands.keys() - {registry.SERVICE}:
        return True
    feeds = [one.feed.partition(":")[::2] for one in app.inputs]
    commands = [*(to.command for to in app.outputs if to.command), *(argument for kind, argument in feeds if kind == "command")]
    are_files_own = all(_is_own_path(argument) for kind, argument in feeds if kind == "file")
    return not (are_files_own and all(_is_contained(command, app, has_host_names) for command in commands))


def _is_own_path(path: str) -> bool:
    found = OWN_DIRECTORY.match(path)
    return bool(found and ".." not in path and "$" not in path[found.end() :])


def _is_contained(command: str, app: App, has_host_names: bool) -> bool:
    """Whether it is one simple command that addresses a directory or a service of the trial, and no other file or host."""
    lexer = shlex.shlex(command.strip(), posix=True, punctuation_chars=OPERATORS)
    lexer.whitespace, lexer.whitespace_split, lexer.commenters = " \t", True, ""
    try:
        arguments = list(lexer)
    except ValueError:
        return False
    if "`" in command or "$(" in command or any(one and not one.strip(OPERATORS) for one in arguments):
        return False
    names = [name for name in app.service_commands if has_host_names]
    variables = [f"ORDEAL_SERVICE_{name.upper()}" for name in app.service_commands]
    addresses = {*(f"{{service_{name}}}" for name in app.service_commands), *(form for v in variables for form in (f"${v}", f"${{{v}}}"))}
    is_addressed = False
    for before, argument in itertools.pairwise(arguments):
        value = re.sub(r"^--?[\w-]+=", "", argument)
        hosts = HOST.findall(f"{before} {argument}" if before in ("-h", "--host") else argument)
        if any(host not in addresses and host.partition(":")[0] not in names for host in hosts):
            return False
        if hosts or _is_own_path(value) or value.partition("/")[0] in addresses:
            is_addressed = True
        elif re.search(r"[/$~]|^\S*[*?[]\S*$", value) or (value and os.path.lexists(Path(app.folder, value))):
            return False
    return is_addressed


def has_own_files(run: Path) -> bool:
    """Whether the application has written to a directory that the trial has given it."""
    return any(run.glob("app/instance-*/state/*")) or any(run.glob("app/shared/*"))


def may_be_state(opened: str, run: Path) -> bool:
    """`opened` is the target of a file descriptor. Every JVM has a file of counters, which is named after its process."""
    file = Path(opened)
    if not file.is_absolute() or file.parent.name.startswith("hsperfdata_") or not os.path.isfile(file):
        return False
    return not any(map(file.is_relative_to, (run.resolve(), *OF_KERNEL)))


def changed_file(app: App, run: Path, trial_name: str, since_unix_ns: int) -> Path | None:
    """Returns a file that has changed since then, where the application may have state. Another program may have changed it."""
    skipped = {run.resolve(), *OF_KERNEL}
    for root in dict.fromkeys(Path(os.path.realpath(Path(app.folder, os.path.expanduser(one)))) for one in _places(app)):
        if not any(map(root.is_relative_to, skipped)):
            for file in itertools.islice(_below(root, skipped), ENTRIES_MAX):
                if _has_changed(file, trial_name, since_unix_ns):
                    return file
    return None


def _places(app: App) -> Iterator[str]:
    yield app.folder
    yield from (str(STREAMS_STATE / group) for group in (app.group, *app.stages) if group)
    texts = [app.command, *(stage.command for stage in app.stages.values()), *app.service_commands.values()]
    texts += [os.environ.get(name, "") if value is None else value for name, value in app.env.items()]
    if app.config and (config := Path(app.folder, app.config)).is_file():
        texts.append(config.read_text(errors="replace"))
    for text in texts:
        yield from PATH.findall(re.sub(r":///", ":/", re.sub(r"\$HOME\b|\$\{HOME}", "~", text)))


def _below(root: Path, skipped: set[Path]) -> Iterator[Path]:
    """Follows no symbolic link to a directory, and leaves out the directories of other trials."""
    waiting = deque([root])
    while waiting:
        yield (path := waiting.popleft())
        if path in skipped or NO_STATE.fullmatch(path.name) or os.path.islink(path):
            continue
        try:
            names = os.listdir(path)
        except OSError:  # it is a file, is gone or is unreadable
            continue
        if not {"faults.jsonl", "topology.json"}.issubset(names):
            waiting += (path / name for name in sorted(names))


def _has_changed(file: Path, trial_name: str, since_unix_ns: int) -> bool:
    """A file that has the trial's headline is Ordeal's own output."""
    if not os.path.isfile(file):
        return False
    try:
        if file.stat().st_mtime_ns < since_unix_ns:
            return False
        with file.open("rb") as opened:
            return f"ordeal trial {trial_name}".encode() not in opened.read(HEADLINE_BYTES)
    except OSError as error:
        return not isinstance(error, FileNotFoundError)
