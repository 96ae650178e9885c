"""Packages the test broker for Maven, Go and npm. Each package gets the broker of the wheel, with its libraries and licence notices."""

import hashlib
import io
import json
import shutil
import subprocess
import tarfile
import tempfile
import zipfile
from collections.abc import Mapping
from pathlib import Path

from ordeal import __version__, paths
from ordeal.errors import OrdealError
from ordeal.package.debian import run

SOURCES = paths.ROOT / "testbroker"
PROGRAM, HOME = "bin/ordeal-broker", "ordeal/_home/"
NODE_CPUS = {"x86_64": "x64", "aarch64": "arm64"}
JAVA_TOOLS = ("mvn", "javac")
POM = """\
<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>ordeal</groupId>
  <artifactId>{{ artifact }}</artifactId>
  <version>{{ version }}</version>
  <licenses><license><name>Apache-2.0</name></license></licenses>
  <dependencies>
  {%- for name in dependencies %}
    <dependency><groupId>ordeal</groupId><artifactId>{{ name }}</artifactId><version>{{ version }}</version></dependency>
  {%- endfor %}
  </dependencies>
</project>
"""
Files = Mapping[str, bytes]  # by their path in an archive


class Packages:
    """They are written beside the wheel."""

    def __init__(self, wheel: Path):
        self._out = wheel.parent
        self._machine = next(name for name in NODE_CPUS if wheel.stem.endswith(name))
        self._platform, self._broker = f"linux-{self._machine}", _broker_in(wheel)
        self._archive = _zipped(self._broker)
        self._digest = hashlib.sha256(self._archive).hexdigest().encode()
        self._licence = {"LICENSE": (paths.ROOT / "LICENSE").read_bytes()}

    def for_maven(self) -> Path:
        """Returns a Maven repository. The extension depends on the broker of every platform that it has."""
        repository, resource = self._out / "maven", f"ordeal/broker-{self._platform}"
        notices = {f"META-INF/{name}": data for name, data in self._broker.items() if name.startswith("licenses/")}
        broker = {f"{resource}.zip": self._archive, f"{resource}.sha256": self._digest}
        _install(repository, f"ordeal-broker-{self._platform}", {"": broker | notices}, [])
        brokers = sorted(one.parent.name for one in repository.glob(f"ordeal/ordeal-broker-*/{__version__}"))
        licence = {f"META-INF/{name}": data for name, data in self._licence.items()}
        jars = {"": _compiled_extension() | licence, "-sources": _files_in(SOURCES / "java/src/main/java") | licence}
        _install(repository, "ordeal-junit", jars, brokers)
        return repository

    def for_go(self) -> Path:
        files = _files_in(SOURCES / "go") | self._licence | {"broker.zip": self._archive, "broker.sha256": self._digest}
        files |= {name: data for name, data in self._broker.items() if name.startswith("licenses/")}
        return _write_tar(self._out / f"ordeal-go-{__version__}-{self._platform}.tar.gz", "ordeal-go", files)

    def for_npm(self) -> Path:
        files = _files_in(SOURCES / "node") | self._licence | {f"broker/{name}": data for name, data in self._broker.items()}
        manifest = json.loads(files["package.json"]) | {"version": __version__, "cpu": [NODE_CPUS[self._machine]]}
        files["package.json"] = json.dumps(manifest, indent=2).encode()
        return _write_tar(self._out / f"ordeal-broker-{__version__}-{self._platform}.tgz", "package", files)


def _broker_in(wheel: Path) -> dict[str, bytes]:
    with zipfile.ZipFile(wheel) as archive, tempfile.TemporaryDirectory(prefix="ordeal-broker-files-") as scratch:
        names = {name.removeprefix(HOME) for name in archive.namelist() if name.startswith(HOME)}
        needed = [PROGRAM]
        for name in needed:
            libraries = run("patchelf", "--print-needed", archive.extract(HOME + name, scratch)).split()
            needed += sorted({f"lib/{library}" for library in libraries} & names - set(needed))
        return {name: archive.read(HOME + name) for name in [*needed, *sorted(one for one in names if one.startswith("licenses/"))]}


def _compiled_extension() -> dict[str, bytes]:
    with tempfile.TemporaryDirectory(prefix="ordeal-junit-") as scratch:
        project = shutil.copytree(SOURCES / "java", Path(scratch, "java"))
        done = subprocess.run(["mvn", "-B", "-q", "compile"], cwd=project, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode != 0:
            raise OrdealError("the JUnit extension could not be compiled", "it needs JDK 25 and Maven Central", detail=done.stdout)
        return _files_in(project / "target" / "classes")


def _install(repository: Path, artifact: str, jars: Mapping[str, Files], dependencies: list[str]) -> None:
    """`jars` are given by the suffix of their names."""
    directory = repository / "ordeal" / artifact / __version__
    directory.mkdir(parents=True, exist_ok=True)
    files = {f"{suffix}.jar": _zipped(content) for suffix, content in jars.items()}
    import jinja2  # `package --help` must work without it

    files[".pom"] = jinja2.Template(POM).render(artifact=artifact, version=__version__, dependencies=dependencies).encode()
    for suffix, data in files.items():
        (directory / f"{artifact}-{__version__}{suffix}").write_bytes(data)
        (directory / f"{artifact}-{__version__}{suffix}.sha1").write_text(hashlib.sha1(data).hexdigest())


def _files_in(directory: Path) -> dict[str, bytes]:
    return {str(file.relative_to(directory)): file.read_bytes() for file in sorted(directory.rglob("*")) if file.is_file()}


def _mode_of(name: str) -> int:
    return 0o755 if name.endswith(PROGRAM) else 0o644


def _zipped(files: Files) -> bytes:
    """It has no timestamps, so the same broker has the same digest."""
    with zipfile.ZipFile(buffer := io.BytesIO(), "w") as archive:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = _mode_of(name) << 16
            archive.writestr(entry, data, zipfile.ZIP_STORED if name.endswith(".zip") else zipfile.ZIP_DEFLATED)
    return buffer.getvalue()


def _write_tar(path: Path, top: str, files: Files) -> Path:
    with tarfile.open(path, "w:gz", compresslevel=6) as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(f"{top}/{name}")
            entry.size, entry.mode = len(data), _mode_of(name)
            archive.addfile(entry, io.BytesIO(data))
    return path
