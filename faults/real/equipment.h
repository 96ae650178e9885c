// The optional facilities of a trial. Only those that its faults need are set up, before any process starts.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "faults/real/clocks/host_clock.h"
#include "faults/real/disks/volume.h"
#include "faults/real/limits/cgroup.h"
#include "faults/real/links/link_engine.h"
#include "faults/real/tail.h"

namespace ordeal::nemesis {

// The files through which a client host takes commands, and reports what it has done.
struct ClientChannel {
  std::string orders;
  Tail states;
};

class Equipment {
 public:
  // `setup` is the command of that name (docs/internals/nemesis.md). A facility that it gives no hosts stays absent.
  Status install(plan::Facility facility, const nlohmann::json& setup, const Switch& network);
  [[nodiscard]] bool has(plan::Facility facility) const;
  [[nodiscard]] nlohmann::json techniques() const;  // for the report

  void attach(const std::string& host, SpawnSpec& spec) const;  // puts a process under its host's clock and limits
  [[nodiscard]] Status set_disk_state(const std::string& host,
                                      DiskState state) const;  // does nothing without intercepted operations
  Status release_volumes();
  // Appends a command to a client host's file, and returns its number there.
  Result<std::int64_t> send_order(const std::string& file, const nlohmann::json& order);

  std::unique_ptr<LinkEngine> links;
  // By host.
  std::map<std::string, std::unique_ptr<Volume>> volumes;
  std::map<std::string, std::unique_ptr<HostClock>> clocks;
  std::map<std::string, Cgroup> cgroups;
  std::map<std::string, ClientChannel> clients;

 private:
  Status install_volumes(const nlohmann::json& setup, bool intercept);
  Status install_clocks(const nlohmann::json& setup);
  Status install_cgroups(const nlohmann::json& setup);

  std::map<std::string, std::int64_t> orders_sent_;  // by file
};

}  // namespace ordeal::nemesis
