#include "workloads/program/modest.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "broker/base/json.h"
#include "workloads/program/kinds.h"

namespace ordeal::workload {
namespace {

nlohmann::ordered_json topics_json(const std::vector<TopicSpec>& topics) {
  auto list = nlohmann::ordered_json::array();
  for (const TopicSpec& topic : topics) {
    nlohmann::ordered_json one{
        {"name", topic.name}, {"partitions", topic.partitions}, {"replication", topic.replication}};
    for (const auto& [key, value] : topic.configs) one["configs"][key] = value;
    list.push_back(std::move(one));
  }
  return list;
}

}  // namespace

workload::LogConfig default_workload(int nodes, const std::string& name) {
  LogConfig config;
  config.client = "native";
  TopicSpec topic;
  topic.name = "t";
  topic.partitions = 2;
  topic.replication = static_cast<std::int16_t>(std::min(nodes, 3));
  config.topics = {topic};
  config.producers = 2;
  config.consumers = 1;
  config.rate = 60;
  config.value_size = 64;
  config.outstanding_max = 400;
  config.linger_ms = 10;
  config.poll_interval_ms = 250;
  config.list_end_interval_ms = 500;
  config.delivery_timeout_ms = 15000;
  config.request_timeout_ms = 3000;
  config.stop_grace_s = 20;
  config.audit_budget_s = 300;  // small fetches over a slow network take their time
  if (name == "log") return config;
  config.transaction_version = 2;
  config.audit_stable_s = 30;  // longer than a transaction may last, and the look for those that did
  config.poll_interval_ms = 100;
  nlohmann::json section;
  find_workload(name)->modest(config, section);
  config.sections[name] = section.dump();
  return config;
}

nlohmann::ordered_json workload_json(const LogConfig& config) {
  nlohmann::ordered_json json{{"topics", topics_json(config.topics)},
                              {"producers", config.producers},
                              {"consumers", config.consumers},
                              {"rate", config.rate},
                              {"value_size", config.value_size},
                              {"keys", key_mode_name(config.keys)},
                              {"acks", config.acks},
                              {"idempotence", config.idempotence},
                              {"compression", config.compression},
                              {"max_in_flight", config.max_in_flight},
                              {"outstanding_max", config.outstanding_max},
                              {"retries", config.retries},
                              {"linger_ms", config.linger_ms},
                              {"delivery_timeout_ms", config.delivery_timeout_ms},
                              {"request_timeout_ms", config.request_timeout_ms},
                              {"isolation", config.isolation},
                              {"poll_interval_ms", config.poll_interval_ms},
                              {"list_end_interval_ms", config.list_end_interval_ms},
                              {"stop_grace_s", config.stop_grace_s},
                              {"audit_budget_s", config.audit_budget_s}};
  if (config.first_sequence != 0) json["first_sequence"] = config.first_sequence;
  if (!config.racks.empty()) json["racks"] = config.racks;
  if (config.sections.empty()) return json;
  json["audit_stable_s"] = config.audit_stable_s;
  json["transaction_version"] = config.transaction_version;
  for (const auto& [name, section] : config.sections) json[name] = nlohmann::ordered_json::parse(section);
  return json;
}

Result<LogConfig> workload_of(const nlohmann::json& given, int nodes, bool several) {
  std::vector<std::string> names = section_names();
  std::erase_if(names, [&](const std::string& name) { return !given.contains(name); });
  if (names.size() > 1 && !several)
    return fail(Errc::invalid_argument, fmt::format("workload: {} and {} cannot be combined", names[0], names[1]));
  nlohmann::json whole = workload_json(default_workload(nodes, names.empty() ? "log" : names.front()));
  for (const std::string& name : names) whole[name] = parse_json(default_workload(nodes, name).sections.at(name));
  for (const auto& [key, value] : given.items()) {
    if (std::ranges::count(names, key) > 0 && value.is_object())
      whole[key].update(value);
    else
      whole[key] = value;
  }
  whole["run_id"] = "sim";
  whole["client"] = "native";
  if (!whole.contains("bootstrap")) whole["bootstrap"] = "127.0.0.1:9092";
  return parse_config(whole.dump(), "workload", section_names());
}

ConfigMap modest_brokers(int nodes) {
  return {{"default.replication.factor", std::to_string(std::min(nodes, 3))},
          {"min.insync.replicas", nodes >= 3 ? "2" : "1"},
          {"auto.create.topics.enable", "false"},
          {"replica.lag.time.max.ms", "3000"},
          {"replica.high.watermark.checkpoint.interval.ms", "1000"},
          {"ordeal.trace.hw.interval.ms", "0"},
          {"log.segment.bytes", "65536"}};
}

ConfigMap quick_coordinators(const LogConfig& config) {
  ConfigMap set{{"offsets.topic.num.partitions", "3"},
                {"transaction.state.log.num.partitions", "3"},
                {"group.min.session.timeout.ms", "1000"},
                {"group.initial.rebalance.delay.ms", "0"},
                {"transaction.abort.timed.out.transaction.cleanup.interval.ms", "1000"}};
  if (config.sections.contains("share")) {
    set.insert({{"group.share.min.record.lock.duration.ms", "1000"},
                {"group.share.min.session.timeout.ms", "1000"},
                {"group.share.min.heartbeat.interval.ms", "300"},
                {"group.share.heartbeat.interval.ms", "300"}});
  }
  for (const auto& [name, text] : config.sections) {
    const nlohmann::json section = parse_json(text);
    if (section.value("protocol", "classic") == "classic") continue;
    const int session = section.value("session_timeout_ms", 6000);
    const std::string heartbeat = std::to_string(std::max(300, session / 10));
    set.insert({{"group.consumer.session.timeout.ms", std::to_string(session)},
                {"group.consumer.min.session.timeout.ms", "1000"},
                {"group.consumer.max.session.timeout.ms", "1800000"},
                {"group.consumer.heartbeat.interval.ms", heartbeat},
                {"group.consumer.min.heartbeat.interval.ms", "100"},
                {"group.consumer.max.heartbeat.interval.ms", "180000"}});
  }
  return set;
}

}  // namespace ordeal::workload
