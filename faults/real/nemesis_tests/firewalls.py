"""Partitions work without nftables' bridge family, and the tables belong to the injector in both placements."""

import json
import os
import shutil
import subprocess
from collections.abc import Callable
from unittest import mock

from nemesis_tests import cuts
from nemesis_tests.driver import Nemesis, both


def in_hosts(test: Callable[[str], None], binary: str) -> None:
    with mock.patch.dict(os.environ, ORDEAL_FIREWALL="hosts"):
        test(binary)


def test_rules_in_hosts_make_every_partition_shape(binary: str) -> None:
    in_hosts(cuts.test_partition_shapes_cut_exactly_the_planned_links, binary)


def test_rules_in_hosts_overlap_and_count_what_they_drop(binary: str) -> None:
    in_hosts(cuts.test_overlapping_cuts_add_up, binary)
    in_hosts(cuts.test_heal_destroys_the_connections_across_the_cut, binary)


def test_rules_in_hosts_belong_to_the_injector(binary: str) -> None:
    n = Nemesis(binary, ["env", "ORDEAL_FIREWALL=hosts"], nodes=2, clients=0)
    assert n.setup["env"]["firewall"] == "hosts"
    assert n.call("fault.begin", do="net.partition", on="n1")["verified"]
    if nft := shutil.which("nft"):
        listing = n.call("exec", host="n2", argv=[nft, "list", "ruleset"])["stdout"]
        assert "flags owner" in listing and "10.77.0.11 . 10.77.0.12 counter" in listing, listing
        n.call("exec", host="n2", argv=[nft, "flush", "ruleset"])
    assert n.cut() == both(("n1", "n2"))
    n.close()


def test_an_unknown_firewall_placement_is_rejected(binary: str) -> None:
    n = Nemesis(binary, ["env", "ORDEAL_FIREWALL=host"], setup=False)
    assert "ORDEAL_FIREWALL must be bridge or hosts, not 'host'" in n.refused("setup", nodes=[{"id": "n1", "ip": "10.77.0.11"}])
    n.close()


def test_the_doctor_reports_rules_in_hosts(binary: str) -> None:
    done = subprocess.run(["env", "ORDEAL_FIREWALL=hosts", binary, "--doctor", "--json"], capture_output=True, text=True)
    report = json.loads(done.stdout)
    works = {entry["name"]: entry["ok"] for entry in report["capabilities"]}
    assert done.returncode == 0 and report["able"] and report["firewall"] == "hosts", report
    assert works["network partitions"] and works["kill and pause"] and not works["nftables cuts a bridge link"], report


def test_the_injector_does_not_link_libnftables(binary: str) -> None:
    libraries = subprocess.run(["ldd", binary], capture_output=True, text=True, check=True).stdout
    assert "libc.so" in libraries and not any(name in libraries for name in ("nft", "libmnl", "xtables")), libraries
