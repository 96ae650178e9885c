"""A campaign does not go on with a user's cluster that a trial has left unhealthy."""

import argparse

import pytest

from ordeal.campaign import jobs, ledger, runner
from ordeal.terminal import Terminal


@pytest.mark.parametrize(("problems", "expected"), [([], 3), (["n1 is down"], 1)])
@pytest.mark.parametrize("timed", [True, False])
def test_no_trial_follows_an_unrestored_cluster(tmp_path, problems, expected, timed):
    runner.add_options(parser := argparse.ArgumentParser())
    waiting = [jobs.Job(f"job-{seed}", seed, lambda _: {"exit": 2, "unrestored": problems}) for seed in range(3)]
    with runner.Runner(ledger.OwnLedger("soak", str(tmp_path), "x"), parser.parse_args([]), Terminal()) as campaign:
        assert len(list(campaign.run(waiting, trials=True, timed=timed))) == expected
