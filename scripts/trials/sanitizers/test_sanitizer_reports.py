"""Checks the limits of the allowance for RocksDB against real reports of TSan."""

import subprocess

import pytest
from sanitizer_reports import is_within_rocksdb, reports_in

from ordeal.lint.tidy import COMPILER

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


@pytest.mark.long
def test_only_a_race_between_two_accesses_of_rocksdb_is_allowed(tmp_path):
    program = tmp_path / "two-threads"
    compile_it = [*COMPILER, "-std=c++23", "-g", "-fsanitize=thread", "-x", "c++", "-", "-lrocksdb", "-o", program]
    subprocess.run(compile_it, input=TWO_THREADS, text=True, check=True)
    for action, is_allowed in {"read": True, "overwrite": False}.items():
        log = subprocess.run([program, tmp_path / action, action], capture_output=True, text=True).stderr
        assert {is_within_rocksdb(report) for report in reports_in(log)} == {is_allowed}, log
