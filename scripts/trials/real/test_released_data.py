"""The ACLs, credentials, quotas and corpus of the commit 5228d27d, and a hunt of the commit ead52a54, still open.

Each commit's Python has produced its files, with the programs of a later commit whose storage code and scenario keys were the same.
described.json is how that broker listed its ACLs and quotas. The corpus has six of its files, and the hunt only its finding's trial,
without the brokers' data. The directories were renamed to /srv.
"""

import json
import shutil
from pathlib import Path

import pytest
from access import is_served, may_create_topic
from harness import ordeal, told

from ordeal import Broker
from ordeal.compare import stored_case
from ordeal.kafka import admin
from ordeal.kafka.security import ClientSecurity
from ordeal.trial import options

ANY = 1
EVERY_ACL = dict.fromkeys(("ResourceTypeFilter", "PatternTypeFilter", "Operation", "PermissionType"), ANY) | dict.fromkeys(
    ("ResourceNameFilter", "PrincipalFilter", "HostFilter")
)


@pytest.fixture
def stored(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[1] / "released-5228d27d" / "stored.tar.xz", tmp_path / "released")
    return tmp_path / "released"


@pytest.fixture
def hunt(tmp_path):
    shutil.unpack_archive(Path(__file__).parents[1] / "released-ead52a54" / "whole-hunt.tar.xz", tmp_path / "released")
    return tmp_path / "released" / "hunt"


def test_a_broker_has_its_stored_credentials_acls_and_quotas(stored):
    root = ClientSecurity(mechanism="PLAIN", user="admin", password="secret")
    carol = ClientSecurity(mechanism="SCRAM-SHA-256", user="carol", password="carol-password")
    dave = ClientSecurity(mechanism="SCRAM-SHA-512", user="dave", password="dave-password")
    with Broker(data=stored / "data", users={"admin": "secret"}, acls=True) as broker:
        at = admin.endpoints(broker.bootstrap)[0]
        assert may_create_topic(at, carol) and not may_create_topic(at, dave)
        assert not is_served(at, ClientSecurity(mechanism="SCRAM-SHA-256", user="carol", password="wrong"))
        now = {
            "DescribeAcls": admin.call(at, "DescribeAcls", 3, EVERY_ACL, dial=root.dial)["Resources"],
            "DescribeClientQuotas": admin.call(at, "DescribeClientQuotas", 1, {"Components": []}, dial=root.dial)["Entries"],
        }
    assert now == json.loads((stored / "described.json").read_text())


@pytest.mark.ci
def test_every_scenario_of_a_corpus_passes(stored, tmp_path):
    files = sorted((stored / "corpus").iterdir())
    assert len(files) == 6
    for file in files:
        done = ordeal(tmp_path, "sim", "--scenario", str(file))
        assert done.returncode == 0, told(done)


def test_the_trials_of_a_hunt_count_in_a_trend(hunt, tmp_path):
    (commit,) = json.loads(ordeal(tmp_path, "trends", str(hunt), "--json").stdout)["commits"]
    assert (commit["trials"]["failed"], commit["findings"]) == (1, {"corrupt-value": 1})


def test_the_finding_of_a_hunt_is_shown_again_and_can_be_repeated(hunt, tmp_path, monkeypatch):
    (finding,) = json.loads((hunt / "hunt.json").read_text())["findings"]
    run = hunt / Path(finding["run"]).name
    done = ordeal(tmp_path, "check", str(run))
    assert done.returncode == 1 and finding["text"] in " ".join(done.stdout.split()), told(done)
    assert ordeal(tmp_path, "report", str(run)).returncode == 0 and 'data-verdict="fail"' in (run / "report.html").read_text()
    spec = options.of_command(f"./ordeal run --plan {hunt / 'findings' / finding['name'] / 'shrunk.yaml'}")
    assert (spec.situations, spec.rounds) == ([finding["situation"]], ["idle"])
    monkeypatch.setenv("ORDEAL_RUNS", str(tmp_path))
    case = stored_case.read(str(run), None)
    assert (case.finding, case.properties, case.options[:2]) == (finding["name"], ["corrupt-value"], ["--mutate", "disk.skip_crc"])


def test_the_finding_of_a_hunt_can_be_the_case_of_a_comparison(hunt, tmp_path, monkeypatch):
    monkeypatch.setenv("ORDEAL_RUNS", str(tmp_path))
    (directory,) = (hunt / "findings").iterdir()
    assert stored_case.read(str(directory), None).finding == directory.name


def test_an_unfinished_hunt_is_not_continued_by_other_programs_and_stays_intact(hunt, tmp_path):
    before = {file: file.read_bytes() for file in hunt.rglob("*") if file.is_file()}
    done = ordeal(tmp_path, "hunt", "--mutate", "disk.skip_crc", "--trials", "1", "--out", str(hunt))
    assert done.returncode == 64 and "holds an unfinished campaign" in done.stderr, told(done)
    assert before == {file: file.read_bytes() for file in hunt.rglob("*") if file.is_file()}
