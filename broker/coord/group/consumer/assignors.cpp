// The assignors `uniform` and `range`.
#include "broker/coord/group/consumer/assignors.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

namespace ordeal::coord::group {
namespace {

// The target assignment under construction, with members ordered by their number of partitions.
class TargetBuilder {
 public:
  explicit TargetBuilder(const std::vector<Subscriber>& members) : members_(&members), targets_(members.size()) {
    for (std::size_t member = 0; member < members.size(); ++member) by_load_.insert(load(member));
  }

  void give(std::size_t member, const TopicIdPartition& partition) {
    by_load_.erase(load(member));
    targets_[member].insert(partition);
    by_load_.insert(load(member));
  }

  void give_to_poorest(const TopicIdPartition& partition) {
    const auto poorest =
        std::ranges::find_if(by_load_, [&](const Load& one) { return wants(one.second, partition.topic); });
    if (poorest != by_load_.end()) give(poorest->second, partition);
  }

  // Moves partitions, starting with the most loaded member. Returns false if nothing moved.
  bool even_out() {
    bool moved = false;
    std::set<Load> givers = by_load_;
    while (!givers.empty()) {
      const std::size_t giver = std::prev(givers.end())->second;
      givers.erase(std::prev(givers.end()));
      const auto move = move_from(giver);
      if (!move) continue;
      const auto [taker, partition] = *move;
      givers.erase(load(taker));
      by_load_.erase(load(giver));
      targets_[giver].erase(partition);
      by_load_.insert(load(giver));
      give(taker, partition);
      givers.insert({load(giver), load(taker)});
      moved = true;
    }
    return moved;
  }

  std::vector<Partitions> take() { return std::move(targets_); }

 private:
  using Load = std::pair<std::size_t, std::size_t>;  // partitions, member

  [[nodiscard]] Load load(std::size_t member) const { return {targets_[member].size(), member}; }
  [[nodiscard]] bool wants(std::size_t member, const Uuid& topic) const {
    return (*members_)[member].topics.contains(topic);
  }

  [[nodiscard]] std::optional<std::pair<std::size_t, TopicIdPartition>> move_from(std::size_t giver) const {
    const Partitions& has = targets_[giver];
    for (const auto& [count, taker] : by_load_) {
      if (count + 2 > has.size()) break;
      // The last partition of each of its topics.
      for (auto end = has.end(); end != has.begin(); end = has.lower_bound({std::prev(end)->topic, 0})) {
        if (wants(taker, std::prev(end)->topic)) return std::pair(taker, *std::prev(end));
      }
    }
    return std::nullopt;
  }

  const std::vector<Subscriber>* members_;
  std::vector<Partitions> targets_;
  std::set<Load> by_load_;
};

// The subscribers of each topic, sorted as in `order`.
std::map<Uuid, std::vector<std::size_t>> subscribers_by_topic(const std::vector<Subscriber>& members,
                                                              const std::vector<std::size_t>& order) {
  std::map<Uuid, std::vector<std::size_t>> subscribers;
  for (const std::size_t member : order) {
    for (const Uuid& topic : members[member].topics) subscribers[topic].push_back(member);
  }
  return subscribers;
}

}  // namespace

std::vector<Partitions> assign_uniformly(const std::vector<Subscriber>& members, const TopicSizes& sizes) {
  TargetBuilder builder(members);
  Partitions retained;
  std::map<Uuid, std::size_t> takers;
  for (std::size_t member = 0; member < members.size(); ++member) {
    for (const Uuid& topic : members[member].topics) ++takers[topic];
    for (const TopicIdPartition& had : members[member].had) {
      const bool stays =
          members[member].topics.contains(had.topic) && had.partition >= 0 && had.partition < sizes.at(had.topic);
      if (stays && retained.insert(had).second) builder.give(member, had);
    }
  }
  // Topics with the fewest subscribers are assigned first.
  std::vector<std::pair<Uuid, std::size_t>> topics(takers.begin(), takers.end());
  std::ranges::stable_sort(topics, {}, &std::pair<Uuid, std::size_t>::second);
  for (const auto& [topic, count] : topics) {
    for (PartitionId partition = 0; partition < sizes.at(topic); ++partition) {
      if (!retained.contains({topic, partition})) builder.give_to_poorest({topic, partition});
    }
  }
  while (builder.even_out()) {
  }
  return builder.take();
}

std::vector<Partitions> assign_ranges(const std::vector<Subscriber>& members, const TopicSizes& sizes) {
  std::vector<std::size_t> order(members.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](std::size_t member) {
    return std::pair(!members[member].instance_id, members[member].instance_id.value_or(members[member].member_id));
  });
  std::vector<Partitions> targets(members.size());
  for (const auto& [topic, subscribers] : subscribers_by_topic(members, order)) {
    PartitionId next = 0;
    auto left = static_cast<std::int32_t>(subscribers.size());
    for (const std::size_t member : subscribers) {
      const PartitionId end = next + (sizes.at(topic) - next + left - 1) / left;
      for (; next < end; ++next) targets[member].insert({topic, next});
      --left;
    }
  }
  return targets;
}

}  // namespace ordeal::coord::group
