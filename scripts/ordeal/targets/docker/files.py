"""Runs Docker Compose, and has it merge and resolve a user's files."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ordeal.errors import USAGE, OrdealError, meant, usage
from ordeal.testbed.containers import BUILD_S, Docker

Model = dict[str, Any]  # the output of `docker compose config`, or a part of it; every `$` in it is doubled
OF_A_BROKER = re.compile(r"advertised?[._-](listener|kafka|host\b)|kafka_(cfg_)?(listeners|advertised)|server\.properties", re.IGNORECASE)


class ComposeFiles:
    def __init__(self, docker: Docker, project: str, files: Sequence[str]):
        self._files = files
        for file in files:
            if not os.path.isfile(file):
                raise usage(f"--compose {file}: there is no such file")
        if docker.run("compose", "version", check=False).returncode == 0:
            self._command = [docker.program, "compose"]
        elif program := shutil.which("docker-compose"):
            self._command = [program]
        else:
            raise OrdealError("--compose needs Docker Compose, which is not installed", "apt-get install -y docker-compose")
        self._command += ["--project-name", project, "--project-directory", os.path.dirname(files[0])]

    def run(self, code: int, problem: str, *arguments: str) -> str:
        try:
            done = subprocess.run([*self._command, *arguments], input="", capture_output=True, text=True, errors="replace", timeout=BUILD_S)
        except subprocess.TimeoutExpired as error:
            raise OrdealError(f"Docker Compose did not finish within {BUILD_S} s") from error
        if done.returncode != 0:
            raise OrdealError(f"--compose {self._files[0]}: {problem}", "fix the error shown above", code, done.stderr.strip()[-2000:])
        return done.stdout

    def unused_overrides(self) -> list[Path]:
        first = Path(self._files[0])
        beside = (first.with_suffix(f".override.{suffix}") for suffix in ("yaml", "yml"))
        return [file for file in beside if file.exists() and str(file) not in self._files]

    def resolve(self, profiles: Sequence[str]) -> Model:
        """If only a profile has brokers, that one is enabled by default."""
        enabled = os.environ.get("COMPOSE_PROFILES", "").replace(",", " ").split()
        model = self._model(profiles or enabled)
        if not profiles and _has_broker(model):
            return model
        known = self._config("config", "--profiles").split()
        for profile in set(profiles) - {*known, "*"}:
            raise usage(f"the Compose file has no profile {profile}{meant(profile, known)}")
        if profiles or set(enabled) & {*known, "*"}:
            return model
        every = {name: self._model([name]) for name in known}
        offered = {name: one for name, one in every.items() if _has_broker(one)} or ({} if model["services"] else every)
        if len(offered) > 1:
            raise usage(f"the brokers are in one of the profiles {', '.join(sorted(offered))}", "choose it with --compose-profile")
        return next(iter(offered.values()), model)

    def _config(self, *arguments: str) -> str:
        return self.run(USAGE, "the file is not valid", *(f"--file={file}" for file in self._files), *arguments)

    def _model(self, profiles: Sequence[str]) -> Model:
        import yaml

        loaded = yaml.safe_load(self._config(*(f"--profile={name}" for name in profiles), "config"))
        model: Model = json.loads(json.dumps(loaded, default=str))  # so that no two services share a part
        services = model["services"] = model.get("services") or {}
        lists_disabled = "name" not in model and "*" not in profiles  # as Compose 1 does
        for name, service in list(services.items()):
            if (own := service.pop("profiles", None)) and lists_disabled and not set(own) & set(profiles):
                del services[name]
        return model


def _has_broker(model: Model) -> bool:
    return bool(OF_A_BROKER.search(json.dumps(model["services"])))
