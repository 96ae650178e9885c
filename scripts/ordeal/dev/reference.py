"""Generates the reference pages of the manual from the code and the templates in reference_pages/."""

import argparse
import json
import re
from dataclasses import dataclass
from pathlib import Path

from ordeal import pace, paths
from ordeal.app.checking import properties as app_properties
from ordeal.app.declared import steps as app_steps
from ordeal.config import catalog
from ordeal.defects.table import KNOWN_DEFECTS, NEWEST
from ordeal.interception.rules import injectable_errors
from ordeal.situations import catalog as situations
from ordeal.situations import choices, guest
from ordeal.situations import settings as situation_settings
from ordeal.trial import situation_verdict

TEMPLATES = Path(__file__).with_name("reference_pages")
DIRECTORY = paths.ROOT / "docs" / "reference"
GUARANTEE_RULES = paths.ROOT / "checker" / "properties" / "promises.json"

# The parts of a plain help text that Markdown should show as code: code spans, options, paths, placeholders and wildcards.
_CODE = re.compile(
    r"""`[^`]*`
    | (?<![\w-])--[a-z][a-z-]*(?:\ '[^']*' | \ (?:\d+|docker|ssh|external|help|java|kafka|native)\b)?
    | (?<![\w./])(?:docs|runs|faults|scripts)/[\w/<>.-]*[\w>]
    | \S*[*<$]\w[^\s,;)]* | [\w.]*\*""",
    re.VERBOSE,
)
_PAGE = re.compile(r"docs/([\w/-]+\.md)")


@dataclass(frozen=True)
class Option:
    spellings: tuple[str, ...]
    value: str
    help: str


@dataclass(frozen=True)
class Section:
    title: str
    description: str
    options: list[Option]


@dataclass(frozen=True)
class Command:
    name: str
    summary: str
    description: str
    examples: list[str]
    sections: list[Section]
    needs_clone: bool

    @property
    def options(self) -> list[Option]:
        return [option for section in self.sections for option in section.options]


def describe(name: str, summary: str, parser: argparse.ArgumentParser, needs_clone: bool) -> Command:
    positional, optional, *groups = parser._action_groups
    sections = [Section("", "", _options([*positional._group_actions, *optional._group_actions]))]
    sections += [Section(group.title or "", group.description or "", _options(group._group_actions)) for group in groups]
    epilog = parser.epilog or ""
    examples = [line.strip() for line in (epilog if needs_clone else epilog.replace("./ordeal", "ordeal")).splitlines()[1:]]
    return Command(name, summary, parser.description or "", examples, sections, needs_clone)


def _options(actions: list[argparse.Action]) -> list[Option]:
    found = []
    for action in actions:
        if action.dest == "help" or action.help == argparse.SUPPRESS:
            continue
        placeholder = str(action.metavar or action.dest.upper())
        value = "|".join(action.choices) if action.choices else "" if action.nargs == 0 else placeholder
        found.append(Option(tuple(action.option_strings), value + ("..." if action.nargs == "*" else ""), action.help or ""))
    return found


def markdown(text: str) -> str:
    """Converts a help text to Markdown. A path to a page of the manual becomes a link."""

    def convert(match: re.Match[str]) -> str:
        if page := _PAGE.fullmatch(match[0]):
            return f"[{page[1]}](../{page[1]})"
        return f"`{match[0].strip('`').replace('./ordeal', 'ordeal')}`"

    return _CODE.sub(convert, text)


def _cell(text: str) -> str:
    return markdown(text).replace("|", "\\|")


def _code_list(names: list[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def _sentence(text: str) -> str:
    return text[:1].upper() + text[1:].removesuffix(".") + "."


def _property_areas() -> dict[str, list[tuple[str, str]]]:
    areas: dict[str, list[tuple[str, str]]] = {}
    area = ""
    for heading, name, meaning in catalog.printed_table("ordeal-check", "--properties"):
        area = heading.strip("*") or area
        areas.setdefault(area, []).append((name, meaning))
    return areas


def pages(commands: list[Command]) -> dict[Path, str]:
    import jinja2  # Imported here because --help must work before the packages are installed.

    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(TEMPLATES),
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.filters |= {"markdown": markdown, "cell": _cell, "code_list": _code_list, "sentence": _sentence}
    environment.globals |= {
        "commands": commands,
        "faults": catalog.faults(),
        "parameters": catalog.PARAMETERS,
        "plans": catalog.by_purpose(catalog.builtin_plans()),
        "areas": _property_areas(),
        "allowances": catalog.printed_table("ordeal-check", "--allowances"),
        "situations": situations,
        "guest_situations": guest.SITUATIONS,
        "situation_settings": situation_settings,
        "situation_properties": situation_verdict.PROPERTIES,
        "situation_shapes": choices.SHAPES,
        "known_defects": KNOWN_DEFECTS,
        "newest_kafka": NEWEST,
        "pace": pace,
        "errors": injectable_errors(),
        "app_steps": app_steps,
        "app_properties": app_properties.ALL,
        "sets": json.loads(GUARANTEE_RULES.read_text(encoding="utf-8"))["sets"],
    }
    found = {}
    for template in sorted(TEMPLATES.glob("*.md.j2")):
        notice = f"<!-- Generated by `./ordeal docs` from the code and {template.relative_to(paths.ROOT)}. Do not edit. -->"
        title, _, body = environment.get_template(template.name).render().partition("\n")
        found[DIRECTORY / template.stem] = f"{title}\n\n{notice}\n{body}"
    return found


def stale_pages(commands: list[Command]) -> dict[Path, str]:
    """Returns the new text of each page that is missing or out of date."""
    return {path: text for path, text in pages(commands).items() if not path.is_file() or path.read_text(encoding="utf-8") != text}
