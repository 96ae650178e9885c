"""Follows the inputs through an application's intermediate topics, to find the stage at which an anomaly arose."""

import itertools
from collections import defaultdict
from collections.abc import Collection, Mapping

from ordeal.app.declared import matching
from ordeal.app.logs import OURS, VISIBLE, Logs
from ordeal.app.recorded.evidence import Committed, Evidence, Place, StageAnomaly

Visit = tuple[int, Place]  # the time and the place of a record


def intermediate_topics(logs: Logs, declared: Collection[str]) -> list[str]:
    return sorted(topic for topic in {commit.of[0] for commit in logs.commits} - {"t", *declared} if not OURS.match(topic))


def describe(evidence: Evidence, logs: Logs, instances_by_host: Mapping[str, int]) -> None:
    """It needs a chain: one group reads each topic, and the records of each name their inputs."""
    if not evidence.stages or len(evidence.destinations) > 1:
        return
    visits = _visits(evidence, logs)
    commits = [one for one in logs.commits if one.batch.outcome in VISIBLE]
    readers = {(one.of[0], one.group) for one in commits}
    if not (chain := _chain(evidence, visits)) or len(group_of := dict(readers)) < len(readers):
        return
    rows = [Committed(Place(*c.of, c.offset), c.batch.time_ms, c.batch.producer, instances_by_host.get(c.owner, 0)) for c in commits]
    evidence.chain, offsets = chain, Evidence([], [], [], rows)
    for one in evidence.visible_inputs:
        outputs = [(output.time_ms, output.place) for output in evidence.visible_outputs.get((0, one.id), ())]
        path = [[(one.time_ms, one.places[0])], *(visits[topic].get(one.id, []) for topic in chain), outputs]
        for read, written in itertools.pairwise(path):
            if read and (commit := offsets.first_beyond(read[0][1])):
                is_ahead = written and commit.producer < 0 and commit.time_ms < min(written)[0] and evidence.comparable(min(written)[0])
                found = {"lost": not written and evidence.lacking(one), "duplicated": len(written) > len(read), "ahead": is_ahead}
                evidence.stage_anomalies += [
                    StageAnomaly(one.id, kind, group_of[commit.place.topic], commit) for kind in found if found[kind]
                ]


def _visits(evidence: Evidence, logs: Logs) -> dict[str, dict[int, list[Visit]]]:
    declared = {*evidence.destinations, *(place.topic for one in evidence.inputs for place in one.places)}
    found: dict[str, dict[int, list[Visit]]] = {topic: defaultdict(list) for topic in intermediate_topics(logs, declared)}
    for topic, by_id in found.items():
        for record in logs.records[topic]:
            for number in matching.anywhere(record) or () if record.batch.outcome in VISIBLE else ():
                by_id[number].append((record.batch.time_ms, Place(topic, record.batch.partition, record.offset)))
    return found


def _chain(evidence: Evidence, visits: Mapping[str, Mapping[int, list[Visit]]]) -> list[str]:
    """Returns the topics in the order in which every input with an output has passed them, if there is such an order."""
    orders = set()
    for one in evidence.visible_inputs:
        if evidence.count(one, 0):
            by_time = {min(by_id[one.id])[0]: topic for topic, by_id in visits.items() if one.id in by_id}
            if any(one.id not in by_id for by_id in visits.values()):
                return []
            if len(by_time) == len(visits):
                orders.add(tuple(topic for _, topic in sorted(by_time.items())))
    return list(orders.pop()) if len(orders) == 1 else []
