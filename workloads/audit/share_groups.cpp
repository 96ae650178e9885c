// The requests that configure and audit share groups.
#include "workloads/audit/share_groups.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/wire/messages/configs.h"
#include "workloads/client/native/sharer.h"
#include "workloads/history/codec.h"

namespace ordeal::workload {
namespace {

constexpr auto kGroupResource = std::to_underlying(wire::ConfigResourceType::group);
constexpr Duration kRetryBackoff = 100ms;

// Fails with Errc::invalid_argument if the settings are rejected.
env::Task<Status> set_once(client::NativeCluster* cluster, std::string group, client::GroupConfigs settings,
                           Instant deadline) {
  if (const Status set = co_await client::alter_group(cluster, group, settings, deadline); !set) co_return set;
  if (const Status known = co_await cluster->refresh(deadline); !known) co_return known;
  for (const NodeId node : cluster->nodes()) {
    wire::DescribeConfigsRequest describe;
    describe.resources.emplace_back(kGroupResource, group);
    const auto described = co_await cluster->call(node, std::move(describe), deadline);
    if (!described) co_return fail(described.error());
    std::size_t in_force = 0;
    for (const auto& result : described->results)
      for (const auto& one : result.configs)
        in_force += static_cast<std::size_t>(std::ranges::count(settings, std::pair(one.name, one.value.value_or(""))));
    if (in_force < settings.size())
      co_return fail(Errc::timed_out, fmt::format("broker {} has not applied them", node));
  }
  co_return Status{};
}

}  // namespace

env::Task<Status> configure_share_groups(client::NativeCluster* cluster, const LogConfig* config, Instant deadline) {
  env::Scheduler& scheduler = cluster->env().scheduler;
  for (const auto& [group, settings] : config->share_groups) {
    while (true) {
      const Status set = co_await set_once(cluster, group, settings, deadline);
      if (set) break;
      if (set.error().code == Errc::invalid_argument || scheduler.now() >= deadline)
        co_return fail(set.error().at("the settings of share group " + group));
      co_await scheduler.sleep_for(kRetryBackoff);
    }
  }
  co_return Status{};
}

env::Task<> audit_share_groups(client::NativeCluster* cluster, const LogConfig* config, std::uint16_t process,
                               history::Recorder* into, Instant deadline) {
  env::Scheduler& scheduler = cluster->env().scheduler;
  for (const auto& [group, settings] : config->share_groups) {
    client::NativeCoordinator coordinator(*cluster, client::NativeCoordinator::Kind::group, group);
    auto offsets = co_await client::share_offsets(&coordinator, group, config->objects(), deadline);
    while (!offsets && scheduler.now() + kRetryBackoff < deadline) {
      co_await scheduler.sleep_for(kRetryBackoff);
      offsets = co_await client::share_offsets(&coordinator, group, config->objects(), deadline);
    }
    if (!offsets) into->note(fmt::format("the start offsets of {} are not known: {}", group, offsets.error().text));
    for (std::size_t i = 0; offsets && i < offsets->size(); ++i) {
      into->append(history::codec::make(
          scheduler.now(), history::Function::audit_queue, history::Type::ok, process, static_cast<std::uint16_t>(i),
          {.offset = std::max((*offsets)[i].start_offset, kNoOffset), .detail = into->membership_id({group})}));
    }
  }
}

}  // namespace ordeal::workload
