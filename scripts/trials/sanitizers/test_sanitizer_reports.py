"""Checks the limits of the allowance for RocksDB against real reports of TSan."""

import subprocess

import pytest
from sanitizer_reports import is_within_rocksdb, reports_in

from ordeal.lint.tidy import COMPILER

# Two threads act one after the other, but TSan does not see their order. Like the broker, the program has its own instance of
# PrepareWrite, an inline function of RocksDB, and the library calls that instance.
TWO_THREADS = """
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <atomic>
#include <thread>
int main(int, char** argv) {
  const std::string path = argv[1], action = argv[2];
  rocksdb::Options options;
  options.create_if_missing = true;
  rocksdb::DB* db = nullptr;
  std::unique_ptr<rocksdb::FSWritableFile> file;
  if (!rocksdb::DB::Open(options, path, &db).ok()) return 1;
  if (!rocksdb::FileSystem::Default()->NewWritableFile(path + ".own", {}, &file, nullptr).ok()) return 1;
  file->SetPreallocationBlockSize(4096);
  const auto prepare = [&] { file->FSWritableFile::PrepareWrite(0, 1, {}, nullptr); };
  std::string value(100, 'v'), found;
  std::atomic<bool> is_done = false;
  std::thread first([&] {
    if (action == "prepare") prepare(); else db->Put({}, "the first key", value);
    is_done.store(true, std::memory_order_relaxed);
  });
  while (!is_done.load(std::memory_order_relaxed)) std::this_thread::yield();
  if (action == "read") db->Get({}, "another key", &found);
  if (action == "write") db->Put({}, "another key", "");
  if (action == "overwrite") value.assign(100, 'w');
  if (action == "prepare") prepare();
  first.join();
  delete db;
}
"""


@pytest.mark.long
def test_only_a_race_between_two_accesses_of_rocksdb_is_allowed(tmp_path):
    program = tmp_path / "two-threads"
    compile_it = [*COMPILER, "-std=c++23", "-g", "-fsanitize=thread", "-x", "c++", "-", "-lrocksdb", "-o", program]
    subprocess.run(compile_it, input=TWO_THREADS, text=True, check=True)
    for action, is_allowed in {"read": True, "write": True, "overwrite": False, "prepare": False}.items():
        log = subprocess.run([program, tmp_path / action, action], capture_output=True, text=True).stderr
        assert {is_within_rocksdb(report) for report in reports_in(log)} == {is_allowed}, log
        assert ("#0 rocksdb::FSWritableFile::PrepareWrite" in log) == (action in ("write", "prepare")), log
