"""Each link fault has the same measured effect, whether the nemesis or an agent injects it."""

import contextlib
import json
import os
import socket
import struct
import subprocess
import sys
import time
from types import SimpleNamespace

import pytest
from user_clusters import one_after_another

from ordeal import paths
from ordeal.injection.delegate import Fault
from ordeal.targets.disturbed.agent import network
from ordeal.targets.disturbed.agent.impairer import Rule, with_checksum
from ordeal.targets.disturbed.agent_link import AgentLink
from ordeal.targets.disturbed.member_links import MemberLinks
from ordeal.targets.disturbed.members import Member
from ordeal.testbed.nemesis import Nemesis

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the hosts' network namespaces need root")
SENT = [b"%0100d" % number for number in range(60)]
RECEIVER, PORT = ("10.77.0.12", 0), 7000
EFFECTS = {  # load can only make a packet later
    "net.simplex": ({}, lambda seen: not seen.all),
    "net.clog": ({}, lambda seen: not seen.before_heal and seen.all == SENT),
    "net.delay": ({"by": "200ms"}, lambda seen: seen.all == SENT and seen.seconds[0] >= 0.2),
    "net.rate": ({"bytes_per_s": 40_000}, lambda seen: seen.all == SENT and seen.seconds[-1] >= 0.1),
    "net.loss": ({"percent": 50}, lambda seen: set() < set(seen.all) < set(SENT) and not seen.corrupt),
    "net.corrupt": ({"percent": 50}, lambda seen: set() < set(seen.all) < set(SENT) and seen.corrupt == len(SENT) - len(seen.all)),
    "net.duplicate": ({"percent": 50}, lambda seen: set(seen.all) == set(SENT) and len(SENT) < len(seen.all) < 2 * len(SENT)),
    "net.reorder": ({"percent": 50, "by": "100ms"}, lambda seen: sorted(seen.all) == SENT != seen.all),
}


@pytest.fixture(scope="module")
def link(tmp_path_factory):
    directory, pids, members = tmp_path_factory.mktemp("link"), [], []
    with contextlib.ExitStack() as stack:
        for node in (1, 2):
            holder = stack.enter_context(
                subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up; echo; exec cat"], stdin=-1, stdout=-1)
            )
            holder.stdout.readline()
            agent = AgentLink(f"n{node}", ["nsenter", "--net", f"--target={holder.pid}", "sh"], sys.executable)
            stack.callback(agent.close)
            pids.append(holder.pid)
            members.append(Member(f"n{node}", agent, "", node, is_broker=True))
        nemesis = stack.enter_context(contextlib.closing(Nemesis(paths.binary("ordeal-nemesis"), directory / "log", {})))
        nodes = [{"id": f"n{n}", "ip": f"10.77.0.1{n}", "netns": f"/proc/{pid}/ns/net"} for n, pid in enumerate(pids, 1)]
        nemesis.call(
            "setup",
            faults=str(directory / "faults.jsonl"),
            nodes=nodes,
            clients=[],
            plan=json.dumps({"steps": one_after_another({"net.clog": {}})}),
        )
        for member in members:
            member.refresh()
        agents = MemberLinks(members, set(), seed=1)
        agents.survey()
        yield SimpleNamespace(nemesis=nemesis, agents=agents, pids=pids)


def inject(link, implementation, verb, params):
    """Returns the function that heals the fault."""
    if implementation == "agent":
        link.agents.begin(fault := Fault(verb, verb, params, ["n1", "n2"], [("n1", "n2")]))
        return lambda: link.agents.heal(fault)
    assert link.nemesis.call("fault.begin", id=verb, do=verb, on={"from": "n1", "to": "n2"}, params=params)["verified"]
    return lambda: link.nemesis.call("fault.heal", id=verb)


def segment(payload):
    """A reset, to which the receiver's kernel does not respond."""
    addresses = socket.inet_aton("10.77.0.11") + socket.inet_aton(RECEIVER[0])
    headers = struct.pack(">BB6xBB2x8sHH8xBB6x", 0x45, 0, 64, socket.IPPROTO_TCP, addresses, PORT, PORT, 0x50, 0x04)
    return with_checksum(headers + payload)[20:]


def received(receiver):
    with contextlib.suppress(TimeoutError):
        while True:
            if (packet := receiver.recv(200))[20:22] == PORT.to_bytes(2):
                yield packet, time.monotonic()


@pytest.mark.long
@pytest.mark.parametrize("implementation", ["nemesis", "agent"])
@pytest.mark.parametrize("verb", EFFECTS)
def test_the_effect_on_tcp_segments(link, verb, implementation):
    params, holds = EFFECTS[verb]
    sender, receiver = (network.inside(pid, lambda: socket.socket(type=socket.SOCK_RAW, proto=socket.IPPROTO_TCP)) for pid in link.pids)
    with sender, receiver:
        receiver.settimeout(1)
        heal = inject(link, implementation, verb, params)
        assert not list(received(receiver))  # the injector's own probes leave the link meanwhile
        began = time.monotonic()
        for payload in SENT:
            sender.sendto(segment(payload), RECEIVER)
        before_heal = list(received(receiver))
        heal()
        arrivals = [*before_heal, *received(receiver)]
    intact, seconds = [packet[40:] for packet, _ in arrivals if packet == with_checksum(packet)], [at - began for _, at in arrivals]
    assert holds(SimpleNamespace(before_heal=before_heal, all=intact, corrupt=len(arrivals) - len(intact), seconds=seconds))


def test_the_seed_decides_which_packets_an_agent_affects():
    def delivered(seed):
        rule = Rule("f", "net.loss", ["a"], share=0.5, seed=seed)
        return [rule.apply("a", bytearray(40), [1]) for _ in SENT]

    assert delivered("1") == delivered("1") != delivered("2")
