// Checks the invariant Unauthorized: no request has an effect or returns data without the right ACL.
//
// All users may read every topic at first, and none may write. An administrator denies the topics to one user after
// another, while a client per broker logs in as these users and tries what is forbidden. A broker learns of an ACL with
// a delay, so it must enforce a denial only if it has done so before, has started since, or the faults are over.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/channel/kafka_channel.h"
#include "broker/security/secure_network.h"
#include "broker/wire/messages/acls.h"
#include "simulator/trial/sim_cluster.h"

namespace ordeal::sim {

class AclProbe {
 public:
  // A simulation has a probe if its brokers have an authorizer.
  static bool wanted(const ConfigMap& settings);
  // Adds the probe's SASL_SSL listener to the settings of a broker. The workload and the brokers are super users.
  static void configure(const std::string& host, ConfigMap& settings);

  AclProbe(SimCluster& cluster, std::string topic);
  Status start();  // the cluster must be healthy
  void stop_revoking() { revoking_ = false; }
  Status finish();  // the cluster must be healthy again
  [[nodiscard]] const std::vector<Violation>& violations() const { return violations_; }

 private:
  struct Denial {
    std::map<NodeId, std::uint64_t> incarnations;  // when the denial was acknowledged
    std::set<NodeId> enforced_by;
  };
  struct Attempt {
    channel::KafkaChannel* link = nullptr;
    NodeId node = kNoNode;
    std::size_t user = 0;
    Instant deadline;
  };

  env::Task<Status> create(std::vector<wire::AclBinding> acls, NodeId node, Duration timeout);
  env::Task<> revoke();
  env::Task<> watch(NodeId node);
  env::Task<Status> visit(NodeId node, std::size_t user, Duration timeout);
  env::Task<Status> try_changes(Attempt attempt);
  env::Task<Result<bool>> try_fetch(Attempt attempt);  // returns whether it was denied
  env::Task<Status> try_discovery(Attempt attempt);
  void require(bool denied, const Attempt& attempt, std::string_view api);

  SimCluster* cluster_;
  env::Env* env_;
  std::string topic_;
  std::vector<Denial> denials_;  // by user
  std::vector<Violation> violations_;
  bool revoking_ = true;
  bool watching_ = true;
};

}  // namespace ordeal::sim
