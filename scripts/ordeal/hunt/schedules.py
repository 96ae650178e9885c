"""Generates the trials of a hunt. Each uses a random part of the situations, steps and settings, so that none always masks another."""

import contextlib
import copy
import random
from collections.abc import Collection, Mapping
from pathlib import Path

from ordeal import targets
from ordeal.config.spec import Spec
from ordeal.hunt.case import Case
from ordeal.situations import catalog, composed, faults, rounds
from ordeal.situations.composed import Step
from ordeal.targets.kafka import KafkaBroker
from ordeal.targets.kafka.kafka_releases import KRAFT
from ordeal.terminal import Terminal
from ordeal.trial.situation_phases import supported_faults

TIME_S, ROUNDS, COMPOSED_SHARE = 180, 60, 0.75
WORKLOAD = {"name": "log", "rate": 50, "producers": 2, "consumers": 1}  # it leaves the CPUs to the situations
FAVORED_AREAS = ("transactions", "offsets", "membership", "share-groups")
FAULT_WEIGHTS = {
    "hold-records": 5,
    "hold-fetches": 8,
    "hold-metadata": 5,
    "hold-markers": 1,
    "hold-isr-changes": 1,
    "fence": 1,
    "kill": 0.3,
}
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


class Schedules:
    def __init__(self, spec: Spec, arguments: list[str], time_s: float, directory: Path, terminal: Terminal):
        self._arguments, self._time_s, self._brokers = arguments, time_s, spec.nodes
        with contextlib.closing(targets.find(spec.target)(copy.deepcopy(spec))) as target:
            target.make_ready(terminal)
            verbs = supported_faults(target, directory)
        self._named = sorted(map(catalog.name_of, rounds.available(spec.nodes, verbs)))
        self._faults = {verb: weight for verb, weight in FAULT_WEIGHTS.items() if faults.MESSAGE in verbs or verb in composed.OF_BROKERS}
        kafka = target if isinstance(target, KafkaBroker) else None
        known = kafka.oldest.names() if kafka else SETTINGS if spec.target == targets.DEFAULT else ()
        self._settings = [key for key in SETTINGS if key in known and key not in spec.settings]
        self._may_add_controller = bool(kafka and kafka.mode == KRAFT and "metadata_nodes" not in spec.target_options)
        self._has_metadata_nodes = bool(target.metadata_nodes())
        self._may_move_logs = bool(kafka and kafka.oldest.release.since("3.8" if kafka.mode == KRAFT else "2.0"))

    def generate(self, seed: int, is_first: bool, exhausted: Collection[str]) -> Case:
        """The first trial has every situation. Those that have shown a finding are `exhausted`, and run less often."""
        chance = random.Random(seed)
        areas = [area for area in catalog.AREAS if is_first or chance.random() < (0.5 if area in FAVORED_AREAS else 0.25)]
        names = [name for area in areas if area != "replication" for name in catalog.AREAS[area]]
        names = ["all"] if is_first else [name for name in names if name not in exhausted or chance.random() < 0.2]
        are_defaults_needed = "probes" in areas
        varied = {key: chance.choice(SETTINGS[key]) for key in self._settings if not are_defaults_needed and chance.random() < 0.3}
        controller = ["--metadata-nodes", "1"] * (self._may_add_controller and (is_first or chance.random() < 0.7))
        absent_max = 2 if controller or self._has_metadata_nodes else 1  # the quorum must remain available
        first_step = f"{composed.MOVE_LOGS}, " * (self._may_move_logs and not is_first and chance.random() < 0.3)
        schedule = [
            first_step + compose(chance, self._brokers, self._faults, absent_max)
            if self._brokers > 2 and chance.random() < COMPOSED_SHARE
            else chance.choice(self._named)
            for _ in range(ROUNDS)
        ]
        document = {"cluster": {"config": varied}, "workload": WORKLOAD, "situations": names or ["replication"], "rounds": schedule}
        return Case([*self._arguments, *controller], document).lasting(self._time_s)


def compose(chance: random.Random, brokers: int, weights: Mapping[str, float], absent_max: int) -> str:
    """Faults around one leader make the replicas differ. Leadership moves away and often back. Further faults then delay the
    replicas' reconciliation while the first ones end, and another election follows.
    """
    leader, *others = chance.sample(range(1, brokers + 1), brokers)
    moves_coordinators, active = chance.random() < 0.25, list[Step]()
    steps = [Step("shuffle")] * (chance.random() < 0.25)

    def elect(node: int = 0) -> None:
        steps.append(Step("elect", (node,)) if node else Step("elect-others"))
        steps.extend([Step("elect-coordinator", (node or chance.choice(others),))] * moves_coordinators)

    def begin(verbs: list[str]) -> Step | None:
        [verb] = chance.choices(verbs, [weights[one] for one in verbs])
        node = leader if chance.random() < (0.4 if verb in composed.OF_BROKERS else 0.75) else chance.choice(others)
        peer = chance.choice([other for other in (leader, *others) if other != node])
        step = Step(verb, (peer, node) if verb == "hold-fetches" else (node, peer)[: composed.ARITY[verb]])
        absent = [one.nodes for one in active if one.verb in WITHOUT_METADATA]
        if step in active or (verb in WITHOUT_METADATA and (len(absent) == absent_max or step.nodes in absent)):
            return None
        steps.append(step)
        active.append(step)
        return step

    elect(leader)
    early = [step for _ in range(chance.randint(2, 4)) if (step := begin([one for one in weights if one != "hold-fetches"]))]
    elect()
    for _ in range(chance.randint(1, 2)):
        begin([one for one in weights if one != "hold-metadata"])
    if chance.random() < 0.7:
        elect(leader)
    for step in chance.sample(early, len(early)):
        active.remove(step)
        steps.append(step._replace(ends=True))
    steps.append(Step("idle"))
    elect()
    return ", ".join(map(str, steps))
