"""Cross-builds for arm64, and runs unit tests and a trial under user-mode emulation."""

import shutil
import subprocess
import sys

import pytest
from harness import ROOT, build, environment, ordeal, told
from systems import audit, made

from ordeal.package import debian, sysroot

ROOMS = ("broker/base", "broker/wire", "broker/log", "broker/kv", "workloads/history")
# From Linux 6.7 on, a user namespace has its own table of interpreters, so the machine's is not changed.
EMULATE = """set -e; mount -t binfmt_misc none "$1/sys"
sed "s|/usr/libexec/[^:]*|$QEMU/usr/bin/qemu-aarch64|" "$QEMU/usr/share/qemu/binfmt.d/qemu-aarch64.conf" > "$1/sys/register"
mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; ip link set lo up; exec chroot "$@"
"""


@pytest.mark.long
def test_checksums_codecs_logs_and_histories(monkeypatch):
    root, programs = sysroot.arm64(), [f"{room}/ordeal_{room.partition('/')[2]}_test" for room in ROOMS]
    monkeypatch.setenv(debian.SYSROOT, str(root))
    directory = build("arm64", *programs)
    for program in programs:
        subprocess.run(["qemu-aarch64-static", "-L", root, directory / program], cwd=ROOT, check=True)


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.timeout(5400)
def test_the_image_of_the_wheel_tests_an_application(tmp_path):
    qemu = made("trixie", "qemu-user")  # Debian 12's does not support subreapers
    done = ordeal(tmp_path, "package", "--arch", "arm64", "--out", str(tmp_path), timeout_s=3600, ORDEAL_BIN="")
    assert done.returncode == 0, told(done)
    (wheel,) = tmp_path.glob("*_aarch64.whl")
    assert f'consistent with the following platform tag: "{wheel.stem.rpartition("-")[2]}"' in audit(wheel)
    subprocess.run([ROOT / "compose" / "make-base.sh", tmp_path], env=environment(tmp_path, ORDEAL_WHEEL=str(wheel)), check=True)
    root = tmp_path / "root"
    root.mkdir()
    subprocess.run(["tar", "-xf", tmp_path / "root.tar", "-C", root], check=True)
    client = ["--only-binary=:all:", "--platform=manylinux_2_28_aarch64", "--target", root / "app", "confluent-kafka"]
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", *client], check=True)
    shutil.copy(ROOT / "docs" / "examples" / "app" / "python" / "loop.py", root / "app")

    def trial(app, code):
        run = ["ordeal", "run", "--testbed=loopback", "--promise=at-least-once", "--app-steps=Produce:kill-before", "--app", app]
        variables = {"PATH": "/usr/bin:/usr/sbin", "QEMU": qemu, "ORDEAL_RUNS": "/tmp/runs"}
        command = ["unshare", "-Urmnp", "--kill-child", "sh", "-c", EMULATE, "sh", root, *run]
        done = subprocess.run(command, env=variables, capture_output=True, text=True)
        assert done.returncode == code, told(done)
        return " ".join(done.stdout.split())

    assert "upheld at-least-once" in trial("python3 /app/loop.py", 0)
    assert "before the output" in trial("python3 /app/loop.py --commit-first", 1).partition("Cause: ")[2]
