// Enforces a plan's `loss`. Beyond that limit no guarantee applies, so the run would show nothing.
#pragma once

#include <fmt/format.h>

#include <set>
#include <string>

#include "faults/plan/plan.h"

namespace ordeal::plan {

class LossLimit {
 public:
  // Records the targets of a fault that can destroy data, unless that exceeds the limit. A majority of the metadata
  // quorum must survive too, so `voters` is the smaller of the cluster's size and the quorum's.
  Status admit(Verb verb, const std::vector<std::string>& targets, Loss loss, std::size_t voters, std::size_t nodes) {
    if (!kind_of(verb).corrupts) return {};
    std::set<std::string> corrupted = corrupted_;
    for (const std::string& host : targets) {
      if (host.starts_with('n')) corrupted.insert(host);
    }
    if (loss != Loss::any && corrupted.size() > (loss == Loss::minority ? (voters - 1) / 2 : 0)) {
      return fail(
          Errc::unsupported,
          fmt::format("the fault would corrupt or lose data on {} of {} nodes, more than the plan's `loss` allows",
                      corrupted.size(), nodes));
    }
    corrupted_ = std::move(corrupted);
    return {};
  }

 private:
  std::set<std::string> corrupted_;
};

}  // namespace ordeal::plan
