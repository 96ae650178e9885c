"""Explains why a run could not have shown a property violated, so that the property is reported as not checked.

A `no_*` function returns the reason why there is nothing to check, which leaves the guarantee intact.
A `doubts_*` function returns the reasons why a violation could have gone unnoticed, which make the guarantee unknown.
"""

from ordeal.app.checking import checks
from ordeal.app.declared.aggregates import WHOLE_VALUE, described
from ordeal.app.declared.declaration import FEED, SINK
from ordeal.app.logs import VISIBLE
from ordeal.app.recorded import values
from ordeal.app.recorded.evidence import Evidence
from ordeal.terminal import count, seconds

NAMES_MAX = 6


def no_topic(evidence: Evidence) -> str:
    return "the application has no output topic" if evidence.destinations == [SINK] else ""


def no_sink(evidence: Evidence) -> str:
    return "" if SINK in evidence.destinations else "the application has no sink"


def no_aborted_inputs(evidence: Evidence) -> str:
    if any(one.places[0].topic == FEED for one in evidence.inputs[:1]):
        return "the inputs do not come from a topic"
    disabled = not evidence.aborted and all(one.state != "aborted" for one in evidence.inputs)
    return "aborted inputs are disabled (app.aborted, or a baseline)" if disabled else ""


def no_order(evidence: Evidence) -> str:
    if no_topic(evidence) or checks.order_shows(evidence, by_writer=False):
        return no_topic(evidence)
    if evidence.by_content:
        return "the outputs name no input"
    if checks.spread_keys(evidence):
        return "the outputs of one key are spread over partitions, which have no common order"
    return "no two inputs with the same key have separate outputs with one key"


def notes_on_order(evidence: Evidence) -> list[str]:
    """The order of some key must have been checked."""
    spread = checks.spread_keys(evidence)
    return [f"the order of {count(spread, 'key')} was not checked, because their outputs are spread over partitions"] if spread else []


def no_offsets(evidence: Evidence) -> str:
    return "the application does not resume from Kafka's offsets" if evidence.checkpoints else ""


def doubts_of_state(evidence: Evidence) -> list[str]:
    return [
        f"the {state.how} in {described(state.field)} could not be checked up to the last input of any key"
        if state.field
        else f"no output in {evidence.destinations[state.destination]} could be compared with the baseline"
        for state in evidence.states
        if not state.checked
    ]


def undirected_state(evidence: Evidence) -> list[str]:
    wrong = sum(not one.excess for state in evidence.states for one in state.wrong)
    return [f"{wrong:,} values differ from their reference, and may either omit or repeat inputs"] if wrong else []


def no_values(evidence: Evidence) -> str:
    is_compared = any(field.checked and field.how in values.BASES for field in evidence.values)
    return "" if is_compared else "the warm-up showed no field that follows from the key or the amount of its input"


def doubts_of_values(evidence: Evidence) -> list[str]:
    return [
        f"{described(field.field)} differs from the warm-up in {count(len(wrong), 'output')}, first with {wrong[0].found} instead of "
        f"{wrong[0].expected} (if it may change, add --app-ignore {field.field})"
        for field in evidence.values
        if (wrong := [one for one in field.wrong if not values.is_contradiction(field, one)])
    ]


def note_on_values(evidence: Evidence) -> str:
    compared = [field.field for field in evidence.values if field.checked and field.how in values.BASES]
    others = [field.field for field in evidence.values if field.field not in compared]
    if not compared:
        return f"the values of the outputs were not compared: {no_values(evidence)}"
    return f"the values of {_listed(compared)} were compared with the warm-up" + (f", but not those of {_listed(others)}" if others else "")


def _listed(names: list[str]) -> str:
    names = list(dict.fromkeys("the whole output" if name == WHOLE_VALUE else name for name in names))
    return ", ".join(names[:NAMES_MAX]) + (f" and {len(names) - NAMES_MAX} more" if len(names) > NAMES_MAX else "")


def no_plain_commits(evidence: Evidence) -> str:
    if evidence.checkpoints:
        return no_offsets(evidence)
    if no_topic(evidence) or next(checks.commits_and_first_outputs(evidence), None):
        return no_topic(evidence)
    if all(commit.producer >= 0 for commit in evidence.commits):
        return "no offset was committed outside of a transaction"
    return "no input has both an offset commit outside of a transaction and an output with an append time"


def _doubts_of_filter(evidence: Evidence, are_committed: bool) -> list[str]:
    numbers = {number for _, number in evidence.perhaps_filtered}
    found = [one.id for one in evidence.visible_inputs if one.id in numbers and evidence.passed(one) == are_committed]
    why = "have been filtered, because the warm-up had no input with the same amount"
    return [f"{count(len(found), 'input')} without an output may {why}; the first is {first} (--app-expect)" for first in found[:1]]


def doubts_of_loss(evidence: Evidence) -> list[str]:
    doubts = _doubts_of_filter(evidence, are_committed=True)
    if undecided := sum(not certain for _, _, certain in checks.missing_outputs(evidence)):
        doubts.append(f"{undecided:,} missing outputs may be delayed, unmatched or in an open transaction, or precede the first commit")
    if evidence.checkpoints and not any(map(evidence.passed, evidence.visible_inputs)):
        return ["no input that was written after the faults has an output, so the application may not have caught up"]
    done = [one for one in evidence.visible_inputs if evidence.passed(one) and not evidence.before_first_commit(one)]
    for to, name in enumerate(evidence.destinations):
        if evidence.visible_inputs and all(one.expected[to][0] == 0 for one in evidence.visible_inputs):
            doubts.append(f"it is not known which inputs must have an output in {name}, so a loss cannot be detected (--app-expect)")
        elif all(one.expected[to][0] == 0 for one in done):
            doubts.append(f"after its first commit, the group consumed no input that must have an output in {name}")
    return doubts


def doubts_of_duplicates(evidence: Evidence, in_sink: bool) -> list[str]:
    doubts = doubts_of_naming(evidence)
    for to, name in enumerate(evidence.destinations):
        if (name == SINK) != in_sink:
            continue
        if evidence.visible_inputs and all(one.expected[to][1] is None for one in evidence.visible_inputs):
            doubts.append(f"an input may have any number of outputs in {name}, so duplicates cannot be detected (--app-expect)")
        elif name in evidence.repeating:
            doubts.append(f"even without faults each input has several outputs in {name} that look like duplicates (--app-expect)")
        elif not any(one.expected[to][1] and evidence.count(one, to) for one in evidence.visible_inputs):
            doubts.append(f"no input with a limited number of outputs has an output in {name}")
    pending = sum(output.outcome == "open" and output.transaction >= 0 for output in evidence.outputs)
    if pending and not in_sink:
        doubts.append(f"{pending:,} outputs belong to a committed transaction that has no marker in their partition yet")
    return doubts


def doubts_of_aborted(evidence: Evidence) -> list[str]:
    if not checks.aborted_and_passed(evidence):
        return ["the group reached no aborted input that would have had an output, so dirty reads cannot be detected"]
    return doubts_of_naming(evidence) + copied_markers(evidence)


def copied_markers(evidence: Evidence) -> list[str]:
    """The marker of an aborted input is a dirty read like the input itself, which only exactly-once forbids."""
    text = f"its client delivers transaction markers as records, and {evidence.copied_markers:,} were copied to the outputs"
    hint = " (if its inputs never have transactions, add --app-set aborted=false)" if evidence.aborted else ""
    return [text + hint] if evidence.copied_markers else []


def doubts_of_order(evidence: Evidence, by_writer: bool) -> list[str]:
    if by_writer and not checks.order_shows(evidence, by_writer=True) and next(checks.reordered(evidence, by_writer=False), None):
        return ["outputs are out of order, and without enable.idempotence the logs do not show whether one instance wrote them"]
    return []


def doubts_of_recovery(evidence: Evidence) -> list[str]:
    if evidence.recovery == "undecided":
        return evidence.doubts[:1] or ["it is not known whether the application would have recovered"]
    if not any(least for one in evidence.visible_inputs for least, _ in one.expected) and not all(
        map(evidence.passed, evidence.visible_inputs)
    ):
        return ["the group did not commit all inputs, and it is not known which of them must have an output (--app-expect)"]
    return _doubts_of_filter(evidence, are_committed=False)


def doubts_of_calm(evidence: Evidence) -> list[str]:
    calm = evidence.calm
    if not calm or calm.is_complete or calm.is_diverting or calm.relapses or evidence.recovery != "recovered":
        return []
    return [f"it had no calm period within {seconds(calm.waited_s)} after the faults (raise app.recovery_timeout_s, or lower --rate)"]


def doubts_of_diversion(evidence: Evidence) -> list[str]:
    if not (evidence.calm and evidence.calm.is_diverting) and (first := next(checks.calm_diversions(evidence), None)):
        return [f"after the faults, more inputs went to {first.outputs[0].place.topic} than in the warm-up, which may be temporary"]
    return []


def has_dead_letters(evidence: Evidence) -> bool:
    return bool(evidence.calm or evidence.diversion) and any(map(evidence.is_dead_letter, evidence.outputs))


def doubts_of_naming(evidence: Evidence) -> list[str]:
    known = {one.id for one in evidence.inputs}
    unmatched = [o for o in evidence.outputs if o.outcome in VISIBLE and (o.ids is None or not known.issuperset(o.ids))]
    return (
        [f"{len(unmatched):,} outputs contain no known input id; the first is at {unmatched[0].place} (--app-match)"] if unmatched else []
    )


def doubts_of_matching(evidence: Evidence) -> list[str]:
    """Reports outputs that contradict the declaration. They make every guarantee unknown."""
    doubts = doubts_of_naming(evidence) + ([] if any(one.state == "aborted" for one in evidence.inputs) else copied_markers(evidence))
    unwanted = [
        one for one in evidence.visible_inputs for to, (_, most) in enumerate(one.expected) if most == 0 and evidence.count(one, to)
    ]
    if unwanted:
        doubts.append(f"{len(unwanted):,} inputs have an output although none is expected; the first is {unwanted[0].id} (--app-expect)")
    return doubts
