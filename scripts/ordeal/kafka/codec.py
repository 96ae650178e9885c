"""Encodes and decodes any Kafka message from its schema (schema.py), independently of the C++ broker's codec.

Values are plain dictionaries with Kafka's field names. Encoding is lenient, to imitate faulty clients: omitted fields get their defaults,
and null is written even where it is forbidden. Decoding is strict: missing or trailing bytes are an error.
"""

from typing import Any

from ordeal.kafka import batches
from ordeal.kafka import primitives as raw
from ordeal.kafka.primitives import Malformed, Reader
from ordeal.kafka.schema import Field, Message

Values = dict[str, Any]
ELEMENTS_MAX = 1_000_000


def default(field: Field) -> Any:
    if field.default == "null":
        return None
    if field.type.startswith("[]"):
        return []
    if field.type == "struct":
        return {}
    if field.type in ("string", "bytes"):
        return field.default
    if field.type == "records":
        return None
    if field.type == "uuid":
        return raw.ZERO_ID
    return (
        field.default == "true"
        if field.type == "bool"
        else float(field.default or 0)
        if field.type == "float64"
        else int(field.default or 0)
    )


def encode(message: Message, version: int, values: Values, tags: dict[int, bytes] | None = None) -> bytes:
    """`tags` holds unknown tagged fields to append to the message, by tag number."""
    return _write_fields(message.fields, version, version in message.flexible, values, message.name, tags or {})


def _write_fields(fields: list[Field], version: int, flexible: bool, values: Values, where: str, more: dict[int, bytes]) -> bytes:
    if not isinstance(values, dict):
        raise ValueError(f"{where} must be a mapping of fields, not '{values}'")
    for name in values:
        if not any(f.name == name for f in fields):
            raise ValueError(f"{where} has no field {name}; it has {', '.join(f.name for f in fields)}")
    out, tagged = [], dict(more)
    for field in fields:
        if version not in field.versions:
            continue
        value = values.get(field.name, default(field))
        at = f"{where}.{field.name}"
        if version in field.tagged:
            if field.name in values and value != default(field):
                tagged[field.tag] = _write(field, version, flexible, value, at)
        else:
            out.append(_write(field, version, flexible, value, at))
    if flexible:
        out.append(raw.uvarint(len(tagged)))
        out += [raw.uvarint(tag) + raw.uvarint(len(data)) + data for tag, data in sorted(tagged.items())]
    return b"".join(out)


def _length(kind: str, flexible: bool, size: int) -> bytes:
    """Encodes the length of a string, a byte array or a list; -1 means null."""
    if flexible:
        return raw.uvarint(size + 1)
    return raw.number("int16" if kind == "string" else "int32", size)


def _write(field: Field, version: int, flexible: bool, value: Any, where: str) -> bytes:
    if field.type.startswith("[]"):
        if value is None:
            return _length("list", flexible, -1)
        if not isinstance(value, list):
            raise ValueError(f"{where} must be a list, not '{value}'")
        return _length("list", flexible, len(value)) + b"".join(
            _write_one(field, version, flexible, v, f"{where}.{n}") for n, v in enumerate(value)
        )
    if field.type == "struct" and version in field.nullable:
        return raw.number("int8", -1) if value is None else raw.number("int8", 1) + _write_one(field, version, flexible, value, where)
    return _write_one(field, version, flexible, value, where)


def _write_one(field: Field, version: int, flexible: bool, value: Any, where: str) -> bytes:
    kind = field.element
    try:
        if kind == "struct":
            return _write_fields(field.fields, version, flexible, value, where, {})
        if kind in ("string", "bytes", "records"):
            if value is None:
                return _length(kind, flexible, -1)
            data = batches.write(value) if kind == "records" and not isinstance(value, str) else raw.to_bytes(value)
            return _length(kind, flexible, len(data)) + data
        return raw.to_id(value) if kind == "uuid" else raw.number(kind, value)
    except (TypeError, AttributeError) as error:
        raise ValueError(f"{where}: '{value}' is not a valid {kind}") from error


def decode(message: Message, version: int, data: bytes) -> Values:
    reader = Reader(data)
    found = _read_fields(message.fields, version, version in message.flexible, reader, message.name)
    if reader.left:
        raise Malformed(f"{reader.left} bytes are left over after {message.name}")
    return found


def _read_fields(fields: list[Field], version: int, flexible: bool, reader: Reader, where: str) -> Values:
    found: Values = {}
    for field in fields:
        if version in field.versions:
            tagged = version in field.tagged
            found[field.name] = default(field) if tagged else _read(field, version, flexible, reader, f"{where}.{field.name}")
    if flexible:
        known = {f.tag: f for f in fields if version in f.versions and version in f.tagged}
        for _ in range(reader.uvarint()):
            tag = reader.uvarint()
            body = Reader(reader.take(reader.uvarint()))
            if tag in known:
                found[known[tag].name] = _read(known[tag], version, flexible, body, f"{where}.{known[tag].name}")
            else:
                found[f"tag {tag}"] = raw.of_bytes(body.data)
    return found


def _read_length(kind: str, flexible: bool, reader: Reader) -> int:
    return reader.uvarint() - 1 if flexible else int(reader.number("int16" if kind == "string" else "int32"))


def _read(field: Field, version: int, flexible: bool, reader: Reader, where: str) -> Any:
    try:
        if field.type.startswith("[]"):
            size = _read_length("list", flexible, reader)
            if size > ELEMENTS_MAX:
                raise Malformed(f"{size} elements")
            return None if size < 0 else [_read_one(field, version, flexible, reader, where) for _ in range(size)]
        if field.type == "struct" and version in field.nullable and reader.number("int8") < 0:
            return None
        return _read_one(field, version, flexible, reader, where)
    except Malformed as error:
        raise error if ":" in str(error) else Malformed(f"{where}: {error}") from error


def _read_one(field: Field, version: int, flexible: bool, reader: Reader, where: str) -> Any:
    kind = field.element
    if kind == "struct":
        return _read_fields(field.fields, version, flexible, reader, where)
    if kind == "uuid":
        return raw.of_id(reader.take(16))
    if kind in raw.NUMBERS:
        return reader.number(kind)
    size = _read_length(kind, flexible, reader)
    if size < 0:
        return None
    data = reader.take(size)
    return batches.read(data) if kind == "records" else data.decode(errors="replace") if kind == "string" else raw.of_bytes(data)
