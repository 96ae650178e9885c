"""Builds the patches and the checkouts that the tests of --kafka-patch and --kafka-home use."""

import shutil
import subprocess
import zipfile
from pathlib import Path

AGENT = """
public class Replace implements java.lang.instrument.ClassFileTransformer {
    static String[] texts;

    public static void premain(String options, java.lang.instrument.Instrumentation jvm) {
        texts = options.split(",");
        jvm.addTransformer(new Replace());
    }

    public byte[] transform(ClassLoader loader, String name, Class<?> old, java.security.ProtectionDomain domain, byte[] data) {
        if (loader == null || name == null || !name.startsWith("kafka/")) return null;
        java.nio.charset.Charset bytes = java.nio.charset.StandardCharsets.ISO_8859_1;
        return new String(data, bytes).replace(texts[0], texts[1]).getBytes(bytes);
    }
}
"""


def write(directory: Path, files: dict[str, bytes]) -> Path:
    for name, data in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(data)
    return directory


def jar(path: Path, files: dict[str, bytes]) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return path


def compiled(directory: Path, **sources: str) -> dict[str, bytes]:
    write(directory, {f"{name}.java": text.encode() for name, text in sources.items()})
    subprocess.run(["javac", "--release", "8", "-d", ".", *(f"{name}.java" for name in sources)], cwd=directory, check=True)
    return {str(file.relative_to(directory)): file.read_bytes() for file in directory.rglob("*.class")}


def agent(directory: Path) -> Path:
    """Its options are OLD,NEW. It replaces one text by another of the same length in Kafka's classes."""
    return jar(directory / "agent.jar", compiled(directory, Replace=AGENT) | {"META-INF/MANIFEST.MF": b"Premain-Class: Rep\r\n lace\r\n"})


def rule(name: str, target: str, method: str, action: str) -> str:
    return f"RULE {name}\nCLASS {target}\nMETHOD {method}\nIF true\nDO {action}\nENDRULE\n"


def checkout(directory: Path, jars: list[Path]) -> Path:
    """Lays out the jars of a release as `./gradlew jar` does."""
    places = {"kafka_": "core/build/libs", "kafka-clients": "clients/build/libs", "log4j": "tools/build/dependant-libs-2.13.18"}
    write(directory, {"build.gradle": b""})
    for file in jars:
        place = next((place for prefix, place in places.items() if file.name.startswith(prefix)), "core/build/dependant-libs-2.13.18")
        (directory / place).mkdir(parents=True, exist_ok=True)
        shutil.copy(file, directory / place)
    return directory
