"""A scenario that asks for a dedicated controller still runs on a broker of an earlier release, which cannot be one."""

import pytest
from harness import ordeal, told, verdict

from ordeal import paths

# Today's broker, with the check of its roles that the commits 274856e6 to ead52a54 had.
COMBINED_ONLY = """#!/bin/sh
if grep -Eq '^process.roles=(broker|controller)$' "$2"; then
  echo 'ordeal-broker: process.roles must include both broker and controller' >&2
  exit 64
fi
exec '{}' "$@"
"""


@pytest.fixture
def combined_only(tmp_path):
    program = tmp_path / "combined-only"
    program.write_text(COMBINED_ONLY.format(paths.binary("ordeal-broker")))
    program.chmod(0o755)
    return program


@pytest.mark.parametrize(
    ("scenario", "code", "sentence"), [("reassignment_below_min_isr", 0, ""), ("skipped_epoch", 2, "the controller is a dedicated node")]
)
def test_a_scenario_runs_on_combined_nodes_and_passes_only_with_its_state(tmp_path, combined_only, scenario, code, sentence):
    done = ordeal(tmp_path, "run", "--broker-binary", str(combined_only), "--scenario", f"kafka.{scenario}")
    assert done.returncode == code and sentence in verdict(tmp_path)["sentence"], told(done)
    assert "no dedicated controller" in done.stdout and not (tmp_path / "latest" / "nodes" / "91").exists()


@pytest.mark.ci
def test_another_build_of_this_version_gets_its_dedicated_controller(tmp_path):
    build = str(paths.binary("ordeal-broker"))
    done = ordeal(tmp_path, "run", "--broker-binary", build, "--scenario", "kafka.reassignment_below_min_isr")
    assert done.returncode == 0 and (tmp_path / "latest" / "nodes" / "91").exists(), told(done)
