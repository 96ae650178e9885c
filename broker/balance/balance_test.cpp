// Compares planned reassignments with those of an exhaustive search.
#include "broker/balance/balance.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <bit>
#include <functional>

#include "broker/base/random.h"

namespace ordeal::balance {
namespace {

using Score = std::array<std::int64_t, 4>;  // the goals by priority; lower is better

template <class Key>
std::int64_t squares(const std::map<Key, std::int64_t>& counts) {
  std::int64_t sum = 0;
  for (const auto& [key, count] : counts) sum += count * count;
  return sum;
}

Score score_of(const Layout& layout, const Replicas& placed) {
  std::map<std::pair<TopicPartition, std::string>, std::int64_t> in_rack;
  std::map<NodeId, std::int64_t> on_broker;
  std::map<std::pair<std::string, NodeId>, std::int64_t> of_topic;
  std::int64_t copied = 0;
  for (const auto& [at, replicas] : placed) {
    for (const NodeId broker : replicas) {
      const std::string& rack = layout.racks.at(broker);
      ++in_rack[{at, rack.empty() ? std::to_string(broker) : rack}];
      ++on_broker[broker];
      ++of_topic[{at.topic, broker}];
      copied += std::ranges::count(layout.replicas.at(at), broker) == 0 ? 1 : 0;
    }
  }
  return {squares(in_rack), squares(on_broker), copied, squares(of_topic)};
}

Score best_by_search(const Layout& layout) {
  Score best{INT64_MAX};
  Replicas placed = layout.replicas;
  const std::function<void(Replicas::iterator)> from = [&](Replicas::iterator next) {
    if (next == placed.end()) {
      best = std::min(best, score_of(layout, placed));
      return;
    }
    for (unsigned set = 1; set < 1U << layout.racks.size(); ++set) {
      if (std::popcount(set) != std::ssize(next->second)) continue;
      next->second.clear();
      for (unsigned bit = 0; const auto& [broker, rack] : layout.racks) {
        if ((set >> bit++ & 1U) != 0) next->second.push_back(broker);
      }
      from(std::next(next));
    }
  };
  from(placed.begin());
  return best;
}

Replicas after_moves(const Layout& layout) {
  Result<Replicas> moves = plan_moves(layout);
  REQUIRE(moves.has_value());
  moves->insert(layout.replicas.begin(), layout.replicas.end());
  return *moves;
}

std::vector<NodeId> random_replicas(Random& random, NodeId brokers, std::int64_t count) {
  std::vector<NodeId> chosen;
  while (std::ssize(chosen) < count) {
    const auto broker = static_cast<NodeId>(random.between(1, brokers));
    if (std::ranges::count(chosen, broker) == 0) chosen.push_back(broker);
  }
  return chosen;
}

TEST_CASE("balance: an exhaustive search finds no better layout, and a second plan is empty") {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    CAPTURE(seed);
    Random random(seed);
    const auto staying = static_cast<NodeId>(random.between(3, 5));
    const auto racks = random.between(0, 3);
    Layout layout;
    for (NodeId id = 1; id <= staying; ++id)
      layout.racks[id] = racks == 0 ? "" : "r" + std::to_string(random.between(1, racks));
    const auto used = static_cast<NodeId>(random.between(3, staying + 1));  // one broker may be new or leaving
    for (PartitionId number = 0; number < (staying == 5 ? 3 : 5); ++number)
      layout.replicas[{random.chance(1, 2) ? "t" : "u", number}] = random_replicas(random, used, random.between(1, 3));
    const Replicas placed = after_moves(layout);
    CHECK(score_of(layout, placed) == best_by_search(layout));
    CHECK(plan_moves({layout.racks, placed})->empty());
  }
}

TEST_CASE("balance: new brokers get their share of replicas and leaders, and nothing else is copied") {
  constexpr int kPartitions = 1200;
  Random random(1);
  Layout layout;
  for (NodeId id = 1; id <= 12; ++id) layout.racks[id] = "r" + std::to_string(id % 3);
  for (PartitionId n = 0; n < kPartitions; ++n)
    layout.replicas[{"t" + std::to_string(n % 40), n}] = random_replicas(random, 9, 3);
  Layout even = layout;
  for (const NodeId id : {10, 11, 12}) even.racks.erase(id);
  layout.replicas = after_moves(even);
  const Replicas placed = after_moves(layout);
  std::map<NodeId, int> replicas;
  std::map<NodeId, int> leaders;
  for (const auto& [at, brokers] : placed) {
    ++leaders[brokers.front()];
    for (const NodeId broker : brokers) ++replicas[broker];
  }
  for (NodeId id = 1; id <= 12; ++id) CHECK(std::pair(replicas[id], leaders[id]) == std::pair(300, 100));
  CHECK(score_of(layout, placed)[0] == 3 * kPartitions);
  CHECK(score_of(layout, placed)[2] == 3 * 300);
}

TEST_CASE("balance: the error for too few brokers names the partition") {
  const auto moves = plan_moves({{{1, ""}, {2, ""}}, {{{"t", 4}, {1, 2, 3}}}});
  REQUIRE_FALSE(moves.has_value());
  CHECK(moves.error().text == "t-4 has 3 replicas, and 2 brokers would be left");
}

}  // namespace
}  // namespace ordeal::balance
