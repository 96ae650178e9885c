"""The lowest retention limits of a trial. The checker allows a log to lose its beginning only within them."""

from typing import Any

from ordeal.config.spec import Spec


def limits(spec: Spec, topics: list[dict[str, Any]]) -> dict[str, int]:
    """Returns nothing unless every topic has reported its limits. A clock that jumps makes records seem older."""
    if not topics or not all("retention.ms" in topic and "retention.bytes" in topic for topic in topics):
        return {}
    configs = [*topics, *spec.topic_changes, *spec.script.get("retention", ())]
    ms, size = (_lowest(configs, key) for key in ("retention.ms", "retention.bytes"))
    return {"lowest.retention.ms": ms if ms < 0 else max(0, ms - round(1000 * spec.clock_shift_s)), "lowest.retention.bytes": size}


def _lowest(configs: list[dict[str, Any]], key: str) -> int:
    return min((int(config[key]) for config in configs if str(config.get(key)).isdecimal()), default=-1)
