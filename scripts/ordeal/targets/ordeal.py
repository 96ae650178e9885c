"""Our own broker: writes its roles into a trace itself, and has named bugs that can be switched on."""

import os
import subprocess
import tempfile
from pathlib import Path

from ordeal import layout, paths
from ordeal.config.addresses import CLIENT, CONTROLLER
from ordeal.errors import usage
from ordeal.targets.base import Target, refused


class OrdealBroker(Target):
    name = "ordeal"
    tells_settings = True
    tells_state = True
    secures = True
    patience = 1
    title = software = "ordeal"
    controllers = "ordeal"
    OPTIONS = ("broker_binary",)
    _has_roles = True  # whether every build of the trial can be only a broker or only a controller

    @classmethod
    def add_options(cls, p) -> None:
        p.add_argument("--broker-binary", metavar="FILE", type=os.path.abspath, help="with --target ordeal: another build of Ordeal's broker")

    def _program(self) -> str:
        return self.spec.target_options.get("broker_binary") or str(paths.binary("ordeal-broker"))

    def make_ready(self, terminal) -> None:
        builds = [given for given in (self.spec.target_options.get("broker_binary"), self.spec.upgrade_to) if given]
        for given in builds:
            if not (os.path.isfile(given) and os.access(given, os.X_OK)):
                raise usage(f"{given} is not an executable file", "name a build of ordeal-broker")
        if self.spec.script.get("dedicated_controller"):
            self._has_roles = all(map(self._accepts_single_role, builds))
        self.note_combined_nodes(terminal)

    def _accepts_single_role(self, program: str) -> bool:
        """Earlier releases have only combined nodes. prepare() reports any other rejected setting."""
        controller = layout.FIRST_METADATA_NODE
        settings = layout.node_properties(self.spec, controller, Path("/"), [controller])
        with tempfile.NamedTemporaryFile("w") as config:
            print(*(f"{key}={value}" for key, value in settings.items()), sep="\n", file=config, flush=True)
            done = subprocess.run([program, "--config", config.name, "--check-config"], capture_output=True, text=True)
        return done.returncode == 0 or "process.roles" not in done.stderr

    def upgraded_argv(self, run: Path, node: int) -> list[str]:
        return [self.spec.upgrade_to, *self.node(run, node)["argv"][1:]]

    def versions(self) -> dict:
        builds = {"broker binary": self.spec.target_options.get("broker_binary"), "upgraded to": self.spec.upgrade_to}
        return {name: build for name, build in builds.items() if build}

    def metadata_nodes(self) -> list[int]:
        return [layout.FIRST_METADATA_NODE] if self.spec.script.get("dedicated_controller") and self._has_roles else []

    def prepare(self, run: Path) -> None:
        security = self.security_settings()
        for node in self.servers():
            config = layout.write_node(self.spec, node, run, security, self.metadata_nodes())
            command = [self._program(), "--config", str(config), *self.state_words(config.parent), "--check-config"]
            done = subprocess.run(command, capture_output=True, text=True)
            if done.returncode != 0:
                raise refused("broker settings", done.returncode, done.stdout + done.stderr)

    def node(self, run: Path, node: int) -> dict:
        folder, log = self.folder(run, node), str(self.log(run, node))
        port = self.spec.addresses.port(CONTROLLER if node in self.metadata_nodes() else CLIENT)
        return {"id": f"n{node}", "kind": "node", "argv": [self._program(), "--config", str(folder / "server.properties"), *self.state_words(folder)],
                "cwd": str(folder), "stdout": log, "stderr": log, "port": port, "ready_timeout_ms": self.start_s * 1000,
                "trace": str(folder / "trace.jsonl"), "wait": True}


TARGET = OrdealBroker
