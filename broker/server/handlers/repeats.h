// Removes duplicate entries from a request. Kafka reads most requests into a map by partition, so the last entry wins
// and gets one response, and a topic without partitions gets none.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <type_traits>
#include <vector>

namespace ordeal::server {

// `name_of` identifies a topic. `partitions` and `number` point to the members that hold its entries and their numbers.
template <class Topic, class Name, class Partition>
void drop_repeated_partitions(std::vector<Topic>& topics, Name name_of, std::vector<Partition> Topic::* partitions,
                              std::int32_t Partition::* number) {
  if (topics.size() == 1 && (topics[0].*partitions).size() == 1) return;
  std::map<std::invoke_result_t<Name, const Topic&>, std::set<std::int32_t>> seen;
  for (auto topic = topics.rbegin(); topic != topics.rend(); ++topic) {
    std::vector<Partition>& entries = (*topic).*partitions;
    std::set<std::int32_t>& later = seen[name_of(*topic)];
    const auto retained = std::remove_if(entries.rbegin(), entries.rend(),
                                         [&](const Partition& entry) { return !later.insert(entry.*number).second; });
    entries.erase(entries.begin(), retained.base());
  }
  std::erase_if(topics, [&](const Topic& topic) { return (topic.*partitions).empty(); });
}

// Retains the first entry for each name.
template <class Entry, class Name>
void drop_repeated(std::vector<Entry>& entries, Name name_of) {
  std::set<std::invoke_result_t<Name, const Entry&>> seen;
  std::erase_if(entries, [&](const Entry& entry) { return !seen.insert(name_of(entry)).second; });
}

inline constexpr auto kByName = [](const auto& entry) { return entry.name; };

}  // namespace ordeal::server
