"""Brokers must report their state only for plans that wait for conditions."""

import pytest

from ordeal.config import plans
from ordeal.config.scenarios import has_conditions


@pytest.mark.parametrize(
    ("text", "has"),
    [
        ("steps: [{when: 1s, do: clients.pause}, {when: {condition: whole()}, do: clients.pause}]", True),
        ("random: {choose: [{do: clients.pause}, {steps: [{id: a, do: clients.pause, until: {condition: whole()}}]}]}", True),
        ("{steps: [{when: {event: condition}, do: clients.pause}], workload: {when: {condition: 1}}}", False),
    ],
)
def test_conditions_are_found_wherever_they_are_allowed(text, has):
    assert has_conditions(plans.parse(text.encode(), "plan.yaml").fields) == has
