// The invariants of classic groups, consumer groups and share-partition state. Only simulations evaluate them.
#pragma once

#include "broker/coord/group/group.h"
#include "broker/coord/group/share/share_records.h"

namespace ordeal::coord::group {

// Holds after every event of the classic protocol.
void assert_consistent(const Group& group);
// Holds once the records of the last event have been replayed.
void assert_persisted(const Group& group);
// A commit of this member in this generation or member epoch is being accepted.
void assert_may_commit(const Group* group, const std::string& member_id, std::int32_t generation);

// Holds for every state that is written.
void assert_consistent(const std::string& group_id, const ConsumerGroup& group);
// `before` is the previous value of a key that is being written.
void assert_advances(const ConsumerGroup& group, const ConsumerKey& key, const std::optional<Bytes>& before);

// `merged` loses nothing of `part`.
void assert_includes(const ShareState& merged, Offset start, const std::vector<wire::ShareStateBatch>& part);

}  // namespace ordeal::coord::group
