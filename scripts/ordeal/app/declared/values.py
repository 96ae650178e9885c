"""Makes the values of inputs from a sample or a schema."""

import json
from pathlib import Path

from ordeal.app.declared import samples
from ordeal.app.inputs import Fields, make_id
from ordeal.app.schemas import registry
from ordeal.errors import usage


class Values:
    """The constructor tries each record of the sample."""

    def __init__(self, directory: Path, sample: str, schema: str):
        self._origin, self._frame, self._schema = directory / (sample or schema), b"", None
        records = samples.read(self._origin) if sample else []
        if schema:
            if (file := directory / schema).suffix.lower() not in registry.FORMATS:
                raise usage(f"{file}: the name of a schema must end with {' or '.join(registry.FORMATS)}", registry.HELP)
            self._kind, self._text = registry.FORMATS[file.suffix.lower()], samples.read_text(file)
            with registry.reported_as(file):
                self._schema = registry.parse(self._kind, self._text, {})
                records = records or [self._schema.example()]
        self.samples = samples.Samples(records, self._origin)
        for serial in range(len(records)):
            with registry.reported_as(f"{self._origin}: record {serial + 1}"):
                self.make(Fields.of(make_id(serial), 1))

    def use_registry(self, address: str, topic: str, may_register: bool) -> None:
        if self._schema:
            self._frame = registry.Registry(address).frame(topic, self._kind, self._text, may_register)

    def make(self, fields: Fields) -> bytes:
        record = self.samples.record(fields)
        return self._frame + (self._schema.encode(record) if self._schema else json.dumps(record, separators=(",", ":")).encode())
