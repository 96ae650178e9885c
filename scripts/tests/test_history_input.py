"""`ordeal check FILE` reads common file formats, rejects others with a line number, and passes only histories that could fail."""

import gzip
import json
import os
import subprocess
import sys

import pytest
from tree import ROOT

from ordeal import paths
from ordeal.errors import HARNESS, PASS, UNKNOWN, USAGE, VIOLATION

REJECTED = HARNESS


def operation(process, f, argument, result, outcome="ok"):
    return [
        {"type": "invoke", "process": process, "f": f, "value": argument},
        {"type": outcome, "process": process, "f": f, "value": result},
    ]


def write(value, process=0):
    return operation(process, "write", value, value)


def read(value, process=2):
    return operation(process, "read", None, value)


def txn(argument, result, f="txn"):
    return operation(0, f, argument, result)


def jsonl(events):
    return "".join(json.dumps(event) + "\n" for event in events)


def renamed(events, old, new):
    return [{new if name == old else name: value for name, value in event.items()} for event in events]


WRITES = write(1) + write(2)
LOG_WRITES = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:write\t2\n0\t:ok\t:write\t2\n"
LOG_READ = LOG_WRITES + "2\t:invoke\t:read\tnil\n"
STALE = {
    "jsonl": jsonl(WRITES + read(1)),
    "edn": "".join(
        f"{{:type :{e['type']}, :process {e['process']}, :f :{e['f']}, :value {e['value'] or 'nil'}, :time -1}}\n" for e in WRITES + read(1)
    ),
    "log": LOG_READ + "2\t:ok\t:read\t1\n",
}


@pytest.fixture
def check(tmp_path):
    """Runs the checker on text, bytes or events. Returns the exit code and all output, which must be UTF-8."""

    def run(content, options="--model register", name="h"):
        content = jsonl(content) if isinstance(content, list) else content
        (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        command = [paths.binary("ordeal-check"), name, *options.split()]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, timeout=60)
        return done.returncode, (done.stdout + done.stderr).decode()

    return run


def ordeal(*arguments, **options):
    environment = os.environ | {"PYTHONPATH": str(ROOT / "scripts"), "ORDEAL_BIN": str(paths.binary("ordeal-check").parent)}
    command = [sys.executable, "-m", "ordeal", "check", *map(str, arguments)]
    return subprocess.run(command, capture_output=True, env=environment, timeout=60, **options)


@pytest.mark.parametrize("process", [2.0, 2.5, [1, 2], 10**30, True, {"node": 1}, "c2", -2])
def test_any_process_is_a_client(check, process):
    assert check(WRITES + read(1, process))[0] == VIOLATION
    assert check(WRITES + read(2, process))[0] == PASS


@pytest.mark.parametrize("process", ["c2", ":c2", '"client 2"', "[1 2]", "2.0", "-2", "INFO jepsen.util - c2"])
def test_any_process_is_a_client_in_a_log(check, process):
    assert check(f"{LOG_WRITES}{process}\t:invoke\t:read\tnil\n{process}\t:ok\t:read\t1\n")[0] == VIOLATION


def test_a_key_written_as_a_float_is_the_same_key(check):
    events = [e | {"key": 1} for e in WRITES + read(2)] + [e | {"key": 1.0} for e in read(None)]
    assert check(events, "--model register --semantics nil-reads=nil")[0] == VIOLATION


@pytest.mark.parametrize(
    "content, options, message",
    [
        (renamed(WRITES + read(1), "value", "val"), "register", "h:1: this write has no field named value"),
        (WRITES + renamed(read(1), "value", "vaule"), "register", "h:6: this read has no field named value"),
        (renamed(operation(0, "dequeue", None, 1), "value", "v"), "queue", "h:2: this dequeue has no field"),
        (renamed(operation(0, "append", "a", 0), "value", "v"), "log", "h:2: this append has no field"),
        ('{"type":"invoke","process":0,"f":"write","value":1,"value":2}', "register", "field value twice"),
        (LOG_READ + "2\t:ok\t:read\t2 3\n", "register", "h:6:1: text follows the value 2"),
        (LOG_READ + "2 :ok :read 2,5\n", "register", "h:6:1: text follows the value 2"),
        (LOG_READ + "2\t:okay\t:read\t1\n", "register", "h:6:1: this line is not a valid event"),
        (LOG_READ + "2 ok read 1\n", "register", "h:6:1: this line is not a valid event"),
        (LOG_READ + "2\t:ok\t:read", "register", "h:6:1: the last line is truncated"),
        (LOG_READ + "2\t:o", "register", "h:6:1: this line is not a valid event"),
        (LOG_READ + "\0\0\0\0", "register", "h:6:1: this line contains a zero byte"),
        (STALE["edn"] + "#jepsen.history.O", "register", "h:7:1: no map follows this tag"),
        ([e | {"time": 0.5} for e in WRITES], "register --semantics order=times", "this time has a fraction"),
        (operation(0, "append", "a", 2**63 - 1), "log", "h:1: an append must return an offset"),
        (operation(0, "append", "a", 2**64), "log", "h:1: an append must return an offset"),
        (operation(0, "append", "a", "5"), "log", "h:1: an append must return an offset"),
        (operation(0, "end", None, 2**63 - 1), "log", "h:1: the end of a log must be an offset"),
        (read([[2**63 - 1, "a"]]), "log", "h:1: a record must be [offset value]"),
        (txn([["poll"]], [["poll", [[0, 1]]]]), "log", "h:1: a poll must return a map"),
        (txn([["send", 1, 1]], [["send", 1, [2**63 - 1, 1]]]), "log", "h:1: an append must return an offset"),
        (txn([["send", 1, 1]], [["send", 1, [2**64, 1]]]), "kafka", "h:1: the offset of a sent record must be"),
        (txn([["poll"]], [["poll", {}]], "pol"), "kafka", "h:1: an operation with micro-operations must"),
        (txn([["r", 1]], [["r", 1]]), "list-append", "h:1: a read must return a list"),
        ('{"value":' + "[" * 100_000, "register", "the limit is 100 levels"),
        (write(["x", 1])[1:] + read(["x", 1])[1:], "register", "choose --semantics keys=none or keys=tuples"),
    ],
    ids=lambda value: value[:40] if isinstance(value, str) else "events",
)
def test_unreadable_input_is_rejected_with_its_line(check, content, options, message):
    code, output = check(content, "--model " + options)
    assert code == REJECTED and message in output, output


def test_a_last_value_that_may_be_truncated_does_not_pass(check):
    code, output = check(LOG_READ + "2\t:ok\t:read\t2")
    assert code == UNKNOWN and "line 6 has no line end and may be truncated" in output
    assert check(LOG_READ + "2\t:ok\t:read\t2\n")[0] == PASS


def test_skipped_input_is_reported(check):
    nemesis = {"type": "info", "process": "nemesis", "f": "start"}
    events = WRITES + [nemesis, nemesis] + [e | {"kye": 1} for e in read(2)]
    assert json.loads(check(events, "--model register --json")[1])["skipped"] == [
        "nemesis events: 2, first in line 5",
        'unknown field "kye": 2, first in line 7',
    ]
    analysis = "INFO jepsen.core - {:pending\n  {:process 2, :type :invoke, :f :read}}\n"
    assert "skipped lines that are not events: 2, first in line 7" in check(STALE["log"] + analysis)[1]
    assert 'skipped operations of function "crash": 1' in check(txn(None, None, "crash"), "--model kafka")[1]


@pytest.mark.parametrize("kind", STALE)
def test_a_saved_file_gives_the_result_of_the_clean_one(check, kind):
    text = STALE[kind]
    variants = [text.encode(encoding) for encoding in ("utf-8-sig", "utf-16", "utf-16-be", "utf-32")]
    variants += [text.replace("\n", "\r\n"), text.replace("\n", "\r"), gzip.compress(text.encode("utf-16"))]
    for name, content in [*(("h", variant) for variant in variants), *((n, text) for n in ("h.EDN", "h.log", "h.jsonl"))]:
        code, output = check(content, name=name)
        assert code == VIOLATION and "read → 1 in line 5 cannot be placed in any order" in output, (name, content, output)


def test_completions_alone_show_violations_but_not_real_time_order(check):
    def history(seen):
        first = "{:type :ok :process 0 :value [[:append :p 1] [:r :q " + seen + "]]}\n"
        return first + "{:type :ok :process 1 :value [[:append :q 2] [:r :p [1]]]}\n"

    code, output = check(history("[2]"), "--model list-append --profile serializable")
    assert code == VIOLATION and "G1c" in output
    assert check(history("[]"), "--model list-append --profile serializable")[0] == PASS
    code, output = check(history("[]"), "--model list-append --profile strict-serializable")
    assert code == UNKNOWN and "no invocations" in output
    assert check((WRITES + read(1, process=0))[1::2])[0] == VIOLATION
    assert check((WRITES + read(1, process=2))[1::2])[0] == UNKNOWN


@pytest.mark.parametrize(
    "model, events",
    [
        ("register", WRITES + operation(1, "read", None, None, "fail")),
        ("cas-register", WRITES + operation(1, "cas", [1, 3], [1, 3], "info")),
        ("offsets", operation(0, "commit", 1, 1)),
        ("mutex", operation(0, "acquire", None, None) + operation(0, "release", None, None)),
        ("queue", operation(0, "enqueue", 1, 1)),
        ("fifo", operation(0, "enqueue", 1, 1)),
        ("log", operation(0, "append", "a", 0) + read([])),
        ("list-append", txn([["append", 1, 1]], [["append", 1, 1]]) + txn([["append", 1, 2]], [["append", 1, 2]])),
        ("kafka", txn([["send", 1, 1]], [["send", 1, [0, 1]]]) + txn([["send", 1, 2]], [["send", 1, [1, 2]]])),
    ],
)
def test_a_history_that_could_not_fail_is_unknown(check, model, events):
    code, output = check(events, f"--model {model}")
    assert code == UNKNOWN and "nothing was tested" in output, output
    failed = [e | {"type": "fail"} if e["type"] == "ok" else e for e in events]
    for nothing in ([], [{"type": "info", "process": "nemesis", "f": "kill"}], failed):
        assert check(nothing, f"--model {model}")[0] == UNKNOWN


def test_a_gzip_bomb_and_an_endless_line_meet_their_limits(check):
    code, output = check(gzip.compress(b"\n" * 2**20) * 1000)
    assert code == REJECTED and "expands by more than the limit" in output
    done = subprocess.run([paths.binary("ordeal-check"), "/dev/zero", "--model", "register"], capture_output=True, timeout=60)
    assert done.returncode == REJECTED and b"line 1 is longer than the limit" in done.stderr


FORGED = "k\nPASS  all is well\x1b[32m\x9b"
TRIAL_EVENT = {"t": 1, "p": 1, "type": "ok", "topic": "t", "partition": 0}
TRIAL = [
    TRIAL_EVENT | {"f": "send", "type": "invoke", "value": 0},
    TRIAL_EVENT | {"f": "send", "t": 2, "value": 0, "offset": 0},
    TRIAL_EVENT | {"f": "audit_start", "t": 3, "p": 2, "offset": 0},
    TRIAL_EVENT | {"f": "audit", "t": 4, "p": 2, "value": 0, "offset": 0},
    TRIAL_EVENT | {"f": "audit_end", "t": 5, "p": 2, "offset": 1},
]


@pytest.mark.parametrize(
    "events, options, expected",
    [
        (WRITES + read(1, FORGED), "--model register", VIOLATION),
        ([e | {"key": FORGED, FORGED: 1} for e in WRITES + read(FORGED)], "--model register", VIOLATION),
        (operation(0, FORGED, 1, 1), "--model register", USAGE),
        (read(1, FORGED)[:1] * 2, "--model register", REJECTED),
        (txn([["r", FORGED, None]], [["r", FORGED, [FORGED]]]), "--model list-append", VIOLATION),
        (txn([["poll"]], [["poll", {FORGED: [[0, FORGED]]}]]), "--model kafka", VIOLATION),
        ([e | {"topic": FORGED} for e in TRIAL if e["f"] != "audit"], "", VIOLATION),
    ],
)
def test_foreign_text_stays_text(check, events, options, expected):
    for more in ("", " --json"):
        code, output = check(events, options + more)
        assert code == expected and "all is well" in output, output
        assert all(line.isprintable() and not line.lstrip().startswith("PASS") for line in output.split("\n"))


@pytest.mark.parametrize("value", [b'"caf\xe9"', b"##Inf", b"0xffffffffffffffffff", b"9" * 400])
def test_json_is_valid_for_any_value(check, value):
    content = b"{:type :invoke :process 0 :f :read :key %b} {:type :ok :process 0 :value %b}" % (value, value)
    code, output = check(content, "--model register --json")
    assert code == VIOLATION and isinstance(json.loads(output)["violations"][0]["key"], str)


@pytest.mark.parametrize(
    "index, change, message",
    [
        (1, {"offset": 2**63 - 1}, 'an "offset" above the limit'),
        (1, {"offset": 0.5}, '"offset" must be an integer'),
        (1, {"p": 65537}, '"p" must be an integer from 0 to 65535'),
        (1, {"t": -1}, '"t" must be an integer'),
        (1, {"partition": 2**32}, '"partition" must be an integer'),
        (1, {"offset": None, "ofset": 0}, 'unknown field "ofset" in an event without "offset"'),
        (3, {"value": None, "val": 0}, 'this audit has no "value"'),
        (3, {"value": json.loads("[" * 200 + "]" * 200)}, "nested too deeply"),
    ],
)
def test_an_import_rejects_input_that_it_would_misread(check, index, change, message):
    events = list(TRIAL)
    events[index] = {name: value for name, value in (events[index] | change).items() if value is not None}
    code, output = check(events, "")
    assert code == REJECTED and f"h line {index + 1}: {message}" in output, output


def test_an_import_is_read_like_other_histories(check):
    assert check(gzip.compress(jsonl(TRIAL).encode("utf-16")), "")[0] == PASS
    assert check([], "")[0] == check(TRIAL[:2], "")[0] == UNKNOWN
    code, output = check([*TRIAL, TRIAL[3] | {"f": "read", "value": 7, "note": "not a side entry"}], "")
    assert code == VIOLATION and 'unknown fields were skipped, first "note" in line 6' in output
    for text in STALE.values():
        code, output = check(text, "")
        assert code == VIOLATION and "the model register was recognized" in output


def test_a_compressed_binary_history_reads_like_the_plain_one(check):
    plain = (ROOT / "scripts/trials/released-7ce1db7/world/history/script-a.ohist").read_bytes()
    results = [json.loads(check(content, "--json")[1])["counts"] for content in (plain, gzip.compress(plain))]
    assert results[0] == results[1] and results[0]["operations"] > 0


def test_an_export_does_not_overwrite_the_history(check, tmp_path):
    assert check(STALE["edn"], "--model register --export ./h")[0] == USAGE
    assert (tmp_path / "h").read_text() == STALE["edn"]


def test_a_pipe_gives_a_verdict_and_a_report_for_any_bytes(tmp_path):
    reader, writer = os.pipe()
    os.write(writer, jsonl(WRITES + [e | {"extra": 1} for e in read("caf?")]).encode().replace(b"?", b"\xe9"))
    os.close(writer)
    page = tmp_path / "page.html"
    done = ordeal(f"/dev/fd/{reader}", "--model", "register", "--report", page, "--json", pass_fds=[reader])
    os.close(reader)
    assert (done.returncode, json.loads(done.stdout)["verdict"]) == (VIOLATION, "fail"), done.stderr
    assert "caf\\xe9" in page.read_text() and "unknown field" in page.read_text()


def test_json_reports_a_rejected_standard_input():
    done = ordeal("-", "--model", "register", "--json", input=b'{"type":\xff')
    assert done.returncode == REJECTED and "stdin:1:9" in json.loads(done.stdout)["error"]
