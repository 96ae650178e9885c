// What blocks links between hosts: the kernel's firewall, or the proxy if there are no network namespaces.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/base/result.h"

namespace ordeal::nemesis {

// The traffic from one Host::port to another. A `port` other than 0 selects the traffic of that listener.
struct PortCut {
  std::string from;
  std::string to;
  std::uint16_t port = 0;
  auto operator<=>(const PortCut&) const = default;
};

class LinkFilter {
 public:
  LinkFilter() = default;
  LinkFilter(const LinkFilter&) = delete;
  LinkFilter& operator=(const LinkFilter&) = delete;
  virtual ~LinkFilter() = default;

  [[nodiscard]] virtual const char* placement() const = 0;
  virtual Status set(const std::set<PortCut>& cuts) = 0;  // replaces all cuts; after an error nothing has changed
  [[nodiscard]] virtual const std::set<PortCut>& cuts() const = 0;
  virtual Result<std::map<PortCut, std::uint64_t>> dropped() = 0;  // how many packets each cut has stopped
};

}  // namespace ordeal::nemesis
