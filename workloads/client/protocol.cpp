#include "workloads/client/protocol.h"

#include <algorithm>
#include <array>
#include <optional>

#include "broker/channel/api_versions.h"
#include "broker/wire/error_codes.h"

namespace ordeal::client {

using env::Task;

ProtocolVersions common_versions(const ApiRanges& client, const std::vector<ApiRanges>& brokers) {
  ProtocolVersions common;
  for (const auto& [api, ours] : client) {
    VersionRange shared = ours;
    bool everywhere = !brokers.empty();
    for (const ApiRanges& broker : brokers) {
      const auto theirs = broker.find(api);
      everywhere = everywhere && theirs != broker.end();
      if (!everywhere) break;
      shared = {std::max(shared.from, theirs->second.from), std::min(shared.to, theirs->second.to)};
    }
    if (everywhere && shared.from <= shared.to) common[api] = shared.to;
  }
  return common;
}

Speaks native_speaks() {
  // Where the client stays below what the wire layer can do, `most` says how far it goes.
  struct Row {
    wire::ApiKey key;
    std::int16_t most;
  };
  static constexpr std::int16_t kAll = 32767;
  static constexpr std::array kRows{
      Row{wire::ApiKey::produce, 12},
      Row{wire::ApiKey::fetch, 12},
      Row{wire::ApiKey::list_offsets, kAll},
      Row{wire::ApiKey::metadata, kAll},
      Row{wire::ApiKey::api_versions, 3},
      Row{wire::ApiKey::create_topics, 7},
      Row{wire::ApiKey::init_producer_id, 5},
      Row{wire::ApiKey::offset_for_leader_epoch, kAll},
      Row{wire::ApiKey::find_coordinator, 3},
      Row{wire::ApiKey::join_group, 9},
      Row{wire::ApiKey::sync_group, 5},
      Row{wire::ApiKey::heartbeat, kAll},
      Row{wire::ApiKey::leave_group, kAll},
      Row{wire::ApiKey::consumer_group_heartbeat, kAll},
      Row{wire::ApiKey::share_group_heartbeat, kAll},
      Row{wire::ApiKey::share_fetch, kAll},
      Row{wire::ApiKey::share_acknowledge, kAll},
      Row{wire::ApiKey::offset_commit, 9},
      Row{wire::ApiKey::offset_fetch, 7},
      Row{wire::ApiKey::add_partitions_to_txn, 3},
      Row{wire::ApiKey::add_offsets_to_txn, 3},
      Row{wire::ApiKey::txn_offset_commit, 5},
      Row{wire::ApiKey::end_txn, 5},
  };
  Speaks speaks;
  for (const Row& row : kRows) {
    const wire::ApiVersionRange& api = wire::api_of(row.key);
    speaks.apis[std::string(api.name)] = {api.supported.from, std::min(api.supported.to, row.most)};
  }
  return speaks;
}

namespace {

Task<std::optional<ApiRanges>> ask_broker(env::Env& env, Endpoint broker, Instant deadline) {
  channel::ChannelOptions options;
  options.client_id = "ordeal-versions";
  auto opened = co_await channel::KafkaChannel::open(env, std::move(broker), std::move(options), deadline);
  if (!opened) co_return std::nullopt;
  auto reply = co_await channel::request_api_versions(opened->get(), "ordeal-native", deadline);
  if (!reply || reply->error_code != wire::ErrorCode::none) co_return std::nullopt;
  ApiRanges ranges;
  for (const auto& api : reply->api_keys) {
    const wire::ApiVersionRange* known = wire::find_api(api.api_key);
    if (known != nullptr) ranges[std::string(known->name)] = {api.min_version, api.max_version};
  }
  co_return ranges;
}

}  // namespace

Task<Result<std::vector<ApiRanges>>> ask_brokers(env::Env& env, std::vector<Endpoint> brokers, Instant deadline) {
  std::vector<ApiRanges> found;
  for (const Endpoint& broker : brokers) {
    Endpoint to = broker;
    auto ranges = co_await ask_broker(env, std::move(to), deadline);
    if (ranges) found.push_back(std::move(*ranges));
  }
  if (found.empty()) co_return fail(Errc::unreachable, "no broker returned its protocol versions");
  co_return found;
}

}  // namespace ordeal::client
