"""Tests how a suite parses the output of its programs."""

from ordeal.dev import suites
from ordeal.terminal import Terminal

OUTPUT = f"""[doctest] run with "--help" for options
{"=" * 79}
/another/clone/broker/log/a_test.cpp:9:
TEST CASE:  one that holds

0.000021 s: one that holds
{"=" * 79}
/another/clone/broker/log/a_test.cpp:14:
TEST CASE:  one that fails

/another/clone/broker/log/a_test.cpp:16: ERROR: CHECK( 1 == 2 ) is NOT correct!
  values: CHECK( 1 == 2 )

0.25 s: one that fails
{"=" * 79}
[doctest] test cases: 2 | 1 passed | 1 failed | 0 skipped
[doctest] Status: FAILURE!
"""


def test_only_the_failures_of_a_failed_program_are_shown(tmp_path, capsys):
    program = tmp_path / "ordeal_log_test"
    program.write_text(f"#!/bin/sh\ncat <<'END'\n{OUTPUT}END\nexit 1\n")
    program.chmod(0o755)
    result = suites._doctest(Terminal(), program)
    assert (result.passed, result.failed, result.failures) == (1, 1, ["one that fails"])
    assert "\nbroker/log/a_test.cpp:16: ERROR: CHECK( 1 == 2 )" in result.output
    assert "one that holds" not in result.output and "another/clone" not in result.output
    assert result.cases == [(0.000021, "ordeal_log: one that holds"), (0.25, "ordeal_log: one that fails")]


def test_a_partial_run_counts_only_the_cases_that_ran(tmp_path):
    program = tmp_path / "ordeal_log_test"
    program.write_text(f"#!/bin/sh\ncat <<'END'\n{OUTPUT.replace('2 | 1 passed', '40 | 39 passed')}END\nexit 1\n")
    program.chmod(0o755)
    result = suites._doctest(Terminal(), program, part=("--first=1", "--last=2"))
    assert (result.passed, result.failed) == (1, 1)
