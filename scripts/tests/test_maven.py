"""Downloads of single jars, with a script in place of Maven."""

import os

import pytest

from ordeal.errors import OrdealError
from ordeal.targets.kafka import maven


@pytest.fixture
def install(tmp_path, monkeypatch):
    def write(script):
        (tmp_path / "mvn").write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / "mvn").chmod(0o755)

    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    return write


def test_the_first_artifact_that_is_downloaded_completely_is_stored(install, tmp_path):
    install('echo "$3" > "${4#*=}/a.jar"; [ "$3" != -Dartifact=broken ]')
    assert maven.fetch(["broken", "second", "third"], tmp_path / "cache" / "x.jar", "x").read_text() == "-Dartifact=second\n"


@pytest.mark.parametrize(
    ("script", "limit_s", "detail"),
    [
        ("echo '[INFO] a\n[ERROR] absent -> [Help 1]\n[ERROR] \n[ERROR] Re-run Maven with -X'; exit 1", 60, "[ERROR] absent"),
        ("echo nothing to do", 60, "nothing to do"),
        ("exec sleep 600", 0.1, "[ERROR] Maven did not finish within 0 minutes"),
    ],
)
def test_a_failure_has_its_cause_and_stores_nothing(install, tmp_path, monkeypatch, script, limit_s, detail):
    install(script)
    monkeypatch.setattr(maven, "DOWNLOAD_S", limit_s)
    with pytest.raises(OrdealError, match="Maven could not fetch x") as caught:
        maven.fetch(["one"], tmp_path / "cache" / "x.jar", "x", "bring your own")
    assert caught.value.detail == detail and caught.value.hint.endswith(", or bring your own")
    assert not list((tmp_path / "cache").rglob("*.jar"))
