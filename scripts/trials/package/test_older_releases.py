"""The test broker offers only the API versions and features of an older release of Apache Kafka."""

import kafka_offers
import pytest

from ordeal import Broker, OrdealError
from ordeal.bench import abilities
from ordeal.kafka import admin, schema


def offers_of(release):
    with Broker(settings={"ordeal.kafka.release": release}) as broker:
        return kafka_offers.offers(admin.endpoints(broker.bootstrap)[0])


@pytest.mark.parametrize("release", ["2.8", "3.9"])
def test_clients_work_with_the_older_versions_and_a_newer_request_is_refused(built, release):
    with Broker(3, topics={"t": 1}, settings={"ordeal.kafka.release": release}, users={"alice": "p"}) as broker:
        abilities.aborted_is_hidden(broker.librdkafka_config, "t")
        assert broker.move_leader("t")
        at, dial = admin.endpoints(broker.bootstrap)[0], broker.credentials.client.dial
        newest = admin.served(at, dial)["Metadata"].last
        assert admin.call(at, "Metadata", newest, {}, dial=dial)["Brokers"] and "ShareFetch" not in admin.served(at, dial)
        with pytest.raises(OrdealError, match="no broker responds"):
            admin.call(at, "Metadata", newest + 1, {}, dial=dial)


def test_every_release_that_the_setting_allows_is_recorded_and_no_other_is_allowed(built):
    fetch = schema.find("Fetch").key
    newest = [offers_of(version.rpartition(".")[0])[0][fetch] for version in (*kafka_offers.RELEASES, "4.4.0")]
    assert newest == sorted(newest) and (newest[0], newest[-1]) == (12, 18)
    with pytest.raises(OrdealError, match=r"2\.8"):
        offers_of("2.7")


@pytest.mark.long
@pytest.mark.parametrize("version", kafka_offers.RELEASES)
def test_it_offers_what_both_it_and_that_release_have(built, version, tmp_path):
    with kafka_offers.started(version, tmp_path) as at:
        their_apis, their_features = kafka_offers.offers(at)
    (own_apis, own_features), (apis, features) = offers_of("4.4"), offers_of(version.rpartition(".")[0])
    oldest = {api.key: api.versions[0] for api in schema.apis().values()}
    assert apis == {key: min(newest, own_apis[key]) for key, newest in their_apis.items() if key in own_apis and newest >= oldest[key]}
    assert features == {name: levels for name, levels in their_features.items() if name in own_features}
