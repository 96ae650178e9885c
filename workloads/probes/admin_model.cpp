// Administrative requests that must have no effect, because they are invalid or only to be validated. So their
// responses are known whatever was retried or delayed.
#include <algorithm>

#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/partitions.h"
#include "broker/wire/messages/reassignments.h"
#include "broker/wire/messages/topics.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/model.h"

namespace ordeal::probes {
namespace {

constexpr const char* kAdminValidation = "AdminValidation";
constexpr const char* kUnsetKey = "file.delete.delay.ms";
constexpr std::int32_t kAdminPartitions = 2;
constexpr std::int32_t kForwardTimeoutMs = 3000;
constexpr std::int8_t kSetForTopic = 1;
constexpr NodeId kAbsentBroker = 99;  // situations/probes.py checks that

template <class Entry>
struct AdminCase {
  const char* what;
  Entry entry;
  ErrorCode expected;  // an entry without an error is only validated
};

class AdminModel final : public Model {
 public:
  explicit AdminModel(const ModelOptions& options) : client_(options.client) {}

  env::Task<> begin() override { co_await ensure_topic(client_, topic_, kAdminPartitions, 3); }

  env::Task<> observe() override {
    client_->locate(at_);
    broker_ = client_->view().leader_of(at_).node;
    const wire::DescribeConfigsRequest request{{{kTopicResource, topic_, std::vector<std::string>{kUnsetKey}}}};
    const auto described = (co_await client_->call(at_, request, 4)).results.at(0);
    client_->expect_success(described.error_code, kAdminValidation, "DescribeConfigs");
    require(
        !client_->topic_at(at_, absent_topic_) &&
            std::ssize(client_->existing_topic(topic_, broker_).partitions) == kAdminPartitions &&
            std::ranges::none_of(described.configs, [](const auto& one) { return one.config_source == kSetForTopic; }),
        kAdminValidation, "a request that was refused or only validated has changed the metadata");
  }

  env::Task<> step() override {
    const std::uint64_t choice = client_->random().below(12);
    if (choice < 4) return create_topic();
    if (choice < 6 && client_->offers("CreatePartitions")) return create_partitions();
    if (choice < 9 && client_->offers("IncrementalAlterConfigs")) return alter_configs();
    return choice < 11 && client_->offers("AlterPartitionReassignments") ? reassign() : delete_topic();
  }

  [[nodiscard]] std::vector<TopicPartition> partitions() const override { return {at_}; }

 private:
  using enum ErrorCode;

  // An invalid request that is accepted may change the metadata, so that the view no longer seems current.
  void expect(ErrorCode error, ErrorCode expected, const std::string& request,
              ProbeClient::Site site = ProbeClient::Site::current()) {
    try {
      client_->expect(error, {expected}, kAdminValidation, request, site);
    } catch (Violation& violation) {
      violation.is_certain = error == none;
      throw;
    }
  }

  // Without an active broker, the controller cannot place a partition.
  void expect_placement(ErrorCode error, ErrorCode expected, const std::string& request) {
    client_->expect_unless_faulty(expected != none || error != invalid_replication_factor,
                                  request + " found no broker");
    expect(error, expected, request);
  }

  env::Task<> create_topic() {
    using Case = AdminCase<wire::CreateTopicsRequest::CreatableTopic>;
    const std::vector<Case> cases{
        {"a new topic", {absent_topic_, 1, 1}, none},
        {"an existing topic", {topic_, 1, 1}, topic_already_exists},
        {"an invalid name", {client_->own_name("probe absent"), 1, 1}, invalid_topic_exception},
        {"a colliding name", {client_->own_name("probe_admin"), 1, 1}, invalid_topic_exception},
        {"no partition", {absent_topic_, 0, 1}, invalid_partitions},
        {"no replica", {absent_topic_, 1, 0}, invalid_replication_factor},
        {"too many replicas", {absent_topic_, 1, kAbsentBroker}, invalid_replication_factor},
        {"an assignment and a partition count", {absent_topic_, 1, -1, {{0, {broker_}}}}, invalid_request},
        {"an assignment and a replication factor", {absent_topic_, -1, 1, {{0, {broker_}}}}, invalid_request},
        {"a missing partition", {absent_topic_, -1, -1, {{1, {broker_}}}}, invalid_replica_assignment},
        {"a repeated partition", {absent_topic_, -1, -1, {{0, {broker_}}, {0, {broker_}}}}, invalid_replica_assignment},
        {"a repeated replica", {absent_topic_, -1, -1, {{0, {broker_, broker_}}}}, invalid_replica_assignment},
        {"an unknown broker", {absent_topic_, -1, -1, {{0, {broker_, kAbsentBroker}}}}, invalid_replica_assignment},
        {"an invalid setting", {absent_topic_, 1, 1, {}, {{kUnsetKey, "soon"}}}, invalid_config}};
    const Case chosen = client_->pick(cases);
    const wire::CreateTopicsRequest request{{chosen.entry}, kForwardTimeoutMs, chosen.expected == none};
    const auto response = co_await client_->call(at_, request, client_->version(4, 7));
    expect_placement(response.topics.at(0).error_code, chosen.expected, std::string("CreateTopics for ") + chosen.what);
  }

  env::Task<> create_partitions() {
    using Assignments = std::vector<wire::CreatePartitionsRequest::CreatePartitionsAssignment>;
    using Case = AdminCase<wire::CreatePartitionsRequest::CreatePartitionsTopic>;
    const std::vector<Case> cases{
        {"one more partition", {topic_, kAdminPartitions + 1}, none},
        {"an unknown topic", {absent_topic_, 2}, unknown_topic_or_partition},
        {"the current count", {topic_, kAdminPartitions}, invalid_partitions},
        {"a lower count", {topic_, kAdminPartitions - 1}, invalid_partitions},
        {"too few assignments", {topic_, kAdminPartitions + 1, Assignments{}}, invalid_replica_assignment},
        {"an unknown broker",
         {topic_, kAdminPartitions + 1, Assignments{{{kAbsentBroker}}}},
         invalid_replica_assignment}};
    const Case chosen = client_->pick(cases);
    const wire::CreatePartitionsRequest request{{chosen.entry}, kForwardTimeoutMs, chosen.expected == none};
    const auto response = co_await client_->call(at_, request, client_->version(0, 3));
    expect_placement(response.results.at(0).error_code, chosen.expected,
                     std::string("CreatePartitions for ") + chosen.what);
  }

  env::Task<> alter_configs() {
    constexpr std::int8_t kSet = 0;
    constexpr std::int8_t kAppend = 2;
    using Case = AdminCase<std::vector<wire::IncrementalAlterConfigsRequest::AlterableConfig>>;
    const std::vector<Case> cases{
        {"a valid value", {{kUnsetKey, kSet, "1"}}, none},
        {"an invalid value", {{kUnsetKey, kSet, "soon"}}, invalid_config},
        {"a valid and an unknown key", {{kUnsetKey, kSet, "1"}, {"no.such.key", kSet, "1"}}, invalid_config},
        {"a repeated key", {{kUnsetKey, kSet, "1"}, {kUnsetKey, kSet, "2"}}, invalid_request},
        {"an element of a list", {{"cleanup.policy", kAppend, "compact"}}, none},
        {"an element of a number", {{kUnsetKey, kAppend, "1"}}, invalid_config}};
    const Case chosen = client_->pick(cases);
    const wire::IncrementalAlterConfigsRequest request{{{kTopicResource, topic_, chosen.entry}},
                                                       chosen.expected == none};
    const auto response = co_await client_->call(at_, request, client_->version(0, 1));
    expect(response.responses.at(0).error_code, chosen.expected,
           std::string("IncrementalAlterConfigs for ") + chosen.what);
  }

  env::Task<> reassign() {
    using Replicas = std::vector<NodeId>;
    using Case = AdminCase<wire::AlterPartitionReassignmentsRequest::Partition>;
    const std::vector<Case> cases{
        {"an unknown partition", {kAdminPartitions, Replicas{broker_}}, unknown_topic_or_partition},
        {"no replica", {1, Replicas{}}, invalid_replica_assignment},
        {"a repeated replica", {1, Replicas{broker_, broker_}}, invalid_replica_assignment},
        {"an unknown broker", {1, Replicas{broker_, kAbsentBroker}}, invalid_replica_assignment}};
    const Case chosen = client_->pick(cases);
    const wire::AlterPartitionReassignmentsRequest request{kForwardTimeoutMs, true, {{topic_, {chosen.entry}}}};
    const auto response = co_await client_->call(at_, request, client_->version(0, 1));
    const ErrorCode error =
        response.responses.empty() ? response.error_code : response.responses[0].partitions.at(0).error_code;
    expect(error, chosen.expected, std::string("a reassignment of ") + chosen.what);
  }

  env::Task<> delete_topic() {
    const wire::DeleteTopicsRequest request{{{absent_topic_}}, {absent_topic_}, kForwardTimeoutMs};
    const auto response = co_await client_->call(at_, request, client_->version(1, 6));
    expect(response.responses.at(0).error_code, unknown_topic_or_partition, "DeleteTopics for an unknown topic");
  }

  ProbeClient* client_;
  std::string topic_ = client_->own_name("probe.admin");
  std::string absent_topic_ = client_->own_name("probe-absent");
  TopicPartition at_{topic_, 0};  // its leader receives the requests
  NodeId broker_ = kNoNode;
};

}  // namespace

std::unique_ptr<Model> make_admin_model(const ModelOptions& options) { return std::make_unique<AdminModel>(options); }

}  // namespace ordeal::probes
