"""Applications that have no input topic, and get their inputs through a command, a file or HTTP."""

import sys

import apps
import pytest
from harness import ordeal, told

pytestmark = pytest.mark.usefixtures("built")
# The instance is killed while it cannot reach a broker, so it has inputs that it has not published.
STUCK_AND_KILLED = [
    {"when": "500ms", "do": "net.partition", "on": "app", "hold": "1500ms"},
    {"when": "1500ms", "do": "proc.kill", "on": "app", "hold": "500ms", "required": True},
]
SHORT = {"steps": STUCK_AND_KILLED, "time": "4s", "instances": 1, "settle_s": 3}
PRODUCER = """
import http.server, os, socketserver, sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": os.environ["ORDEAL_BOOTSTRAP_SERVERS"], "enable.idempotence": True, "linger.ms": 0})
"""
SERVER = """
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        producer.produce("app-out", self.rfile.read(int(self.headers["Content-Length"])))
        if "--early" not in sys.argv:
            producer.flush()
        self.send_response(202 if self.path == "/orders" else 404)
        self.end_headers()
socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer(("", 8080), Handler).serve_forever()
"""
PIPE = """
for line in sys.stdin:
    producer.produce("app-out", line)
    if "--early" not in sys.argv:
        producer.flush()
    print(line, flush=True)
"""


def outbox(*arguments):
    return apps.python("outbox.py", *arguments), ("--app-feed", "command:" + apps.python("outbox.py", "--insert"), "--app-expect", "1")


@pytest.mark.long
def test_an_outbox_relay_is_at_least_once(tmp_path):
    command, feed = outbox()
    apps.passes(tmp_path, command, "at-least-once", *feed[:2], **SHORT)


@pytest.mark.long
def test_an_outbox_relay_that_deletes_first_loses_inputs(tmp_path):
    command, feed = outbox("--delete-first")
    # The first incarnation loses nothing if the partition only drops an acknowledgement. The second never reaches a broker.
    partition, kill = STUCK_AND_KILLED
    steps = [partition | {"hold": "4s"}, kill, kill | {"when": "4s"}]
    apps.fails(tmp_path, command, "at-least-once", "app-lost-input", "of the feed", *feed, **SHORT | {"steps": steps, "time": "6s"})


@pytest.mark.long
def test_an_ingestion_api_may_acknowledge_only_what_it_has_published(tmp_path):
    (tmp_path / "server.py").write_text(PRODUCER + SERVER)
    command, feed = f"{sys.executable} {tmp_path}/server.py", ("--app-feed", "http:8080/orders")
    apps.passes(tmp_path, command, "at-least-once", *feed, **SHORT)
    # Only the brokers are cut off, so the API stays reachable.
    steps = [STUCK_AND_KILLED[0] | {"on": {"from": "app", "to": "all"}, "params": {"shape": "link"}}, STUCK_AND_KILLED[1]]
    apps.fails(tmp_path, f"{command} --early", "at-least-once", "app-lost-input", "of the feed", *feed, **SHORT | {"steps": steps})
    done = apps.trial(tmp_path, command, "--app-feed", "http:8081", "--app-output", "bills", start_s=3, instances=1)
    assert done.returncode == 64 and "it has acknowledged no input: POST to port 8081 failed" in done.stderr, told(done)


@pytest.mark.long
def test_a_program_that_follows_a_file_from_its_end_loses_inputs(tmp_path):
    (tmp_path / "ship.py").write_text(PRODUCER + "for line in sys.stdin: producer.produce('app-out', line)")
    command = f"touch {{shared_dir}}/log; tail -n 0 -F {{shared_dir}}/log | {sys.executable} {tmp_path}/ship.py"
    apps.fails(tmp_path, command, "at-least-once", "app-lost-input", "of the feed", "--app-feed", "file:{shared_dir}/log", **SHORT)


@pytest.mark.long
def test_a_program_that_reads_its_standard_input_may_print_only_what_it_has_published(tmp_path):
    (tmp_path / "pipe.py").write_text(PRODUCER + PIPE)
    command = f"{sys.executable} {tmp_path}/pipe.py"
    apps.passes(tmp_path, command, "at-least-once", "--app-feed", "stdin", **SHORT)
    apps.fails(tmp_path, f"{command} --early", "at-least-once", "app-lost-input", "of the feed", "--app-feed", "stdin", **SHORT)
    assert not (tmp_path / "latest" / "app" / "instance-1" / "stdin").exists()


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--app-feed", "http:eighty"], "feed 'http:eighty' is not valid"),
        (["--app-feed", "file:x", "--app-resume", "offsets"], "has no offsets"),
        (["--app-resume", "snapshots"], "is not one of offsets"),
        (["--app-state", "total"], "state 'total=' is not valid"),
        (["--app-alternative", "app-out"], "listed twice"),
    ],
)
def test_a_wrong_declaration_is_rejected(tmp_path, arguments, message):
    done = ordeal(tmp_path, "run", "--app", "true", *arguments)
    assert done.returncode == 64 and message in done.stderr, told(done)
