#include "workloads/client/rdkafka_probe.h"

#include <fmt/format.h>
#include <netdb.h>

#include <algorithm>

#include "broker/base/config_text.h"
#include "workloads/client/rdkafka_internal.h"

namespace ordeal::client {
namespace {

constexpr int kAttemptMs = 2000;  // complaints are read between the attempts

struct Probing {
  std::vector<Endpoint> servers;
  std::string complaint;
};

Result<std::vector<Endpoint>> bootstrap_servers(const Properties& properties) {
  std::vector<Endpoint> servers;
  for (const auto& [key, value] : properties) {
    if (key != "bootstrap.servers") continue;
    for (const std::string& part : config_text::split(value, ',')) {
      const Result<Endpoint> server = config_text::parse_endpoint(part);
      if (!server) return fail(server.error().at(key));
      servers.push_back(*server);
    }
  }
  if (servers.empty()) return fail(Errc::invalid_argument, "bootstrap.servers is empty");
  return servers;
}

// Resolves any other address than that of a bootstrap server to the first of them.
int resolve(const char* host, const char* port, const addrinfo* hints, addrinfo** result, void* opaque) {
  if (host == nullptr) {  // librdkafka releases a result
    ::freeaddrinfo(*result);
    return 0;
  }
  const std::vector<Endpoint>& servers = static_cast<const Probing*>(opaque)->servers;
  const auto found = std::ranges::find_if(
      servers, [&](const Endpoint& server) { return server.host == host && std::to_string(server.port) == port; });
  const Endpoint& server = found == servers.end() ? servers.front() : *found;
  return ::getaddrinfo(server.host.c_str(), std::to_string(server.port).c_str(), hints, result);
}

void complain(rd_kafka_t* /*handle*/, int code, const char* reason, void* opaque) {
  std::string& first = static_cast<Probing*>(opaque)->complaint;
  if (first.empty() && code != RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) first = reason;
}

}  // namespace

Status probe(const Properties& properties, int timeout_ms) {
  auto servers = bootstrap_servers(properties);
  if (!servers) return fail(servers.error());
  Probing probing{.servers = std::move(*servers)};
  const auto conf = make_rd_conf(properties);
  if (!conf) return fail(conf.error());
  rd_kafka_conf_set_opaque(*conf, &probing);
  rd_kafka_conf_set_error_cb(*conf, complain);
  // Recent releases replace the bootstrap servers with the advertised brokers. Those without this function do not.
  if (auto* set = optional_function<void(rd_kafka_conf_t*, decltype(&resolve))>("rd_kafka_conf_set_resolve_cb"))
    set(*conf, resolve);
  RdHandle client;
  ORDEAL_TRY(open_rd_handle(RD_KAFKA_PRODUCER, *conf, "admin", client.handle));
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR__TIMED_OUT;
  for (int spent = 0; spent < timeout_ms && probing.complaint.empty(); spent += kAttemptMs) {
    const rd_kafka_metadata_t* metadata = nullptr;
    error = rd_kafka_metadata(client.handle, 0, nullptr, &metadata, kAttemptMs);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
      rd_kafka_metadata_destroy(metadata);
      return {};
    }
    rd_kafka_poll(client.handle, 0);
  }
  return fail(Errc::unreachable, fmt::format("librdkafka {} cannot connect to this cluster: {}", rd_kafka_version_str(),
                                             probing.complaint.empty() ? rd_kafka_err2str(error) : probing.complaint));
}

}  // namespace ordeal::client
