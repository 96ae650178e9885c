"""Converts between Protobuf messages and JSON values."""

import base64
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from google.protobuf.descriptor import FieldDescriptor as Field

from ordeal.kafka.primitives import Reader

MAIN = "ordeal-schema.proto"
# A 32-bit integer cannot hold an id, so its example is a placeholder that makes it no candidate.
EXAMPLES = {
    **dict.fromkeys((Field.CPPTYPE_INT32, Field.CPPTYPE_UINT32), "{amount:int}"),
    **dict.fromkeys((Field.CPPTYPE_INT64, Field.CPPTYPE_UINT64), 1),
    **dict.fromkeys((Field.CPPTYPE_FLOAT, Field.CPPTYPE_DOUBLE), 1.0),
    Field.CPPTYPE_BOOL: True,
    Field.CPPTYPE_STRING: "text",  # also valid as base64, for bytes
}


class Schema:
    """The inputs have the first message of the file."""

    def __init__(self, text: str, references: Mapping[str, str]):
        pool = descriptor_pool.DescriptorPool()
        for file in _compiled({**references, MAIN: text}):
            self._messages = list(pool.AddSerializedFile(file).message_types_by_name.values())
        if not self._messages:
            raise ValueError("it has no message")

    def encode(self, record: dict[str, Any]) -> bytes:
        return b"\0" + bytes(json_format.ParseDict(record, message_factory.GetMessageClass(self._messages[0])()).SerializeToString())

    def decode(self, data: bytes) -> object:
        reader, messages = Reader(data), self._messages
        for index in [reader.varint() for _ in range(reader.varint())] or [0]:
            descriptor, messages = messages[index], messages[index].nested_types
        message = message_factory.GetMessageClass(descriptor).FromString(reader.take(reader.left))
        return json_format.MessageToDict(message, True, preserving_proto_field_name=True, unquote_int64_if_possible=True)

    def example(self) -> dict[str, Any]:
        return _example([self._messages[0]])


def _example(within: list[Any]) -> dict[str, Any]:
    """Enums, maps and the well-known types keep their defaults."""
    found = {}
    for field in within[-1].fields:
        inner = field.message_type
        is_plain = inner and inner not in within and not inner.GetOptions().map_entry and inner.file.package != "google.protobuf"
        value = _example([*within, inner]) if is_plain else EXAMPLES.get(field.cpp_type)
        if value is not None and (not field.containing_oneof or field.containing_oneof.fields[0] is field):
            found[field.name] = [value] if field.is_repeated else value
    return found


def _compiled(texts: Mapping[str, str]) -> Iterable[bytes]:
    """Returns file descriptors, each after those that it imports. A registry may store descriptors in base64 instead of text."""
    if "{" not in texts[MAIN]:
        return [base64.b64decode(text, validate=True) for text in texts.values()]
    with tempfile.TemporaryDirectory() as scratch:
        for name, text in texts.items():
            if not (file := Path(scratch, name).resolve()).is_relative_to(Path(scratch).resolve()):
                raise ValueError(f"it imports {name}, which is not a relative path")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text, encoding="utf-8")
        command = [sys.executable, "-P", "-m", "grpc_tools.protoc", "-I.", "--include_imports", "-oset", MAIN]
        if (done := subprocess.run(command, cwd=scratch, capture_output=True, text=True, errors="replace")).returncode:
            raise ValueError(done.stderr.strip().partition("\n")[0].replace(f"{MAIN}:", "line "))
        return [file.SerializeToString() for file in descriptor_pb2.FileDescriptorSet.FromString(Path(scratch, "set").read_bytes()).file]
