"""Builds the Java agent of thread.stall from faults/jvm. Eclipse's compiler does that, because it needs no JDK."""

import hashlib
import subprocess
import tempfile
import zipfile
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.locks import locked
from ordeal.targets.kafka import maven
from ordeal.terminal import Terminal
from ordeal.toolchain import java_runtimes

SOURCES = paths.ROOT / "faults/jvm"
ASM = "org.ow2.asm:asm:9.11.1"
COMPILER = "org.eclipse.jdt:ecj:3.33.0"  # the last release that runs on Java 11
COMPILER_RUNTIMES = range(11, java_runtimes.NEWEST + 1)
COMPILE_S = 300  # it takes 3 s on an idle machine
ON_CLASS_PATH = ("Agent", "Stalls")  # the program can see only these classes
MANIFEST = "Manifest-Version: 1.0\nPremain-Class: ordeal.jvm.Agent\n"


def build(terminal: Terminal) -> Path:
    """Returns the agent's jar, which is cached. It needs instrumenter.jar in the same directory."""
    sources = sorted(SOURCES.glob("*.java"))
    digest = hashlib.sha256(b"\0".join([ASM.encode(), *(file.read_bytes() for file in sources)])).hexdigest()
    jar = paths.cache_dir() / "jvm-agent" / digest[:16] / "agent.jar"
    with locked(jar.parent):
        if not jar.is_file():
            terminal.live("build", "the Java agent of thread.stall")
            _build(sources, jar)
    return jar


def option(jar: Path, directory: Path) -> str:
    """Returns the agent's entry of JAVA_TOOL_OPTIONS, in which quotes protect spaces."""
    if "=" in str(jar) or '"' in f"{jar}{directory}":
        hint = "choose other directories with --out and ORDEAL_CACHE"
        raise OrdealError(f"a JVM cannot load the agent {jar} for {directory}, because of a quote or an equals sign", hint)
    return f'"-javaagent:{jar}={directory}"'


def _fetch(artifact: str) -> Path:
    _, name, version = artifact.split(":")
    return maven.fetch([artifact], paths.cache_dir() / "jvm-agent" / f"{name}-{version}.jar", f"{name} {version} for thread.stall")


def _build(sources: list[Path], jar: Path) -> None:
    java, asm = java_runtimes.find("thread.stall", COMPILER_RUNTIMES).program, _fetch(ASM)
    with tempfile.TemporaryDirectory(dir=jar.parent) as scratch:
        classes, fresh = Path(scratch, "classes"), Path(scratch, jar.name)
        _compile([java, "-jar", _fetch(COMPILER), "-8", "-nowarn", "-proc:none", "-cp", asm, "-d", classes, *sources])
        with zipfile.ZipFile(fresh, "w") as agent, zipfile.ZipFile(jar.with_name("instrumenter.jar"), "w") as instrumenter:
            agent.writestr("META-INF/MANIFEST.MF", MANIFEST)
            for file in sorted(classes.rglob("*.class")):
                archive = agent if file.stem.partition("$")[0] in ON_CLASS_PATH else instrumenter
                archive.write(file, file.relative_to(classes))
            with zipfile.ZipFile(asm) as library:
                for name in library.namelist():
                    if name.startswith("org/"):
                        instrumenter.writestr(name, library.read(name))
        fresh.rename(jar)


def _compile(command: list[str | Path]) -> None:
    try:
        done = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=COMPILE_S)
    except subprocess.TimeoutExpired as error:
        raise OrdealError(f"the Java agent of thread.stall was not compiled within {COMPILE_S} s") from error
    if done.returncode != 0:
        raise OrdealError("the Java agent of thread.stall could not be compiled", detail=(done.stdout + done.stderr)[-2000:])
