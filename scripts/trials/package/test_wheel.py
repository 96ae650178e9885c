"""Tests the wheel on systems without the source, a compiler, or the libraries that the programs need."""

import ast
import json
import shutil
import subprocess
import sys
import tomllib
import zipfile
from pathlib import Path

import confluent_kafka
import pytest
from harness import ROOT, ordeal, told
from systems import OLDEST, UNPRIVILEGED_UID, System, audit

from ordeal import cli

pytestmark = pytest.mark.slow
VENV, WORK = "/opt/Prüf stand", "/tmp/meine Läufe"
USERS_TESTS = """
import ordeal, pytest, reports

@pytest.mark.ordeal_broker(nodes=3, topics={"orders": 2})
def test_broker(ordeal_broker):
    ordeal.command("broker", health=True, nodes=3, topic="orders", port=ordeal_broker.bootstrap.rpartition(":")[2])

def test_passes(ordeal_trial):
    assert ordeal_trial(time="1s", plan="none", workload="log").report.is_file() and reports.MINE

def test_fails(ordeal_trial):
    ordeal_trial(time="1s", plan="none", acks=1, promise="durable")
"""


@pytest.fixture(scope="module", params=[pytest.param(suite, marks=pytest.mark.long) for suite in sorted({OLDEST, "trixie"})])
def system(request, wheel, tmp_path_factory):
    system = System(tmp_path_factory.mktemp("system"), wheel, request.param)
    system.run("command -v cc c++ git nft ip", 1)
    system.run(f"python3 -m venv '{VENV}'; '{VENV}/bin/pip' install {system.wheel}")
    system.run(f"ln -s '{VENV}/bin/ordeal' /usr/local/bin; mkdir -m 777 '{WORK}'")
    yield system
    shutil.rmtree(system.root)


def as_user(system, script, code=0):
    return system.run(f"cd '{WORK}'; {script}", code, UNPRIVILEGED_UID)


def test_a_trial_runs_with_a_current_client_and_is_checked_again(system):
    (system.root / "plan.yaml").write_text("steps: [{when: 1s, do: net.partition, on: leader(t/0), hold: 1s, required: true}]")
    output = as_user(system, "ordeal doctor; ordeal run --yes --time 3s --plan /plan.yaml; ordeal check latest")
    assert "again  ordeal replay" in output and "./ordeal" not in output
    run = system.root / WORK[1:] / "runs" / "latest"
    trial = json.loads((run / "trial.json").read_text())
    assert trial["versions"]["client librdkafka"] == confluent_kafka.libversion()[0]
    assert trial["command"].startswith("ordeal run --time")
    assert (
        trial["versions"]["librdkafka file"].startswith(VENV) and trial["versions"]["librdkafka file"] in (run / "report.html").read_text()
    )


def test_simulations_known_bugs_and_foreign_histories(system):
    assert "1 passed" in as_user(system, "ORDEAL_RUNS='wo anders' ordeal sim 7 --small; ls 'wo anders'/*/sim.html")
    assert "caught" in as_user(system, "ordeal corpus --bug A1")
    assert "FAIL" in as_user(system, f"ordeal check '{VENV}'/lib/*/*/ordeal/_home/docs/examples/register-stale.jsonl --model register", 1)


def test_the_broker_serves(system):
    script = "coproc { exec ordeal broker --topic a:2 --data 'Daten ä'; }; read -u ${COPROC[0]}; "
    script += "ordeal broker --health --topic a; kill $!; wait $!"
    assert as_user(system, script) == "healthy\n"


@pytest.mark.parametrize(
    ("script", "code", "message"),
    [
        ("cd /usr; ordeal run", 3, "ORDEAL_RUNS"),
        ("ordeal broker --data /usr/data", 3, "give a writable directory"),
        ("ordeal broker --port 80", 3, "requires root"),
        ("ordeal test", 64, "in a clone"),
        ("ordeal corpus --record", 64, "in a clone"),
        ("ordeal run --client python", 3, "-m pip install confluent-kafka"),
        ("unshare -U ordeal run --testbed namespaces", 3, "run as root"),  # a user without a mapped id cannot create another namespace
    ],
)
def test_an_unusable_setup_gets_advice(system, script, code, message):
    output = as_user(system, script, code)
    assert message in output and len(output.splitlines()) <= 2, output


@pytest.mark.long
@pytest.mark.parametrize("suite", sorted({OLDEST, "trixie"}))
def test_a_trial_runs_with_the_librdkafka_of_the_system(wheel, tmp_path, suite):
    """Its directory also has other releases of the libraries that the wheel bundles."""
    system = System(tmp_path, wheel, suite, "librdkafka++1")
    system.run(f"python3 -m venv /venv; /venv/bin/pip install {system.wheel}")
    system.run("cd; /venv/bin/ordeal run --time 1s --plan none --workload log --librdkafka /usr/lib/*/librdkafka.so.1")
    versions = json.loads((system.root / "tmp" / "runs" / "latest" / "trial.json").read_text())["versions"]
    assert system.run("dpkg-query -W -f '${Version}' librdkafka1").startswith(versions["client librdkafka"] + "-")
    assert "undefined symbol" in system.run("cd; /venv/bin/ordeal run --librdkafka /usr/lib/*/librdkafka++.so.1", 64)


@pytest.mark.long
def test_the_fixtures_serve_a_teams_own_tests(system):
    (system.root / WORK[1:] / "test_mine.py").write_text(USERS_TESTS)
    (system.root / WORK[1:] / "reports.py").write_text("MINE = True")
    system.run(f"'{VENV}/bin/pip' install pytest")
    output = as_user(system, f"'{VENV}/bin/pytest' --strict-markers test_mine.py", 1)
    assert "1 failed, 2 passed" in output and "test_fails" in output and "report.html" in output, output


@pytest.mark.long
@pytest.mark.parametrize(
    ("tool", "install"),
    [
        ("pipx", "python3 -m venv pipx; pipx/bin/pip install pipx; pipx/bin/pipx install"),
        ("uv", "/uv tool install --offline --no-index -f /wheels"),
    ],
)
def test_pipx_and_uv_install_it(wheel, tmp_path, tool, install):
    system = System(tmp_path, wheel)
    shutil.copy(Path(sys.executable).with_name("uv"), system.root)
    assert "PASS" in system.run(
        f"cd; {install} {system.wheel}; .local/bin/ordeal run --time 1s --plan none --workload log", user=UNPRIVILEGED_UID
    )
    advice = system.run("cd; .local/bin/ordeal run --client python", 3, user=UNPRIVILEGED_UID)
    assert ("pipx inject" if tool == "pipx" else "uv pip install") in advice


@pytest.mark.long
def test_a_build_from_source_names_the_missing_packages(wheel, tmp_path):
    system = System(tmp_path, wheel)
    subprocess.run(
        [sys.executable, "-m", "pip", "download", "-q", "--only-binary=:all:", "-d", system.root / "wheels", *build_needs()], check=True
    )
    shutil.copytree(ROOT, system.root / "clone", ignore=shutil.ignore_patterns(".*", "build", "runs", "dist"))
    output = system.run("python3 -m venv /venv; /venv/bin/pip install /clone", 1, CI="true")
    assert "apt-get install -y --no-install-recommends lld-22" in output


def build_needs():
    return tomllib.loads((ROOT / "pyproject.toml").read_text())["build-system"]["requires"]


def test_pip_and_the_launcher_build_with_the_same_tools():
    assert build_needs() == (ROOT / "scripts" / "ordeal" / "requirements-package.txt").read_text().splitlines()[1:]


def test_the_wheel_installs_one_top_level_name(wheel):
    assert {name.partition("/")[0] for name in zipfile.ZipFile(wheel).namelist() if "dist-info" not in name} == {"ordeal"}


def test_the_wheel_lacks_the_developers_tools_and_nothing_that_it_imports(wheel):
    def modules(files):
        return {file.removesuffix(".py").removesuffix("/__init__").replace("/", ".") for file in files if file.endswith(".py")}

    archive = zipfile.ZipFile(wheel)
    files = [name for name in archive.namelist() if name.endswith(".py") and "/_home/" not in name]
    left_out = modules(str(file.relative_to(ROOT / "scripts")) for file in (ROOT / "scripts" / "ordeal").rglob("*.py")) - modules(files)
    commands = {name.rpartition(".")[2] for name in left_out if name.startswith("ordeal.commands.")}
    assert commands == set(cli.OF_A_CHECKOUT) and {"ordeal.dev", "ordeal.lint"} <= left_out
    imports = [node for name in files for node in ast.walk(ast.parse(archive.read(name))) if isinstance(node, ast.ImportFrom)]
    assert not left_out & {name for node in imports for alias in node.names for name in (node.module, f"{node.module}.{alias.name}")}


@pytest.mark.ci
def test_auditwheel_agrees_with_the_tag(wheel):
    tag = wheel.stem.rpartition("-")[2]
    assert tag.startswith("manylinux_2_28_") or OLDEST != "bookworm"
    assert f'consistent with the following platform tag: "{tag}"' in audit(wheel)


def test_the_wheel_has_the_licences_of_all_that_it_ships(wheel):
    home = zipfile.Path(wheel, "ordeal/_home/")
    index = (home / "licenses" / "README.txt").read_text()
    assert not [file.name for file in (home / "lib").iterdir() if file.name not in index]
    texts = {file.name: file.read_bytes().decode(errors="replace") for file in (home / "licenses").iterdir() if file.is_file()}
    assert {"rocksdb", "protobuf", "nlohmann-json3", "cli11", "fmtlib", "confluent-kafka"} <= {name.partition("_")[0] for name in texts}
    everything = "\n".join(texts.values())
    assert not [
        who for who in ("Boost Software", "Dave Gamble", "Petteri Aimonen", "Daniel Stenberg", "Yann Collet") if who not in everything
    ]
    for name in ("GPL-2", "GPL-3", "LGPL-2.1", "Apache-2.0"):
        assert "TERMS AND CONDITIONS" in (home / "licenses" / "common-licenses" / name).read_text()
    assert "apt-get source rocksdb=" in index


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.timeout(3600)
def test_the_optimized_build_is_packaged_and_simulates_like_the_development_build(tmp_path):
    """The other tests package the development build."""
    done = ordeal(tmp_path, "package", "--out", str(tmp_path), timeout_s=3500, ORDEAL_BIN="")
    assert done.returncode == 0 and list(tmp_path.glob("*.whl")), told(done)
    programs = (ROOT / "build" / preset / "bin" / "ordeal-sim" for preset in ("dev", "wheel"))
    assert len({json.loads(subprocess.check_output([program, "--seed", "1", "--json"]))["digest"] for program in programs}) == 1
