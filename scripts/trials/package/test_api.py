"""`import ordeal`, and trials with another librdkafka."""

import json
import shutil
import subprocess
from pathlib import Path

import confluent_kafka
import pytest
from harness import ROOT

import ordeal

(CURRENT,) = Path(confluent_kafka.__file__).parent.parent.glob("confluent_kafka.libs/librdkafka*")
# A patch: the third call of one function never returns.
HANGING = """
#include <dlfcn.h>
#include <unistd.h>
typedef long Call(long, long, long, long);
long NAME(long a, long b, long c, long d) {
  static _Atomic int calls;
  if (++calls == 3) for (;;) pause();
  return ((Call*)dlsym(RTLD_NEXT, __func__))(a, b, c, d);
}
"""


@pytest.fixture(autouse=True)
def elsewhere(monkeypatch, tmp_path):
    monkeypatch.setenv("ORDEAL_RUNS", str(tmp_path / "runs"))
    monkeypatch.chdir(tmp_path)


def test_a_trial_with_another_librdkafka_is_run_read_and_checked_again(tmp_path):
    library = shutil.copy(next(Path("/usr/lib").glob("*-linux-gnu/librdkafka.so.1")), tmp_path / "my build.so")
    version = subprocess.check_output(["pkg-config", "--modversion", "rdkafka"], text=True).strip()
    result = ordeal.run(time="1s", plan="none", acks=1, idempotence=False, librdkafka=library.name, set={"log.segment.bytes": 65536})
    assert result and result == ordeal.read() and result.properties["lost-write"].count == 0 and str(library) in result.report.read_text()
    trial = json.loads((result.folder / "trial.json").read_text())
    assert trial["versions"]["client librdkafka"] == version and trial["config"]["log.segment.bytes"] == "65536"
    again = ordeal.check(result.folder, promise="durable")
    assert not again and again.outcome == "fail"


def test_the_default_librdkafka_is_the_one_that_the_wheel_bundles():
    result = ordeal.run(time="1s", plan="none", workload="log", rate=100)
    versions = json.loads((result.folder / "trial.json").read_text())["versions"]
    assert result and versions["client librdkafka"] == confluent_kafka.libversion()[0]
    assert Path(versions["librdkafka file"]) == CURRENT.resolve()


@pytest.mark.parametrize(
    ("content", "message"),
    [(None, "no such file"), ("text", "ELF|too short"), ("zlib", "undefined symbol: rd_kafka"), ("foreign", "another CPU architecture")],
)
def test_a_file_that_is_not_librdkafka_is_rejected_before_anything_starts(tmp_path, content, message):
    zlib = next(Path("/usr/lib").glob("*-linux-gnu/libz.so.1")).read_bytes()
    if content:
        (tmp_path / "it.so").write_bytes({"text": b"hello", "zlib": zlib, "foreign": zlib[:18] + b"\x15\0" + zlib[20:]}[content])
    with pytest.raises(ordeal.OrdealError, match=message) as refused:
        ordeal.run(librdkafka="it.so")
    assert refused.value.code == 64 and not (tmp_path / "runs").exists()


@pytest.mark.parametrize(("name", "model"), [("register-stale.jsonl", "register"), ("transactions.edn", "list-append")])
def test_any_history_is_checked(name, model):
    verdict = ordeal.check(ROOT / "docs" / "examples" / name, model=model)
    assert verdict.outcome == "fail" and verdict.sentence and verdict.report is None


def test_simulations():
    assert [(simulation.seed, bool(simulation)) for simulation in ordeal.sim(8, 7, small=True)] == [(7, True), (8, True)]
    (simulation,) = ordeal.sim(scenario="repl.truncate_to_hw", mutate=["repl.truncate_to_hw"])
    assert not simulation and ordeal.read(simulation.folder).outcome == "fail"


def test_a_result_without_a_verdict_raises(tmp_path):
    with pytest.raises(ordeal.OrdealError, match="did you mean --seed"):
        ordeal.run(sede=1)
    (tmp_path / "cut.edn").write_text("{:type :invoke")
    with pytest.raises(ordeal.OrdealError, match=r"cut\.edn:1") as failed:
        ordeal.check("cut.edn", model="register")
    assert failed.value.code == 3


@pytest.mark.parametrize(
    ("content", "reason"),
    [(None, "does not exist"), ("{", "is not valid JSON"), ("{}", "does not contain a verdict"), ("[]", "does not contain a verdict")],
)
def test_an_unreadable_verdict_is_reported_with_its_reason(tmp_path, content, reason):
    if content is not None:
        (tmp_path / "verdict.json").write_text(content)
    with pytest.raises(ordeal.OrdealError, match=rf"has no readable verdict: verdict\.json {reason}"):
        ordeal.read(tmp_path)


@pytest.mark.long
@pytest.mark.parametrize("call", ["send_offsets_to_transaction", "commit_transaction"])
def test_a_call_that_never_returns_blocks_a_worker_but_not_the_verdict(call):
    command = [
        "gcc",
        "-shared",
        "-fPIC",
        f"-DNAME=rd_kafka_{call}",
        "-o",
        "patched.so",
        CURRENT,
        f"-Wl,-rpath,{CURRENT.parent}",
        "-xc",
        "-",
    ]
    subprocess.run(command, input=HANGING, text=True, check=True)
    result = ordeal.run(time="10s", plan="none", workload="eos", librdkafka="patched.so")
    assert result and any(b"_STUCK" in file.read_bytes() for file in result.folder.glob("history/*"))
