"""Chooses ports for servers that start later, and that may restart."""

import contextlib
import errno
import itertools
import random
import socket
from collections import deque

from ordeal.errors import OrdealError

PORTS = range(20000, 30000)  # below the ephemeral ports, which the kernel may give to any socket while the server is down
CLAIMS_MAX = 256  # each needs a file descriptor; the servers of older ones have long started
_claims: deque[socket.socket] = deque()


def free_ports(count: int) -> list[int]:
    """Returns ascending TCP ports that are unused on every IPv4 address. No call returns the last CLAIMS_MAX of a living process again."""
    found = sorted(itertools.islice(filter(_claim, random.SystemRandom().sample(PORTS, len(PORTS))), count))
    if len(found) < count:
        raise OrdealError(f"no port from {PORTS.start} to {PORTS[-1]} is free")
    while len(_claims) > CLAIMS_MAX:
        _claims.popleft().close()
    return found


def _claim(port: int) -> bool:
    """An abstract socket name belongs to a network namespace, as a port does, and is released when its process ends."""
    with contextlib.ExitStack() as on_failure, socket.socket() as probe:
        claim = on_failure.enter_context(socket.socket(socket.AF_UNIX))
        try:
            claim.bind(f"\0ordeal-port-{port}")
            probe.bind(("", port))
        except OSError as error:
            if error.errno != errno.EADDRINUSE:
                raise
            return False
        on_failure.pop_all()
    _claims.append(claim)
    return True
