"""Chooses between network namespaces and loopback, and reserves a trial's addresses on loopback."""

import argparse
import contextlib
import errno
import random
import socket
import tempfile
from pathlib import Path

from ordeal import paths, targets
from ordeal.app.running import shared_network
from ordeal.config import addresses
from ordeal.config.addresses import LOOPBACK, NAMESPACES, Addresses
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.testbed import nemesis

TARGETS = (targets.DEFAULT, "kafka", "command")
FIRST_PORT, SLOTS = 11_000, 200  # with the proxy's, these ports stay below the ephemeral ones
AS_STORED = "that of the trial, if it is permitted"
NOTICE = "no namespaces: the trial runs on loopback, without the faults of disks and packets"


def add_options(group: argparse._ActionsContainer, default: str = "namespaces if they are permitted") -> None:
    group.add_argument(
        "--testbed",
        choices=(NAMESPACES, LOOPBACK),
        help="run each host in a network namespace, or all on loopback behind a proxy, which needs no privileges but cannot inject "
        f"faults of disks and packets (default: {default})",
    )


def choose(spec: Spec, requested: str | None) -> None:
    if requested == LOOPBACK and spec.target not in TARGETS:
        raise usage(f"--testbed {LOOPBACK} is not supported with --target {spec.target}", "use --target ordeal, kafka or command")
    spec.testbed = requested or (LOOPBACK if spec.target in TARGETS and not nemesis.has_namespaces() else NAMESPACES)


def for_repetition(stored: object, requested: str | None) -> str | None:
    """A trial on loopback is repeated there. One in namespaces falls back to loopback where they are denied."""
    return requested or (LOOPBACK if stored == LOOPBACK else None)


def problem_of_loopback() -> str:
    """Sets up the network of a trial on loopback. Returns why that fails, or an empty string."""
    with contextlib.ExitStack() as resources:
        try:
            found, log = free_addresses(resources), Path(resources.enter_context(tempfile.TemporaryDirectory()), "nemesis.log")
            injector = resources.enter_context(contextlib.closing(nemesis.Nemesis(paths.binary("ordeal-nemesis"), log, on_loopback=True)))
            injector.call("setup", network=LOOPBACK, first_port=found.first_port, nodes=[{"id": "n1", "ip": found.node(1)}])
            probed = injector.call("matrix")
        except (OrdealError, nemesis.Refused) as error:
            return str(error)
    return "" if probed["as_expected"] else str(probed["evidence"])


def setup_fields(spec: Spec) -> dict[str, object]:
    return {"first_port": spec.first_port, "secured": spec.security != "plaintext"} if spec.testbed == LOOPBACK else {}


def reserve(spec: Spec, reservations: contextlib.ExitStack) -> None:
    """Gives a trial on loopback addresses that no other program or trial has, until `reservations` is closed."""
    found = free_addresses(reservations) if spec.testbed == LOOPBACK else Addresses()  # a stored trial may have any
    spec.subnet, spec.first_port = found.subnet, found.first_port


def free_addresses(reservations: contextlib.ExitStack) -> Addresses:
    for slot in random.SystemRandom().sample(range(SLOTS), SLOTS):
        first_port, lock = FIRST_PORT + slot * addresses.PORTS, socket.socket(socket.AF_UNIX)
        reservations.callback(lock.close)
        try:
            lock.bind(f"\0ordeal-loopback-{slot}")  # the kernel frees this name when the process ends
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            continue
        ports = [*range(first_port, first_port + addresses.PORTS), *(first_port + addresses.PROXY_OFFSET + n for n in range(3))]
        if not any(map(shared_network.is_in_use, ports)):
            return Addresses(f"127.79.{slot}", first_port)
    raise OrdealError(f"no range of {addresses.PORTS} ports is free from {FIRST_PORT} on", "run fewer trials at once")
