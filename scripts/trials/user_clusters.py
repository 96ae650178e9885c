"""Clusters as users run them, for --target docker and ssh: settings, plans, and hosts in network namespaces."""

import contextlib
import json
import os
import shlex
import signal
import subprocess
from pathlib import Path

from harness import command, environment, events, until

from ordeal import paths
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal

CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qk"
LIGHT = ("--workload", "log", "--rate", "300", "--yes")
PROCESS_FAULTS = {"proc.kill": {}, "proc.pause": {}, "proc.restart": {}}
DNS_FAULTS = {"dns.delay": {"by": "200ms"}, "dns.fail": {}}
LINK_FAULTS = {
    "net.partition": {},
    "net.simplex": {},
    "net.delay": {"by": "30ms", "jitter": "10ms"},
    "net.clog": {"listeners": ["replication"]},
    "net.loss": {"percent": 10},
    "net.duplicate": {"percent": 20},
    "net.reorder": {"percent": 20},
    "net.rate": {"bytes_per_s": 50000},
    "net.corrupt": {"percent": 10},
    "net.refuse": {},
    "net.half_open": {},
    "net.reset": {},
}


def write_plan(directory, steps, **fields):
    (directory / "plan.yaml").write_text(json.dumps({"steps": steps} | fields))
    return "--plan", str(directory / "plan.yaml")


def one_after_another(faults, on="leader", hold="300ms"):
    """Returns a required step for each fault."""
    times = ["500ms", *({"after": verb, "delay": "100ms"} for verb in faults)]
    return [
        {"id": verb, "when": when, "do": verb, "on": on, "params": params, "hold": hold, "required": True}
        for (verb, params), when in zip(faults.items(), times, strict=False)
    ]


def healed(runs):
    """Returns the evidence of each fault that was injected and healed, by its id."""
    begun = {event["id"]: event["evidence"] for event in events(runs) if event["event"] == "fault.begin"}
    heals = [event for event in events(runs) if event["event"] == "fault.heal" and event["verified"]]
    return {event["id"]: f"{begun[event['id']]}; {event['evidence']}" for event in heals}


def kill_during_fault(child, runs):
    until(lambda: any(b'"fault.begin"' in file.read_bytes() for file in runs.glob("*/faults.jsonl")), 120, "the fault")
    os.killpg(child.pid, signal.SIGKILL)
    child.wait()


def kafka(version=None):
    return kafka_files.load(None, version, None, Terminal())


class Hosts:
    """A machine for Ordeal and three for brokers, on one bridge. Broker ids start at 0, as in many installations."""

    names = ("10.79.0.10", "10.79.0.11", "10.79.0.12")

    def __init__(self, directory, broker="ordeal"):
        self.directory, self._broker = directory, broker
        self._holders = {name: self._hold() for name in ("site", *self.names)}
        self.run("site", "ip link add br0 up type bridge && ip address add 10.79.0.1/24 dev br0")
        for node, name in enumerate(self.names):
            self.run("site", f"ip link add v{node} up master br0 type veth peer name eth0 netns {self._holders[name].pid}")
            self.run(name, f"ip address add {name}/24 dev eth0 && ip link set eth0 up")
            (directory / name).mkdir()
            (directory / name / "net").symlink_to(f"/proc/{self._holders[name].pid}/ns/net")
            self._configure(node, name)
            self.run(name, f"setsid sh {directory / name}/start </dev/null >/dev/null 2>&1 &")
        until(self.is_healthy, 120, "the brokers")

    def _hold(self):
        holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "ip link set lo up; echo; exec cat"], stdin=-1, stdout=-1)
        holder.stdout.readline()
        return holder

    def _configure(self, node, name):
        home = self.directory / name
        settings = {
            "node.id": node,
            "process.roles": "broker,controller",
            "listeners": f"CLIENT://{name}:9092,REPLICATION://{name}:9093,CONTROLLER://{name}:9094",
            "listener.security.protocol.map": "CLIENT:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT",
            "inter.broker.listener.name": "REPLICATION",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": ",".join(f"{number}@{host}:9094" for number, host in enumerate(self.names)),
            "log.dirs": home / "data",
        }
        file = home / "server.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        start = [str(paths.binary("ordeal-broker")), "--config", str(file), "--set", "cluster.id=hosts"]
        if self._broker == "kafka":
            subprocess.run(kafka_files.format_command(kafka(), file, CLUSTER_ID), check=True, capture_output=True)
            start = [kafka().java, "-Xmx384m", "-XX:TieredStopAtLevel=1", *kafka().jvm_options, "kafka.Kafka", str(file)]
        (home / "start").write_text(f"exec {shlex.join(start)} >>{home}/log 2>&1\n")

    def enter(self, name):
        return ["nsenter", f"--net=/proc/{self._holders[name].pid}/ns/net"]

    def run(self, name, script):
        return subprocess.run([*self.enter(name), "sh", "-ec", script], check=True, stdout=subprocess.PIPE, text=True).stdout

    def is_healthy(self):
        """Every broker responds and lists all three, and no host has a firewall rule."""
        listings = [self.run("site", f"kcat -L -m 1 -b {name}:9092 2>&1 || true") for name in self.names]
        return all(" 3 brokers:" in text for text in listings) and not any(self.run(name, "nft list ruleset") for name in self.names)

    def inventory(self, **fields):
        shared = {"shell": f"nsenter --net={self.directory}/{{host}}/net", "start": f"sh {self.directory}/{{host}}/start"}
        (self.directory / "hosts.yaml").write_text(json.dumps(shared | {"hosts": self.names} | fields))
        return "--target", "ssh", "--inventory", str(self.directory / "hosts.yaml")

    def start_sshd(self):
        """Returns the command that logs in to a host."""
        home = self.directory
        for key in ("host-key", "key", "wrong-key"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / key], check=True)
        Path("/run/sshd").mkdir(exist_ok=True)
        options = f"-h {home}/host-key -o AuthorizedKeysFile={home}/key.pub -o StrictModes=no -o UsePAM=yes -o PidFile=none"
        for name in self.names:
            self.run(name, f"/usr/sbin/sshd -f /dev/null {options}")
        unchecked = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR"
        return f"ssh -F /dev/null -o BatchMode=yes -o ConnectTimeout=5 {unchecked} -i {home}/key {{host}}"

    def start(self, runs, *arguments):
        argv = [*self.enter("site"), *command(*arguments)]
        return subprocess.Popen(
            argv, stdin=subprocess.DEVNULL, stdout=-1, stderr=-1, text=True, env=environment(runs), start_new_session=True
        )

    def ordeal(self, runs, *arguments):
        child = self.start(runs, *arguments)
        output, errors = child.communicate(timeout=600)
        return subprocess.CompletedProcess(child.args, child.returncode, output, errors)

    def close(self):
        """Ends every process in these namespaces."""
        ours = {os.readlink(f"/proc/{holder.pid}/ns/net") for holder in self._holders.values()}
        for link in Path("/proc").glob("[0-9]*/ns/net"):
            with contextlib.suppress(OSError):
                if os.readlink(link) in ours:
                    os.kill(int(link.parts[2]), signal.SIGKILL)
        for holder in self._holders.values():
            holder.communicate()
