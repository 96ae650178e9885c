#include "workloads/client/protocol.h"

#include <doctest/doctest.h>
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <string>

#include "workloads/client/rdkafka.h"

using namespace ordeal;
using namespace ordeal::client;

TEST_CASE("the highest version that the client and every broker can speak is what they have in common") {
  const ApiRanges client{{"Produce", {3, 13}}, {"Fetch", {4, 16}}, {"Heartbeat", {0, 4}}, {"EndTxn", {5, 5}}};
  const ApiRanges newer{{"Produce", {0, 13}}, {"Fetch", {4, 18}}, {"EndTxn", {0, 4}}, {"Metadata", {0, 13}}};
  const ApiRanges older{{"Produce", {0, 9}}, {"Fetch", {4, 18}}, {"EndTxn", {0, 4}}};
  CHECK(common_versions(client, {newer}) == ProtocolVersions{{"Produce", 13}, {"Fetch", 16}});
  CHECK(common_versions(client, {newer, older}) == ProtocolVersions{{"Produce", 9}, {"Fetch", 16}});
  CHECK(common_versions(client, {}).empty());
}

TEST_CASE("librdkafka's versions follow its release, and of a release that nobody looked at nothing is said") {
  const Speaks old = rdkafka_speaks("2.0.2");
  CHECK(old.apis.at("Produce") == VersionRange{0, 7});
  CHECK(old.apis.at("Metadata") == VersionRange{0, 4});
  CHECK_FALSE(old.apis.contains("OffsetForLeaderEpoch"));
  const Speaks later = rdkafka_speaks("2.3.0");
  CHECK(later.apis.at("Produce") == VersionRange{0, 7});
  CHECK(later.apis.at("ListOffsets") == VersionRange{0, 7});
  CHECK(later.apis.at("OffsetForLeaderEpoch") == VersionRange{2, 2});
  CHECK(rdkafka_speaks("2.10.1").apis.at("Metadata") == VersionRange{0, 12});
  CHECK(rdkafka_speaks("2.15.0").apis.at("Fetch") == VersionRange{0, 16});
  CHECK(rdkafka_speaks("2.17.0").apis.at("ListOffsets") == VersionRange{0, 7});
  CHECK(rdkafka_speaks("2.17.0").apis.at("OffsetForLeaderEpoch") == VersionRange{2, 2});
  for (const char* unknown : {"1.9.2", "2.17.1", "3.0.0", "2.5.0-RC1", "2.5", "", "x"}) {
    CAPTURE(unknown);
    CHECK(rdkafka_speaks(unknown).apis.empty());
    CHECK(rdkafka_speaks(unknown).unknown.find("are unknown") != std::string::npos);
  }
}

namespace {

// What a producer of librdkafka sends to a broker of its own making, by API: the highest version seen on the wire.
std::map<std::string, std::int32_t> sent_to_a_pretended_broker() {
  static std::mutex mutex;
  static std::map<std::string, std::int32_t> sent;
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [key, value] : Properties{
           {"test.mock.num.brokers", "1"}, {"enable.idempotence", "true"}, {"debug", "protocol"}, {"log_level", "7"}}) {
    REQUIRE(rd_kafka_conf_set(conf, key.c_str(), value.c_str(), nullptr, 0) == RD_KAFKA_CONF_OK);
  }
  rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char* text) {
    const std::string line = text;  // "...: Sent ProduceRequest (v7, 93 bytes @ 0, CorrId 5)"
    const std::size_t at = line.find("Sent ");
    const std::size_t version = line.find("Request (v", at);
    if (at == std::string::npos || version == std::string::npos) return;
    const std::lock_guard lock(mutex);
    std::int32_t& highest = sent[line.substr(at + 5, version - at - 5)];
    highest = std::max(highest, std::stoi(line.substr(version + 10)));
  });
  rd_kafka_t* handle = rd_kafka_new(RD_KAFKA_PRODUCER, conf, nullptr, 0);
  REQUIRE(handle != nullptr);
  REQUIRE(rd_kafka_producev(handle, RD_KAFKA_VTYPE_TOPIC, "t", RD_KAFKA_VTYPE_VALUE, "v", std::size_t{1},
                            RD_KAFKA_V_END) == RD_KAFKA_RESP_ERR_NO_ERROR);
  REQUIRE(rd_kafka_flush(handle, 20000) == RD_KAFKA_RESP_ERR_NO_ERROR);
  rd_kafka_destroy(handle);
  const std::lock_guard lock(mutex);
  return sent;
}

}  // namespace

TEST_CASE("the librdkafka that this is built with is a known one, and on the wire asks for no more than its row says") {
  const Speaks speaks = rdkafka_speaks(rdkafka_version());
  REQUIRE(speaks.unknown.empty());
  const std::map<std::string, std::int32_t> sent = sent_to_a_pretended_broker();
  REQUIRE(sent.contains("Produce"));
  CHECK(sent.at("Produce") == speaks.apis.at("Produce").to);
  for (const auto& [name, version] : sent) {
    const std::string api = name == "ApiVersion" ? "ApiVersions" : name;  // librdkafka's own word
    if (api.contains("Telemetry")) continue;  // no workload uses them, so the rows leave them out
    CAPTURE(api);
    REQUIRE(speaks.apis.contains(api));
    CHECK(version >= speaks.apis.at(api).from);
    CHECK(version <= speaks.apis.at(api).to);
  }
}

TEST_CASE("the native client speaks what the wire layer can, and stays below where it stays below") {
  const Speaks native = native_speaks();
  CHECK(native.unknown.empty());
  CHECK(native.apis.at("Produce").to == 12);
  CHECK(native.apis.at("FindCoordinator").to == 3);
  CHECK(native.apis.at("Fetch").from == 4);
}
