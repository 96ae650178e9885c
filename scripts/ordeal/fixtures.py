"""Gives pytest the fixtures `ordeal_broker` and `ordeal_trial`; an installed package registers them automatically."""

from collections.abc import Callable, Iterator

import pytest

from ordeal import api


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "ordeal_broker(nodes, topics, settings, ...): the arguments of this test's ordeal.Broker")


@pytest.fixture
def ordeal_broker(request: pytest.FixtureRequest) -> Iterator[api.Broker]:
    """Starts a broker for this test, on a free port."""
    mark = request.node.get_closest_marker("ordeal_broker")
    with api.Broker(*mark.args, **mark.kwargs) if mark else api.Broker() as broker:
        yield broker


@pytest.fixture
def ordeal_trial(tmp_path_factory: pytest.TempPathFactory) -> Callable[..., api.Verdict]:
    """Runs a trial with the options of ordeal.run(), and fails the test unless it passes."""

    def run(**options: api.Option) -> api.Verdict:
        options.setdefault("out", tmp_path_factory.mktemp("ordeal"))
        verdict = api.run(**options)
        if not verdict:
            pytest.fail(f"{verdict.outcome.upper()}: {verdict.sentence}\nreport: {verdict.report}", pytrace=False)
        return verdict

    return run
