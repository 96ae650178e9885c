"""The specification of a trial: everything that is decided before it starts."""

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal.config.addresses import NAMESPACES, Addresses

PAGE_CACHE = "9223372036854775807"  # a value of log.flush.interval.messages that never flushes
PRODUCER_BUGS = ("txn.reinit_after_expiry", "txn.timeout_as_invalid_state")  # mutations of the native client, despite their names


@dataclass
class Spec:
    """The resolved options of one trial."""

    seed: int
    time_s: float
    nodes: int
    acks: int
    idempotence: bool
    min_isr: int
    rf: int
    partitions: int
    producers: int
    consumers: int
    clients: int
    rate: int
    value_size: int
    compression: str
    client: str
    durability: str
    promises: str
    plan_name: str
    plan_text: str
    min_faults: int
    required: list[str]
    target: str = "ordeal"
    topic: str = "t"  # the topic that the workload writes to
    workload: str = "log"
    order: str = ""  # the order of a pipeline's fetch, process and commit
    workers: int = 0  # the size of a pipeline or a group; 0 selects the workload's default
    client_version: str = ""
    security: str = "plaintext"  # the protocol of all listeners
    librdkafka: str = ""  # the path of a library that replaces the default one
    target_options: dict[str, Any] = field(default_factory=dict)  # the target's options, by their names in OPTIONS
    upgrade_to: str = ""  # the build that node.upgrade switches to: a Kafka version or an absolute path
    mutations: list[str] = field(default_factory=list)
    settings: dict[str, Any] = field(default_factory=dict)  # the broker settings given with --set
    given_settings: list[str] = field(default_factory=list)  # the keys of those that the user or the plan has set
    workload_extra: dict[str, Any] = field(default_factory=dict)  # fields of the plan's workload that have no option
    script: dict[str, Any] = field(default_factory=dict)  # a scenario's script, which replaces the plan's steps (scenarios.py)
    app: dict[str, Any] = field(default_factory=dict)  # a user's program (app/declared/declaration.py)
    places: dict[str, str] = field(default_factory=dict)  # the positions of the plan's keys, for error messages
    topic_changes: list[dict[str, Any]] = field(default_factory=list)  # settings that steps of the plan give to topics
    faults: list[str] = field(default_factory=list)  # the kinds of fault that the plan can inject
    conditions: bool = False  # whether a step of the plan waits for a condition
    needs_zookeeper: bool = False  # whether a step names that role
    max_unavailable_s: float = 0  # 0 means no limit
    consented: bool = False  # --yes was given; a replay asks again
    keep: bool = False
    fail_fast: bool = False  # stop the workload at the first definite violation
    out: str | None = None
    command: str = ""
    until_checked: list[str] | None = None  # the properties that --until-checked names
    steps: list[str] = field(default_factory=list)  # the ids of the steps that it waits for
    clock_shift_s: float = 0  # how far the faults can move a clock
    explicit: list[str] = field(default_factory=list)  # `rf` and `min_isr`, if an option or the plan has set them
    topic_settings: dict[str, str] = field(default_factory=dict)  # those that --like has copied
    situations: list[str] = field(default_factory=list)  # the situations and areas that the plan names
    required_situations: list[str] = field(default_factory=list)  # a pass must reach each, or one situation of each area
    plan_sections: dict[str, Any] = field(default_factory=dict)  # those that a plan for one of the situations needs too
    situations_turned_off_by: str = ""  # the option because of which the default plan has none
    accepted_defects: list[str] = field(default_factory=list)
    baseline: list[str] = field(default_factory=list)  # the entries of that file
    tolerates_other_defects: bool = False  # in a situation, a known defect fails the trial only if it breaks the named guarantee set
    awaits_rounds: bool = False  # no time was given, so the workload lasts until the rounds have run
    rounds: list[str] = field(default_factory=list)  # of the situations' faults, if the plan lists them
    sought_finding: str = ""  # the workload ends when a situation has shown it
    minimizes_round: bool = False  # it ends when its only round has been minimized for that finding instead
    repeats_app_steps: bool = False  # until the time is up
    testbed: str = NAMESPACES
    subnet: str = Addresses.subnet  # a trial on loopback chooses this and the port when it starts
    first_port: int = Addresses.first_port

    @property
    def addresses(self) -> Addresses:
        return Addresses(self.subnet, self.first_port)

    @property
    def all_faults(self) -> list[str]:
        """The kinds of fault of the plan or the script."""
        return sorted({*self.faults, *self.script.get("faults", ())})

    @property
    def needs_states(self) -> bool:
        """Whether brokers and clients must report their state, so that conditions can be evaluated."""
        return bool(self.script) or self.conditions

    @property
    def client_mutations(self) -> list[str]:
        also = PRODUCER_BUGS if self.client == "native" else ()
        return [name for name in self.mutations if name.startswith("cli.") or name in also]

    @property
    def broker_mutations(self) -> list[str]:
        return [name for name in self.mutations if not name.startswith("cli.")]

    @property
    def name(self) -> str:
        mine = f"{'app' if self.app else self.workload}-{self.seed}"
        return mine if self.target == "ordeal" else f"{Path(self.target).stem}-{mine}"


def cluster_spec(target: str, nodes: int, durability: str, settings: dict[str, Any], options: dict[str, Any], topic: str = "f") -> Spec:
    """A specification for starting a target's brokers without a trial, as benchmarks and `conform` do."""
    return Spec(
        seed=1, time_s=60, nodes=nodes, acks=-1, idempotence=False, min_isr=min(2, nodes), rf=nodes, partitions=12, producers=1,
        consumers=1, clients=1, rate=0, value_size=1024, compression="none", client="librdkafka", durability=durability,
        promises="declared", plan_name="none", plan_text="", min_faults=0, required=[], topic=topic, target=target,
        target_options=options, settings={key: str(value) for key, value in settings.items()},
    )  # fmt: skip
