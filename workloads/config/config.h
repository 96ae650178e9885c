// What a `log` workload is told to do: read from the JSON file the trial writes (docs/formats/workload.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/mutation/mutation.h"
#include "workloads/client/protocol_options.h"

namespace ordeal::workload {

struct TopicSpec {
  std::string name;
  std::int32_t partitions = 4;
  std::int16_t replication = 3;
  std::vector<std::pair<std::string, std::string>> configs;  // topic configs, by Kafka's names
};

// Which keys records have: they do not place records (the partition is always explicit, so that the intended
// partition is part of the value), but compacted topics need them. hot: a few (history::hot_key).
enum class KeyMode { none, unique, hot };
const char* key_mode_name(KeyMode mode);
std::string key_of(KeyMode mode, std::uint64_t value);  // of the record with that value; empty: none

// Which protocol versions one kind of client and the brokers have in common. No part of the file: it is found out when
// the workload begins (spoken.h).
struct SpokenVersions {
  std::map<std::string, std::int32_t> versions;  // API name -> highest version of both
  std::string unknown;                           // why there are none
};

struct LogConfig {
  std::string run_id;
  std::vector<Endpoint> bootstrap;
  std::string client = "librdkafka";      // or "native", or an adapter's name
  std::vector<std::string> adapter_argv;  // the program that hosts the clients (docs/formats/adapter.md)
  std::vector<TopicSpec> topics;
  bool create_topics = true;
  bool grow_topics = false;  // topics start with half of their partitions, and partition.add creates the others
  std::int32_t initial_partitions(const TopicSpec& topic) const { return grow_topics ? (topic.partitions + 1) / 2 : topic.partitions; }

  std::int32_t producers = 3;
  std::int32_t consumers = 2;
  std::int32_t rate = 9000;       // records a second over all producers of this process; 0: as fast as it goes
  std::int32_t value_size = 100;  // bytes, 40 or more
  KeyMode keys = KeyMode::none;
  std::int32_t acks = -1;
  bool idempotence = true;
  std::string compression = "none";
  std::int32_t max_in_flight = 5;       // requests on a connection
  std::int32_t outstanding_max = 4000;  // records of one producer that await their outcome
  std::int32_t retries = -1;            // -1: the client's default
  std::int32_t linger_ms = 5;
  std::int32_t first_sequence = 0;  // of the native client's idempotent producers: tests come to the last one sooner
  std::int32_t delivery_timeout_ms = 15000;
  std::int32_t request_timeout_ms = 5000;
  std::string isolation = "read_committed";
  std::vector<std::string> racks;  // each consumer is in one of them, by its name
  std::int32_t poll_interval_ms = 100;
  std::int32_t list_end_interval_ms = 250;  // how often the watcher asks for end offsets; 0: never
  double duration_s = 60;
  double stop_grace_s = 20;  // how long outcomes are awaited after the last send
  double audit_budget_s = 120;
  double audit_stable_s = 0;  // how long the auditor waits for the last stable offset to reach the end; 0: not asked
  bool audit_sample = false;  // clients are still writing, so the first end offset counts; no file can set this
  std::uint64_t seed = 1;
  // Several client hosts share one value space: host `value_offset` of `value_stride` takes ids offset + n * stride,
  // and processes are numbered from process_base.
  std::uint32_t value_stride = 1;
  std::uint32_t value_offset = 0;
  std::uint16_t process_base = 0;
  std::vector<std::pair<std::string, std::string>> librdkafka;  // further properties, passed through
  std::vector<std::pair<std::string, std::string>> adapter;     // further properties of an adapter's clients

  // Known bugs of the native client that are on. `switches` is where they are on and count; whoever runs the clients
  // sets it, and it outlives them. Null: nothing is wrong with them.
  std::vector<mutation::Bug> mutations;
  const mutation::Switches* switches = nullptr;
  client::ProtocolOptions protocol;  // of the native client; only simulations set it

  std::map<std::string, SpokenVersions> spoken;  // by client kind

  // The brokers', found out likewise. Simulated clients are told which to speak instead.
  std::int32_t transaction_version = 1;

  std::map<std::string, std::string> sections;  // what is one workload's own, as JSON that its folder reads
  std::string produce_to;  // the one topic that plain producers write to; empty: all. Set by the workload
  // Likewise: share groups, with the settings that they are given before anybody joins.
  std::map<std::string, std::vector<std::pair<std::string, std::string>>> share_groups;

  // Every topic-partition, in table order: its index is the history's `object`.
  std::vector<TopicPartition> objects() const;
  std::vector<std::uint16_t> objects_in(const std::string& topic) const;  // those indices; of all topics if empty
};

// Errors name the file and the field; unknown fields are refused. `sections`: the workloads that may have one.
Result<LogConfig> load_config(const std::string& path, const std::vector<std::string>& sections);
Result<LogConfig> parse_config(const std::string& text, const std::string& where,
                               const std::vector<std::string>& sections = {});

}  // namespace ordeal::workload
