// From a finding to the operations that prove it: looked up in one further pass, verified by a predicate that shares
// nothing with the checks, and cut down until no operation can be taken away.
#pragma once

#include <map>
#include <set>

#include "checker/evidence/journal.h"

namespace ordeal::checker {

// Everything the history says about the values and places of some findings.
class Locator {
 public:
  Locator(const Index& index, const std::vector<Finding>& findings);

  // Records that bear on this finding, in the order of time: the sends, reads and audits of its values, what was seen
  // at its offsets, the audit's end, and the records the check itself named.
  std::vector<RecordRef> about(const Finding& finding) const;

 private:
  using Refs = std::vector<RecordRef>;
  const Index& index_;
  std::map<std::uint64_t, Refs> by_value_;
  std::map<std::pair<std::uint16_t, std::int64_t>, Refs> by_place_;
};

Operation operation_at(const Index& index, const RecordRef& ref);

// The operations about a finding of transactions, groups or pipelines: those of `about`, with what their batches say,
// and the markers behind them.
std::vector<Operation> with_markers(const Index& index, const std::vector<RecordRef>& about, const Finding& finding);

// The transactional ids that staged the offset commits among these records.
std::set<std::string> staged_by(const Index& index, const Journal& journal, const std::vector<RecordRef>& records);

inline bool is_fencing(std::string_view error) {
  return error.starts_with("ILLEGAL_GENERATION") || error.starts_with("UNKNOWN_MEMBER_ID") ||
         error.starts_with("FENCED_INSTANCE_ID");
}

}  // namespace ordeal::checker
