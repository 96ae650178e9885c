#!/usr/bin/env python3
"""Integration test of ordeal-nemesis on real namespaces with small echo servers as nodes.

Usage: nemesis_test.py PATH-TO-ordeal-nemesis [test name...]. Exit 77 (skipped) where neither root nor user namespaces
are available. Everything happens inside namespaces that the program under test makes; nothing may be left afterwards.
"""

import os
import subprocess
import sys
import time
import traceback
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from unittest import SkipTest

from nemesis_tests import builds, cuts, firewalls, links, lives, machines, messages, outside, plans, processes, wrappers


def passes(test, binary):
    name, start = test.__name__[5:].replace("_", " "), time.monotonic()
    try:
        test(binary)
    except SkipTest as reason:
        print(f"skip {name}: {reason}\n", end="", flush=True)
        return True
    except Exception as error:  # a test's own words, whatever they are
        print(f"{traceback.format_exc()}FAIL {name}: {error}\n", end="", flush=True)
        return False
    print(f"ok   {name} ({time.monotonic() - start:.1f} s)\n", end="", flush=True)
    return True


def main():
    binary = os.path.abspath(sys.argv[1])
    wanted = sys.argv[2:]
    doctor = subprocess.run([binary, "--doctor"], capture_output=True, text=True)
    if doctor.returncode == 3:
        print(f"skipped: this machine cannot build the network\n{doctor.stdout}")
        return 77

    def tests(*rooms):
        return [test for room in rooms for name, test in vars(room).items() if name.startswith("test_") and (not wanted or any(w in name for w in wanted))]

    passed = [passes(test, binary) for test in tests(lives)]  # these look at all processes and namespaces of the machine
    with ProcessPoolExecutor(3) as pool:  # the others mostly wait
        passed += pool.map(partial(passes, binary=binary), tests(outside, processes, plans, messages, cuts, wrappers, firewalls, links, machines, builds))
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
