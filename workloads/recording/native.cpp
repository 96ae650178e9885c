#include "workloads/recording/native.h"

#include "workloads/recording/header.h"

namespace ordeal::workload {

client::ClusterOptions native_cluster_options(const LogConfig& config, const std::string& client_id) {
  client::ClusterOptions options;
  options.bootstrap = config.bootstrap;
  options.client_id = client_id;
  options.request_timeout = std::chrono::milliseconds(config.request_timeout_ms);
  return options;
}

client::ClusterOptions tested_cluster_options(const LogConfig& config, const std::string& client_id) {
  client::ClusterOptions options = native_cluster_options(config, client_id);
  options.switches = config.switches;
  options.protocol = config.protocol;
  return options;
}

history::Header native_header(const LogConfig& config, const std::string& writer) {
  history::Header header = client_header(config, writer, "native", ORDEAL_VERSION);
  header.config["check.truncation"] = "true";  // KIP-320: it goes back to where its log was cut
  return header;
}

}  // namespace ordeal::workload
