"""Compiles and runs JUnit tests with the jars that `./ordeal package` builds."""

import re
import subprocess
from pathlib import Path

from harness import ROOT, told

from ordeal.targets.kafka.maven import PLUGIN

SOURCES = Path(__file__).parent / "package" / "languages"
EXAMPLE = ROOT / "docs" / "examples" / "faults" / "java" / "BillingTest.java"


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, timeout=900, **options)
    assert done.returncode == 0, told(done)
    return done.stdout


class Project:
    """Its directory has everything that a JRE needs to run the tests."""

    def __init__(self, directory, repository, sources, *profiles):
        self._classes, self.jars = directory / "classes", directory / "jars"
        run("mvn", "-q", "-B", "-f", SOURCES / "pom.xml", *profiles, f"{PLUGIN}:copy-dependencies", f"-DoutputDirectory={self.jars}")
        for jar in Path(repository).glob("ordeal/*/*/*[0-9].jar"):
            (self.jars / jar.name).write_bytes(jar.read_bytes())
        run("javac", "-proc:none", "-cp", f"{self.jars}/*", "-d", self._classes, *sources)

    def java(self, *arguments):
        return ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{self._classes}:{self.jars}/*", *arguments]

    def passed(self, *selection, properties=(), **options):
        """Runs the tests, which must all pass, and returns their number."""
        launcher = ("org.junit.platform.console.ConsoleLauncher", "execute", "--disable-banner", "--disable-ansi-colors")
        output = run(*self.java(*properties, *launcher, *(selection or [f"--scan-class-path={self._classes}"])), **options)
        return int(re.search(r"(\d+) tests successful", output)[1])
