"""The suites and tiers, and what the runner knows about a test and its result."""

from dataclasses import dataclass

DEFAULT, CI, LONG = TIERS = ("default", "ci", "long")
PASSED, FAILED, SKIPPED = OUTCOMES = ("passed", "failed", "skipped")
TIMEOUT_S = {DEFAULT: 300, CI: 600, LONG: 1800}  # per test, unless it has a `timeout` marker
LONG_CPUS = 0.9  # the least weight of a long test without a `cpus` marker, because it may run at full rates and with JVMs


@dataclass(frozen=True)
class Suite:
    name: str
    directory: str
    cpus: float  # what a typical test keeps busy, unless it has a `cpus` marker
    description: str
    alone: bool = False  # unless a test has a `cpus` marker


UNIT = Suite("unit", "", 1, "C++ unit tests")
SUITES = (
    UNIT,
    Suite("harness", "scripts/tests", 1, "Python: include graph, command line, reports, documents"),
    Suite("browser", "scripts/tests/browser", 1, "the report in headless Chromium"),
    Suite("fuzz", "scripts/trials/fuzz", 1, "the libFuzzer targets"),
    Suite("sanitizers", "scripts/trials/sanitizers", 1, "unit tests and trials under ASan, UBSan and TSan"),
    Suite("nemesis", "faults/real/nemesis_tests", 0.5, "the fault injector on real namespaces"),
    Suite("sim", "scripts/trials/sim", 1, "simulation: seeds, digests, replay, shrinking, known bugs"),
    Suite("conform", "scripts/trials/conform", 0.5, "the broker's responses compared with Apache Kafka's"),
    Suite("clients", "scripts/trials/clients", 0.5, "third-party clients against a real cluster"),
    Suite("tools", "scripts/trials/tools", 1, "Apache Kafka's command-line tools against a real cluster"),
    Suite("trials", "scripts/trials/real", 0.5, "complete trials on real processes, including those that must fail"),
    Suite("kafka", "scripts/trials/kafka", 1, "trials of Apache Kafka", alone=True),
    Suite("package", "scripts/trials/package", 0.5, "the test broker, the Python API and the wheel"),
    Suite("compose", "scripts/trials/compose", 1, "brokers and applications in containers", alone=True),
)


def suite_of(file: str) -> Suite:
    matching = [suite for suite in SUITES if file.startswith(f"{suite.directory}/")]
    return max(matching, key=lambda suite: len(suite.directory), default=UNIT)


@dataclass(frozen=True)
class Case:
    """One pytest item or doctest case."""

    id: str  # FILE::NAME, where the file is relative to the root
    tier: str = DEFAULT
    timeout_s: float = TIMEOUT_S[DEFAULT]
    cpus: float = 1
    alone: bool = False
    slow: bool = False
    shares_setup: bool = False  # it uses a fixture that outlives it
    program: str = ""  # the doctest program; empty for pytest

    @property
    def file(self) -> str:
        return self.id.partition("::")[0]

    @property
    def name(self) -> str:
        return self.id.partition("::")[2]


@dataclass(frozen=True)
class Result:
    case: Case
    outcome: str
    seconds: float = 0
    cpu_seconds: float = 0
    message: str = ""  # the reason for a skip, or the output of a failure
