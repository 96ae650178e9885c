"""However a nemesis dies nothing of it is left; and what it says of the machine."""

import glob
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time

import pytest
from nemesis_tests.driver import Nemesis, alive, network_namespaces, wait_until

pytestmark = pytest.mark.alone  # these tests compare the network links of the whole machine


def nemesis_pid(n):
    return n.event("nemesis.start")["pid"]


def in_family(pid, namespaces):
    try:
        return os.readlink(f"/proc/{pid}/ns/net") in namespaces
    except OSError:
        return False


def check_sigkill_leaves_nothing(binary, prefix=()):
    before = network_namespaces()
    links = subprocess.run(["ip", "-o", "link"], capture_output=True, text=True).stdout
    n = Nemesis(binary, prefix)
    pids = [n.node(i)["pid"] for i in (1, 2, 3)]
    # A grandchild in its own session, which no signal to a group would reach.
    orphan = os.path.join(n.folder, "orphan")
    client = n.call("spawn", id="c1", argv=["/bin/sh", "-c", f"setsid sleep 98765 & echo $! > {orphan}; exec sleep 98765"])
    wait_until(lambda: os.path.exists(orphan) and open(orphan).read().strip(), "the orphan")
    n.call("fault.begin", do="net.partition", on="n2")
    n.call("fault.begin", do="proc.pause", on="n3")
    ours = {os.readlink(f"/proc/{pid}/ns/net") for pid in (*pids, client["pid"], nemesis_pid(n))} - before  # other programs make some too
    family = [p for p in map(int, filter(str.isdigit, os.listdir("/proc"))) if in_family(p, ours)]
    assert set(pids) <= set(family) and len(family) >= 6, (pids, family)
    os.kill(n.call("ping") and nemesis_pid(n), signal.SIGKILL)
    n.process.wait(5)
    wait_until(lambda: not any(alive(p) for p in family), "every process of the trial to be gone")
    wait_until(lambda: not network_namespaces() & ours, "every namespace of the trial to be gone")
    assert subprocess.run(["ip", "-o", "link"], capture_output=True, text=True).stdout == links
    shutil.rmtree(n.folder, ignore_errors=True)


def leftovers(binary):
    """Processes of this very program that are not our children: reapers that outlived their nemesis."""
    found = []
    for path in glob.glob("/proc/[0-9]*"):
        try:
            if os.readlink(f"{path}/exe").removesuffix(" (deleted)") == binary and alive(int(path[6:])):
                found.append(int(path[6:]))
        except OSError:
            pass
    return found


def test_a_short_life_leaves_nothing_behind(binary):
    folder = tempfile.mkdtemp(prefix="nemesis-short-")
    copy = shutil.copy(binary, os.path.join(folder, "ordeal-nemesis"))  # nobody else runs this one
    for _ in range(30):
        done = subprocess.run([copy], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        assert done.returncode == 0, done
    for _ in range(5):
        assert subprocess.run([copy, "--doctor"], stdout=subprocess.DEVNULL).returncode == 0
        killed = subprocess.Popen([copy], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        time.sleep(0.003)
        killed.kill()
        killed.wait()
    wait_until(lambda: not leftovers(copy), f"every process to be gone: {leftovers(copy)}")
    shutil.rmtree(folder)


def test_sigkill_of_the_nemesis_leaves_nothing_behind(binary):
    check_sigkill_leaves_nothing(binary)


def test_without_root_the_same_works_in_a_user_namespace(binary):
    if os.geteuid() != 0:
        return  # the whole run was rootless already
    folder = tempfile.mkdtemp(prefix="nemesis-rootless-")
    os.chmod(folder, 0o755)
    copy = shutil.copy(binary, os.path.join(folder, "ordeal-nemesis"))
    os.chmod(copy, 0o755)
    nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
    n = Nemesis(copy, nobody)
    assert n.setup["rootless"] is True
    for i in (1, 2, 3):
        n.node(i)
    begun = n.call("fault.begin", id="x", do="net.partition", on="n1")
    assert begun["verified"] and len(n.cut()) == 8 and not n.reaches("c1", "10.77.0.11", timeout=0.2)
    assert n.call("fault.heal", id="x")["verified"] and n.reaches("c1", "10.77.0.11")
    for verb in ("proc.kill", "proc.pause", "proc.restart"):
        assert n.call("fault.begin", id=verb, do=verb, on="n2", hold="50ms")["verified"]
        n.event("fault.heal", id=verb, verified=True)
    assert os.stat(n.faults).st_uid == 65534
    n.close()
    check_sigkill_leaves_nothing(copy, nobody)
    # Root of a container without the right to make namespaces, where user namespaces are off as well.
    closed = subprocess.run(["unshare", "-Ur", "sh", "-c", "echo 0 > /proc/sys/user/max_user_namespaces; "
                             "exec setpriv --bounding-set=-sys_admin \"$0\"", copy], capture_output=True, text=True,
                            stdin=subprocess.DEVNULL)
    assert closed.returncode == 3 and "user.max_user_namespaces=10000" in closed.stderr, closed
    shutil.rmtree(folder)


def test_the_doctor_says_what_the_machine_can_do(binary):
    done = subprocess.run([binary, "--doctor", "--json"], capture_output=True, text=True)
    report = json.loads(done.stdout)
    names = {entry["name"]: entry for entry in report["capabilities"]}
    assert done.returncode == 0 and report["able"], report
    assert names["network partitions"]["ok"] and names["PID namespaces"]["ok"]
    assert report["firewall"] == ("bridge" if names["nftables cuts a bridge link"]["ok"] else "hosts")
    assert all(entry["ok"] or entry["costs"] for entry in report["capabilities"])
