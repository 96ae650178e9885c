// For each property, the edits of a recorded run that violate it.
//
// An edit changes only what a broker decides: the content, outcome or time of a response, or the log. It never adds a
// request or a field that the clients did not record, so it cannot supply evidence that the run lacks. Sites come
// from the decoded history, regardless of faults and allowances.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "checker/audit/draft.h"
#include "checker/evidence/journal.h"

namespace ordeal::checker::audit {

// The unedited run, in which the planters look for places to edit.
struct Recorded {
  const Index& index;
  const Journal& journal;
  const Context& context;
  std::uint64_t stable_wait_ns = 0;  // how long the final read waits for an open transaction (audit_stable_s)
};

// One kind of edit, and the number of sites at which it can be made.
struct Plant {
  std::size_t sites = 0;
  std::function<void(Draft&, std::size_t site)> edit;
};
using Plants = std::vector<Plant>;

struct Planter {
  std::string_view property;
  Plants (*plants)(const Recorded&) = nullptr;
};

std::vector<Planter> log_planters();          // writes and reads
std::vector<Planter> coordinated_planters();  // transactions, groups, pipelines and reassignments
std::vector<Planter> share_planters();        // share groups

template <class Site, class Edit>
Plants at_sites(const std::vector<Site>& sites, Edit edit) {
  if (sites.empty()) return {};
  return {{sites.size(), [sites, edit](Draft& draft, std::size_t site) { edit(draft, sites[site]); }}};
}

// A record that a consumer received, and the event that fixed its position before: a read, or an assignment.
struct Step {
  RecordRef before, read;
  bool same_poll = false;
};
std::vector<Step> consumer_steps(const Index& index);

// The consumer receives the record at `slot` of the partition instead of the one that it read.
void serve(Draft& draft, const RecordRef& read, const Partition& partition, std::size_t slot);

}  // namespace ordeal::checker::audit
