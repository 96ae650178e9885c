"""Applications with a sink or a service that Ordeal starts, share consumers, slow applications and poison records."""

import shlex
import sys

import apps
import pytest
import yaml
from app_recipes import outbox
from harness import events, ordeal, told, verdict

pytestmark = pytest.mark.usefixtures("built")
SINK_DIES = {"steps": [{"when": "1s", "do": "proc.kill", "on": "host(sink)", "hold": "500ms", "required": True}], "time": "3s"}
# The loop posts its outputs instead of producing them.
PRODUCE = 'producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(bill), message.key(), on_delivery=delivered)'
POST_ONCE = """try: __import__("urllib.request").request.urlopen("http://sink:8080/", json.dumps(bill).encode(), 2).close()
        except OSError: pass"""
APPEND = 'with open(os.environ["ORDEAL_SHARED_DIR"] + "/my bills", "a") as file: print(json.dumps(bill), file=file)'
PARSE = '        order = json.loads(message.value() or "{}")\n'


@pytest.mark.long
def test_a_consumer_that_ignores_the_errors_of_its_http_sink_loses_inputs(tmp_path):
    command, declared = apps.changed(tmp_path, "loop.py", (PRODUCE, POST_ONCE)), {"env": {"no_proxy": "*"}, "settle_s": 2, "rate": 100}
    options = ("--app-sink", "http", "--app-expect", "1")
    apps.fails(tmp_path, command, "at-least-once", "app-lost-input", "no output in the sink", *options, **declared, **SINK_DIES)
    assert [event["event"] for event in events(tmp_path) if event.get("id") == "c201"].count("service.start") == 2


@pytest.mark.long
@pytest.mark.parametrize(("flaw", "violated"), [("", ""), ("--no-key", "app-doubled-in-sink"), ("--ignore-errors", "app-lost-input")])
def test_a_share_consumer_is_checked_in_its_http_sink(tmp_path, flaw, violated):
    options = ("--app-sink", "http", "--promise", "effectively-once", "--time", "30s", "--app-set", "recovery_timeout_s=40")
    done = ordeal(tmp_path, "run", "--app", apps.python("share_to_http.py", *flaw.split()), *options)
    assert done.returncode == bool(violated) and "share group" in done.stdout, told(done)
    assert {one["name"] for one in verdict(tmp_path)["properties"] if one["status"] == "violated"} == {*violated.split()}


@pytest.mark.long
def test_a_consumer_that_appends_to_a_file_repeats_rows(tmp_path):
    command, sink = apps.changed(tmp_path, "loop.py", (PRODUCE, APPEND)), ("--app-sink", "file:{shared_dir}/my bills")
    apps.fails(tmp_path, command, "effectively-once", "app-doubled-in-sink", "of the sink", *sink)
    assert ordeal(tmp_path, "check", "latest", "--promise", "at-least-once").returncode == 0


@pytest.mark.long
@pytest.mark.parametrize(("settings", "code"), [("", 0), ("-c synchronous_commit=off -c wal_writer_delay=10s", 1)])
def test_postgres_loses_acknowledged_rows_in_a_power_cut_only_without_synchronous_commits(tmp_path, settings, code):
    plan = yaml.safe_load((apps.EXAMPLES / "postgres" / "outbox.yaml").read_text())
    plan["app"]["services"]["db"]["command"] += f" {settings}"
    plan["steps"] = [
        {"when": "1s", "do": "proc.kill", "on": "app", "hold": "3s"},
        {"when": "3s", "do": "node.power_cut", "on": "host(db)", "hold": "500ms", "required": True},
    ]
    (tmp_path / "plan.yaml").write_text(yaml.safe_dump(plan))
    done = ordeal(tmp_path, "run", *outbox(tmp_path), "--plan", str(tmp_path / "plan.yaml"), "--time", "10s")
    assert done.returncode == code and bool(verdict(tmp_path)["counts"]["app"]["lost"]) == bool(code), told(done)


def test_a_service_that_does_not_start_is_reported_with_its_output(tmp_path):
    done = apps.trial(tmp_path, "true", services={"db": {"command": "echo no licence; exit 3", "port": 5432}})
    assert done.returncode == 64 and "the service db did not start" in done.stderr and "no licence" in done.stderr, told(done)


@pytest.mark.long
def test_a_built_in_host_name_resolves(tmp_path):
    command = apps.changed(tmp_path, "loop.py", ('os.environ["ORDEAL_BOOTSTRAP_SERVERS"]', '"kafka.invalid:29092"'))
    apps.passes(
        tmp_path,
        command,
        "at-least-once",
        "--app-bootstrap",
        "kafka.invalid:29092",
        hosts={"kafka.invalid": "127.78.0.1"},
        steps=[],
        time="2s",
    )


@pytest.mark.long
def test_the_rate_adapts_to_a_slow_application(tmp_path):
    slow = ("            batch.append(message)\n", "            batch.append(message)\n            time.sleep(0.02)\n")
    steps = [{"when": "1s", "do": "proc.pause", "on": "one(app)", "hold": "1s"}]
    apps.passes(tmp_path, apps.changed(tmp_path, "loop.py", slow), "at-least-once", steps=steps, time="5s")
    assert "inputs per second, so it gets" in str(verdict(tmp_path)["reasons"])


@pytest.mark.long
@pytest.mark.parametrize(
    ("handling", "violated", "why"),
    [
        ('producer.produce("dead", message.value()); continue', "", ""),
        ('message.offset() % 2 and producer.produce("dead", message.value()); continue', "app-lost-input", "has no output"),
        ("raise", "app-recovery", "did not get past the poison record"),
    ],
)
def test_poison_records_must_not_stop_the_application_or_miss_its_dead_letter_topic(tmp_path, handling, violated, why):
    guarded = f"        try: {PARSE.strip()}\n        except ValueError: {handling}\n"
    command, plan = apps.changed(tmp_path, "loop.py", (PARSE, guarded)), {"steps": [], "time": "8s", "patience_s": 25, "settle_s": 2}
    if violated:
        apps.fails(tmp_path, command, "at-least-once", violated, why, "--app-poison", "50", **plan)
    else:
        apps.passes(tmp_path, command, "at-least-once", "--app-poison", "50", **plan)
        assert "went to dead" in str(verdict(tmp_path)["reasons"])


TOTALS = """
import json, os, sqlite3, sys
from confluent_kafka import Consumer
table = sqlite3.connect(os.environ["ORDEAL_SHARED_DIR"] + "/totals.db", timeout=60)
table.executescript('''pragma journal_mode = wal; pragma synchronous = off;
    create table if not exists totals (key primary key, total); create table if not exists seen (id primary key)''')
if "--rows" in sys.argv:
    sys.exit(print(*(f"{key}|{total}" for key, total in table.execute("select * from totals")), sep="\\n"))
consumer = Consumer({"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"], "group.id": "g", "enable.auto.offset.store": False,
                     "auto.commit.interval.ms": 1000, "session.timeout.ms": 6000, "heartbeat.interval.ms": 1000})
consumer.subscribe(["app-in"])
while True:
    if (message := consumer.poll(1)) and not message.error():
        order = json.loads(message.value())
        with table:
            if table.execute("insert or ignore into seen values (:id)", order).rowcount or "--blind" in sys.argv:
                table.execute("insert into totals values (:key, :amount) on conflict do update set total = total + :amount", order)
        consumer.store_offsets(message)
"""


@pytest.mark.long
@pytest.mark.parametrize("flaw", ["", "--blind"])
def test_totals_in_a_table_are_checked_under_the_default_plan(tmp_path, flaw):
    (tmp_path / "totals.py").write_text(TOTALS)
    command = shlex.join([sys.executable, str(tmp_path / "totals.py")])
    options = ("--app-sink", f"command:{command} --rows", "--app-match", "none", "--promise", "effectively-once", "--time", "30s")
    done = ordeal(tmp_path, "run", "--app", f"{command} {flaw}", *options)
    assert done.returncode == bool(flaw) and "column 2 in the sink is a sum per key" in done.stdout, told(done)
    assert not flaw or "includes inputs twice" in verdict(tmp_path)["sentence"]


ANONYMOUS = ('{"order": order["id"], ', '{"at": time.time(), ')
REMEMBERING = ('order["amount"] * 2', 'globals().setdefault("first", {}).setdefault(order["key"], order["amount"])')


@pytest.mark.long
@pytest.mark.parametrize(
    ("file", "changes", "violated"),
    [
        ("transactional.py", [ANONYMOUS], ""),
        ("transactional.py", [REMEMBERING], "app-state-wrong"),
        ("loop.py", [ANONYMOUS], "app-doubled-output"),
    ],
)
def test_a_baseline_replaces_every_declaration(tmp_path, file, changes, violated):
    options = ("--app-oracle", "baseline", "--promise", "exactly-once", "--time", "30s", "--app-instances", "1")
    done = ordeal(tmp_path, "run", "--app", apps.changed(tmp_path, file, *changes), *options)
    assert done.returncode == bool(violated), told(done)
    assert {*violated.split()} <= {one["name"] for one in verdict(tmp_path)["properties"] if one["status"] == "violated"}, told(done)
    assert ordeal(tmp_path, "check", "latest").returncode == done.returncode
