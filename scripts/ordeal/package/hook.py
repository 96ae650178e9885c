"""The Hatchling hook that builds the programs and adds them to the wheel."""

import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class Programs(BuildHookInterface[Any]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if subprocess.run([Path(self.root) / "ordeal", "--check-packages"]).returncode != 0:
            sys.exit(1)  # the launcher has reported the missing packages
        if version == "editable":  # an editable install is a checkout, which builds on first use
            return
        sys.path.insert(0, str(Path(self.root) / "scripts"))
        from ordeal.package import debian, home
        from ordeal.terminal import Terminal
        from ordeal.toolchain import build

        self._scratch = tempfile.TemporaryDirectory(prefix="ordeal-wheel-")
        with debian.exit_on_error():
            system = debian.target()
            build.ensure(Terminal(sys.stderr), home.PROGRAMS, home.preset(system))
            platform = home.fill(Path(self._scratch.name), system)
        build_data["force_include"][self._scratch.name] = "ordeal/_home"
        build_data["pure_python"] = False
        build_data["tag"] = f"py3-none-{platform}"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        if version != "editable":
            self._scratch.cleanup()
