// Which topics the members of a consumer group mean by their names and patterns, as the catalog has them now.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/coord/group/consumer/assignors.h"
#include "broker/coord/group/consumer/catalog.h"
#include "broker/coord/group/consumer/consumer_group.h"

namespace ordeal::coord::group {

// Remembers what patterns match while the topics stay the same.
class Subscriptions {
 public:
  std::set<Uuid> of(const ConsumerMember& member, const Catalog& catalog);
  // Of all members. Patterns that none of them has any more are forgotten.
  TopicSizes of(const ConsumerGroup& group, const Catalog& catalog);

 private:
  const std::set<Uuid>& matching(const std::string& pattern, const Catalog& catalog);

  std::uint64_t version_ = 0;  // of the catalog
  std::map<std::string, std::set<Uuid>> matches_;
};

// With those that are named and do not exist.
std::set<std::string> subscribed_names(const ConsumerGroup& group, const Catalog& catalog);
// As tools are told them: without those of topics that are gone.
wire::ConsumerGroupDescribeResponse::Assignment named(const Partitions& partitions, const Catalog& catalog);
// 0 if there are none.
std::int64_t hash_of(const TopicSizes& topics);

}  // namespace ordeal::coord::group
