// The coordinators of one broker, wired: groups, transactions, and who asks other brokers' coordinators.
//
// Made before the first image is followed, stopped after the logs have let go of their partitions: whatever waits then
// learns that this broker coordinates nothing any more.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/share/share_sessions.h"
#include "broker/coord/txn/txn_coordinator.h"
#include "broker/coord/txn/verifier.h"
#include "broker/mutation/mutation.h"
#include "broker/server/leadership_check.h"
#include "broker/server/services.h"

namespace ordeal::server {

class Coordinators {
 public:
  // All references outlive this, and so does the store of `view`. From here on `services` knows the coordinators.
  Coordinators(Services& services, replica::ReplicaManager& replicas, const mutation::Switches& switches,
               const coord::View::Storage& view);

  void on_image(const meta::ImagePtr& image);  // after the partitions took their roles
  env::Task<> stop();
  // What the coordinators here hold and their logs do not say, or the other way round (Runtime::differs_from_log), with
  // the partition before it. For whoever tests this.
  env::Task<std::vector<std::string>> differ_from_logs();

 private:
  LeadershipCheck leadership_;
  std::unique_ptr<coord::group::GroupCoordinator> groups_;
  std::unique_ptr<coord::txn::TxnCoordinator> transactions_;
  std::unique_ptr<coord::txn::Verifier> verifier_;
  std::unique_ptr<coord::share::ShareSessions> shares_;
};

}  // namespace ordeal::server
