// Reports the failures of the brokers' own assertions (broker/base/invariant.h) as violations.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "broker/base/invariant.h"
#include "simulator/invariants/breach.h"

namespace ordeal::sim {

class AssertedInvariants final : public InvariantObserver {
 public:
  AssertedInvariants(World& world, Breaches& breaches) : world_(&world), breaches_(&breaches) {}

  void violated(std::string_view name, std::string_view file, int line, std::string text) override {
    breaches_->report(std::string(name),
                      fmt::format("node {}: {} ({}:{})", world_->loop().last_node(), text, file, line));
  }

  void issued(std::string_view kind, std::int64_t value) override {
    if (!issued_.emplace(kind, value).second)
      breaches_->report("UniqueId",
                        fmt::format("node {} issued {} {} a second time", world_->loop().last_node(), kind, value));
  }

 private:
  World* world_;
  Breaches* breaches_;
  std::set<std::pair<std::string, std::int64_t>> issued_;
};

}  // namespace ordeal::sim
