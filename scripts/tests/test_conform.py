"""Tests the parts of `ordeal conform` that need no broker: schemas, codec, batches, test cases, comparison and known differences."""

import pytest

from ordeal.conform import cases, compare, generated, known
from ordeal.errors import OrdealError
from ordeal.kafka import batches, codec, roles, schema
from ordeal.kafka.primitives import Malformed

APIS = schema.apis()


def filled(fields, version, deep=0):
    """Returns a value for every field."""
    plain = {"string": "text", "bytes": "data", "uuid": "AAAAAAAAAAAAAAAAAAAAZw", "bool": True, "float64": 2.5, "records": None, "int8": -7}
    found = {}
    for field in fields:
        if version in field.versions:
            one = filled(field.fields, version, deep + 1) if field.element == "struct" else plain.get(field.element, 77)
            found[field.name] = [one, one] if field.type.startswith("[]") else one
    return found


@pytest.mark.parametrize("name", APIS)
def test_every_message_is_read_as_it_was_written(name):
    for message in (APIS[name].request, APIS[name].response):
        for version in range(message.versions.first, message.versions.last + 1):
            values = filled(message.fields, version)
            data = codec.encode(message, version, values)
            assert codec.decode(message, version, data) == values
            with pytest.raises(Malformed):
                codec.decode(message, version, data + b"\0")


def test_a_field_that_does_not_exist_is_named():
    with pytest.raises(ValueError, match=r"Metadata\.Topics\.0 has no field Nmae"):
        codec.encode(APIS["Metadata"].request, 9, {"Topics": [{"Nmae": "t"}]})


def test_null_is_written_where_it_is_forbidden():
    assert codec.encode(APIS["Heartbeat"].request, 0, {"GroupId": None, "MemberId": ""}) == b"\xff\xff" + bytes(4) + bytes(2)


def test_the_checksum_is_castagnolis():
    assert batches.crc32c(b"123456789") == 0xE3069283


def test_batches_are_read_as_they_were_written():
    records = [{"Key": "k", "Value": None, "Timestamp": 5, "Headers": {"h": "x"}}, {"Value": "hex:00ff", "Timestamp": 4}]
    for more in ({}, {"Gzip": True}):
        found = batches.read(batches.write({"Records": records, "ProducerId": 9, **more}))
        assert len(found) == 1 and found[0]["Sound"] and found[0]["ProducerId"] == 9
        assert [(r["Key"], r["Value"], r["Timestamp"]) for r in found[0]["Records"]] == [("k", None, 5), (None, "hex:00ff", 4)]
    assert not batches.read(batches.write({"Records": records, "Crc": 1}))[0]["Sound"]
    assert batches.read(batches.write({"Records": records, "Cut": 2})) == [{"Incomplete": True}]


def test_cases_have_unique_names_and_are_deterministic():
    first, second = ([*cases.written(), *generated.everything()] for _ in range(2))
    assert len({c.name for c in first}) == len({c.mark for c in first}) == len(first) > 2000
    assert [(c.name, c.digest) for c in first] == [(c.name, c.digest) for c in second]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a:\n  about: Fetsh\n  steps: []", "did you mean Fetch"),
        ("a:\n  steps: []", "a test case needs the keys about and steps"),
        ("a:\n  about: Fetch\n  steps: [{Fetch: {}, Produce: {}}]", "one request or one verb"),
        ("- a", "a mapping from names to test cases"),
        ("a: [", "while parsing"),
    ],
)
def test_a_bad_file_is_refused_by_name(tmp_path, text, message):
    path = tmp_path / "mine.yaml"
    path.write_text(text)
    with pytest.raises(OrdealError, match=message):
        list(cases.read(path))


# ---- Normalization


def normalized(name, *responses, mark="cafe"):
    api, normalizer = APIS[name], roles.Roles({mark: "$me"}, {1: ("10.0.0.1", 9092)})
    return [normalizer.response(api.response, response) for response in responses]


def test_an_id_has_the_same_role_at_every_occurrence():
    topics = [{"Name": "cafe-a", "TopicId": "B" * 21 + "A"}, {"Name": "cafe-b", "TopicId": "C" * 21 + "A"}]
    one, two, other = normalized(
        "DeleteTopics", {"Responses": topics}, {"Responses": topics[1:]}, {"Responses": [topics[1] | {"TopicId": "D" * 21 + "A"}]}
    )
    assert [t["TopicId"] for t in one["Responses"]] == ["id 1", "id 2"] and one["Responses"][0]["Name"] == "$me-a"
    assert two["Responses"][0]["TopicId"] == "id 2" and other["Responses"][0]["TopicId"] == "id 3"


def test_lists_have_no_order_and_unrelated_topics_are_ignored():
    rows = [{"Name": "cafe-b", "ErrorCode": 0}, {"Name": "somebody", "ErrorCode": 0}, {"Name": "cafe-a", "ErrorCode": 3}]
    one, two = normalized("Metadata", {"Topics": rows}, {"Topics": rows[::-1]})
    assert one == two and sorted(t["Name"] for t in one["Topics"]) == ["$me-a", "$me-b"]


def metadata_case(name="talks/one@3"):
    return cases.Case(name, "Metadata", 3, [cases.to_step({"Metadata": {}}, "Metadata", 3, "here")])


def test_each_field_that_differs_is_a_difference():
    kafka = {"answer": {"Topics": [{"Name": "a", "ErrorCode": 0}, {"Name": "b", "ErrorCode": 3}], "ControllerId": 1}}
    other = {"answer": {"Topics": [{"Name": "b", "ErrorCode": 0}], "ControllerId": True}}
    found = compare.differences(metadata_case(), [kafka], [other])
    assert [(d.place, d.kafka, d.other) for d in found] == [
        ("1.Topics[a]", {"Name": "a", "ErrorCode": 0}, compare.ABSENT),
        ("1.Topics[b].ErrorCode", 3, 0),
        ("1.ControllerId", 1, True),
    ]
    assert compare.differences(metadata_case(), [kafka], [{"ended": "connection closed"}])[0].field == "answer"
    assert not compare.differences(metadata_case(), [kafka], [kafka])


# ---- Known differences


def test_a_known_difference_covers_one_field_of_one_case_and_must_still_occur(tmp_path):
    file = tmp_path / "known.yaml"
    file.write_text(
        "a default that was released: [{in: talks/one@3, at: 1.ErrorCode}]\n"
        "not served: [{in: 'talks/two@3-5 talks/two@9', at: '2.Topics[id 1].X; 2.Y'}]\n"
    )
    needed = [compare.Difference("talks/one@3", 1, "ErrorCode", 0, 1)]
    more = [compare.Difference(f"talks/two@{v}", 2, place, 0, 1) for v in (3, 4, 5, 9) for place in ("Topics[id 1].X", "Y")]
    known_differences = known.Known(file)
    assert known_differences.reason(needed[0]) == "a default that was released" and {known_differences.reason(d) for d in more} == {
        "not served"
    }
    assert known_differences.unneeded({"talks/two@3"}, more[1:]) == ["talks/two@3 2.Topics[id 1].X"]
    assert not known_differences.reason(compare.Difference("talks/one@4", 1, "ErrorCode", 0, 1))
    assert not known_differences.reason(compare.Difference("talks/one@3", 1, "Other", 0, 1))
    compared = {"talks/one@3", "talks/two@3"}
    assert not known_differences.unneeded(compared, [*needed, *more])
    assert known_differences.unneeded(compared, more) == ["talks/one@3 1.ErrorCode"]


def test_a_malformed_file_of_known_differences_is_rejected(tmp_path):
    (tmp_path / "known.yaml").write_text("reason: [nonsense]\n")
    with pytest.raises(OrdealError, match="cannot be read"):
        known.Known(tmp_path / "known.yaml")


def test_the_page_has_the_table_of_known_differences():
    text = known.PAGE.read_text()
    assert known.page(text, known.Known().reasons) == text, "./ordeal conform --document writes it"
