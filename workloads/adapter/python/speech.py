"""What the adapter says, one JSON object a line, whichever thread says it."""

import base64
import json
import sys
import threading

_lock = threading.Lock()


def say(event: str, **fields) -> None:
    line = json.dumps({"event": event, **fields}, separators=(",", ":")) + "\n"
    with _lock:
        sys.stdout.write(line)
        sys.stdout.flush()


def encoded(value: bytes | None) -> str | None:
    return None if value is None else base64.b64encode(value).decode()


def decoded(value: str | None) -> bytes | None:
    return None if value is None else base64.b64decode(value)
