"""Makes inputs from a sample or a schema."""

import json
from pathlib import Path

from ordeal.app.declared import id_fields, samples
from ordeal.app.declared.samples import Sample
from ordeal.app.inputs import Fields, InputRecord, make_id, serial_of
from ordeal.app.schemas import files, formats, registry
from ordeal.errors import OrdealError
from ordeal.terminal import count

FEW_KEYS = 10


class Values:
    """The constructor tries each record of the sample."""

    def __init__(self, directory: Path, sample: str, schema: str, may_have_keys: bool):
        self._origin, self._frame, self._schema = directory / (sample or schema), b"", None
        self.file = files.read(directory / schema) if schema else None
        with formats.reported_as(directory / schema):
            self._schema = self.file.parse() if self.file else None
            example = json.dumps(self._schema.example(), separators=(",", ":")) if self._schema and not sample else ""
        found = samples.read(self._origin, may_have_keys, self._schema.fields if self._schema else ()) if sample else [Sample(example)]
        try:
            self._samples, self._id_field = id_fields.with_ids(found, self._schema, self._origin)
        except OrdealError as error:
            if example:
                error.detail, error.hint = example, f"save this record, and give it with --app-sample; {id_fields.MARK_HINT}"
            raise
        self.size = len(self._samples)
        self.has_narrow_ids = any("{id:int32}" in str(one) for one in self._samples)
        self.has_own_keys = any(one.has_key and "{key}" not in (one.key or "") for one in self._samples)
        self.has_ids_in_keys = all(samples.HAS_ID.search(one.key or "") for one in self._samples)
        for serial in range(len(self._samples)):
            self.record(Fields.of(make_id(serial), 1))

    def remarks(self, topic: str) -> list[str]:
        """Returns what has been inferred from the files."""
        found = [f"inputs in {topic} have their id in the field {self._id_field}"] if self._id_field else []
        if self.has_narrow_ids:
            found.append(f"ids in {topic} have ten digits, to fit 32 bits; reports name the twelve-digit id of the header ordeal-id")
        if any(one.has_key or one.headers for one in self._samples):
            keys = {one.key for one in self._samples}
            are_few = len(keys) < FEW_KEYS and all(one.key and not samples.PLACEHOLDER.search(one.key) for one in self._samples)
            advice = f"; it has only {count(len(keys), 'key')}, so write {{key}} in them to reach every partition"
            found.append(f"inputs in {topic} have the keys and headers of the sample{advice if are_few else ''}")
        return found

    def use_registry(self, client: registry.Registry, topic: str, may_register: bool) -> None:
        """The references in a running registry may differ from the files, and its ids stand for its own."""
        assert self.file
        if may_register:
            self._frame = client.register(f"{topic}-value", self.file)
            return
        self._frame, references = client.look_up(f"{topic}-value", self.file)
        if references:
            with formats.reported_as(f"the references of {topic}-value in the registry"):
                self._schema = formats.find(self.file.kind).Schema(self.file.text, references)

    def sample(self, fields: Fields) -> Sample:
        return self._samples[serial_of(fields.id) % len(self._samples)].filled(fields)

    def record(self, fields: Fields, default_key: bytes | None = None) -> InputRecord:
        """A header with the id of a schema is dropped, because it belongs to the registry that the sample came from."""
        sample = self.sample(fields)
        with formats.reported_as(f"{self._origin}: record {serial_of(fields.id) % len(self._samples) + 1}"):
            key = default_key if not sample.has_key else None if sample.key is None else sample.key.encode()
            headers = {name: text.encode() for name, text in sample.headers.items() if name not in registry.HEADERS}
            return key, self._frame + (self._schema.encode(sample.value) if self._schema else sample.value.encode()), headers
