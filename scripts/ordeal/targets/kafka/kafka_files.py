"""Apache Kafka's jars: copied from Maven by coordinates into a cache, once a version, or taken from an unpacked distribution.

What is in the cache is complete: a folder is filled beside its place and its marker is written last, under a lock, so that
an interrupted or a second run never meets half of it. With the marker there, neither Maven nor the network is needed.
"""

import hashlib
import re
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from ordeal import confinement, paths
from ordeal.errors import USAGE, OrdealError, usage
from ordeal.locks import locked
from ordeal.ports import free_ports
from ordeal.targets.kafka import gradle_checkout, maven
from ordeal.targets.kafka.kafka_releases import KRAFT, Release
from ordeal.terminal import Terminal, seconds
from ordeal.toolchain import java_runtimes
from ordeal.toolchain.java_runtimes import Runtime

DEFAULT_VERSION = "4.4.0"  # the newest whose artifacts can all be resolved; scripts/kafka/pom.xml names it too
FILES = paths.ROOT / "scripts" / "kafka"
ARCHIVE_JAVA = 17  # the first long-term release that can create a class archive at exit
OLD_LOGGING = {"logging.group": "org.slf4j", "logging.artifact": "slf4j-reload4j", "logging.version": "1.7.36"}  # before Kafka 4.0
ARCHIVE_S = 120  # for one node to serve and stop, when the class archive is made

_NOT_CODE = re.compile(r"-(test|sources|javadoc|scaladoc)\.jar$")  # old distributions have these in libs too
_NAME = re.compile(r'(?:id="(?:brokerconfigs_)?|<tr>\s*<td>|<li>\s*<b>)([a-z][a-z0-9]*\.[a-z0-9.]+|listeners|port)["<]')  # the markup differs by release


@dataclass
class Kafka:
    version: str
    jars: list[Path]
    cache: Path  # what is derived from the jars stands here
    runtime: Runtime = Runtime("java", str(ARCHIVE_JAVA))

    @property
    def java(self) -> str:
        return self.runtime.program

    @property
    def release(self) -> Release:
        return Release.of(self.version)

    @property
    def can_archive(self) -> bool:
        return self.runtime.major >= ARCHIVE_JAVA and self.release.modes[0] == KRAFT

    @property
    def jvm_options(self) -> list[str]:
        """The class archive, the logging configuration and the class path."""
        archive = [f"-XX:SharedArchiveFile={self.archive}"] if self.can_archive and self.archive.is_file() else []
        logs = logging() if self.release.since("4.0") else f"-Dlog4j.configuration={(FILES / 'log4j.properties').as_uri()}"
        return [*archive, logs, "-cp", self.classpath]

    @property
    def classpath(self) -> str:
        return ":".join(str(j) for j in self.jars)

    @property
    def archive(self) -> Path:
        return self.cache / "classes.jsa"

    def names(self) -> set[str]:
        """Every broker setting that this version documents, by its own word."""
        listed = self.cache / "settings.txt"
        if not listed.is_file():
            done = subprocess.run([self.java, "-cp", self.classpath, "kafka.server.KafkaConfig"], capture_output=True, text=True, timeout=ARCHIVE_S)
            found = sorted(set(_NAME.findall(done.stdout)))
            if done.returncode != 0 or len(found) < 100:
                raise OrdealError(f"Kafka {self.version} does not list its settings", detail=done.stderr[-2000:])
            listed.write_text("\n".join(found) + "\n")
        return set(listed.read_text().split())


def cache_root() -> Path:
    return paths.cache_dir() / "kafka"


def find_java(version: str = DEFAULT_VERSION, given: str | None = None) -> Runtime:
    """Returns a Java that this Kafka release runs on."""
    return java_runtimes.find(f"Apache Kafka {version}", Release.of(version).java, given)


def load(home: str | None, version: str | None, java: str | None, terminal: Terminal) -> Kafka:
    """The build in `home`, or else that release, with its Java. A missing Java is reported before the download."""
    kafka = from_home(home) if home else None
    version = kafka.version if kafka else confinement.version(version or DEFAULT_VERSION, "the Kafka version")
    runtime = find_java(version, java)
    kafka = kafka or from_maven(version, terminal)
    kafka.runtime = runtime
    return kafka


def from_home(folder: str) -> Kafka:
    home = Path(folder).resolve()
    jars = sorted(jar for jar in (home / "libs" if (home / "libs").is_dir() else home).glob("*.jar") if not _NOT_CODE.search(jar.name))
    jars = gradle_checkout.jars(home) if gradle_checkout.is_checkout(home) else jars
    core = next((found for jar in jars if (found := gradle_checkout.CORE.fullmatch(jar.name))), None)
    if not core:
        raise usage(f"--kafka-home {folder}: there is no libs/kafka_2.13-*.jar or its equivalent for another Scala version",
                    "name an unpacked Kafka distribution, a compiled checkout, or a directory with the jars of a build")
    key = hashlib.sha256("\n".join(f"{j} {j.stat().st_mtime_ns}" for j in jars).encode()).hexdigest()[:12]
    cache = cache_root() / f"home-{core[1]}-{key}"
    cache.mkdir(parents=True, exist_ok=True)
    return Kafka(core[1], jars, cache)


def from_maven(version: str, terminal: Terminal) -> Kafka:
    cache = cache_root() / confinement.version(version, "the Kafka version")
    with locked(cache):
        if not (cache / "complete").is_file():
            _download(version, cache, terminal)
    return Kafka(version, sorted((cache / "libs").glob("*.jar")), cache)


def _download(version: str, cache: Path, terminal: Terminal) -> None:
    release = Release.of(version)
    terminal.line(f"  kafka     Apache Kafka {version} is not in {paths.shown(cache)}: fetching about 45 MB by Maven, once (seconds to minutes)")
    fresh, began = cache / "libs.new", time.monotonic()
    shutil.rmtree(fresh, ignore_errors=True)
    arguments = ["-f", str(FILES / "pom.xml"), f"{maven.PLUGIN}:copy-dependencies", f"-Dkafka.version={version}",
                 f"-Dkafka.scala={release.scala}", "-DincludeScope=runtime"]
    arguments += [f"-D{key}={value}" for key, value in OLD_LOGGING.items() if not release.since("4.0")]
    core = fresh / f"kafka_{release.scala}-{version}.jar"
    maven.download(arguments, core, f"Apache Kafka {version}", "give an unpacked distribution with --kafka-home", terminal)
    jars = list(fresh.glob("*.jar"))
    shutil.rmtree(cache / "libs", ignore_errors=True)
    fresh.rename(cache / "libs")
    size = sum(jar.stat().st_size for jar in (cache / "libs").glob("*.jar"))
    (cache / "complete").write_text(version + "\n")
    terminal.line(f"  kafka     {len(jars)} jars, {size / 1e6:.0f} MB in {seconds(time.monotonic() - began)}")


# ---- class archive: what the JVM has parsed and verified once, so that each of three nodes need not ----

def ensure_archive(kafka: Kafka, terminal: Terminal) -> bool:
    """Makes the archive from one node's start and stop. Without one Kafka runs as well, and starts slower."""
    if not kafka.can_archive:
        return False
    with locked(kafka.cache):
        if kafka.archive.is_file():
            return True
        if (kafka.cache / "no-archive").is_file():
            return False
        terminal.live("kafka", "creating a class archive, so that nodes start faster (once)")
        scratch = kafka.cache / "scratch"
        shutil.rmtree(scratch, ignore_errors=True)
        scratch.mkdir()
        try:
            _record_classes(kafka, scratch)
        finally:
            shutil.rmtree(scratch, ignore_errors=True)
        if not kafka.archive.is_file():
            (kafka.cache / "no-archive").write_text("this Java could not create a class archive; delete this file to try again\n")
            terminal.line("  kafka     this Java cannot create a class archive, so brokers will start more slowly")
        return kafka.archive.is_file()


def _record_classes(kafka: Kafka, scratch: Path) -> None:
    ports = free_ports(2)
    properties = scratch / "server.properties"
    properties.write_text("\n".join([
        "node.id=1", "process.roles=broker,controller", f"listeners=PLAINTEXT://127.0.0.1:{ports[0]},CONTROLLER://127.0.0.1:{ports[1]}",
        "controller.listener.names=CONTROLLER", f"controller.quorum.voters=1@127.0.0.1:{ports[1]}", f"log.dirs={scratch / 'data'}",
        "offsets.topic.replication.factor=1", ""]))
    if storage_format(kafka, properties, "AAAAAAAAAAAAAAAAAAAAAQ").returncode != 0:
        return
    fresh = kafka.archive.with_suffix(".new")
    with open(scratch / "log", "wb") as log:
        child = subprocess.Popen([kafka.java, "-Xmx384m", f"-XX:ArchiveClassesAtExit={fresh}", *kafka.jvm_options, "kafka.Kafka", str(properties)], stdout=log, stderr=log)
    until = time.monotonic() + ARCHIVE_S
    try:
        while child.poll() is None and time.monotonic() < until and b"Kafka Server started" not in (scratch / "log").read_bytes():
            time.sleep(0.1)
        child.terminate()
        child.wait(ARCHIVE_S)
    except subprocess.TimeoutExpired:
        return
    finally:
        if child.poll() is None:
            child.kill()
            child.wait()
    if fresh.is_file():
        fresh.replace(kafka.archive)


def logging() -> str:
    return f"-Dlog4j2.configurationFile={FILES / 'log4j2.properties'}"


def format_command(kafka: Kafka, properties: Path, cluster: str, *options: str) -> list[str]:
    return [kafka.java, "-Xmx128m", "-XX:TieredStopAtLevel=1", *kafka.jvm_options, "kafka.tools.StorageTool", "format",
            "--cluster-id", cluster, "--config", str(properties), *options]


def storage_format(kafka: Kafka, properties: Path, cluster: str, *options: str) -> subprocess.CompletedProcess:
    """Kafka's own storage tool. It reads the settings as a node would, so it is also what refuses their values."""
    return subprocess.run(format_command(kafka, properties, cluster, *options), capture_output=True, text=True, timeout=ARCHIVE_S)


def format_all(kafka: Kafka, files: list[Path], cluster: str, *options: str) -> None:
    """All nodes at once: most of the time is the JVM's start."""
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(max(1, len(files))) as pool:
        outcomes = list(pool.map(lambda path: storage_format(kafka, path, cluster, *options), files))
    for done in outcomes:
        if done.returncode != 0:
            raise OrdealError(f"Kafka {kafka.version} rejected its settings", "fix the error shown above", USAGE, _complaint(done.stdout + done.stderr))


def _complaint(said: str) -> str:
    """What Kafka says is wrong, without the way it took to find out."""
    lines = [line for line in said.splitlines() if line.strip() and not line.lstrip().startswith(("at ", "SLF4J", "..."))]
    return "\n".join(line for line in lines if "Exception" in line or "Error" in line or "rror:" in line) or "\n".join(lines[-5:])
