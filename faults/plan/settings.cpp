#include "faults/plan/settings.h"

#include <fmt/format.h>

#include <map>
#include <set>

namespace ordeal::plan {
namespace {

constexpr std::int64_t kBrokersMax = 7;

nlohmann::json read_properties(Reader& reader, const YAML::Node& node, const std::string& path) {
  nlohmann::json properties = nlohmann::json::object();
  if (!Fields(reader, node, path).ok()) return properties;
  for (const auto& entry : node) {
    const std::string key = reader.key(entry.first, path);
    const std::string field = fmt::format("{}.{}", path, key);
    const std::string value = reader.text(entry.second, field);
    if (key.contains('\n') || value.contains('\n'))
      reader.complain(entry.second, field, "a setting cannot contain a line break");
    properties[key] = value;
  }
  return properties;
}

// Returns the entries of a list, each converted by `read`.
template <class Read>
nlohmann::json read_list(Reader& reader, const YAML::Node& node, const std::string& path, Read read) {
  nlohmann::json list = nlohmann::json::array();
  if (!node.IsSequence()) reader.complain(node, path, "a list is expected");
  for (std::size_t i = 0; node.IsSequence() && i < node.size(); ++i)
    list.push_back(read(node[i], fmt::format("{}[{}]", path, i)));
  return list;
}

nlohmann::json read_topic(Reader& reader, const YAML::Node& node, const std::string& path) {
  nlohmann::json topic = nlohmann::json::object();
  Fields fields(reader, node, path);
  if (const auto value = fields.get("name")) topic["name"] = reader.text(*value, fields.path("name"));
  if (const auto value = fields.get("partitions"))
    topic["partitions"] = reader.integer(*value, fields.path("partitions"), 1, 10'000);
  if (const auto value = fields.get("replication"))
    topic["replication"] = reader.integer(*value, fields.path("replication"), -1, INT16_MAX);
  if (const auto value = fields.get("configs"))
    topic["configs"] = read_properties(reader, *value, fields.path("configs"));
  fields.finish();
  if (!topic.contains("name")) reader.complain(node, path, "the topic has no name");
  return topic;
}

}  // namespace

nlohmann::json read_workload(Reader& reader, const YAML::Node& node) {
  static const std::map<std::string, std::pair<std::int64_t, std::int64_t>> ranges{
      {"producers", {0, 100}},       {"consumers", {0, 100}},     {"workers", {0, 100}},     {"clients", {1, 20}},
      {"value_size", {40, 1 << 20}}, {"partitions", {1, 10'000}}, {"rate", {0, 10'000'000}}, {"rf", {1, kBrokersMax}}};
  static const std::set<std::string> texts{"name",  "client",   "client_version", "compression",
                                           "order", "protocol", "source",         "sink"};
  nlohmann::json workload = reader.passthrough(node, "workload");
  if (reader.error()) return workload;
  for (const auto& entry : node) {
    const std::string& key = entry.first.Scalar();
    const std::string path = "workload." + key;
    const YAML::Node& value = entry.second;
    if (const auto range = ranges.find(key); range != ranges.end()) {
      workload[key] = reader.integer(value, path, range->second.first, range->second.second);
    } else if (texts.contains(key) || (key == "group" && value.IsScalar())) {  // in a scenario, `group` is a section
      workload[key] = reader.text(value, path);
    } else if (key == "idempotence") {
      workload[key] = reader.boolean(value, path);
    } else if (key == "acks") {
      workload[key] = std::array{-1, -1, 0, 1}[reader.choice(value, path, {"all", "-1", "0", "1"})];
    } else if (key == "librdkafka" || key == "adapter") {
      workload[key] = read_properties(reader, value, path);
    } else if (key == "racks" || key == "adapter_argv") {
      workload[key] = read_list(reader, value, path,
                                [&](const YAML::Node& item, const std::string& at) { return reader.text(item, at); });
    } else if (key == "topics") {
      workload[key] = read_list(reader, value, path, [&](const YAML::Node& item, const std::string& at) {
        return read_topic(reader, item, at);
      });
    }
  }
  return workload;
}

nlohmann::json read_cluster(Reader& reader, const YAML::Node& node) {
  nlohmann::json cluster = nlohmann::json::object();
  Fields fields(reader, node, "cluster");
  for (const char* key : {"nodes", "rf", "min_isr"})
    if (const auto value = fields.get(key)) cluster[key] = reader.integer(*value, fields.path(key), 1, kBrokersMax);
  if (const auto value = fields.get("durability")) {
    const std::vector<std::string> choices{"fsync", "page-cache"};
    cluster["durability"] = choices[reader.choice(*value, fields.path("durability"), choices)];
  }
  if (const auto value = fields.get("config"))
    cluster["config"] = read_properties(reader, *value, fields.path("config"));
  fields.finish();
  return cluster;
}

bool simulation_ignores(const std::string& key, const nlohmann::json& value) {
  static const std::set<std::string> keys{"clients", "client_version", "adapter",    "adapter_argv", "librdkafka",
                                          "run_id",  "bootstrap",      "duration_s", "seed",         "parts"};
  return key == "client" ? value != "native" : keys.contains(key);
}

}  // namespace ordeal::plan
