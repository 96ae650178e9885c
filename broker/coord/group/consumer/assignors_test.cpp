// Tests the guarantees of the assignors on random groups.
#include "broker/coord/group/consumer/assignors.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>

#include "broker/base/random.h"

namespace ordeal::coord::group {
namespace {

Uuid topic_number(int number) {
  Uuid id;
  id.bytes[0] = static_cast<std::uint8_t>(number + 1);
  return id;
}

struct RandomGroup {
  // Each partition has at most one previous owner.
  RandomGroup(std::uint64_t seed, bool alike) {
    Random random(seed);
    members.resize(1 + random.below(7));
    for (std::size_t i = 0; i < members.size(); ++i) members[i].member_id = std::to_string(i);
    for (int topic = 0, topics = static_cast<int>(random.between(1, 4)); topic < topics; ++topic) {
      const Uuid id = topic_number(topic);
      sizes[id] = static_cast<std::int32_t>(random.between(1, 9));
      for (Subscriber& member : members) {
        if (alike || random.chance(1, 2)) member.topics.insert(id);
      }
      for (PartitionId partition = 0; partition < sizes[id]; ++partition) {
        if (random.chance(3, 4)) members[random.below(1 + random.below(members.size()))].had.insert({id, partition});
      }
    }
  }

  void check_complete(const std::vector<Partitions>& targets) const {
    for (const auto& [id, size] : sizes) {
      const bool wanted = std::ranges::any_of(members, [&](const Subscriber& one) { return one.topics.contains(id); });
      for (PartitionId partition = 0; partition < size; ++partition) {
        const auto has = [&](const Partitions& target) { return target.contains({id, partition}); };
        REQUIRE(std::ranges::count_if(targets, has) == (wanted ? 1 : 0));
      }
    }
    for (std::size_t i = 0; i < members.size(); ++i) {
      for (const TopicIdPartition& at : targets[i]) REQUIRE(members[i].topics.contains(at.topic));
    }
  }

  std::vector<Subscriber> members;
  TopicSizes sizes;
};

TEST_CASE("uniform: no member has two more partitions than one that could take them, and balance is stable") {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    RandomGroup group(seed, false);
    const std::vector<Partitions> targets = assign_uniformly(group.members, group.sizes);
    group.check_complete(targets);
    for (std::size_t poor = 0; poor < targets.size(); ++poor) {
      group.members[poor].had = targets[poor];
      for (const Partitions& rich : targets) {
        const auto wanted = [&](const TopicIdPartition& at) { return group.members[poor].topics.contains(at.topic); };
        REQUIRE((rich.size() < targets[poor].size() + 2 || std::ranges::none_of(rich, wanted)));
      }
    }
    CHECK(assign_uniformly(group.members, group.sizes) == targets);
  }
}

TEST_CASE("uniform: with identical subscriptions, as few partitions as possible move") {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    CAPTURE(seed);
    const RandomGroup group(seed, true);
    const std::vector<Partitions> targets = assign_uniformly(group.members, group.sizes);
    group.check_complete(targets);
    std::size_t all = 0;
    std::size_t retained = 0;
    std::vector<std::size_t> had;
    for (std::size_t i = 0; i < targets.size(); ++i) {
      all += targets[i].size();
      had.push_back(group.members[i].had.size());
      for (const TopicIdPartition& at : targets[i]) retained += group.members[i].had.count(at);
    }
    // The larger shares go to the members that had the most partitions.
    std::ranges::sort(had, std::greater{});
    std::size_t most = 0;
    for (std::size_t i = 0; i < had.size(); ++i) most += std::min(had[i], (all + had.size() - 1 - i) / had.size());
    CHECK(retained == most);
  }
}

TEST_CASE("range: static members come first, and topics of equal size are assigned identically") {
  const Uuid t = topic_number(0);
  const Uuid u = topic_number(1);
  const std::vector<Subscriber> members{{"a", {}, {t, u}, {}}, {"b", "y", {t, u}, {}}, {"c", "x", {t, u}, {}}};
  const std::vector<Partitions> expected{{{t, 3}, {u, 3}}, {{t, 2}, {u, 2}}, {{t, 0}, {t, 1}, {u, 0}, {u, 1}}};
  CHECK(assign_ranges(members, {{t, 4}, {u, 4}}) == expected);
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    const RandomGroup group(seed, false);
    group.check_complete(assign_ranges(group.members, group.sizes));
  }
}

}  // namespace
}  // namespace ordeal::coord::group
