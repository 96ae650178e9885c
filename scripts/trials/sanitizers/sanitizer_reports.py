"""Finds the reports of sanitizers in a log, and recognizes those that TSan cannot decide."""

import itertools
import re

REPORT = re.compile(r"(WARNING|ERROR|FATAL): \w+Sanitizer|Sanitizer(: CHECK failed| has encountered a fatal error)|runtime error:")
ACCESS = re.compile(r"^  (?:Previous )?(?:atomic )?(?:read|write) of size .*\n((?:    #.*\n)+)", re.MULTILINE | re.IGNORECASE)
# TSan's interceptors, and code in the headers of RocksDB and libstdc++, of which RocksDB may call the program's own instances.
ON_BEHALF_OF_THE_CALLER = re.compile(r"#0 .* <null> \(|/include/(c\+\+|rocksdb)/|/libstdc\+\+-v3/include/")
# TSan would change the exit code even after a report that does not count. It reads the options of UBSan last.
ENVIRONMENT = {"asan": {}, "tsan": {"UBSAN_OPTIONS": "exitcode=0"}}


def is_within_rocksdb(report):
    """Debian's RocksDB is not instrumented. TSan sees its calls of memcpy and delete, but not the atomics that order them."""
    stacks = [stack.splitlines() for stack in ACCESS.findall(report)]
    callers = [next((frame for frame in stack if not ON_BEHALF_OF_THE_CALLER.search(frame)), "") for stack in stacks]
    return report.startswith("WARNING: ThreadSanitizer: data race (") and ["(librocksdb.so" in frame for frame in callers] == [True, True]


def reports_in(log):
    starts = [match.start() for match in REPORT.finditer(log)]
    return [log[start:end] for start, end in itertools.pairwise([*starts, len(log)])]


def reports_that_count(log):
    return list(itertools.filterfalse(is_within_rocksdb, reports_in(log)))
