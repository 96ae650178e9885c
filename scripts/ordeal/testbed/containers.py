"""Runs a trial's hosts as Docker containers, for brokers (`--target ordeal-containers`) and for a user's image (`--app-image`).

A host is two containers. The first only waits (`cat`) and holds a network namespace without a network (`network: none`), into
which the nemesis adds a link to its bridge, so that the same firewall table partitions containers and processes alike. The second is
the program, in the namespaces of the first; kills, pauses and restarts act on what runs there (docs/internals/nemesis.md, launcher).
Both share a PID namespace, so if the harness dies for any reason, the first one's input closes and all processes of the host end.
"""

import atexit
import contextlib
import hashlib
import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from ordeal import paths
from ordeal.errors import HARNESS, OrdealError
from ordeal.tail import last_lines
from ordeal.terminal import Terminal, seconds

FILES = paths.ROOT / "compose"
LABEL = "ordeal.trial"
PACKAGES = "apt-get install -y docker.io"
ENGINE = "start it: systemctl start docker, or dockerd as root; a trial starts no daemon"
TIMEOUT_S = 120  # a busy engine can be many times slower than an idle one
BUILD_S = 900
HOLDER_POLL_S, HOLDER_EXIT_S = 0.05, 20


class Docker:
    def __init__(self) -> None:
        self.program = shutil.which("docker") or ""

    def engine(self, option: str) -> str:
        """Returns the engine's version, and rejects a setup that a trial cannot use. `option` is the option that needs containers."""
        if not self.program:
            raise OrdealError(f"{option} needs Docker, which is not installed", PACKAGES)
        if os.geteuid() != 0:
            raise OrdealError(f"{option} needs root: links are put into the containers' network namespaces", f"sudo ./ordeal run {option}")
        if not os.environ.get("DOCKER_HOST", "unix://").startswith("unix://"):
            raise OrdealError(f"DOCKER_HOST is {os.environ['DOCKER_HOST']}: the containers must run on this machine", "unset DOCKER_HOST")
        done = self.run("version", "--format", "{{.Server.Version}}", check=False)
        if done.returncode != 0:
            raise OrdealError("the Docker engine does not respond", ENGINE, HARNESS, done.stderr.strip())
        return done.stdout.strip()

    def run(self, *arguments: str, check: bool = True, timeout: float = TIMEOUT_S) -> subprocess.CompletedProcess[str]:
        try:
            done = subprocess.run([self.program, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL, timeout=timeout)
        except subprocess.TimeoutExpired as error:
            raise OrdealError(f"docker {arguments[0]} did not finish within {timeout:.0f} s", ENGINE) from error
        if check and done.returncode != 0:
            raise OrdealError(f"docker {arguments[0]} failed", "fix the error shown above", HARNESS, (done.stdout + done.stderr).strip())
        return done


class Holder(NamedTuple):
    client: subprocess.Popen[bytes]
    log: Path


class Containers:
    """The containers of one trial. Inside `making`, call `hold` for each host and then `create` for its program."""

    def __init__(self) -> None:
        self.docker = Docker()
        self.engine = self.image = ""
        self._prefix = ""
        self._label = f"{LABEL}={owner(os.getpid())}"
        self._holders: dict[str, Holder] = {}
        self._pids: dict[str, int] = {}  # by host, the process that holds its namespaces
        self._names: list[str] = []

    def make_ready(self, terminal: Terminal, option: str) -> None:
        self.engine = self.docker.engine(option)
        self.image = broker_image(self.docker, terminal)  # the holders use it too, because a user's image may lack `cat`

    @contextlib.contextmanager
    def making(self, run: Path) -> Iterator[None]:
        self._prefix = f"ordeal-{run.name}-{os.getpid()}"
        sweep(self.docker)
        atexit.register(self.close)
        try:
            yield
        except BaseException:  # includes interrupts, because nothing else would remove the containers before the process exits
            self.close()
            raise

    def hold(self, host: str, log: Path, *options: str) -> None:
        name = f"{self._prefix}-{host}-net"
        self._names.append(name)
        arguments = ["run", "-i", "--rm", "--name", name, "--label", self._label, "--network", "none", "--log-driver", "none", *options]
        with log.open("ab") as file:
            command = [self.docker.program, *arguments, "--entrypoint", "/usr/bin/cat", self.image]
            self._holders[host] = Holder(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file, stderr=file, start_new_session=True), log
            )

    def create(self, host: str, *arguments: str) -> None:
        """`arguments` are options, the image and its arguments. There is no restart policy, because the plan decides on restarts."""
        name = f"{self._prefix}-{host}"
        self._pids[host] = self._holder_pid(f"{name}-net", self._holders[host])
        self._names.append(name)
        inside = ["--network", f"container:{name}-net", "--pid", f"container:{name}-net"]
        self.docker.run("create", "--name", name, "--label", self._label, *inside, "--log-driver", "none", *arguments)

    def _holder_pid(self, name: str, holder: Holder) -> int:
        until, pid = time.monotonic() + TIMEOUT_S, 0
        while holder.client.poll() is None and time.monotonic() < until:
            done = self.docker.run("inspect", "-f", "{{.State.Pid}}", name, check=False)
            pid = int(done.stdout.strip() or 0) if done.returncode == 0 else 0
            if pid and program_of(pid) == b"cat":  # until its exec, the process is still the container runtime
                return pid
            time.sleep(HOLDER_POLL_S)
        if pid and holder.client.poll() is None:
            raise OrdealError(
                f"process {pid}, which Docker says holds {name}, does not exist on this machine",
                "the engine must run here, not in a container of its own",
            )
        raise OrdealError(f"the container {name} did not start", f"why: {paths.shown(holder.log)}", HARNESS, last_lines(holder.log))

    def place(self, host: str) -> dict[str, str]:
        """Returns the host's arguments for the nemesis's `setup`."""
        return {"netns": f"/proc/{self._pids[host]}/ns/net"}

    def launcher(self, host: str) -> dict[str, Any]:
        """Returns the host's arguments for the nemesis's `spawn`."""
        return {"launcher": True, "argv": [self.docker.program, "start", "--attach", f"{self._prefix}-{host}"]}

    def close(self) -> None:
        atexit.unregister(self.close)
        for client, _ in self._holders.values():
            assert client.stdin
            client.stdin.close()
        for client, _ in self._holders.values():
            try:
                client.wait(HOLDER_EXIT_S)
            except subprocess.TimeoutExpired:
                client.kill()
                client.wait()
        self._holders.clear()
        names, self._names = self._names, []
        if names:
            with contextlib.suppress(OrdealError):  # if the engine hangs, the processes have still ended, and the next trial cleans up
                self.docker.run("rm", "--force", "--volumes", *names, check=False)


def broker_image(docker: Docker, terminal: Terminal) -> str:
    """Returns the image of this broker and these files. A missing image is built, never pulled."""
    broker = paths.binary("ordeal-broker")
    digest = hashlib.sha256(broker.read_bytes())
    for name in ("Dockerfile", "make-base.sh", "start-broker.sh", "broker.properties"):
        digest.update((FILES / name).read_bytes())
    tag = f"ordeal-broker:{digest.hexdigest()[:12]}"
    if docker.run("image", "inspect", tag, check=False).returncode == 0:
        return tag
    began = time.monotonic()
    terminal.live("build", "the broker's container image")
    with tempfile.TemporaryDirectory(prefix="ordeal-image-") as directory:
        command = [str(FILES / "make-base.sh"), "--broker-only", "--local", directory]
        done = subprocess.run(command, capture_output=True, text=True, env={**os.environ, "ORDEAL_BIN": str(broker.parent)})
        if done.returncode != 0:
            raise OrdealError(
                "the container's root file system could not be created", "fix the error shown above", HARNESS, done.stdout + done.stderr
            )
        docker.run("build", "--network", "none", "--label", "ordeal.image=1", "-t", tag, directory, timeout=BUILD_S)
    # Remove the images of earlier builds of the broker, unless a container uses them.
    listed = docker.run("image", "ls", "--filter", "label=ordeal.image", "--format", "{{.Repository}}:{{.Tag}}", check=False)
    for old in listed.stdout.split():
        if old != tag and old.startswith("ordeal-broker:"):  # an image that is derived from ours has the label too
            docker.run("image", "rm", old, check=False)
    terminal.phase("build", f"image {tag} in {seconds(time.monotonic() - began)}")
    return tag


def mount_option(**fields: str) -> str:
    """Docker reads the option's value as CSV."""
    return "--mount=" + ",".join('"' + f"{key}={value}".replace('"', '""') + '"' for key, value in fields.items())


def owner(pid: int) -> str:
    """Identifies a process uniquely, by its pid and start time."""
    try:
        return f"{pid}-{Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()[19]}"
    except OSError, IndexError:
        return f"{pid}-gone"


def program_of(pid: int) -> bytes:
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")[0].split(b"/")[-1]
    except OSError:
        return b""


def sweep(docker: Docker) -> None:
    """Removes the stopped containers that killed trials left behind."""
    rows = docker.run("ps", "--all", "--filter", f"label={LABEL}", "--format", '{{.ID}} {{.Label "' + LABEL + '"}}').stdout.splitlines()
    for row in rows:
        container, _, whose = row.partition(" ")
        if owner(int(whose.partition("-")[0] or 0)) != whose:
            docker.run("rm", "--force", "--volumes", container, check=False)
