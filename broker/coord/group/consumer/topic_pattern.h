// A subscription pattern and the topics that it matches. It is compiled once, and each topic is matched once.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/base/types.h"
#include "broker/coord/pattern.h"

namespace ordeal::coord::group {

class Catalog;

class TopicPattern {
 public:
  using Topics = std::map<Uuid, std::string>;

  // Compiles the pattern and matches `topics`. This uses no shared state, so it may run off the run queue.
  explicit TopicPattern(const std::string& text, const Topics& topics = {});

  [[nodiscard]] Status validity() const { return pattern_ ? Status{} : fail(pattern_.error()); }
  // An invalid pattern, which another broker may have logged, matches nothing.
  const std::set<Uuid>& matching(const Catalog& catalog);

 private:
  void record(const Uuid& id, bool matches);

  Result<Pattern> pattern_;
  std::uint64_t version_ = 0;  // of the catalog
  std::set<Uuid> matches_;
  std::vector<Uuid> others_;  // sorted
};

}  // namespace ordeal::coord::group
