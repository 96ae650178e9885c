// Who gets which partition: the assignors that the leader of a classic group runs, under Kafka's names.
//
// Pure functions of the members' subscriptions and the topics' sizes: whichever member leads, the answer is the same.
//   - range and roundrobin place exactly as Kafka's do (without racks);
//   - cooperative-sticky keeps what members hold, evens out, and gives nobody a partition that another member still
//     claims: that member must revoke it first and join again. Of two claims the one of the newer generation counts;
//     two of the same generation cancel each other (KAFKA-12984, KAFKA-13419).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/mutation/mutation.h"
#include "broker/wire/consumer_protocol.h"

namespace ordeal::client {

using wire::Assignment;
using wire::kNoGeneration;
using wire::Subscription;

enum class Assignor : std::uint8_t { range, round_robin, cooperative_sticky };

std::string_view assignor_name(Assignor assignor);  // "range", "roundrobin", "cooperative-sticky"
std::optional<Assignor> find_assignor(std::string_view name);
inline bool is_cooperative(Assignor assignor) { return assignor == Assignor::cooperative_sticky; }

struct JoinedMember {
  std::string member_id;
  std::optional<std::string> instance_id;
  Subscription subscription;
};

using PartitionCounts = std::map<std::string, std::int32_t>;             // of the topics that exist
using Assignments = std::map<std::string, std::vector<TopicPartition>>;  // by member id; every member has a row

Assignments make_assignments(Assignor assignor, std::vector<JoinedMember> members, const PartitionCounts& counts,
                             const mutation::Switches& switches = mutation::no_switches());

}  // namespace ordeal::client
