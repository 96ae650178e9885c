"""Declares each workload and cluster setting of a trial once: its default, its key in a plan, and its range.

A value is taken from the first of these that sets it: the command line, the plan, the workload's `defaults` (workloads/NAME/trial.toml),
the target's `defaults`, and this table.
"""

from typing import NamedTuple

MAX_NODES = 7


class Setting(NamedTuple):
    default: int | str | bool
    sections: tuple[str, ...] = ("workload",)  # the sections of a plan that may set it
    limits: tuple[int, int] | None = None  # inclusive; a setting without them is a name, or is limited by other settings
    key: str = ""  # in those sections, if it differs from the setting's name


SETTINGS = {
    "time": Setting("60s", sections=()),
    "plan": Setting("mixed", sections=()),
    "nodes": Setting(3, ("cluster",), (1, MAX_NODES)),
    "rf": Setting(3, ("workload", "cluster")),
    "min_isr": Setting(2, ("cluster",)),
    "durability": Setting("fsync", ("cluster",)),
    "workload": Setting("full", key="name"),
    "partitions": Setting(6, limits=(1, 1000)),
    "producers": Setting(4, limits=(1, 100)),
    "consumers": Setting(4, limits=(0, 100)),
    "clients": Setting(2, limits=(1, 20)),
    "rate": Setting(6000, limits=(0, 10_000_000)),
    "workers": Setting(0, limits=(1, 100)),  # 0 selects the workload's default
    "value_size": Setting(100),
    "acks": Setting("all"),
    "idempotence": Setting(True),
    "compression": Setting("none"),
    "client": Setting("librdkafka"),
    "client_version": Setting(""),
    "order": Setting(""),
    "max_unavailable": Setting(""),
}
DEFAULTS = {name: setting.default for name, setting in SETTINGS.items()}
# Next to a user's application, a light workload shows whether the cluster upholds its own guarantees.
WORKLOAD_WITH_APP = {
    "name": "log",
    "rate": 30,
    "producers": 1,
    "consumers": 1,
    "clients": 1,
    "linger_ms": 0,
}  # librdkafka spins as it lingers


def plan_keys(section: str) -> dict[str, str]:
    """Maps each key of a plan's section to the name of the setting that it sets."""
    return {setting.key or name: name for name, setting in SETTINGS.items() if section in setting.sections}


def range_rule(name: str, value: int, zero_allowed: bool = False) -> tuple[str, bool, str]:
    """Returns the setting's name, whether the value is within its limits, and the error message to show if it is not."""
    limits = SETTINGS[name].limits
    assert limits
    low, high = limits
    return name, low <= value <= high or (zero_allowed and value == 0), f"--{name} must be {low} to {high:,}"
