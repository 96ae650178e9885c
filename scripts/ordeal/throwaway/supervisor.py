"""Runs `ordeal-broker --cluster`, and calls its control API (docs/internals/test-broker.md)."""

import contextlib
import json
import subprocess
from collections.abc import Mapping
from typing import Any

from ordeal import paths
from ordeal.errors import OrdealError, usage

BAD_REQUEST, NOT_FIRED = 400, 409  # HTTP statuses


class FaultNotFired(AssertionError):
    """No request has met a fault, so the test has not shown what it was meant to."""


class Supervisor:
    """The cluster ends with its standard input, and so also if this process dies."""

    def __init__(self) -> None:
        command = [str(paths.binary("ordeal-broker")), "--cluster"]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        self.url = ""

    def exchange(self, message: Mapping[str, object]) -> dict[str, Any]:
        """Sends a line, and returns the next one."""
        assert self._process.stdin and self._process.stdout
        with contextlib.suppress(BrokenPipeError):  # the missing response shows it
            self._process.stdin.write(_encoded(message) + b"\n")
            self._process.stdin.flush()
        if not (line := self._process.stdout.readline()):
            raise OrdealError(f"the supervisor of the broker exited with code {self._process.wait()}")
        return _checked(json.loads(line))

    def call(self, route: str, **arguments: object) -> dict[str, Any]:
        import http.client  # it would delay every start

        authority, _, secret = self.url.removeprefix("http://").partition("/")
        try:
            with contextlib.closing(http.client.HTTPConnection(authority, timeout=None)) as connection:
                connection.request("POST", "/" + "/".join(filter(None, (secret, route))), _encoded(arguments))
                return _checked(json.load(connection.getresponse()))
        except (OSError, http.client.HTTPException) as error:
            raise OrdealError(f"the supervisor of the broker does not respond: {error}") from error

    def close(self) -> int:
        """Returns its exit code, when the nodes have exited. A signal is needed because a forked process may share its input."""
        with contextlib.suppress(BrokenPipeError), self._process:
            self._process.terminate()
        return self._process.wait()


def _encoded(message: Mapping[str, object]) -> bytes:
    try:
        return json.dumps(message, allow_nan=False).encode()
    except (TypeError, ValueError) as error:
        raise usage(f"an argument of the broker is not valid: {error}", "see docs/guides/test-faults.md") from error


def _checked(result: dict[str, Any]) -> dict[str, Any]:
    if "error" not in result:
        return result
    if result.get("status") == NOT_FIRED:
        raise FaultNotFired(result["error"])
    if result.get("status") == BAD_REQUEST:
        raise usage(result["error"], result["hint"])
    raise OrdealError(result["error"], result.get("hint", ""), detail=result.get("detail", ""))
