"""Runs each instance of an application in a container. Faults act on a container as they do on a process."""

import shlex
from pathlib import Path
from typing import Any

from ordeal.app.declared.declaration import App
from ordeal.app.running.instances import Instances
from ordeal.errors import USAGE, OrdealError
from ordeal.terminal import Terminal
from ordeal.testbed.app_hosts import host_of
from ordeal.testbed.containers import Containers, mount_option

OPTION = "--app-image"
FILES = ("config", "java_properties", "librdkafka_properties", "ssl_ca_location", "ssl_key_location")
MOUNTED = {"state_dir": 0o777, "shared_dir": 0o777} | dict.fromkeys(FILES, 0o644)


class ContainerInstances(Instances):
    def __init__(self, app: App, directory: Path, bootstrap: str, terminal: Terminal, names: dict[str, str], options: list[str]):
        """`names` has the addresses of host names, and `options` are for `docker create`."""
        super().__init__(app, directory, bootstrap)
        self._names, self._given_options = names, options
        self.containers = Containers()
        self.containers.docker.engine(OPTION)
        found = self.containers.docker.run("image", "inspect", "--format", "{{.Id}}", "--", app.image, check=False)
        if found.returncode != 0:
            raise OrdealError(
                f"Docker has no image {app.image}", "build or pull it first; a trial does not pull images", USAGE, found.stderr.strip()
            )
        self.id = found.stdout.strip()
        self.containers.make_ready(terminal, OPTION)

    def prepare(self) -> None:
        super().prepare()
        with self.containers.making(self.directory.parent):
            for address, instance in self.by_address.items():
                name = f"instance-{instance}"  # a JVM resolves its host name
                log = self.log(instance).with_name("holder.log")
                names = (f"--add-host={known}:{at}" for known, at in (self._names | self.app.hosts | {name: address}).items())
                self.containers.hold(host_of(instance), log, "--hostname", name, *names)
            for instance in self.numbers:
                arguments = shlex.split(self.line(self.app.command_of(instance), self.values(instance)))
                self.containers.create(host_of(instance), *self._options(instance), self.id, *arguments)

    def _options(self, instance: int) -> list[str]:
        """Mounts the instance's directories and configuration at their host paths, accessible to any user that the image runs as."""
        values, options = self.values(instance), list(self._given_options)
        for name, mode in MOUNTED.items():
            if name in values:
                Path(values[name]).chmod(mode)
                options.append(mount_option(type="bind", source=values[name], target=values[name]))
        variables = [f"{name}={value}" for name, value in self.environment(values).items()]
        if self.credentials and (password := self.credentials.client.password):  # it must not be on Docker's command line
            file = self.credentials.directory / f"instance-{instance}.env"
            file.write_text("".join(f"{variable}\n" for variable in variables if password in variable))
            variables = [variable for variable in variables if password not in variable]
            options += ["--env-file", str(file)]
        variables += [name for name, value in self.app.env.items() if value is None]
        return options + [argument for variable in variables for argument in ("--env", variable)]

    def hosts(self) -> list[dict[str, Any]]:
        own = set(map(host_of, self.numbers))
        return [host | self.containers.place(host["id"]) if host["id"] in own else host for host in super().hosts()]

    def spawn(self, instance: int) -> dict[str, Any]:
        return super().spawn(instance) | {"env": {}} | self.containers.launcher(host_of(instance))

    def close(self) -> None:
        self.containers.close()
