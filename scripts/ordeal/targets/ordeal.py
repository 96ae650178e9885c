"""Our own broker: writes its roles into a trace itself, and has named bugs that can be switched on."""

from pathlib import Path

from ordeal import layout, paths
from ordeal.targets.base import Target, must_accept


class OrdealBroker(Target):
    name = "ordeal"
    tells_settings = True
    tells_state = True
    patience = 1
    title = "ordeal"
    controllers = "ordeal"

    def prepare(self, run: Path) -> None:
        for node in self.nodes():
            folder = self.folder(run, node)
            config = layout.write_node(folder, layout.node_properties(self.spec, node, folder.resolve()))
            must_accept("broker settings", "ordeal-broker", "--config", str(config), "--check-config")

    def node(self, run: Path, node: int) -> dict:
        folder, log = self.folder(run, node), str(self.log(run, node))
        return {"id": f"n{node}", "kind": "node", "argv": [str(paths.binary("ordeal-broker")), "--config", str(folder / "server.properties"), *self.state_words(folder)],
                "cwd": str(folder), "stdout": log, "stderr": log, "port": layout.CLIENT_PORT, "ready_timeout_ms": self.start_s * 1000,
                "trace": str(folder / "trace.jsonl"), "wait": True}


TARGET = OrdealBroker
