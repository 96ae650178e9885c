#include "faults/real/equipment.h"

#include <fmt/format.h>

#include <fstream>

#include "faults/real/clock.h"

namespace ordeal::nemesis {
namespace {

// Returns the hosts of the `machines` of a setup that have this field, each with its value.
std::map<std::string, nlohmann::json> hosts_with(const nlohmann::json& setup, const char* field) {
  std::map<std::string, nlohmann::json> found;
  for (const auto& [host, fields] : setup.value("machines", std::map<std::string, nlohmann::json>())) {
    if (fields.contains(field)) found[host] = fields[field];
  }
  return found;
}

}  // namespace

Status Equipment::install(plan::Facility facility, const nlohmann::json& setup, const Switch& network) {
  using enum plan::Facility;
  switch (facility) {
    case link_engine: {
      auto engine = LinkEngine::start(network);
      if (!engine) return fail(engine.error());
      links = std::move(*engine);
      return {};
    }
    case plan::Facility::volumes:
    case file_calls:
      return install_volumes(setup, facility == file_calls);
    case plan::Facility::clocks:
      return install_clocks(setup);
    case plan::Facility::cgroups:
      return install_cgroups(setup);
    case orders:
      for (const auto& [host, files] : hosts_with(setup, "channel")) {
        clients.emplace(host, ClientChannel{files.at("orders"), Tail(files.at("state"))});
      }
      return {};
    default:
      return {};
  }
}

Status Equipment::install_volumes(const nlohmann::json& setup, bool intercept) {
  ORDEAL_TRY(enter_private_mounts());
  for (const auto& [host, directory] : hosts_with(setup, "data")) {
    auto volume = Volume::create(directory.get<std::string>(), intercept);
    if (!volume) return fail(volume.error());
    volumes[host] = std::move(*volume);
  }
  return {};
}

Status Equipment::install_clocks(const nlohmann::json& setup) {
  for (const auto& [host, file] : hosts_with(setup, "clock")) {
    auto clock = HostClock::create(file.get<std::string>(), setup.at("clock_library"));
    if (!clock) return fail(clock.error());
    clocks[host] = std::move(*clock);
  }
  return {};
}

Status Equipment::install_cgroups(const nlohmann::json& setup) {
  for (const auto& entry : hosts_with(setup, "limits")) {
    auto group =
        Cgroup::create(fmt::format("ordeal-{}-{}-{}", ::getpid(), now().time_since_epoch() / 1ms, entry.first));
    if (!group) return fail(group.error());
    cgroups.emplace(entry.first, std::move(*group));
  }
  return {};
}

bool Equipment::has(plan::Facility facility) const {
  switch (facility) {
    case plan::Facility::link_engine:
      return links != nullptr;
    case plan::Facility::volumes:
      return !volumes.empty();
    case plan::Facility::file_calls:
      return !volumes.empty() && volumes.begin()->second->calls() != nullptr;
    case plan::Facility::clocks:
      return !clocks.empty();
    case plan::Facility::cgroups:
      return !cgroups.empty();
    case plan::Facility::orders:
      return !clients.empty();
    default:
      return false;
  }
}

nlohmann::json Equipment::techniques() const {
  nlohmann::json fields = nlohmann::json::object();
  for (const auto& [host, volume] : volumes) fields["disks"][host] = volume->technique();
  return fields;
}

void Equipment::attach(const std::string& host, SpawnSpec& spec) const {
  if (clocks.contains(host)) clocks.at(host)->attach(spec);
  if (cgroups.contains(host)) spec.cgroups = cgroups.at(host).process_lists();
}

Status Equipment::set_disk_state(const std::string& host, DiskState state) const {
  const FaultFs* const calls = volumes.contains(host) ? volumes.at(host)->calls() : nullptr;
  return calls != nullptr ? calls->set_state(state) : Status();
}

Result<std::int64_t> Equipment::send_order(const std::string& file, const nlohmann::json& order) {
  std::ofstream orders(file, std::ios::app);
  if (!(orders << order.dump() << std::endl)) return fail(Errc::io, "a command cannot be written to " + file);
  return ++orders_sent_[file];
}

Status Equipment::release_volumes() {
  for (const auto& [host, volume] : std::exchange(volumes, {})) ORDEAL_TRY(volume->release());
  return {};
}

}  // namespace ordeal::nemesis
