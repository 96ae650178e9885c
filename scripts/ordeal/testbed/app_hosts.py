"""The names of the hosts that run an application's instances and services."""

import re

FIRST_INSTANCE = 100  # instance 1 is on host c101
FIRST_SERVICE = 200  # the first service is on host c201


def host_of(instance: int) -> str:
    return f"c{FIRST_INSTANCE + instance}"


def instance_on(host: str) -> int:
    """Returns the number of the instance on a host, or 0 if the host has none."""
    number = int(host[1:]) if host.startswith("c") and host[1:].isdecimal() else 0
    return number - FIRST_INSTANCE if FIRST_INSTANCE < number <= FIRST_SERVICE else 0


def with_instance_names(text: str) -> str:
    """Replaces host names such as c101 with the instance or service on that host."""

    def name(found: re.Match[str]) -> str:
        return f"instance {instance_on(found[0])}" if instance_on(found[0]) else f"service {int(found[0][1:]) - FIRST_SERVICE}"

    return re.sub(r"\bc[12]\d\d\b", name, text)
