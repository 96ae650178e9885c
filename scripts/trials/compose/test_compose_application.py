"""An application that is a service of the user's Compose project."""

import sys

import apps
import pytest
from compose_files import compose_file
from harness import ordeal, told, verdict
from user_clusters import healed, write_plan

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("compose")]
# It ignores Ordeal's variables, and needs another service.
START = """
import os, runpy, sys, urllib.request
urllib.request.urlopen("http://store:8000")
os.environ |= {"ORDEAL_BOOTSTRAP_SERVERS": os.environ["BROKERS"], "ORDEAL_INPUT_TOPIC": "orders", "ORDEAL_OUTPUT_TOPIC": "bills"}
runpy.run_path(sys.argv.pop(), run_name="__main__")
"""


def project(directory, image, program):
    (directory / "start.py").write_text(START)
    mounted = dict.fromkeys(["/usr", "/etc/alternatives", sys.base_prefix, sys.prefix, apps.EXAMPLES, directory])
    python = {"image": image, "user": "0", "volumes": [f"{path}:{path}:ro" for path in mounted]}
    others = {
        "store": python | {"entrypoint": [sys.executable, "-m", "http.server"]},
        "billing": python | {
            "entrypoint": [sys.executable, f"{directory}/start.py"],
            "command": [str(apps.EXAMPLES / "python" / program)],
            "environment": {"BROKERS": "kafka-2:19092"},
            "depends_on": ["kafka-1", "store"],
        },
    }  # fmt: skip
    return (
        *compose_file(directory, image, others=others),
        "--app-service",
        "billing",
        "--app-input",
        "orders",
        "--app-output",
        "bills",
        "--yes",
    )


def test_a_transactional_service_is_exactly_once(image, tmp_path):
    steps = [
        {"id": name, "when": f"{5 * number}s", "do": verb, "on": on, "hold": "2s", "required": True}
        for number, (name, verb, on) in enumerate(
            [("app", "proc.kill", "app"), ("link", "net.partition", "app"), ("broker", "proc.kill", "leader(bills/0)")]
        )
    ]
    arguments = (*project(tmp_path, image, "transactional.py"), *write_plan(tmp_path, steps), "--time", "20s")
    done = ordeal(tmp_path, "run", *arguments, "--promise", "exactly-once", timeout_s=600)
    assert done.returncode == 0 and verdict(tmp_path)["counts"]["app"]["inputs"] > 1000, told(done)
    assert healed(tmp_path).keys() == {"app", "link", "broker"}


def test_a_service_without_transactions_is_not(image, tmp_path):
    done = ordeal(tmp_path, "run", *project(tmp_path, image, "loop.py"), "--promise", "exactly-once", "--time", "30s", timeout_s=600)
    assert done.returncode == 1, told(done)


def test_a_service_that_does_not_exist_is_named(image, tmp_path):
    done = ordeal(tmp_path, "run", *compose_file(tmp_path, image), "--app-service", "billing", "--yes")
    assert done.returncode == 64 and "no service billing" in done.stderr, told(done)
    done = ordeal(tmp_path, "run", "--app-service", "billing")
    assert done.returncode == 64 and "--compose" in done.stderr, told(done)
