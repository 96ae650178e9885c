// What request handlers may use: the node's environment, its configuration, and the two halves of the broker behind
// them. The halves are interfaces so that handlers and connections can be tested without Raft, logs or disks.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/base/config.h"
#include "broker/env/env.h"
#include "broker/env/sync.h"
#include "broker/meta/image.h"
#include "broker/meta/node.h"
#include "broker/mutation/mutation.h"
#include "broker/replica/replica_manager.h"
#include "broker/server/fetch_session.h"
#include "broker/server/policy.h"
#include "broker/server/producer_turns.h"

namespace ordeal::coord::group {
class GroupCoordinator;
}
namespace ordeal::coord::share {
class ShareSessions;
}
namespace ordeal::coord::txn {
class TxnCoordinator;
class Verifier;
}

namespace ordeal::server {

using meta::Metadata;
using replica::Partitions;

class ListenerSecurity;
class Metrics;
class ProducerIds;

inline FetchSessions::Limits fetch_session_limits(const BrokerConfig& config) {
  return {.slots = static_cast<std::size_t>(config.fetch_session_slots)};
}

// Outlives every connection and handler.
struct Services {
  env::Env& env;
  const BrokerConfig& config;
  Metadata& metadata;
  Partitions& partitions;
  ProducerIds& producer_ids;
  FetchSessions fetch_sessions{fetch_session_limits(config)};
  Policy policy{config, metadata};
  ListenerSecurity* listeners = nullptr;  // may be null if all are PLAINTEXT
  Metrics* metrics = nullptr;             // null unless they are served
  // Null where no coordinators run (tests of single connections): their requests are refused then.
  coord::group::GroupCoordinator* groups = nullptr;
  coord::share::ShareSessions* shares = nullptr;
  coord::txn::TxnCoordinator* transactions = nullptr;
  coord::txn::Verifier* verifier = nullptr;
  std::unique_ptr<ProducerTurns> producer_turns = std::make_unique<ProducerTurns>(env.scheduler);
  const mutation::Switches* switches = &mutation::no_switches();
  std::uint64_t connections = 0;  // so far: each has its number
  Slice shared_buffer;  // records of the newest produce request that waits; only Bug::txn_shared_scratch_buffer keeps any

  Instant in(Duration duration) const { return env.scheduler.now() + duration; }
  Instant in_ms(std::int32_t ms) const { return in(std::chrono::milliseconds(std::max(ms, 0))); }
};

}  // namespace ordeal::server
