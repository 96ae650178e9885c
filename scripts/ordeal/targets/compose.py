"""Our own brokers in containers: `--target ordeal-containers`. The image is compose/Dockerfile's, made from the built broker."""

import os
import subprocess
from pathlib import Path

from ordeal import layout, paths
from ordeal.targets.base import Target, refused
from ordeal.terminal import Terminal
from ordeal.testbed.containers import Containers

HOME = Path("/var/lib/ordeal")  # the node's folder, as its container sees it
USER = 1000  # of the image


class ComposeBrokers(Target):
    name = "ordeal-containers"
    tells_settings = True
    title = "ordeal in containers"
    hosting = "containers"
    start_s = 90
    connect_s = 60
    converge_s = 90
    stop_s = 40

    def __init__(self, spec):
        super().__init__(spec)
        self._containers = Containers()

    def make_ready(self, terminal: Terminal) -> None:
        self._containers.make_ready(terminal, "--target ordeal-containers")

    def prepare(self, run: Path) -> None:
        for node in self.nodes():
            config = self._write(run, node)
            done = subprocess.run([str(paths.binary("ordeal-broker")), "--config", str(config), "--check-config"], capture_output=True, text=True)
            if done.returncode != 0:
                raise refused("broker settings", done.returncode, done.stdout + done.stderr)
        with self._containers.making(run):
            for node in self.nodes():
                self._containers.hold(f"n{node}", self.folder(run, node) / "holder.log")
            for node in self.nodes():
                self._containers.create(f"n{node}", "--volume", f"{self.folder(run, node).resolve()}:{HOME}", "--entrypoint", "/usr/bin/ordeal-broker",
                                        self._containers.image, "--config", str(HOME / "server.properties"))

    def _write(self, run: Path, node: int) -> Path:
        folder = self.folder(run, node)
        (folder / "data").mkdir(parents=True)
        path = folder / "server.properties"
        path.write_text("".join(f"{key}={value}\n" for key, value in layout.node_properties(self.spec, node, HOME).items()))
        for owned in (folder, folder / "data"):
            os.chown(owned, USER, USER)
        return path

    def hosts(self) -> list[dict]:
        return [host | self._containers.place(host["id"]) for host in super().hosts()]

    def node(self, run: Path, node: int) -> dict:
        folder, log = self.folder(run, node), str(self.log(run, node))
        return {"id": f"n{node}", "kind": "node", **self._containers.launcher(f"n{node}"),
                "cwd": str(folder), "stdout": log, "stderr": log, "port": layout.CLIENT_PORT, "ready_timeout_ms": self.start_s * 1000,
                "trace": str(folder / "trace.jsonl"), "wait": True}

    def versions(self) -> dict:
        return {"docker": self._containers.engine, "image": self._containers.image} if self._containers.image else {}

    def close(self) -> None:
        self._containers.close()


TARGET = ComposeBrokers
