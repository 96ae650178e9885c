"""Runs a trial whose brokers are built with ASan and UBSan, or with TSan."""

import itertools
import re
import subprocess

import pytest
from harness import UNTIL_CHECKED, build, ordeal, told
from user_clusters import PROCESS_FAULTS, one_after_another, write_plan

from ordeal import paths
from ordeal.lint.tidy import COMPILER

REPORT = re.compile(r"(WARNING|ERROR|FATAL): \w+Sanitizer|runtime error:")
ACCESS = re.compile(r"^  (?:Previous )?(?:atomic )?(?:read|write) of size .*\n((?:    #.*\n)+)", re.MULTILINE | re.IGNORECASE)
# TSan's interceptors, and templates of the standard library, for which RocksDB may call the program's own instances.
ON_BEHALF_OF_THE_CALLER = re.compile(r"#0 .* <null> \(|/include/c\+\+/")
# One thread writes a key. Then another looks up a key, or overwrites the value's buffer. TSan does not see the order of the two.
TWO_THREADS = """
#include <rocksdb/db.h>
#include <atomic>
#include <thread>
int main(int, char** argv) {
  rocksdb::Options options;
  options.create_if_missing = true;
  rocksdb::DB* db = nullptr;
  if (!rocksdb::DB::Open(options, argv[1], &db).ok()) return 1;
  std::string value(100, 'v');
  std::atomic<bool> is_written = false;
  std::thread writer([&] {
    db->Put({}, "the first key", value);
    is_written.store(true, std::memory_order_relaxed);
  });
  while (!is_written.load(std::memory_order_relaxed)) std::this_thread::yield();
  std::string found;
  if (argv[2] == std::string("read")) db->Get({}, "another key", &found); else value.assign(100, 'w');
  writer.join();
  delete db;
}
"""


def is_within_rocksdb(report):
    """Debian's RocksDB is not instrumented. TSan sees its calls of memcpy and delete, but not the atomics that order them."""
    stacks = [stack.splitlines() for stack in ACCESS.findall(report)]
    callers = [next((frame for frame in stack if not ON_BEHALF_OF_THE_CALLER.search(frame)), "") for stack in stacks]
    return report.startswith("WARNING: ThreadSanitizer: data race (") and ["(librocksdb.so" in frame for frame in callers] == [True, True]


def reports_in(log):
    starts = [match.start() for match in REPORT.finditer(log)]
    return [log[start:end] for start, end in itertools.pairwise([*starts, len(log)])]


@pytest.mark.long
def test_only_a_race_between_two_accesses_of_rocksdb_is_allowed(tmp_path):
    program = tmp_path / "two-threads"
    compile_it = [*COMPILER, "-std=c++23", "-g", "-fsanitize=thread", "-x", "c++", "-", "-lrocksdb", "-o", program]
    subprocess.run(compile_it, input=TWO_THREADS, text=True, check=True)
    for action, is_allowed in {"read": True, "overwrite": False}.items():
        log = subprocess.run([program, tmp_path / action, action], capture_output=True, text=True).stderr
        assert {is_within_rocksdb(report) for report in reports_in(log)} == {is_allowed}, log


@pytest.mark.long
@pytest.mark.alone
@pytest.mark.timeout(3600)
@pytest.mark.parametrize("preset", ["asan", "tsan"])
def test_brokers_survive_faults_without_a_report(preset, tmp_path):
    broker, programs = build(preset, "ordeal-broker") / "bin" / "ordeal-broker", tmp_path / "bin"
    assert f"__{preset}_init".encode() in broker.read_bytes()
    programs.mkdir()
    for program in paths.binary(broker.name).parent.iterdir():
        (programs / program.name).symlink_to(broker if program.name == broker.name else program)
    plan = write_plan(tmp_path, one_after_another(PROCESS_FAULTS | {"net.partition": {}}, hold="4s"))
    done = ordeal(tmp_path, "run", *plan, "--rate", "200", *UNTIL_CHECKED, ORDEAL_BIN=str(programs))
    logs = [log.read_text(errors="replace") for log in (tmp_path / "latest").glob("nodes/*/broker.log")]
    for log in logs:  # a broker that is killed after its report does not fail the trial
        for report in itertools.filterfalse(is_within_rocksdb, reports_in(log)):
            pytest.fail(report[:6000])
    assert done.returncode == 0 and len(logs) == 3, told(done)
