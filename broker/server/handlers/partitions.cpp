// CreatePartitions: what the active controller decides. As for new topics, the answer waits until this broker's own
// image shows the change.
#include "broker/meta/control.pb.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"
#include "broker/server/internal_topics.h"

namespace ordeal::server {

using wire::ErrorCode;
using Grown = wire::CreatePartitionsResponse::CreatePartitionsTopicResult;

namespace {

constexpr Duration kCreatePatienceMin = 1s;

meta::ControllerRequest to_controller(const std::vector<wire::CreatePartitionsRequest::CreatePartitionsTopic>& topics,
                                      bool validate_only) {
  meta::ControllerRequest out;
  meta::CreatePartitionsRequest& create = *out.mutable_create_partitions();
  create.set_validate_only(validate_only);
  for (const auto& topic : topics) {
    meta::CreatePartitionsRequest::Topic& wanted = *create.add_topics();
    wanted.set_name(topic.name);
    wanted.set_count(topic.count);
    wanted.set_assigned(topic.assignments.has_value());
    if (!topic.assignments) continue;
    for (const auto& assignment : *topic.assignments) {
      meta::CreateTopicsRequest::Assignment& entry = *wanted.add_assignments();
      for (const NodeId broker : assignment.broker_ids) entry.add_replicas(broker);
    }
  }
  return out;
}

env::Task<> wait_for_partitions(Services& services, std::string name, std::size_t count, Instant deadline) {
  while (true) {
    const meta::TopicPtr topic = services.metadata.image()->topic(name);
    if (topic && topic->partitions.size() >= count) co_return;
    const bool changed = co_await services.metadata.image_changed().wait(deadline);
    if (!changed) co_return;
  }
}

}  // namespace

env::Task<wire::CreatePartitionsResponse> create_partitions(Services& services, const Call&,
                                                            wire::CreatePartitionsRequest request) {
  const Instant deadline = std::max(services.in_ms(request.timeout_ms), services.in(kCreatePatienceMin));
  wire::CreatePartitionsResponse response;
  // Where a group or a transaction belongs is a matter of how many partitions these topics have.
  std::erase_if(request.topics, [&](const auto& topic) {
    if (!is_internal_topic(topic.name)) return false;
    response.results.push_back({topic.name, ErrorCode::invalid_request, "the brokers keep this topic as it is"});
    return true;
  });
  if (request.topics.empty()) co_return response;
  meta::ControllerRequest forward = to_controller(request.topics, request.validate_only);
  Result<meta::ControllerResponse> answer = co_await services.metadata.call_controller(std::move(forward), deadline);
  if (const std::optional<ControllerFailure> failure = failure_of(answer)) {
    for (const auto& topic : request.topics) response.results.push_back({topic.name, failure->code, failure->text});
    co_return response;
  }
  std::map<std::string, std::size_t> wanted;
  for (const auto& topic : request.topics) wanted[topic.name] = static_cast<std::size_t>(topic.count);
  for (const meta::CreatePartitionsResponse::Topic& topic : answer->create_partitions().topics()) {
    Grown grown;
    grown.name = topic.name();
    grown.error_code = static_cast<ErrorCode>(topic.error_code());
    const bool done = grown.error_code == ErrorCode::none;
    if (!done && grown.error_code != ErrorCode::unknown_topic_or_partition) grown.error_message = topic.error_message();
    const std::size_t count = wanted[grown.name];
    response.results.push_back(std::move(grown));
    if (done && !request.validate_only) co_await wait_for_partitions(services, topic.name(), count, deadline);
  }
  drop_repeated(response.results, kByName);
  co_return response;
}

}  // namespace ordeal::server
