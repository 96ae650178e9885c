"""Apache Kafka, on the same addresses and ports as a node of ours. With KRaft, every node is broker and controller unless there are
dedicated controllers. ZooKeeper always runs on nodes of its own.

Kafka writes no trace, so a watcher tells who leads what. Settings go to it unchanged under its own names; what it documents
no setting for is refused, and so is what its storage tool does not take.
"""

import hashlib
import os
import shlex
import shutil
from pathlib import Path

from ordeal import layout
from ordeal.config.addresses import CLIENT, CONTROLLER, LOOPBACK
from ordeal.errors import meant, usage
from ordeal.kafka.primitives import Malformed, of_id
from ordeal.situations import composed
from ordeal.situations import settings as situation_settings
from ordeal.targets import capabilities
from ordeal.targets.kafka import kafka_files, kafka_metadata, patch_evidence, patched_build, patches, tiered_storage, zookeeper
from ordeal.targets.base import Target, no_mutations
from ordeal.targets.kafka.kafka_properties import broker_properties, for_zookeeper, properties, write
from ordeal.targets.kafka.kafka_releases import KRAFT, MODES, ZOOKEEPER
from ordeal.terminal import Terminal

# Kafka's own recommended flags but for the heap: three nodes have to live beside the clients.
JVM = ("-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
       "-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15", "-XX:+ExitOnOutOfMemoryError", "-Djava.awt.headless=true")
LIGHT_LOAD = ("-XX:TieredStopAtLevel=1",)  # the optimizing compiler would only delay the steps of scripts and situations
METADATA_NODES_MIN = {ZOOKEEPER: 1, KRAFT: 0}  # also the default
RECOMMENDED_HEAP = ("-Xms1g", "-Xmx1g")  # that of kafka-server-start.sh; benchmarks use it
STARTUP_FAILURE = "Fatal error during KafkaServer startup"  # with ZooKeeper, the port opens before the broker registers
CLEAN_SHUTDOWN = ".kafka_cleanshutdown"  # a broker deletes this file when it starts
SIGTERM_EXIT = 143  # how a JVM leaves that was asked to: an orderly stop


class KafkaBroker(Target):
    name = software = "kafka"
    tells_settings = True
    OPTIONS = ("kafka_version", "kafka_home", "kafka_patch", "kafka_mode", "metadata_nodes", "java")
    defaults = {"durability": "page-cache"}  # Kafka's own: an acknowledgement does not wait for the disk
    traces = False
    secures = True
    reloading_listeners = ("client", "replication")
    heap = "384m"
    start_s = 180  # seconds on an idle machine; nothing is gained by giving up early on a busy one
    connect_s = 90
    converge_s = 120  # a restarted node needs its start, and a fenced one its heartbeats
    stop_s = 60

    def __init__(self, spec):
        super().__init__(spec)
        self.kafka: kafka_files.Kafka | None = None
        self.upgraded: kafka_files.Kafka | None = None  # the build of --upgrade-to
        self.patched: patched_build.PatchedKafka | None = None  # the first build with --kafka-patch
        self.mode = KRAFT
        self.dynamic_quorum = "quorum.voters" in spec.all_faults  # KIP-853
        self.began_ns = 0  # on a shared cluster, earlier metadata belongs to other trials, whose topics had the same names
        self._unread = ""  # why the metadata log could not be read
        self._left_out: list[str] = []
        self._storage_plugin: Path | None = None

    @classmethod
    def add_options(cls, p) -> None:
        p.add_argument("--kafka-version", metavar="V", help=f"the release of Apache Kafka, 0.11.0.0 or later (default {kafka_files.DEFAULT_VERSION})")
        p.add_argument("--kafka-home", metavar="DIR", help="an unpacked distribution of Apache Kafka, a compiled checkout or a directory of jars, instead of a download")
        p.add_argument("--kafka-patch", action="append", type=patches.absolute, metavar="PATH", help="a directory of classes, a jar, a Java agent "
                       "(AGENT.jar[=OPTIONS]) or a Byteman rule file (FILE.btm) that takes precedence over Apache Kafka's classes; can be repeated")
        p.add_argument("--kafka-mode", choices=MODES, help="with --target kafka: where the metadata is stored (default kraft; zookeeper before 3.3)")
        p.add_argument("--metadata-nodes", type=int, metavar="N", help="with --target kafka: the number of ZooKeeper servers (default 1) or of "
                       f"dedicated KRaft controllers (default 0), at most {layout.VOTERS_MAX}")
        p.add_argument("--java", metavar="PATH", help="with --target kafka: the Java runtime (default: an installed one that fits the release)")

    @property
    def title(self) -> str:
        if not self.kafka:
            return "Apache Kafka"
        return f"Apache Kafka {' and '.join(build.version for build in self.builds)}{' with ZooKeeper' if self.mode == ZOOKEEPER else ''}"

    @property
    def builds(self) -> list[kafka_files.Kafka]:
        return [build for build in (self.kafka, self.upgraded) if build]

    @property
    def oldest(self) -> kafka_files.Kafka:
        """The build that decides the formats and features of the cluster."""
        return min(self.builds, key=lambda build: build.release)

    def make_ready(self, terminal: Terminal) -> None:
        given, upgrade = self.spec.target_options, self.spec.upgrade_to
        no_mutations(self.spec, "Apache Kafka")
        if given.get("kafka_home") and given.get("kafka_version"):
            raise usage("--kafka-home already determines the version", "leave out --kafka-version")
        self.kafka = kafka_files.load(given.get("kafka_home"), given.get("kafka_version"), given.get("java"), terminal)
        if upgrade:
            self.upgraded = kafka_files.load(upgrade if os.path.isdir(upgrade) else None, upgrade, given.get("java"), terminal)
            if self.upgraded.jars == self.kafka.jars:
                raise usage(f"--upgrade-to {upgrade}: the brokers already start with that build")
        self._choose_mode(given.get("kafka_mode"))
        self._fit(terminal)
        self.note_combined_nodes(terminal)
        self.patched = patched_build.apply(given["kafka_patch"], self.kafka) if given.get("kafka_patch") else None
        known = set().union(*(build.names() | build.release.internal_settings() for build in (*self.builds, self.patched) if build))
        if self.spec.situations:
            self.spec.settings = situation_settings.for_kafka(self.spec.settings, known)
        if self.spec.script and self.mode == ZOOKEEPER:
            self.spec.settings = for_zookeeper(self.spec.settings)
        refuse_unknown(self.spec.settings, known, self.title)
        if tiered_storage.needs_plugin(self.spec.settings):
            if self.mode == ZOOKEEPER or self.spec.security != "plaintext":
                raise usage("Ordeal sets up tiered storage only with KRaft and without --security", tiered_storage.OWN_PLUGIN)
            self._storage_plugin = tiered_storage.plugin_of(self.oldest)
        for build in self.builds:
            kafka_files.ensure_archive(build, terminal)

    def _choose_mode(self, wanted: str | None) -> None:
        modes = [mode for mode in self.oldest.release.modes if all(mode in build.release.modes for build in self.builds)]
        if not modes:
            raise usage(f"{self.title} have no mode in common, and Ordeal does not migrate a cluster from ZooKeeper to KRaft")
        if wanted and wanted not in modes:
            raise usage(f"--kafka-mode {wanted}: {self.title} can be tested only with {modes[0]}", "leave out --kafka-mode")
        self.mode = wanted or modes[0]
        self.controllers = "zookeeper" if self.mode == ZOOKEEPER else "kafka"
        fewest = METADATA_NODES_MIN[self.mode]
        if not fewest <= self.spec.target_options.get("metadata_nodes", fewest) <= layout.VOTERS_MAX:
            raise usage(f"--metadata-nodes must be {fewest} to {layout.VOTERS_MAX} with {self.mode}")

    def _fit(self, terminal: Terminal) -> None:
        release = self.oldest.release
        if self.spec.security != "plaintext" and (self.mode == ZOOKEEPER or not release.since("3.3")):
            raise usage(f"--security is not supported with {self.title}", "use Kafka 3.3 or later with KRaft")
        if self.spec.testbed == LOOPBACK and (self.mode == ZOOKEEPER or not release.since("3.9")):  # earlier controllers cannot advertise the proxy
            raise usage(f"{self.title} needs network namespaces", "use Kafka 3.9 or later with KRaft, or run as root")
        if self.spec.compression == "zstd" and not release.since("2.1"):
            raise usage("--compression zstd: Kafka before 2.1 does not support it")
        if self.spec.client == "java" and not release.since("2.1") and not self.spec.client_version.startswith(("0.", "1.", "2.", "3.")):
            raise usage("--client java: the client of Kafka 4 needs brokers of 2.1 or later", "add --client-version 3.9.1")
        self._left_out = capabilities.fit(self.spec, capabilities.ALL - release.missing_apis(), "", release.why_no_exactly_once())
        if self.spec.idempotence and not release.since("1.0") and "max_in_flight" not in self.spec.workload_extra:
            self.spec.workload_extra["max_in_flight"] = 1
            self._left_out.append("pipelined writes: Kafka before 1.0 deduplicates only the last batch of a producer (KAFKA-5494)")
        for reason in self._left_out:
            terminal.line(f"  not tested: {reason}")

    def unsupported(self) -> dict[str, str]:
        found = self.oldest.release.unsupported_faults() if self.kafka else {}
        if self.metadata_nodes():
            found["quorum.voters"] = "the brokers are not voters"
        if self.mode == ZOOKEEPER:
            found["broker.remove"] = "brokers cannot be unregistered from ZooKeeper"
        return found | super().unsupported()

    def metadata_nodes(self) -> list[int]:
        default = 1 if self.spec.script.get("dedicated_controller") else METADATA_NODES_MIN[self.mode]
        count = self.spec.target_options.get("metadata_nodes", default)
        return list(range(layout.FIRST_METADATA_NODE, layout.FIRST_METADATA_NODE + count))

    def patched_nodes(self) -> list[int]:
        return [] if not self.patched else self.servers() if self.mode == KRAFT else self.nodes()

    def prepare(self, run: Path) -> None:
        for node in self.patched_nodes():
            (self.folder(run, node) / patched_build.EVIDENCE).mkdir(parents=True, exist_ok=True)
        if self.mode == ZOOKEEPER:
            return self._prepare_zookeeper(run)
        added = self.security_settings() | (tiered_storage.properties(self._storage_plugin, run, self.spec.nodes) if self._storage_plugin else {})
        files = [write_properties(self.spec, node, run, self.dynamic_quorum, self.metadata_nodes(), added) for node in self.servers()]
        initial = ",".join(f"{voter}:{cluster_id(voter)}" for voter in layout.voters_of(self.spec))  # with their directory ids
        voting = layout.VOTERS_MAX if self.dynamic_quorum else 0
        kafka_files.format_all(self.oldest, files[:voting], cluster_id(run.name), "--initial-controllers", initial)
        starts_older = composed.RAISE_FEATURE in composed.verbs_of(self.spec.rounds) and self.oldest.release.since("4.0")
        kafka_files.format_all(self.oldest, files[voting:], cluster_id(run.name), *("--release-version", "3.9") * starts_older)

    def _prepare_zookeeper(self, run: Path) -> None:
        servers = self.metadata_nodes()
        for server in servers:  # situations never cut the power of ZooKeeper, and each of their elections takes several of its writes
            zookeeper.write_configuration(server, servers, self.folder(run, server), syncs=not self.spec.situations)
        # With these pinned, as in the first step of Kafka's upgrade guide, both builds understand each other and can be rolled back.
        pinned = dict.fromkeys(("inter.broker.protocol.version", "log.message.format.version"), self.oldest.release.line) if self.upgraded else {}
        for node in self.nodes():
            own = {"broker.id": node, **zookeeper.broker_properties(servers), **pinned}
            write(self.folder(run, node), own | broker_properties(self.spec, node, self.folder(run, node).resolve()) | self.spec.settings)

    def node(self, run: Path, node: int) -> dict:
        log = str(self.log(run, node))
        port = self.spec.addresses.port(CONTROLLER if node in self.metadata_nodes() else CLIENT)
        build = self.patched if node in self.patched_nodes() else self.kafka
        return {"id": f"n{node}", "kind": "node", "argv": self._argv(build, run, node), "cwd": str(self.folder(run, node)), "stdout": log, "stderr": log,
                "port": port, "ready_timeout_ms": self.start_s * 1000, "clean_codes": [0, SIGTERM_EXIT], "startup_failure": STARTUP_FAILURE, "wait": True}

    def upgraded_argv(self, run: Path, node: int) -> list[str]:
        return self._argv(self.upgraded, run, node)

    def _argv(self, build: kafka_files.Kafka, run: Path, node: int) -> list[str]:
        folder = self.folder(run, node)
        if self.mode == ZOOKEEPER and node in self.metadata_nodes():
            return [build.java, *zookeeper.JVM, *build.jvm_options, zookeeper.MAIN_CLASS, str(folder / "zoo.cfg")]
        needs_heap = self.benchmarked or situation_settings.has_tiered_storage(self.spec.settings)  # a remote read allocates its maximum size
        argv = [build.java, *(RECOMMENDED_HEAP if needs_heap else [f"-Xmx{self.heap}"]), *JVM, *(LIGHT_LOAD if self.spec.script or self.spec.situations else ()), *build.jvm_options, "kafka.Kafka", str(folder / "server.properties")]
        first = zookeeper.await_session_expiry(run, node) if self.mode == ZOOKEEPER else self._format_if_wiped(run, node)
        return ["sh", "-ec", f'{first}; exec "$@"', "sh", *argv] if first else argv

    def _format_if_wiped(self, run: Path, node: int) -> str:
        """A shell command. With KRaft, Kafka refuses to start on an empty disk, so its launcher first formats it, as an operator would."""
        if not {"node.amnesia", "disk.wipe"} & set(self.spec.all_faults):
            return ""
        options = ["--no-initial-controllers"] if self.dynamic_quorum else []
        command = kafka_files.format_command(self.oldest, self.folder(run, node) / "server.properties", cluster_id(run.name), *options)
        return f"[ -e {shlex.quote(str(self.data(run, node) / 'meta.properties'))} ] || {shlex.join(command)}"

    def watch_config(self) -> dict:
        config = super().watch_config()
        if self.metadata_nodes():
            config["nodes"] = [{"id": node["id"], "client": node["client"]} for node in config["nodes"]]
        if self.mode == ZOOKEEPER:
            return config | {"partitions": False}
        config["nodes"] += [{"id": n, "control": self.spec.addresses.listening(n, CONTROLLER)} for n in self.metadata_nodes()]
        return config

    def watchers(self, run: Path) -> list[dict]:
        if self.mode == KRAFT:
            return super().watchers(run)
        logs = [self.data(run, server) for server in self.metadata_nodes()]
        return [zookeeper.watcher(run, logs, self.watch_config()["topics"], self.spec.needs_states), *super().watchers(run)]

    def trace_files(self, run: Path) -> list[Path]:
        return super().trace_files(run) + ([zookeeper.trace_file(run)] if self.mode == ZOOKEEPER else [])

    def versions(self) -> dict:
        if not self.kafka:
            return {}
        second = {"upgraded to": f"{self.upgraded.version} on Java {self.upgraded.runtime.version}"} if self.upgraded else {}
        return {"kafka": self.kafka.version, "java": self.kafka.runtime.version} | second | (self.patched.versions() if self.patched else {})

    def awaits_only_quorum(self, run: Path, node: int) -> bool:
        """Whether a stopping node has closed its logs. The last leader of the quorum then waits 5 s for a successor that cannot come."""
        directories = self.folder(run, node).glob("data*")
        return not self.patched and all((one / CLEAN_SHUTDOWN).exists() for one in directories)  # an agent may write at exit

    def tidy(self, run: Path) -> None:
        super().tidy(run)
        for node in self.patched_nodes():
            shutil.rmtree(self.folder(run, node) / patched_build.EVIDENCE)

    def finish(self, run: Path) -> None:
        if self.patched:
            results = patch_evidence.verify(self.patched, {node: self.log(run, node) for node in self.patched_nodes()})
            self.verdict_notes = [*self.verdict_notes, *(one.text for one in results)]  # a FAIL shows its notes, but not the reasons against a pass
            self.unverified = [one.text for one in results if not one.is_verified]
        if self.mode == ZOOKEEPER:
            return
        try:
            kafka_metadata.complete(self.trace_files(run)[0], [self.data(run, n) for n in self.servers()], self.began_ns)
        except (Malformed, OSError, ValueError) as error:
            self._unread = str(error)

    def not_covered(self) -> list[str]:
        missing = [*super().not_covered(), *self._left_out,
                   "high watermarks of the brokers: Kafka does not report them, so the timeline shows only leaders and in-sync replicas"]
        if self._unread:
            missing.append(f"elections between two polls of the watcher: Kafka's metadata log could not be read ({self._unread})")
        return missing


def refuse_unknown(settings: dict, known: set[str], title: str) -> None:
    for key in settings:
        if key in known or key.startswith(("listener.name.", "unstable.", "config.providers.", "super.users", "allow.everyone.", "rsm.config.", "rlmm.config.")):
            continue
        raise usage(f"setting {key}: {title} has no such setting{meant(key, known)}", "Kafka's documentation lists its broker settings")


def cluster_id(name: str) -> str:
    """Any 16 bytes in Kafka's alphabet; the first letter is fixed, since a leading dash would look like an option."""
    return "o" + of_id(hashlib.sha256(name.encode()).digest()[:16])[1:]


def write_properties(spec, node: int, run: Path, dynamic_quorum: bool = False, dedicated=(), added=None) -> Path:
    folder = run / "nodes" / str(node)
    return write(folder, properties(spec, node, folder.resolve(), dynamic_quorum, dedicated) | (added or {}) | spec.settings)


TARGET = KafkaBroker
