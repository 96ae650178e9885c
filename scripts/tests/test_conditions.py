"""Brokers are asked to tell their state only for plans that wait for conditions."""

import pytest
import yaml

from ordeal.scenarios import has_conditions


@pytest.mark.parametrize(
    ("text", "has"),
    [
        ("steps: [{when: 1s}, {when: {condition: whole()}}]", True),
        ("random: {choose: [{do: proc.kill}, {steps: [{until: {condition: whole()}}]}]}", True),
        ("{steps: [{when: {event: condition}}], workload: {when: {condition: 1}}}", False),
        ("{steps: &itself [*itself, 3], random: [choose]}", False),
    ],
)
def test_conditions_are_found_where_they_can_stand(text, has):
    assert has_conditions(yaml.safe_load(text)) == has
