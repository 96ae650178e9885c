"""Reads the schema of the inputs from a file, with the files that it refers to."""

import json
from pathlib import Path
from typing import NamedTuple

from ordeal.app.schemas import formats
from ordeal.config.plans import READ_BYTES, read_bounded
from ordeal.errors import usage

KINDS = {".avsc": "AVRO", ".proto": "PROTOBUF", ".json": "JSON"}


class SchemaFile(NamedTuple):
    kind: str
    text: str
    imports: dict[str, SchemaFile]  # by the names that the text uses

    def references(self) -> dict[str, str]:
        """Returns the texts of all imports, each after those that it needs."""
        found: dict[str, str] = {}
        for name, one in self.imports.items():
            found |= one.references() | {name: one.text}
        return found

    def parse(self) -> formats.Schema:
        return formats.find(self.kind).Schema(self.text, self.references())


def read_text(file: Path) -> str:
    if len(data := read_bounded(file)) >= READ_BYTES:
        raise usage(f"{file}: it is larger than {READ_BYTES >> 20} MiB", formats.HELP)
    try:
        return data.decode(json.detect_encoding(data))
    except UnicodeDecodeError as error:
        raise usage(f"{file}: byte {error.start} is not valid {error.encoding}", "save the file as UTF-8") from error


def read(file: Path) -> SchemaFile:
    if not (kind := KINDS.get(file.suffix.lower())):
        raise usage(f"{file}: the name of a schema must end with .avsc, .proto or .json", formats.HELP)
    if kind == "JSON":
        with formats.reported_as(file):
            match json.loads(read_text(file)):
                case {"type": "record"} | list():
                    kind = "AVRO"
    return _with_imports(kind, file, ())


def _with_imports(kind: str, file: Path, importers: tuple[Path, ...]) -> SchemaFile:
    if file.resolve() in importers:
        raise usage(f"{file}: it refers to itself through {importers[-1].name}, which a registry cannot store", formats.HELP)
    text = read_text(file)
    with formats.reported_as(file):
        imports = formats.find(kind).imports(text, file)
    return SchemaFile(kind, text, {name: _with_imports(kind, one, (*importers, file.resolve())) for name, one in imports.items()})
