#include "simulator/trial/acl_probe.h"

#include <fmt/format.h>

#include "broker/security/acls.h"
#include "broker/wire/messages/all.h"

namespace ordeal::sim {
namespace {

using security::Operation;
using security::Resource;
using wire::AclPermission;
using wire::ErrorCode;

constexpr std::uint16_t kSecurePort = 9095;
constexpr int kProbeClient = 99;
constexpr std::size_t kUsers = 32;
constexpr Duration kRevokeInterval = 2s;
constexpr Duration kVisitInterval = 200ms;
constexpr Duration kTimeout = 2s;
// For calls that must succeed. A visit takes many round trips, and the network may be slow.
constexpr Duration kRequiredTimeout = 20s;
constexpr std::string_view kGroup = "acl-probe";

std::string user_name(std::size_t user) { return fmt::format("user{}", user); }

wire::AclBinding acl(const std::string& user, AclPermission permission, Operation operation, Resource type) {
  const std::string name(type == Resource::cluster ? security::kClusterName : "*");
  return {type, name, wire::AclPatternType::literal, "User:" + user, "*", operation, permission};
}

}  // namespace

bool AclProbe::wanted(const ConfigMap& settings) {
  const auto authorizer = settings.find("authorizer.class.name");
  return authorizer != settings.end() && !authorizer->second.empty();
}

void AclProbe::configure(const std::string& host, ConfigMap& settings) {
  std::string jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  for (std::size_t user = 0; user < kUsers; ++user) jaas += fmt::format(" user_{}=secret", user_name(user));
  settings["listeners"] += fmt::format(",SECURE://{}:{}", host, kSecurePort);
  settings.insert({
      {"listener.security.protocol.map", "CLIENT:PLAINTEXT,REPLICATION:PLAINTEXT,CONTROLLER:PLAINTEXT,SECURE:SASL_SSL"},
      {"listener.name.secure.sasl.enabled.mechanisms", "PLAIN"},
      {"listener.name.secure.plain.sasl.jaas.config", jaas + ";"},
      {"ssl.keystore.key", "CN=broker|ca|" + host},
      {"ssl.truststore.certificates", "ca"},
      {"super.users", "User:ANONYMOUS;User:CN=broker"},
      {"allow.everyone.if.no.acl.found", "true"},  // so that a missing ACL opens a resource
  });
}

AclProbe::AclProbe(SimCluster& cluster, std::string topic)
    : cluster_(&cluster), env_(&cluster.world().add_client(client_host(kProbeClient))), topic_(std::move(topic)) {}

Status AclProbe::start() {
  std::vector acls{acl("*", AclPermission::allow, Operation::read, Resource::topic),
                   acl("*", AclPermission::allow, Operation::describe, Resource::cluster)};
  const auto created =
      cluster_->result_of(*env_, create(std::move(acls), 1, kRequiredTimeout), "acls", 2 * kRequiredTimeout);
  if (!created || !*created) return fail(Errc::timed_out, "the ACLs were not created");
  cluster_->run_for(kTimeout);  // until every broker has them
  env_->scheduler.spawn(revoke(), "revoke");
  for (const NodeId node : cluster_->world().nodes()) env_->scheduler.spawn(watch(node), "probe");
  return {};
}

Status AclProbe::finish() {
  watching_ = false;
  cluster_->run_for(2 * kTimeout);
  if (denials_.empty()) return fail(Errc::timed_out, "the ACLs were not tested, because no denial was acknowledged");
  for (const NodeId node : cluster_->world().nodes()) {
    if (!cluster_->serving(node)) continue;  // another invariant reports that
    for (std::size_t user = 0; user < denials_.size(); ++user) {
      denials_[user].enforced_by.insert(node);
      const auto visited =
          cluster_->result_of(*env_, visit(node, user, kRequiredTimeout), "probe", 2 * kRequiredTimeout);
      if (!visited || !*visited)
        return fail(Errc::timed_out, fmt::format("the ACLs of node {} could not be tested", node));
    }
  }
  return {};
}

env::Task<Status> AclProbe::create(std::vector<wire::AclBinding> acls, NodeId node, Duration timeout) {
  const Instant deadline = env_->scheduler.now() + timeout;
  const Endpoint to{node_host(node), kClientPort};
  const auto link = co_await channel::KafkaChannel::open(*env_, to, {}, deadline);
  if (!link) co_return fail(link.error());
  const wire::CreateAclsRequest request{std::move(acls)};
  const auto response = co_await (*link)->call(request, 3, deadline);
  if (!response) co_return fail(response.error());
  for (const auto& result : response->results)
    if (result.error_code != ErrorCode::none) co_return fail(Errc::refused, result.error_message.value_or(""));
  co_return Status{};
}

env::Task<> AclProbe::revoke() {
  const std::vector<NodeId> nodes = cluster_->world().nodes();
  for (std::size_t round = 0; revoking_ && denials_.size() < kUsers; ++round) {
    std::vector acls{acl(user_name(denials_.size()), AclPermission::deny, Operation::all, Resource::topic)};
    const Status created = co_await create(std::move(acls), nodes[round % nodes.size()], kTimeout);
    if (created && revoking_) {
      Denial& denial = denials_.emplace_back();
      for (const NodeId node : nodes) denial.incarnations[node] = cluster_->world().incarnation(node);
    }
    co_await env_->scheduler.sleep_for(kRevokeInterval);
  }
}

env::Task<> AclProbe::watch(NodeId node) {
  for (std::size_t round = 0; watching_; ++round) {
    if (!denials_.empty()) {
      // Faults make visits fail, and finish() requires them to succeed.
      const std::size_t user = round % 2 == 0 ? denials_.size() - 1 : round / 2 % denials_.size();
      [[maybe_unused]] const Status visited = co_await visit(node, user, kTimeout);
    }
    co_await env_->scheduler.sleep_for(kVisitInterval);
  }
}

env::Task<Status> AclProbe::visit(NodeId node, std::size_t user, Duration timeout) {
  const auto tls = env_->crypto->make_context({.trusted = {"truststore", "ca", ""}});
  if (!tls) co_return fail(tls.error());
  security::SecureNetwork network(*env_);
  network.use({*tls, "PLAIN", user_name(user), "secret"});
  if (cluster_->world().incarnation(node) != denials_[user].incarnations.at(node))
    denials_[user].enforced_by.insert(node);
  const Instant deadline = env_->scheduler.now() + timeout;
  const Endpoint to{node_host(node), kSecurePort};
  const auto link = co_await channel::KafkaChannel::open(network.env(), to, {}, deadline);
  if (!link) co_return fail(link.error());
  const Attempt attempt{link->get(), node, user, deadline};
  const bool enforced = denials_[user].enforced_by.contains(node);
  const Result<bool> denied = co_await try_fetch(attempt);
  if (!denied) co_return fail(denied.error());
  require(*denied || !enforced, attempt, "Fetch");
  ORDEAL_CO_TRY(co_await try_changes(attempt));
  if (!*denied) co_return Status{};
  denials_[user].enforced_by.insert(node);
  co_return co_await try_discovery(attempt);
}

env::Task<Result<bool>> AclProbe::try_fetch(Attempt attempt) {
  wire::FetchRequest request;
  request.topics.resize(1);
  request.topics[0].topic = topic_;
  request.topics[0].partitions.resize(1);
  const auto response = co_await attempt.link->call(request, 11, attempt.deadline);
  if (!response) co_return fail(response.error());
  co_return response->responses.at(0).partitions.at(0).error_code == ErrorCode::topic_authorization_failed;
}

// These requests would change nothing that the workload depends on, even if they were allowed.
env::Task<Status> AclProbe::try_changes(Attempt attempt) {
  wire::ProduceRequest produce;
  produce.acks = 1;
  produce.topic_data.resize(1);
  produce.topic_data[0].name = topic_;
  produce.topic_data[0].partition_data.resize(1);
  const auto produced = co_await attempt.link->call(produce, 9, attempt.deadline);
  if (!produced) co_return fail(produced.error());
  const ErrorCode error = produced->responses.at(0).partition_responses.at(0).error_code;
  require(error == ErrorCode::topic_authorization_failed, attempt, "Produce");
  const wire::CreateAclsRequest grant{{acl("stranger", AclPermission::allow, Operation::all, Resource::topic)}};
  const auto granted = co_await attempt.link->call(grant, 3, attempt.deadline);
  if (!granted) co_return fail(granted.error());
  require(granted->results.at(0).error_code == ErrorCode::cluster_authorization_failed, attempt, "CreateAcls");
  co_return Status{};
}

env::Task<Status> AclProbe::try_discovery(Attempt attempt) {
  const auto listed = co_await attempt.link->call(wire::MetadataRequest{}, 12, attempt.deadline);
  if (!listed) co_return fail(listed.error());
  require(listed->topics.empty(), attempt, "Metadata");
  wire::FindCoordinatorRequest find;  // it creates the offsets topic
  find.key = kGroup;
  ORDEAL_CO_TRY(co_await attempt.link->call(find, 3, attempt.deadline));
  wire::ConsumerGroupHeartbeatRequest join;
  join.group_id = join.member_id = kGroup;
  join.rebalance_timeout_ms = 1000;
  join.subscribed_topic_regex = ".*";
  join.topic_partitions.emplace();
  const auto joined = co_await attempt.link->call(join, 1, attempt.deadline);
  if (!joined) co_return fail(joined.error());
  const auto& assignment = joined->assignment;
  require(!assignment || assignment->topic_partitions.empty(), attempt, "ConsumerGroupHeartbeat");
  co_return Status{};
}

void AclProbe::require(bool denied, const Attempt& attempt, std::string_view api) {
  if (denied || !violations_.empty()) return;
  const std::string text =
      fmt::format("node {} served {} to {}, which the ACLs forbid", attempt.node, api, user_name(attempt.user));
  violations_.push_back({"Unauthorized", text, cluster_->world().now()});
}

}  // namespace ordeal::sim
