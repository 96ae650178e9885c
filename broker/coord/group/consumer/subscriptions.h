// Resolves the subscriptions of a consumer group to the topics currently in the catalog.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "broker/coord/group/consumer/assignors.h"
#include "broker/coord/group/consumer/catalog.h"
#include "broker/coord/group/consumer/consumer_group.h"

namespace ordeal::coord::group {

// Owns the compiled patterns of one group.
class Subscriptions {
 public:
  std::set<Uuid> of(const ConsumerMember& member, const Catalog& catalog);
  // Returns the value of ConsumerMember::denied.
  std::vector<Uuid> denied(const ConsumerMember& member, const Catalog& catalog,
                           const std::function<bool(const std::string&)>& may_read);
  // Returns the topics of all members, and evicts patterns that no member uses.
  TopicSizes of(const ConsumerGroup& group, const Catalog& catalog);

 private:
  const std::set<Uuid>& matching(const std::string& pattern, const Catalog& catalog);

  std::map<std::string, std::shared_ptr<TopicPattern>> patterns_;
};

// Includes subscribed topics that do not exist.
std::set<std::string> subscribed_names(const ConsumerGroup& group, const Catalog& catalog);
// Returns the partitions as describe requests report them, without those of deleted topics.
wire::ConsumerGroupDescribeResponse::Assignment named(const Partitions& partitions, const Catalog& catalog);
// Returns 0 if there are no topics.
std::int64_t hash_of(const TopicSizes& topics);

}  // namespace ordeal::coord::group
