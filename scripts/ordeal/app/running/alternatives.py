"""Finds the undeclared topics, such as dead-letter topics, to which an application sends inputs instead of an output."""

from ordeal.app.declared import matching
from ordeal.app.logs import VISIBLE, Logs
from ordeal.app.running.collector import Collector
from ordeal.app.running.warmup import IN_FLIGHT_MS
from ordeal.terminal import count

OVERLAP_MAX = 0.25  # between a topic's inputs and those with the usual output; for a changelog or an audit log it is nearly 1
UNDISTURBED_MIN = 20  # inputs of the warm-up, which a topic would have if it had a share of the usual traffic


def infer(collector: Collector, logs: Logs, filtered: set[str], faults_from_ms: int) -> list[str]:
    """Adds them to the declaration, and returns descriptions. `filtered` has the destinations that seem to be behind a filter."""
    app, proposed = collector.app, []
    if app.oracle or not logs.other_topics(app.topics):
        return []  # collecting the evidence is slow, and runs the sink's command
    evidence = collector.collect(logs, collector.records(logs))
    evidence.faults_from_ms = faults_from_ms - IN_FLIGHT_MS  # the first fault can split a batch
    visible = {one.id: one for one in evidence.visible_inputs}
    for topic in evidence.other_topics:
        found = {n for record in logs.records[topic] if record.batch.outcome in VISIBLE for n in matching.anywhere(record) or ()}
        for number, to in enumerate(app.outputs):
            if number in evidence.totals:
                continue
            without = {one.id for one in visible.values() if not evidence.count(one, number)}
            missing = {n for n in found & without if number in evidence.lacking(visible[n])}
            early = {n for n in without if visible[n].time_ms < faults_from_ms and not evidence.before_first_commit(visible[n])}
            explains_filter = to.topic in filtered and early and early <= found
            missing |= found & without & set(evidence.poisoned)
            usual = visible.keys() - without
            undisturbed = {n for n in usual if evidence.is_processed_in_warmup(visible[n], number)}
            is_only_for_errors = len(undisturbed) >= UNDISTURBED_MIN and found.isdisjoint(undisturbed)  # it may get whole batches
            if (missing or explains_filter) and (is_only_for_errors or len(found & usual) <= OVERLAP_MAX * min(len(found), len(usual))):
                to.alternatives = [*to.alternatives, topic]
                to.expect = "1" if explains_filter else to.expect
                proposed.append(
                    f"{count(len(found & without), 'input')} went to {topic} instead of {to.topic}, which counts as their output"
                )
    return proposed
