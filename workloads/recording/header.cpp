#include "workloads/recording/header.h"

namespace ordeal::workload {

history::Header client_header(const LogConfig& config, const std::string& writer, const std::string& client_kind,
                              const std::string& client_version) {
  history::Header header;
  header.run_id = config.run_id;
  header.writer = writer;
  header.client_kind = client_kind;
  header.client_version = client_version;
  header.objects = config.objects();
  header.config = {{"acks", config.acks == -1 ? "all" : std::to_string(config.acks)},
                   {"enable.idempotence", config.idempotence ? "true" : "false"},
                   {"compression.type", config.compression},
                   {"request.timeout.ms", std::to_string(config.request_timeout_ms)},
                   {"record.value.bytes", std::to_string(config.value_size)},
                   {"isolation.level", config.isolation},
                   {"max.in.flight.requests.per.connection", std::to_string(config.max_in_flight)}};
  if (config.retries >= 0) header.config["retries"] = std::to_string(config.retries);
  if (const auto spoken = config.spoken.find(client_kind); spoken != config.spoken.end()) {
    header.protocol_versions = spoken->second.versions;
    if (!spoken->second.unknown.empty()) header.config["protocol.versions"] = "unknown: " + spoken->second.unknown;
  }
  return header;
}

// Hosts take turns, so that no two share an id however many senders each of them has.
void give_values(history::Header& header, const LogConfig& config, std::int32_t index, std::int32_t senders) {
  header.value_first = config.value_offset + std::uint64_t{config.value_stride} * static_cast<std::uint64_t>(index);
  header.value_stride = std::uint64_t{config.value_stride} * static_cast<std::uint64_t>(senders);
}

}  // namespace ordeal::workload
