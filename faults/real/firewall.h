// Network partitions, as elements of nftables sets. The kernel removes the tables when this process dies (nftables.h).
//
// With one table on the switch's bridge, all links of a fault change in one transaction. Some kernels, such as WSL2's,
// lack the bridge family. There each host has a table that drops what it must not receive: a change is one transaction
// per receiving host, and is rolled back on all hosts if one of them fails.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "faults/real/link_filter.h"
#include "faults/real/nftables.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {

class Firewall final : public LinkFilter {
 public:
  // The calling thread must be in the switch's network namespace. The bridge is preferred, unless the environment
  // variable ORDEAL_FIREWALL is `bridge` or `hosts`.
  static Result<std::unique_ptr<Firewall>> create(const std::vector<Host>& hosts);

  const Status& on_bridge() const { return on_bridge_; }  // or the reason why the rules are in the hosts
  const char* placement() const override { return on_bridge_ ? "bridge" : "hosts"; }

  Status set(const std::set<PortCut>& cuts) override;
  const std::set<PortCut>& cuts() const override { return cuts_; }
  Result<std::map<PortCut, std::uint64_t>> dropped() override;

 private:
  struct Endpoint {
    std::uint32_t key = 0;  // the index of its bridge port, or its address
    std::size_t table = 0;  // the table that filters what it receives
  };

  Firewall() = default;
  Status install_on_bridge(const std::vector<Host>& hosts);
  Status install_in_hosts(const std::vector<Host>& hosts);
  NftKey key_of(const PortCut& cut) const;
  Status change(std::size_t table, const std::set<PortCut>& from, const std::set<PortCut>& to);

  Status on_bridge_;
  std::vector<NftTable> tables_;
  std::map<std::string, Endpoint> endpoints_;  // by the name of the bridge port
  std::set<PortCut> cuts_;
};

}  // namespace ordeal::nemesis
