// Matches subscription patterns against the catalog, and shares the results between groups.
#include "broker/coord/group/consumer/topic_pattern.h"

#include <algorithm>

#include "broker/coord/group/consumer/catalog.h"

namespace ordeal::coord::group {

TopicPattern::TopicPattern(const std::string& text, const Topics& topics)
    : pattern_(Pattern::compile(text, Pattern::Alphabet::ascii)) {
  if (!pattern_) return;
  for (const auto& [id, name] : topics) record(id, pattern_->matches(name));
}

void TopicPattern::record(const Uuid& id, bool matches) {
  if (matches)
    matches_.insert(id);
  else
    others_.push_back(id);
}

const std::set<Uuid>& TopicPattern::matching(const Catalog& catalog) {
  if (!pattern_ || std::exchange(version_, catalog.version()) == catalog.version()) return matches_;
  const std::set<Uuid> matched = std::exchange(matches_, {});
  const std::vector<Uuid> rejected = std::exchange(others_, {});
  catalog.each_topic([&](const std::string& name, const Uuid& id) {
    record(id, matched.contains(id) || (!std::ranges::binary_search(rejected, id) && pattern_->matches(name)));
  });
  std::ranges::sort(others_);
  return matches_;
}

std::shared_ptr<TopicPattern> Catalog::find_pattern(const std::string& text) const {
  const auto found = patterns_.find(text);
  return found == patterns_.end() ? nullptr : found->second.lock();
}

std::shared_ptr<TopicPattern> Catalog::pattern(const std::string& text, std::shared_ptr<TopicPattern> prepared) const {
  if (std::shared_ptr<TopicPattern> known = find_pattern(text)) return known;
  std::erase_if(patterns_, [](const auto& entry) { return entry.second.expired(); });
  if (!prepared) prepared = std::make_shared<TopicPattern>(text);
  patterns_[text] = prepared;
  return prepared;
}

}  // namespace ordeal::coord::group
