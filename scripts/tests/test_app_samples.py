"""Samples keep their text, their keys and their headers, and get an id that fits."""

import base64
import json

import pytest
from app_recording import ID, Recording

from ordeal.app import inputs
from ordeal.app.declared.declaration import App, Source, maker
from ordeal.app.running import startup
from ordeal.errors import OrdealError

DIGITS, NARROW = str(ID(0)), str(inputs.narrow_id(ID(0)))


def avro(**fields):
    return "a.avsc", json.dumps({"type": "record", "name": "A", "fields": [{"name": name, "type": of} for name, of in fields.items()]})


def application(directory, sample, schema=("", ""), **source):
    for name, text in filter(all, [("sample", sample), schema]):
        (directory / name).write_text(text)
    return App(folder=str(directory), inputs=[Source(sample="sample" * bool(sample), schema=schema[0], **source)])


def first(app):
    return maker(app.inputs[0], app, framed=False)(app.fields_of(ID(0)))


def test_only_the_id_and_white_space_change(tmp_path):
    rest = r'"price":19.90,"total":12345678901234567.89,"e":1E+3,"z":-0,"s":"é \u00e9\/ \"{n:int}","e":[1.0,{}],"long":' + "9" * 5000
    expected = f'{{"order_id":{DIGITS},{rest}}}'
    assert first(application(tmp_path, f'{{\r\n "order_id": 1, {rest}\n}}'))[1] == expected.encode()


@pytest.mark.parametrize(
    ("sample", "value"),
    [
        ('{"customer_id": 7, "order_id": {id}}', '{"customer_id":7,"order_id":ID}'),
        ('{"customer_id": 7, "id": "US$7"}', '{"customer_id":7,"id":"US$ID"}'),
        ('{"a_id": 1, "b_id": 1} {"a_id": 1, "b_id": 2}', '{"a_id":1,"b_id":ID}'),
        ('{"order_id": {"string": "A-1"}}', '{"order_id":{"string":"A-ID"}}'),
        ('{"key": "a", "value": 3, "id": 1}', '{"key":"a","value":3,"id":ID}'),
    ],
)
def test_the_id_goes_to_one_field(tmp_path, sample, value):
    assert first(application(tmp_path, sample)) == (b"k0", value.replace("ID", DIGITS).encode(), {})


@pytest.mark.parametrize(
    ("around", "key", "headers"),
    [
        ('"key": "eu-1", "headers": {"type": "Order", "v": 1.10}', "eu-1", {"type": "Order", "v": "1.10"}),
        ('"key": "eu-{key}", "headers": [{"key": "ce_id", "value": "A-1"}], "offset": 7', "eu-k0", {"ce_id": f"A-{DIGITS}"}),
        ('"topic": "o", "ts": 1, "key": "A-1", "headers": ["a", "b", "__value_schema_id", "x"]', f"A-{DIGITS}", {"a": "b"}),
        ('"key": {"shop": 1.0, "id": "A-1"}', f'{{"shop":1.0,"id":"A-{DIGITS}"}}', {}),
        ('"key": null', None, {}),
        ('"headers": []', "k0", {}),
    ],
)
@pytest.mark.parametrize("value", ['"value": {"id": "A-1", "p": 1.50}', r'"payload": "{\"id\": \"A-1\", \"p\": 1.50}"'])
def test_a_sample_may_have_a_key_and_headers(tmp_path, around, value, key, headers):
    made = first(application(tmp_path, f"{{{around}, {value}}}"))
    assert made == (key and key.encode(), f'{{"id":"A-{DIGITS}","p":1.50}}'.encode(), {k: v.encode() for k, v in headers.items()})


def test_a_declared_key_a_feed_and_a_schema_take_precedence_over_the_look_of_a_record(tmp_path):
    sample = '{"key": "a", "value": {"id": 1}}'
    assert first(application(tmp_path, sample, key="{id}"))[0] == DIGITS.encode()
    assert json.loads(first(application(tmp_path, sample, feed="stdin"))[1]) == {"key": "a", "value": {"id": ID(0)}}
    assert first(application(tmp_path, sample, avro(key="string", value=json.loads(avro(id="long")[1]) | {"name": "B"})))[0] == b"k0"


@pytest.mark.parametrize(
    ("sample", "schema", "expected"),
    [
        ('{"id": "{id:int32}"}', ("", ""), f'{{"id":{NARROW}}}'),
        ("", avro(id="int", n="int"), f'{{"id":{NARROW},"n":0}}'),
        ('{"id": {"int": 1}}', avro(id=["null", "int"]), f'{{"id":{{"int":{NARROW}}}}}'),
        ('{"a": "{id}", "b": "{id}", "c": {id}}', avro(a="int", b="long", c="string"), f'{{"a":{NARROW},"b":{DIGITS},"c":"{DIGITS}"}}'),
        (
            '{"a_id": "X", "b_id": 1}',
            avro(a_id={"type": "enum", "name": "E", "symbols": ["X"]}, b_id="int"),
            f'{{"a_id":"X","b_id":{NARROW}}}',
        ),
        ('{"id": "1"}', ("a.proto", 'syntax = "proto3"; message A { uint32 id = 1; }'), f'{{"id":{NARROW}}}'),
        ('{"id": 1}', ("a.json", '{"properties": {"id": {"maximum": 2147483647}}}'), f'{{"id":{NARROW}}}'),
        ('{"id": 1, "p": 19.90}', ("a.json", '{"properties": {"p": {"multipleOf": 0.01}}}'), f'{{"id":{DIGITS},"p":19.90}}'),
    ],
)
def test_the_id_fits_the_type_of_its_field(tmp_path, sample, schema, expected):
    app = application(tmp_path, sample, schema)
    assert app.values_of(app.inputs[0]).sample(app.fields_of(ID(0))).value == expected
    assert app.has_narrow_ids == (NARROW in expected)


def test_narrow_ids_are_widened_and_other_numbers_are_not():
    numbers = [ID(serial, aborted) for serial in (0, 100, 12_345, inputs.NARROW_SERIALS - 1) for aborted in (False, True)]
    for number in numbers:
        assert (narrow := inputs.narrow_id(number)) < 2**31
        assert inputs.ids_in(inputs.widened(b'{"o":%d}' % narrow)) == inputs.ids_in(inputs.widened(narrow.to_bytes(4))) == [number]
    others = b" ".join(b"%d" % one for one in (*numbers, int(NARROW) + 1, *range(1_750_000_000, 1_750_002_000)))
    assert inputs.widened(others) == others
    with pytest.raises(OrdealError, match="only 700,000 inputs"):
        inputs.narrow_id(ID(inputs.NARROW_SERIALS))


@pytest.mark.parametrize(
    "line", [f"Numeric value ({DIGITS}) out of range of int", f"cannot unmarshal number {DIGITS} into Go struct field O.id of type int32"]
)
def test_an_application_whose_id_overflows_gets_the_placeholder_as_a_hint(line):
    assert "{id:int32}" in startup.diagnose(line, 1, True, False)[1] and "int32" not in startup.diagnose("invalid", 1, True, False)[1]


def test_an_output_with_a_narrow_id_is_matched(tmp_path):
    def text(plain):
        return base64.b64encode(plain.encode()).decode()

    logs = Recording(1).logs
    logs.decoder = application(tmp_path, '{"id": "{id:int32}"}').decoder()
    row = {"offset": 0, "key": text(NARROW), "value": text(f"bill {NARROW}"), "headers": [["order", text(NARROW)], ["none", None]]}
    batch = {"topic": "app-out", "partition": 0, "time_ms": 1, "append_time": True, "producer": -1, "epoch": -1, "transactional": False}
    logs.add(batch | {"offset": 0, "count": 1, "records": [row]})
    found = logs.records["app-out"][0]
    assert [inputs.ids_in(part) for part in (found.key, found.value, found.headers["order"])] == [[ID(0)]] * 3


@pytest.mark.parametrize(
    ("sample", "schema", "message"),
    [
        ('{"customer_id": 7, "order_id": 1001}', ("", ""), "in customer_id or order_id; write {id}"),
        ('{"customer_id": 7, "order": {"id": 1}}', ("", ""), "in customer_id or order.id; write {id}"),
        ("", avro(a_id="long", b_id="string"), "in a_id or b_id; write {id}"),
        ('{"id": 1}', avro(id="float"), "does not fit the type of id"),
        ('{"id": 1, "x": "{id}"}', avro(id="long"), "does not preserve its {id}"),
        ('{"id": 1} {"id": 2, "a": {"int": "x"}}', avro(id="long", a=["null", "int"]), "record 2: the field a has 'x' where"),
        ('{"id": 1}', avro(id="long", a="int"), "the field a is missing"),
        ("", avro(id="long", a="Address"), "the type Address is defined neither"),
        ("", ("a.proto", 'import "no/such.proto";'), "it imports no/such.proto"),
        ('{"id": 1}', ("a.json", '{"required": ["a"]}'), "'a' is a required property"),
        ("", ("a.json", '{"type": "thing"}'), "not valid at $.type"),
        ("", ("a.json", '{"$ref": "b.json"}'), "it refers to b.json"),
        ('{"key": "a", "value": {"id": 1}} {"key": "b", "value": null}', ("", ""), "record 2: its value is not a JSON object"),
        ('{"headers": {"a": null}, "value": {"id": 1}}', ("", ""), "the header a is null"),
        ('{"headers": ["a", "1", "a", "2"], "value": {"id": 1}}', ("", ""), "the header a is repeated"),
        ('{"headers": "a=1", "value": {"id": 1}}', ("", ""), "its headers must be"),
    ],
)
def test_what_cannot_become_an_input_is_rejected_with_its_place(tmp_path, sample, schema, message):
    with pytest.raises(OrdealError) as caught:
        first(application(tmp_path, sample, schema))
    assert caught.value.code == 64 and message in caught.value.message and str(tmp_path) in caught.value.message
