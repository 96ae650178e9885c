"""Frames the inputs with the id of their schema, and turns framed outputs into JSON, to which all checks apply."""

import contextlib
import http.client
import importlib
import json
import struct
import time
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any, Protocol

from ordeal.errors import OrdealError, usage

SERVICE = "registry"
FORMATS = {".avsc": "AVRO", ".proto": "PROTOBUF"}
FRAME = struct.Struct(">xI")
TIMEOUT_S, READY_S, RETRY_S = 10, 60, 0.2
HELP = "see docs/reference/application.md"


class Schema(Protocol):
    def encode(self, record: dict[str, Any]) -> bytes: ...

    def decode(self, data: bytes) -> object: ...

    def example(self) -> dict[str, Any]: ...


@contextlib.contextmanager
def reported_as(place: object) -> Iterator[None]:
    """The libraries raise many types of exception for bad input."""
    try:
        yield
    except OrdealError:
        raise
    except Exception as error:
        raise usage(f"{place}: {type(error).__name__}: {' '.join(str(error).split()):.300}", HELP) from error


def parse(kind: str, text: str, references: Mapping[str, str]) -> Schema:
    if kind not in FORMATS.values():
        raise ValueError(f"schemas of the type {kind} are not supported")
    try:
        found: Schema = importlib.import_module(f"{__package__}.{kind.lower()}").Schema(text, references)
    except ImportError as error:
        raise usage(f"{kind.title()} needs the module {error.name}", f"install Ordeal with its extra [{kind.lower()}]") from error
    return found


class Registry:
    def __init__(self, address: str):
        self._address = address
        self._schemas: dict[int, Schema | None] = {}
        self.first_error = ""  # of a record that was left as it is

    def _call(self, path: str, body: object = None, wait_s: float = 0) -> Any:
        """A registry that is still loading its schemas, or has no leader yet, returns server errors."""
        deadline = time.monotonic() + wait_s
        status, content = self._request(path, body)
        while status >= http.HTTPStatus.INTERNAL_SERVER_ERROR and time.monotonic() < deadline:
            time.sleep(RETRY_S)
            status, content = self._request(path, body)
        if status != http.HTTPStatus.OK:
            hint = "a running registry must already have the schema" if status == http.HTTPStatus.NOT_FOUND else "see the registry's log"
            raise usage(f"the registry returned {status} for {path}: {content[:200].decode(errors='replace')}", hint)
        return json.loads(content)

    def _request(self, path: str, body: object) -> tuple[int, bytes]:
        with (
            reported_as(f"the registry's {path}"),
            contextlib.closing(http.client.HTTPConnection(self._address, timeout=TIMEOUT_S)) as link,
        ):
            headers = {"Content-Type": "application/vnd.schemaregistry.v1+json"}
            link.request("POST" if body else "GET", urllib.parse.quote(path), json.dumps(body) if body else None, headers)
            response = link.getresponse()
            return response.status, response.read()

    def frame(self, topic: str, kind: str, text: str, may_register: bool) -> bytes:
        with reported_as("the registry"):
            path = f"/subjects/{topic}-value{'/versions' * may_register}"
            return FRAME.pack(self._call(path, {"schema": text, "schemaType": kind}, READY_S * may_register)["id"])

    def as_json(self, value: bytes) -> bytes:
        if len(value) <= FRAME.size or value[0] or not (number := FRAME.unpack_from(value)[0]):
            return value
        try:
            with reported_as(f"schema {number}"):
                if number not in self._schemas:
                    self._schemas[number] = None
                    found = self._call(f"/schemas/ids/{number}")
                    self._schemas[number] = parse(found.get("schemaType", "AVRO"), found["schema"], self._references(found))
                if schema := self._schemas[number]:
                    return json.dumps(schema.decode(value[FRAME.size :]), default=str).encode()
        except OrdealError as error:
            self.first_error = self.first_error or f"a record could not be decoded: {error.message}"
        return value

    def _references(self, of: dict[str, Any]) -> dict[str, str]:
        """Each follows those that it needs."""
        found: dict[str, str] = {}
        for one in of.get("references") or ():
            inner = self._call(f"/subjects/{one['subject']}/versions/{one['version']}")
            found |= self._references(inner) | {one["name"]: inner["schema"]}
        return found
