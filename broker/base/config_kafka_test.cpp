// Compares the handling of settings with the responses of Apache Kafka 4.3.1.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <sstream>

#include "broker/base/config.h"
#include "broker/base/java_number.h"

using namespace ordeal;

namespace {

std::string production_file() {
  const std::ifstream file("broker/base/testdata/production.properties");  // tests run in the root of the sources
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

std::string as_windows_saves_it(std::string_view text) {
  std::string out = "\xef\xbb\xbf";
  for (const char c : text) out += c == '\n' ? "\r\n" : std::string(1, c);
  return out;
}

const DescribedConfig& find(const std::vector<DescribedConfig>& all, std::string_view name) {
  const auto at = std::ranges::find(all, name, &DescribedConfig::name);
  REQUIRE_MESSAGE(at != all.end(), name);
  return *at;
}

std::string shown(const DescribedConfig& config) {
  constexpr std::array kOrigins = {"topic", "here", "all", "file", "default"};
  std::string text = config.value.value_or("null");
  for (const ConfigSynonym& one : config.synonyms)
    text += fmt::format("; {} {}={}", kOrigins.at(static_cast<std::size_t>(one.origin)), one.name, one.value);
  return text;
}

std::string refusal_of(const std::string& key, const std::string& value) {
  const auto config = parse_broker_config(production_file(), "f", std::vector<std::string>{key + "=" + value});
  return config ? "" : config.error().text;
}

}  // namespace

TEST_CASE("a production properties file for Apache Kafka is accepted, also in Windows format") {
  const std::string text = production_file();
  const auto plain = parse_broker_config(text, "f");
  REQUIRE_MESSAGE(plain.has_value(), (plain ? "" : plain.error().text));
  CHECK(plain->given.size() > 70);
  CHECK(plain->num_partitions == 12);
  CHECK(plain->topic_defaults.cleanup_compact);
  CHECK(plain->topic_defaults.cleanup_delete);
  CHECK(plain->topic_defaults.min_cleanable_dirty_permille == 500);
  CHECK_FALSE(plain->topic_defaults.preallocate);
  CHECK(plain->advertised("CONTROLLER")->port == 9094);  // it is not advertised, but must be reachable
  const auto windows = parse_broker_config(as_windows_saves_it(text), "f");
  REQUIRE_MESSAGE(windows.has_value(), (windows ? "" : windows.error().text));
  CHECK(windows->given == plain->given);
}

TEST_CASE("settings without effect are reported, and unsupported security settings prevent start-up") {
  const auto config = parse_broker_config(production_file(), "f");
  REQUIRE(config.has_value());
  const std::vector<std::string> idle = given_without_meaning(*config);
  CHECK(std::ranges::find(idle, "num.network.threads") != idle.end());
  CHECK(std::ranges::find(idle, "listener.name.client.max.connections") == idle.end());
  CHECK(std::ranges::find(idle, "num.partitions") == idle.end());

  CHECK(refusal_of("ssl.client.auth", "required").empty());
  CHECK(refusal_of("listener.name.client.sasl.enabled.mechanisms", "PLAIN").empty());
  CHECK(refusal_of("super.users", "User:admin").empty());
  CHECK(refusal_of("sasl.kerberos.service.name", "kafka").contains("does not support Kerberos"));
  CHECK(refusal_of("delegation.token.secret.key", "hidden").contains("does not support delegation tokens"));
  CHECK_FALSE(refusal_of("delegation.token.secret.key", "hidden").contains("hidden"));
  CHECK(refusal_of("authorizer.class.name", "org.example.Authorizer").contains("StandardAuthorizer"));
  const std::string map = "CLIENT:SASL_SSL,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT";
  CHECK(refusal_of("listener.security.protocol.map", map).empty());
  CHECK(refusal_of("listener.security.protocol.map", "CLIENT:PLAINTEXT").find("no protocol for CONTROLLER") !=
        std::string::npos);
}

TEST_CASE("values are parsed as Kafka parses them") {
  struct Example {
    std::string_view name;
    std::string_view value;
    std::string_view becomes;  // "-": rejected
  };
  for (const auto& [name, value, becomes] : std::to_array<Example>({
           {"cleanup.policy", "", ""},
           {"cleanup.policy", " ", ""},
           {"cleanup.policy", "compact, delete", "compact,delete"},
           {"cleanup.policy", "delete\n,compact", "delete,compact"},
           {"cleanup.policy", "delete,delete", "delete"},
           {"cleanup.policy", "delete,", "-"},
           {"cleanup.policy", ",", "-"},
           {"cleanup.policy", "DELETE", "-"},
           {"preallocate", "TRUE", "true"},
           {"preallocate", " True ", "true"},
           {"preallocate", "yes", "-"},
           {"preallocate", "", "-"},
           {"min.cleanable.dirty.ratio", ".5", "0.5"},
           {"min.cleanable.dirty.ratio", "1e-1", "0.1"},
           {"min.cleanable.dirty.ratio", "0.5d", "0.5"},
           {"min.cleanable.dirty.ratio", "NaN", "NaN"},
           {"min.cleanable.dirty.ratio", "0x1p-1", "0.5"},
           {"internal.segment.bytes", "1024", "1024"},
           {"internal.segment.bytes", "x", "-"},
           {"min.cleanable.dirty.ratio", "1", "1.0"},
           {"min.cleanable.dirty.ratio", "1.0001", "-"},
           {"min.cleanable.dirty.ratio", "0.00001", "1.0E-5"},
           {"min.cleanable.dirty.ratio", "0.333333333333333333333", "0.3333333333333333"},
           {"min.cleanable.dirty.ratio", "-0.0", "-0.0"},
           {"min.cleanable.dirty.ratio", "", "-"},
           {"retention.ms", "+5", "5"},
           {"retention.ms", " 007 ", "7"},
           {"retention.ms", "5.0", "-"},
           {"retention.ms", "-1", "-1"},
           {"retention.ms", "-2", "-"},
           {"retention.ms", "9223372036854775808", "-"},
           {"retention.ms", "0x10", "-"},
           {"retention.ms", "5L", "-"},
           {"retention.bytes", "-100", "-100"},
           {"segment.bytes", "2147483648", "-"},
           {"compression.type", "GZIP", "-"},
           {"compression.type", " gzip ", "gzip"},
           {"compression.type", "none", "-"},
           {"compression.gzip.level", "0", "-"},
           {"compression.gzip.level", "10", "-"},
           {"compression.gzip.level", "-1", "-1"},
           {"compression.lz4.level", "18", "-"},
           {"compression.zstd.level", "-131073", "-"},
           {"message.timestamp.type", "logappendtime", "-"},
           {"follower.replication.throttled.replicas", "*", "*"},
           {"follower.replication.throttled.replicas", "0:1,1:2", "0:1,1:2"},
           {"follower.replication.throttled.replicas", "0:1, 0:1", "0:1,0:1"},
           {"follower.replication.throttled.replicas", "", ""},
           {"follower.replication.throttled.replicas", "x", "-"},
           {"remote.storage.enable", "true", "-"},
           {"remote.log.copy.disable", "true", "true"},
           {"local.retention.ms", "-3", "-"},
           {"min.insync.replicas", "0", "-"},
           {"max.compaction.lag.ms", "0", "-"},
           {"flush.messages", "0", "-"},
           {"segment.index.bytes", "3", "-"},
           {"segment.ms", "0", "-"},
           {"message.format.version", "3.0", "-"},
       })) {
    const Result<std::string> plain = plain_topic_value(name, value);
    CHECK_MESSAGE(plain.value_or("-") == becomes, name, "=", value);
  }
  CHECK(to_java(12345678) == "1.2345678E7");
  CHECK(to_java(1234567.5) == "1234567.5");
  CHECK(to_java(0.001) == "0.001");
  CHECK(to_java(100) == "100.0");
  CHECK(java_double("1.7976931348623157E308").has_value());
  for (const char* wrong : {"", "+", "-", "+-1", "--1", "inf", "nan", "1x", "e5"}) CHECK_FALSE(java_double(wrong));
}

TEST_CASE("every topic setting is described with the source of its value") {
  const auto broker = parse_broker_config(production_file(), "f");
  REQUIRE(broker.has_value());
  const auto all = describe_topic(*broker, {{"retention.ms", "9"}, {"preallocate", "TRUE"}});
  CHECK(all.size() == 37);
  CHECK(shown(find(all, "retention.ms")) == "9; topic retention.ms=9");
  CHECK(shown(find(all, "preallocate")) ==
        "true; topic preallocate=true; file log.preallocate=False; default log.preallocate=false");
  CHECK(shown(find(all, "cleanup.policy")) ==
        "compact,delete; file log.cleanup.policy=compact, delete; default log.cleanup.policy=delete");
  CHECK(shown(find(all, "min.cleanable.dirty.ratio")) ==
        "0.5; file log.cleaner.min.cleanable.ratio=.5; default log.cleaner.min.cleanable.ratio=0.5");
  CHECK(shown(find(all, "segment.jitter.ms")) ==
        "60000; file log.roll.jitter.ms=60000; default log.roll.jitter.hours=0");
  CHECK(shown(find(all, "segment.ms")) == "86400000");  // from log.roll.hours, which Kafka also omits
  CHECK(find(all, "segment.ms").origin == ConfigOrigin::default_config);
  CHECK(shown(find(all, "flush.ms")) == "9223372036854775807");
  CHECK(shown(find(all, "remote.storage.enable")) == "false");
  CHECK(shown(find(all, "leader.replication.throttled.replicas")).empty());
}

TEST_CASE("every broker setting is described, except Kafka's internal ones") {
  const auto broker = parse_broker_config(production_file(), "f");
  REQUIRE(broker.has_value());
  const auto all = describe_broker(*broker);
  const auto kafkas = std::ranges::count_if(
      all, [](const DescribedConfig& one) { return !one.name.starts_with("ordeal.") && one.name != "cluster.id"; });
  CHECK(kafkas == 351);  // 350, and listener.name.client.max.connections
  CHECK(shown(find(all, "listener.name.client.max.connections")) ==
        "5000; file listener.name.client.max.connections=5000; file max.connections=10000; default "
        "max.connections=2147483647");
  CHECK(shown(find(all, "broker.id")) == "1; file broker.id=1; default broker.id=-1");
  CHECK(shown(find(all, "log.retention.hours")) == "72; file log.retention.hours=72; default log.retention.hours=168");
  CHECK(shown(find(all, "log.retention.ms")) == "null");
  CHECK(shown(find(all, "log.roll.jitter.ms")) ==
        "60000; file log.roll.jitter.ms=60000; default log.roll.jitter.hours=0");
  CHECK(shown(find(all, "log.cleaner.enable")) ==
        "true; file log.cleaner.enable=TRUE; default log.cleaner.enable=true");
  CHECK(find(all, "ssl.keystore.password").sensitive);
  CHECK(changes_at_run_time("log.retention.ms"));
  CHECK_FALSE(changes_at_run_time("log.retention.hours"));
}

TEST_CASE("a properties file is read as Java reads it") {
  const std::string base =
      "cluster.id=c\\u00fc\\:\\\\\nlog.dirs=/data\ncontroller.quorum.voters=1@h\\:9094\n"
      "# a comment goes no further \\\nlisteners=CLIENT\\://h:1,REPLICATION://h:2,CONTROLLER://h:3\n";
  const auto config = parse_broker_config(base + "broker.id=4\n", "f");
  REQUIRE_MESSAGE(config.has_value(), (config ? "" : config.error().text));
  CHECK(config->cluster_id == "cü:\\");
  CHECK(config->node_id == 4);
  CHECK(config->voters.at(1).port == 9094);
  CHECK(parse_broker_config(base + "broker.id=4\nnode.id=5", "f").error().text.find("must be equal") !=
        std::string::npos);
  CHECK(parse_broker_config(base + "broker.rack=\\u12", "f")
            .error()
            .text.starts_with("f line 6: '\\u12' is not a valid escape"));
}
