"""Generates the trials of a hunt. Each uses a random part of the situations, steps and settings, so that none always masks another."""

import contextlib
import copy
import json
import random
import shutil
from collections.abc import Collection, Mapping
from pathlib import Path

from ordeal import targets
from ordeal.campaign.documents import Row
from ordeal.config.spec import Spec
from ordeal.hunt.case import Case
from ordeal.situations import catalog, composed, faults, rounds
from ordeal.situations.composed import Step
from ordeal.situations.settings import TIERED_STORAGE
from ordeal.targets.kafka import KafkaBroker, tiered_storage
from ordeal.targets.kafka.kafka_releases import KRAFT
from ordeal.terminal import Terminal
from ordeal.trial import options
from ordeal.trial.situation_phases import supported_faults

TIME_S, ROUNDS, COMPOSED_SHARE = 180, 60, 0.75
WORKLOAD = {"name": "log", "rate": 50, "producers": 2, "consumers": 1}  # it leaves the CPUs to the situations
JAVA_CLIENTS = ("3.4.1", "3.9.1", "")  # the last is the newest
OF_CLIENTS = ("--client", "--client-version", "--librdkafka", "--workload", "--group-protocol", "--compression")
FAVORED_AREAS = ("transactions", "offsets", "membership", "share-groups", "search")
AREAS_OF_LOGS = ("readers", "idempotence", "cleanup", "transactions", "share-groups")
FAULT_WEIGHTS = {
    "hold-records": 5,
    "delay-records": 3,
    "hold-fetches": 8,
    "hold-metadata": 3,
    "hold-markers": 1,
    "hold-isr-changes": 1,
    "fence": 1,
    "kill": 0.3,
}
CORPUS = Path(__file__).with_name("simulated_rounds.json")  # by the mutation that each round exposes in the simulator
REPLICATION, LATE_FETCHES, SIMULATED = "replication", "late fetches", "simulated"  # themes
WITHOUT_EPISODES = (REPLICATION, LATE_FETCHES, composed.WIPE)  # their rounds are several times as fast
OF_FETCHES = ("hold-records", "delay-records", "hold-fetches")  # a defect that stale metadata triggers cannot mask what these alone do
WITHOUT_METADATA = ("hold-metadata", *composed.OF_BROKERS)
# No value weakens a guarantee.
SETTINGS = {
    "max.incremental.fetch.session.cache.slots": ("0", "8"),
    "num.replica.fetchers": ("2", "3"),
    "replica.high.watermark.checkpoint.interval.ms": ("200", "3600000"),
    "group.coordinator.append.linger.ms": ("0", "50"),
    "share.coordinator.append.linger.ms": ("0", "50"),
    "share.coordinator.snapshot.update.records.per.snapshot": ("2",),
    "offsets.commit.timeout.ms": ("700",),
    "offsets.load.buffer.size": ("256",),
    "offsets.topic.compression.codec": ("1",),
    "transaction.state.log.load.buffer.size": ("256",),
    "metadata.log.max.record.bytes.between.snapshots": ("20000",),
}
# The probabilities of a trial's choices. Each leaves both outcomes common in a hunt of a few trials.
DEDICATED_CONTROLLER_SHARE = 0.7  # then two brokers can be absent at once
CHANGED_SETTING_SHARE = 0.3  # per setting
FAVORED_AREA_SHARE, OTHER_AREA_SHARE = 0.5, 0.25
EXHAUSTED_SHARE = 0.2  # a situation that has shown a finding may still show another
# Of a round that loses a disk, per broker.
HELD_ISR_SHARE, EARLY_RETURN_SHARE, HELD_RECORDS_SHARE = 0.5, 0.2, 0.6
# Of any other round.
COORDINATOR_SHARE, SHUFFLE_SHARE = 0.25, 0.25
ONE_LEADER_SHARE = 0.2  # otherwise, the faults meet each broker in every role
AT_LEADER_SHARE, BROKER_FAULT_AT_LEADER_SHARE = 0.75, 0.4  # a leader that is down writes nothing that could diverge
BOTH_DIRECTIONS_SHARE, EARLY_HELD_FETCH_SHARE = 0.4, 0.4
RETURN_SHARE = 0.7  # a leader that returns meets the state of its earlier epoch


class Schedules:
    def __init__(self, spec: Spec, arguments: list[str], time_s: float, directory: Path, terminal: Terminal):
        self._arguments, self._time_s, self._brokers = arguments, time_s, spec.nodes
        with contextlib.closing(targets.find(spec.target)(copy.deepcopy(spec))) as target:
            target.make_ready(terminal)
            verbs = supported_faults(target, directory, wipes=True)
        self._named = sorted(map(catalog.name_of, rounds.available(spec.nodes, verbs)))
        self._faults = {verb: weight for verb, weight in FAULT_WEIGHTS.items() if faults.MESSAGE in verbs or verb in composed.OF_BROKERS}
        kafka = target if isinstance(target, KafkaBroker) else None
        if kafka and not kafka.oldest.release.since("2.7"):  # its leaders write the ISR to ZooKeeper themselves
            self._faults.pop("hold-isr-changes", None)
        known = kafka.oldest.names() if kafka else SETTINGS if spec.target == targets.DEFAULT else ()
        self._settings = [key for key in SETTINGS if key in known and key not in spec.settings]
        self._may_add_controller = bool(kafka and kafka.mode == KRAFT and "metadata_nodes" not in spec.target_options)
        self._has_metadata_nodes = bool(target.metadata_nodes())
        may_wipe = {faults.AMNESIA, faults.MESSAGE} <= set(verbs) and (self._may_add_controller or self._has_metadata_nodes)
        themes = [REPLICATION, *(_themes(kafka, may_wipe) if kafka else ())]
        if faults.MESSAGE in verbs:
            themes += ["", LATE_FETCHES, SIMULATED]
        self._themes = ["", *themes] if spec.nodes > 2 else [""]
        self._clients = _clients(spec, kafka) if options.without(arguments, *OF_CLIENTS) == arguments else [{}]

    def generate(self, seed: int, number: int, exhausted: Collection[str]) -> Case:
        """Trial 0 has every situation. Those that have shown a finding are `exhausted`, and run less often."""
        chance, theme = random.Random(seed), self._themes[number % len(self._themes)]
        wants_controller = not number or theme == composed.WIPE or chance.random() < DEDICATED_CONTROLLER_SHARE
        controller = ["--metadata-nodes", "1"] if self._may_add_controller and wants_controller else []
        absent_max = 2 if controller or self._has_metadata_nodes else 1  # the quorum must remain available
        names = _situations(chance, theme, exhausted) if number else ["all"]
        are_defaults_needed = not catalog.select(names).keys().isdisjoint(catalog.AREAS["probes"])
        variable = () if are_defaults_needed else self._settings
        varied = {key: chance.choice(SETTINGS[key]) for key in variable if chance.random() < CHANGED_SETTING_SHARE}
        document = {
            "cluster": {"config": varied | ({theme: "true"} if theme == TIERED_STORAGE else {})},
            "workload": WORKLOAD | (chance.choice(self._clients) if number else {}),
            "situations": names,
            "rounds": _simulated(chance) if theme == SIMULATED else [self._round(chance, theme, absent_max) for _ in range(ROUNDS)],
            **({"loss": "any"} if theme == composed.WIPE else {}),
        }
        return Case([*self._arguments, *controller], document).lasting(self._time_s)

    def _round(self, chance: random.Random, theme: str, absent_max: int) -> str:
        if theme == composed.WIPE:
            return compose_disk_loss(chance, self._brokers)
        if theme in WITHOUT_EPISODES:
            verbs = OF_FETCHES if theme == LATE_FETCHES else [verb for verb in self._faults if verb != "hold-markers"]
            return compose(chance, self._brokers, {verb: self._faults[verb] for verb in verbs}, absent_max, has_episodes=False)
        if self._brokers > 2 and chance.random() < COMPOSED_SHARE:
            return (f"{theme}, " if theme in composed.VERBS else "") + compose(chance, self._brokers, self._faults, absent_max)
        return chance.choice(self._named)


def _simulated(chance: random.Random) -> list[str]:
    found = sorted(set(json.loads(CORPUS.read_text()).values()))
    return chance.sample(found, len(found))


def _themes(kafka: KafkaBroker, may_wipe: bool) -> list[str]:
    """Returns the steps and settings that need a cluster of their own. Trials take turns, so that a short hunt has them all."""
    release, is_kraft = kafka.oldest.release, kafka.mode == KRAFT
    is_possible = {
        composed.WIPE: may_wipe,
        TIERED_STORAGE: is_kraft and release.since(tiered_storage.SINCE) and _may_add_jars(kafka.spec),
        composed.RAISE_FEATURE: release.since("4.0"),
        composed.MOVE_LOGS: release.since("3.8" if is_kraft else "2.0"),
    }
    return [theme for theme in is_possible if is_possible[theme]]


def _may_add_jars(spec: Spec) -> bool:
    """A user who gives a distribution may have no network."""
    return "kafka_home" not in spec.target_options and spec.security == "plaintext" and bool(shutil.which("mvn"))


def _clients(spec: Spec, kafka: KafkaBroker | None) -> list[Row]:
    has_java = kafka and kafka.oldest.release.since("2.1") and _may_add_jars(spec) and shutil.which("javac")
    return [{}, *({"client": "java", "client_version": version} for version in JAVA_CLIENTS if has_java)]


def _situations(chance: random.Random, theme: str, exhausted: Collection[str]) -> list[str]:
    areas = [area for area in catalog.AREAS if area not in (REPLICATION, "features") and not (theme and area == "probes")]
    favored = AREAS_OF_LOGS if theme == TIERED_STORAGE else FAVORED_AREAS
    if theme in WITHOUT_EPISODES:
        return [REPLICATION]
    areas = [area for area in areas if chance.random() < (FAVORED_AREA_SHARE if area in favored else OTHER_AREA_SHARE)]
    names = [name for area in areas for name in catalog.AREAS[area] if name not in exhausted or chance.random() < EXHAUSTED_SHARE]
    return names or [REPLICATION]


def compose_disk_loss(chance: random.Random, brokers: int) -> str:
    """Brokers leave the ISRs and some begin to rejoin. One then restarts without its data, while messages are late."""
    victim, *others = nodes = chance.sample(range(1, brokers + 1), brokers)
    fences = [Step("fence", (node,)) for node in chance.choice(([victim], others[:2], chance.sample(nodes, 2)))]
    active = [*(Step("hold-isr-changes", (node,)) for node in nodes if chance.random() < HELD_ISR_SHARE), *fences]
    ended = [step for step in fences if step.nodes == (victim,) or chance.random() < EARLY_RETURN_SHARE]
    late = [Step("hold-records", (node, victim)) for node in others if chance.random() < HELD_RECORDS_SHARE]
    wipe = Step(composed.WIPE, (victim,))
    steps = [*active, *(step._replace(ends=True) for step in ended), Step("idle"), *late, wipe, wipe._replace(ends=True), Step("idle")]
    active = [step for step in active if step not in ended]
    steps += [*(step._replace(ends=True) for step in chance.sample(active, len(active))), Step("elect", (victim,))]
    return ", ".join(map(str, steps))


def compose(chance: random.Random, brokers: int, weights: Mapping[str, float], absent_max: int, has_episodes: bool = True) -> str:
    """Faults around one leader make the replicas differ. Leadership moves away and often back. Further faults then delay the
    replicas' reconciliation while the first ones end, and another election follows.
    """
    leader, *others = chance.sample(range(1, brokers + 1), brokers)
    moves_coordinators, active = has_episodes and chance.random() < COORDINATOR_SHARE, list[Step]()
    steps = [Step("shuffle")] if chance.random() < SHUFFLE_SHARE else []

    def elect(node: int = 0) -> None:
        steps.append(Step("elect", (node,)) if node else Step("elect-others"))
        coordinator = node or chance.choice(others)  # chosen in any case, so that the seeds of stored hunts keep their rounds
        if moves_coordinators:
            steps.append(Step("elect-coordinator", (coordinator,)))

    def begin(verbs: list[str]) -> Step | None:
        [verb] = chance.choices(verbs, [weights[one] for one in verbs])
        at_leader_share = BROKER_FAULT_AT_LEADER_SHARE if verb in composed.OF_BROKERS else AT_LEADER_SHARE
        node = leader if chance.random() < at_leader_share else chance.choice(others)
        peer = chance.choice([other for other in (leader, *others) if other != node])
        step = Step(verb, (peer, node) if verb == "hold-fetches" else (node, peer)[: composed.ARITY[verb]])
        absent = [one.nodes for one in active if one.verb in WITHOUT_METADATA]
        if step in active or (verb in WITHOUT_METADATA and (len(absent) == absent_max or step.nodes in absent)):
            return None
        steps.append(step)
        active.append(step)
        return step

    if has_one_leader := moves_coordinators or chance.random() < ONE_LEADER_SHARE:
        elect(leader)
    early = [step for _ in range(chance.randint(2, 4)) if (step := begin([one for one in weights if one != "hold-fetches"]))]
    for reverse in [one._replace(nodes=one.nodes[::-1]) for one in early]:  # a link often fails in both directions
        if reverse not in active and chance.random() < BOTH_DIRECTIONS_SHARE:
            for found in (steps, active, early):
                found.append(reverse)
    if "hold-fetches" in weights and chance.random() < EARLY_HELD_FETCH_SHARE:
        begin(["hold-fetches"])
    elect()
    for _ in range(chance.randint(1, 2)):
        begin([one for one in weights if one != "hold-metadata"])
    if (returns := chance.random() < RETURN_SHARE) and has_one_leader:
        elect(leader)
    elif returns:
        steps.append(Step("elect-back"))
    for step in chance.sample(early, len(early)):
        active.remove(step)
        steps.append(step._replace(ends=True))
    steps.append(Step("idle"))
    elect()
    return ", ".join(map(str, steps))
