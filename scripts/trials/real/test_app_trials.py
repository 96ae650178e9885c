"""Runs applications against Ordeal's broker: correct ones pass, faulty ones fail with a cause, and unusable ones get an error."""

import http.server
import json
import os
import sys
import threading
from pathlib import Path

import apps
import pytest
from harness import events, ordeal, row, told, verdict

NO_FAULTS = {"steps": [], "time": "2s"}


def test_transactions_are_exactly_once_under_every_fault_of_an_instance(tmp_path):
    apps.passes(tmp_path, apps.python("transactional.py"), "exactly-once", steps=apps.EVERY_FAULT, time="6s")
    assert {event["id"] for event in events(tmp_path) if event["event"] == "app.start"} == {"c101", "c102", "c103"}
    assert row(verdict(tmp_path), "app-aborted-input")["status"] == row(verdict(tmp_path), "app-key-order")["status"] == "held"
    assert row(verdict(tmp_path), "app-output-without-commit")["status"] == "held"
    assert "inferred: outputs in app-out are matched to inputs by json:order" in verdict(tmp_path)["reasons"]
    assert "Your application" in (tmp_path / "latest" / "report.html").read_text()
    assert (tmp_path / "latest" / "app" / "instance-2" / "output.log").is_file()


@pytest.mark.long
def test_committing_first_loses_and_can_be_checked_again(tmp_path):
    command = apps.python("loop.py", "--commit-first")
    explanation = apps.fails(tmp_path, command, "at-least-once", "app-lost-input", "offsets are committed before the output", settle_s=2)
    assert "killed at" in explanation
    again = ordeal(tmp_path, "check", "latest", "--promise", "at-most-once")
    assert again.returncode == 0 and "upheld at-most-once" in again.stdout, told(again)


@pytest.mark.long
def test_offsets_in_a_separate_transaction_are_not_exactly_once(tmp_path):
    send = "    producer.send_offsets_to_transaction("
    command = apps.changed(
        tmp_path, "transactional.py", (send, "    producer.commit_transaction(30)\n    producer.begin_transaction()\n" + send)
    )
    apps.fails(tmp_path, command, "exactly-once", "app-output-without-commit", "its offset in a later one", **NO_FAULTS)


@pytest.mark.long
@pytest.mark.parametrize(("timeout_s", "patience_s", "codes"), [(30, 15, {0}), (240, 5, {0, 2})])
def test_a_correct_application_is_not_blamed_while_its_transaction_is_open(tmp_path, timeout_s, patience_s, codes):
    """With a new transactional id at each start, only the timeout ends the transaction that a kill leaves open."""
    commit = "    producer.commit_transaction(30)"
    command = apps.changed(
        tmp_path,
        "transactional.py",
        ('os.environ["ORDEAL_TRANSACTIONAL_ID"]', "os.urandom(8).hex()"),
        ('"transaction.timeout.ms": 10000', f'"transaction.timeout.ms": {timeout_s * 1000}'),
        (commit, "    time.sleep(1)\n" + commit),
        ("signal.alarm(40)", "pass"),
    )
    # The instance spends nine tenths of its time in a transaction. It runs alone: after a second rebalance while the offsets
    # were pending, a consumer of librdkafka 2.16 was seen to start again from offset 0.
    steps = [{"when": "2s", "do": "proc.kill", "on": "app", "hold": "500ms"}]
    done = apps.trial(
        tmp_path,
        command,
        "--promise",
        "exactly-once",
        "--rate",
        "100",
        "--app-expect",
        "1",
        steps=steps,
        time="4s",
        patience_s=patience_s,
        instances=1,
    )
    assert done.returncode in codes, told(done)
    assert done.returncode == 0 or "an open transaction in" in verdict(tmp_path)["sentence"]
    assert ordeal(tmp_path, "check", "latest").returncode == done.returncode


@pytest.mark.long
@pytest.mark.parametrize("declared", [(), ("--app-expect", "1"), ("--app-alternative", "dead")])
def test_dead_lettered_records_are_not_lost(tmp_path, declared):
    command = apps.changed(tmp_path, "loop.py", ('os.environ["ORDEAL_OUTPUT_TOPIC"]', '"dead" if order["amount"] < 20 else "app-out"'))
    steps = [{"when": "1s", "do": "proc.pause", "on": "one(app)", "hold": "2s"}]
    apps.passes(tmp_path, command, "at-least-once", *declared, steps=steps, time="6s", settle_s=2, start_s=15)
    assert ("went to dead instead of app-out" in str(verdict(tmp_path)["reasons"])) != ("--app-alternative" in declared)


@pytest.mark.long
def test_committing_last_duplicates_and_loses_nothing(tmp_path):
    assert apps.passes(tmp_path, apps.python("loop.py"), "at-least-once")["doubled"] > 0
    again = ordeal(tmp_path, "check", "latest", "--promise", "at-most-once")
    assert again.returncode == 1 and "no transaction around" in again.stdout, told(again)


def test_a_loop_that_reverses_its_batches_violates_key_order(tmp_path):
    command = apps.changed(tmp_path, "loop.py", ("in batch:", "in batch[::-1]:"))
    apps.fails(tmp_path, command, "at-least-once", "app-key-order", "sent them in this order", keys=5, **NO_FAULTS)


@pytest.mark.long
@pytest.mark.parametrize("key", [True, False])
def test_a_table_is_effectively_once_only_with_its_key(tmp_path, key):
    declared = {"outputs": [], "sink": {"command": apps.python("to_table.py", "--rows", *["--no-key"] * (not key))}}
    if key:
        apps.passes(tmp_path, apps.python("to_table.py"), "effectively-once", **declared)
    else:
        apps.fails(tmp_path, apps.python("to_table.py", "--no-key"), "effectively-once", "app-doubled-in-sink", "of the sink", **declared)


@pytest.mark.long
def test_of_several_outputs_the_one_that_is_left_out_is_named(tmp_path):
    write = """producer.produce(os.environ["ORDEAL_OUTPUT_TOPIC"], json.dumps(bill), message.key(), on_delivery=delivered)"""
    alert = """if order["amount"] > 901: producer.produce("alerts", "!", headers={"of": str(order["id"])})"""
    command = apps.changed(tmp_path, "loop.py", (write, "\n        ".join([write, write, alert])))
    outputs = [{"topic": "app-out", "expect": 2}, {"topic": "alerts", "match": "header:of", "expect": "amount > 900"}]
    apps.fails(
        tmp_path, command, "at-least-once", "app-lost-input", "has no output in alerts", outputs=outputs, settle_s=2, steps=[], time="8s"
    )
    assert verdict(tmp_path)["counts"]["app"]["doubled"] == 0


@pytest.mark.long
def test_faults_of_links_and_messages_reach_an_application(tmp_path):
    to_brokers = {"from": "app", "to": "all"}
    steps = [
        {"when": "0s", "do": "net.message", "on": to_brokers, "params": {"api": "OffsetCommit", "action": "delay", "by": "1s"}},
        {"when": "3s", "do": "net.simplex", "on": {"from": "n1", "to": "one(app)"}},
        {"when": "6s", "do": "net.reset", "on": to_brokers},
    ]
    steps = [step | {"hold": "2s", "required": True} for step in steps]
    apps.passes(tmp_path, apps.python("loop.py"), "at-least-once", steps=steps, time="9s")


@pytest.mark.long
def test_an_application_that_hangs_after_a_restart_does_not_recover(tmp_path):
    command = "mkdir {state_dir}/lock || exec sleep 600; exec " + apps.python("loop.py")
    steps = [{"when": "1s", "do": "proc.kill", "on": "app", "hold": "0s"}]
    apps.fails(tmp_path, command, "at-least-once", "app-recovery", "no progress for", steps=steps, time="3s", patience_s=10)


@pytest.mark.long
def test_a_shared_transactional_id_is_named_and_exits_are_counted(tmp_path):
    command = "ORDEAL_TRANSACTIONAL_ID=one exec " + apps.python("transactional.py")
    done = apps.trial(tmp_path, command, "--app-expect", "1", "--rate", "10", steps=[], time="30s", start_s=20)
    assert "share the transactional id one" in done.stdout and verdict(tmp_path)["counts"]["app"]["ends"] > 1, told(done)


# A heal resets the pending connection. If the instances exited on that, the next fault could find none of them running.
REQUEST_AND_FLUSH = """import urllib.request
    while True:
        try:
            urllib.request.urlopen(open(os.environ["ORDEAL_CONFIG"]).read()).close()
            break
        except OSError as error:
            print("the request failed:", error, flush=True)
            time.sleep(0.1)
    producer.flush()"""


@pytest.mark.long
def test_a_service_a_built_in_address_and_a_template_reach_the_application(tmp_path):
    requested = []

    class Service(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            requested.append(self.path)
            self.send_response(204)
            self.end_headers()

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    (tmp_path / "my.conf").write_text("http://{service_prices}/{instance}")
    command = apps.changed(
        tmp_path, "loop.py", ('os.environ["ORDEAL_BOOTSTRAP_SERVERS"]', '"localhost:9092"'), ("producer.flush()", REQUEST_AND_FLUSH)
    )
    declared = {"services": {"prices": f"localhost:{server.server_port}"}, "bootstrap": "localhost:9092", "config": "my.conf"}
    steps = [
        {
            "when": when,
            "do": "net.partition",
            "on": {"from": "app", "to": "services"},
            "params": {"shape": "link"},
            "hold": "1s",
            "required": True,
        }
        for when in ("0s", "3s")  # twice, so that one hits the application while it processes records, even on a busy machine
    ]
    try:
        apps.passes(tmp_path, command, "at-least-once", steps=steps, time="4s", env={"no_proxy": "*"}, **declared)
    finally:
        server.shutdown()
    assert set(requested) == {"/1", "/2"}
    assert verdict(tmp_path)["counts"]["app"]["ends"] == 0


SASL = '"security.protocol": "sasl_plaintext", "sasl.mechanism": "PLAIN", "sasl.username": "a", "sasl.password": "b", '


@pytest.mark.ci
@pytest.mark.parametrize(
    ("application", "message"),
    [
        ("no-such-program", "the application could not be started"),
        ("echo my last words; exit 7", "exited 3 times in a row with code 7"),
        (('{"order": order["id"], ', "{"), "cannot be matched"),
        pytest.param("sleep 100", "wrote to no topic within 10 s; it was running, but never connected", marks=pytest.mark.long),
        pytest.param("sleep 6; exit 1", "; it exited ", marks=pytest.mark.long),
        pytest.param(('"bootstrap.servers":', SASL + '"bootstrap.servers":'), "mentions TLS or SASL", marks=pytest.mark.long),
        pytest.param(("consumer.commit(asynchronous=False)", "pass"), "committed no offset of its inputs", marks=pytest.mark.long),
        pytest.param(('os.environ["ORDEAL_OUTPUT_TOPIC"]', '"bills"'), "only to bills", marks=pytest.mark.long),
    ],
)
def test_an_application_that_cannot_be_checked_gets_an_error_and_no_verdict(request, tmp_path, application, message):
    start_s = 10 if request.node.get_closest_marker("long") else 90  # only the long cases wait for this timeout
    done = apps.trial(
        tmp_path, application if isinstance(application, str) else apps.changed(tmp_path, "loop.py", application), start_s=start_s
    )
    assert done.returncode == 64 and message in done.stderr + done.stdout, told(done)
    assert not (tmp_path / "latest" / "verdict.json").exists()


@pytest.mark.long
def test_the_plan_among_the_examples_passes_and_is_replayed(tmp_path):
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    done = ordeal(tmp_path, "run", "--plan", str(apps.EXAMPLES / "python" / "to_table.yaml"), "--time", "20s", "--seed", "5", PATH=path)
    assert done.returncode == 0, told(done)
    again = ordeal(tmp_path, "replay", "latest", "--json", PATH=path)
    assert json.loads(again.stdout.splitlines()[-1])["outcomes"] == [0] and "app" in verdict(tmp_path)["counts"], told(again)
