"""Checks the manual: the site builds, links resolve, and the commands and options that it shows exist."""

import importlib
import re
import subprocess
import sys

import pytest
from tree import ROOT

from ordeal.cli import COMMANDS
from ordeal.dev.testing.suites import SUITES

DOCS = ROOT / "docs"
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])
WORKFLOW = ROOT / "docs" / "examples" / "ci-workflow.yml"


@pytest.mark.parametrize("page", PAGES, ids=lambda p: str(p.relative_to(ROOT)))
def test_links_lead_somewhere(page):
    text = re.sub(r"```.*?```", "", page.read_text(), flags=re.DOTALL)
    targets = [t for t in re.findall(r"\]\(([^)#\s]+)", text) if not re.match(r"[a-z]+:", t)]
    missing = [t for t in targets if not (page.parent / t).exists()]
    assert not missing


@pytest.mark.parametrize("page", [*PAGES, WORKFLOW], ids=lambda p: str(p.relative_to(ROOT)))
def test_commands_and_options_exist(page):
    for command, rest in re.findall(r"(?:\./|`|\n)ordeal (?!trial )([a-z]\w*)([^\n`|\"']*)", page.read_text()):
        assert command in COMMANDS, f"{page.name}: ./ordeal {command}"
        known = {o for a in importlib.import_module(f"ordeal.commands.{command}").parser()._actions for o in a.option_strings}
        for option in re.findall(r"(?<!\S)(--[a-z-]+)", rest.split("#")[0]):
            assert option in known | {"--yes"}, f"{page.name}: ./ordeal {command} {option}"


def test_the_site_builds_without_warnings_and_is_searchable(tmp_path):
    """mkdocs.yml makes a broken link, a missing anchor and a page outside the navigation a warning."""
    done = subprocess.run([sys.executable, "-m", "mkdocs", "build", "--strict", "--site-dir", tmp_path], cwd=ROOT, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    assert "start/tutorial.html" in (tmp_path / "search" / "search_index.json").read_text()


def test_users_are_not_told_to_run_programs_that_the_wheel_keeps_off_the_path():
    pages = [ROOT / "README.md", *(page for section in ("start", "guides", "reference") for page in (DOCS / section).glob("*.md"))]
    assert not [(page.name, name) for page in pages for name in re.findall(r"ordeal-(?:broker|check|judge|nemesis|sim|workload) \S+", page.read_text())]


def test_pages_that_python_code_names_exist():
    sources = [source for folder in ("scripts/ordeal", "reports", "docs/examples") for source in (ROOT / folder).rglob("*.py")]
    named = {(source.name, page) for source in sources for page in re.findall(r"docs/[\w/-]+\.md", source.read_text())}
    assert not sorted((source, page) for source, page in named if not (ROOT / page).is_file())


def test_the_readme_starts_with_the_ways_in_and_leads_to_every_page():
    readme = (ROOT / "README.md").read_text()
    assert {"ordeal run", "./ordeal run", "./ordeal test"} <= {line.split("#")[0].strip() for line in readme.splitlines()[:24]}
    assert "(docs/index.md)" in readme
    index, pages = (DOCS / "index.md").read_text(), {str(page.relative_to(DOCS)) for page in DOCS.rglob("*.md")}
    assert not sorted(page for page in pages - {"index.md"} if f"({page})" not in index)


def test_the_workflow_is_valid_and_uploads_what_a_run_writes():
    import yaml

    steps = yaml.safe_load(WORKFLOW.read_text())["jobs"]["trial"]["steps"]
    assert any("ordeal run" in step.get("run", "") for step in steps)
    uploaded = "\n".join(str(step.get("with", {}).get("path", "")) for step in steps)
    for name in ("report.html", "junit.xml", "summary.md", "verdict.json"):
        assert f"runs/latest/{name}" in uploaded


def test_every_folder_of_code_stands_on_the_map():
    """The map nests folders by indentation; a name under its parent counts."""
    text = (DOCS / "internals" / "architecture.md").read_text()
    for top in ("broker", "faults", "simulator", "testbroker", "workloads"):
        for folder in sorted(p for p in (ROOT / top).iterdir() if list(p.glob("*.h")) and not (p / "trial.toml").exists()):
            assert f"{folder.name}/" in text or f"{top}/{folder.name}" in text, f"{top}/{folder.name} is not on the map"


def test_suites_have_folders():
    assert [s.name for s in SUITES] == sorted({s.name for s in SUITES}, key=[s.name for s in SUITES].index)
    for folder in ("scripts/tests/browser", "scripts/trials/sim", "scripts/trials/clients", "scripts/trials/tools", "scripts/trials/real", "scripts/trials/compose"):
        assert list((ROOT / folder).glob("test_*.py")), folder
