"""Tests that run the real programs: shared helpers and fixtures."""

import sys
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
for folder in (HERE.parent, HERE):
    if str(folder) not in sys.path:
        sys.path.insert(0, str(folder))


@pytest.fixture(autouse=True)
def own_directory(tmp_path_factory, monkeypatch):
    """A trial takes a file that changes in its working directory for the application's state, and tests change files in the clone."""
    monkeypatch.chdir(tmp_path_factory.mktemp("cwd"))


@pytest.fixture
def built(monkeypatch):
    """Makes `ordeal.Broker` use the programs that are built, without checking whether they are current."""
    from ordeal import paths

    monkeypatch.setenv("ORDEAL_BIN", str(paths.binary("ordeal-broker").parent))


@pytest.fixture(scope="session")
def packages(tmp_path_factory):
    from ordeal import api

    return api.command("package", out=tmp_path_factory.mktemp("dist"))[0]


@pytest.fixture(scope="session")
def wheel(packages):
    return Path(packages["wheel"])
