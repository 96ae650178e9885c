"""Checks Byteman rule files, applies them to a JVM, and reads what became of their rules."""

import contextlib
import re
import subprocess
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from ordeal import paths
from ordeal.errors import USAGE, OrdealError, usage
from ordeal.targets.kafka import class_files, maven
from ordeal.targets.kafka.kafka_files import Kafka

VERSION = "4.0.26"
CHECK_S = 300
HELP = "Byteman's Programmer's Guide describes the rule language"


@dataclass(frozen=True)
class Rule:
    name: str
    place: str  # its file and line
    target: str  # the class or interface, with or without its package


def agent() -> Path:
    jar = paths.cache_dir() / "byteman" / f"byteman-{VERSION}.jar"
    return maven.fetch([f"org.jboss.byteman:byteman:{VERSION}"], jar, f"Byteman {VERSION}")


def rules_of(file: Path, text: str) -> list[Rule]:
    """Byteman ignores a rule without ENDRULE, and decodes names by the locale."""
    found = []
    for rule in re.finditer(r"^[ \t]*RULE +(\S.*?)\s*$((?s:.*?))(?=^[ \t]*RULE |\Z)", text, re.MULTILINE):
        line = text.count("\n", 0, rule.start()) + 1
        name, place = rule[1], f"{paths.shown(file)}:{line}"
        target = re.search(r"^[ \t]*(?:CLASS|INTERFACE) [ ^]*(\S+)", rule[2], re.MULTILINE)
        if not target or not re.search(r"^[ \t]*ENDRULE", rule[2], re.MULTILINE):
            raise usage(f"{place}: the rule '{name}' has no {'ENDRULE' if target else 'CLASS or INTERFACE'}", HELP)
        if not name.isascii():
            raise usage(f"{place}: the name of the rule '{name}' is not ASCII", "rename it")
        found.append(Rule(name, place, target[1]))
    if not found:
        raise usage(f"{paths.shown(file)} has no RULE", HELP)
    return found


def check(files: Sequence[Path], rules: Sequence[Rule], kafka: Kafka, classes: Collection[str]) -> None:
    """Parses and type-checks the rules against the build. In a broker, Byteman would skip most bad rules without a message."""
    packages = []
    for rule in rules:
        if (first := next(one for one in rules if one.name == rule.name)) is not rule:
            raise usage(f"{rule.place}: the rule '{rule.name}' would replace that of {first.place}", "rename one of them")
        if not (matches := [name for name in classes if rule.target in (name, name.rpartition(".")[2])]):
            raise usage(f"{rule.place}: Apache Kafka {kafka.version} has no class {rule.target}", "rules apply only to the build's classes")
        packages += [word for name in matches if name != rule.target for word in ("-p", name.rpartition(".")[0])]
    command = [kafka.java, "-XX:TieredStopAtLevel=1", "-cp", f"{kafka.classpath}:{agent()}", "org.jboss.byteman.check.TestScript"]
    try:
        done = subprocess.run([*command, *packages, *files], capture_output=True, text=True, errors="replace", timeout=CHECK_S)
    except subprocess.TimeoutExpired as error:
        raise OrdealError(f"Byteman did not check the rules within {CHECK_S} s") from error
    if done.returncode != 0:
        raise OrdealError("Byteman could not check the rules", "fix the error shown above", USAGE, done.stderr[-2000:])
    _raise_first_problem(done.stdout, rules)


def _raise_first_problem(output: str, rules: Sequence[Rule]) -> None:
    """Other warnings are harmless if the rule fits at least one of several methods with the same name."""
    messages = re.findall(r"^(?:ERROR|WARNING) : .*(?:\n(?!ERROR|WARNING|Checking|Parsed|Type checked).+)*", output, re.MULTILINE)
    errors = [message for message in messages if message.startswith(("ERROR", "WARNING : Unable to type check"))]
    if unrelated := [error for error in errors if not any(f'rule "{rule.name}"' in error for rule in rules)]:
        raise OrdealError("Byteman cannot parse a rule file", HELP, USAGE, "\n".join(unrelated))
    for rule in rules:
        quoted = f'rule "{rule.name}"'
        if own := [error for error in errors if quoted in error]:
            raise OrdealError(f"{rule.place}: Byteman rejects the rule '{rule.name}'", HELP, USAGE, "\n".join(own))
        if not re.search(rf"^Type checked (\w+ )?{re.escape(quoted)}", output, re.MULTILINE):
            detail = "\n".join(message for message in messages if quoted in message)
            raise OrdealError(f"{rule.place}: the rule '{rule.name}' matches no method or location in {rule.target}", HELP, USAGE, detail)


def jvm_options(files: Sequence[Path], directory: str) -> list[str]:
    """Byteman stores each class that it changes. Its verbose output would report that too, but also every execution of a rule."""
    dump = "-Dorg.jboss.byteman.dump.generated.classes"
    scripts = ",".join(f"script:{file}" for file in files)
    return [f"-javaagent:{agent()}=listener:false,{scripts}", dump, f"{dump}.directory={directory}"]


def injections(directory: Path) -> Iterator[tuple[str, str]]:
    """Yields a rule's name and a class that it was injected into. The injected code calls a rule by its name and two numbers."""
    for file in directory.rglob("*.class"):
        with contextlib.suppress(ValueError):  # A kill can interrupt the write, and then the broker has not loaded that class.
            changed = class_files.parse(file.read_bytes())
            yield from ((key[1], changed.name) for text in changed.texts if (key := re.fullmatch(r"(.+)_\d+:\d+", text)))


def failure(rule: Rule, log: str) -> str:
    """Returns how the rule failed in the JVM that wrote this log, or an empty string."""
    name = re.escape(rule.name)
    if found := re.search(rf"ensureTypeCheckedCompiled : error (?:type checking|compiling) rule {name}\n(.*)", log):
        return f"was disabled by {found[1]}"
    found = re.search(rf"^{name} : ((?:\w+\.)+[A-Z][\w$]*(?::.*)?)$", log, re.MULTILINE)
    return f"threw {found[1]}" if found else ""
