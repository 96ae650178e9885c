// Takes out of a request what it names more than once. Kafka reads most requests into a map by partition: the last
// entry of each counts and is answered once, and a topic without partitions is not answered.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <type_traits>
#include <vector>

namespace ordeal::server {

// `name_of` tells topics apart; `partitions` and `number` are the members that hold a topic's entries and their
// numbers.
template <class Topic, class Name, class Partition>
void drop_repeated_partitions(std::vector<Topic>& topics, Name name_of, std::vector<Partition> Topic::* partitions,
                              std::int32_t Partition::* number) {
  if (topics.size() == 1 && (topics[0].*partitions).size() == 1) return;
  std::map<std::invoke_result_t<Name, const Topic&>, std::set<std::int32_t>> seen;
  for (auto topic = topics.rbegin(); topic != topics.rend(); ++topic) {
    std::vector<Partition>& entries = (*topic).*partitions;
    std::set<std::int32_t>& later = seen[name_of(*topic)];
    const auto kept = std::remove_if(entries.rbegin(), entries.rend(),
                                     [&](const Partition& entry) { return !later.insert(entry.*number).second; });
    entries.erase(entries.begin(), kept.base());
  }
  std::erase_if(topics, [&](const Topic& topic) { return (topic.*partitions).empty(); });
}

// Leaves the first entry of each name.
template <class Entry, class Name>
void drop_repeated(std::vector<Entry>& entries, Name name_of) {
  std::set<std::invoke_result_t<Name, const Entry&>> seen;
  std::erase_if(entries, [&](const Entry& entry) { return !seen.insert(name_of(entry)).second; });
}

inline constexpr auto kByName = [](const auto& entry) { return entry.name; };

}  // namespace ordeal::server
