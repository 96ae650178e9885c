#include "workloads/script/changes.h"

#include <nlohmann/json.hpp>
#include <numeric>

#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/offsets.h"
#include "broker/wire/messages/records.h"
#include "workloads/client/native/retry.h"
#include "workloads/script/admin.h"

namespace ordeal::workload {
namespace {

constexpr Duration kChangePoll = 50ms;
constexpr Duration kElectionVisible = 1s;
constexpr Duration kRestoreTimeout = 5s;
constexpr std::int8_t kTopicSource = 1;
constexpr std::int8_t kDeleteSetting = 1;

// The value of each setting in `names` that the topic overrides.
env::Task<Result<TopicOverrides>> read_overrides(client::NativeCluster* cluster, std::string topic,
                                                 TopicOverrides names, Instant deadline) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back(
      {.resource_type = std::to_underlying(wire::ConfigResourceType::topic), .resource_name = topic});
  std::vector<std::string>& keys = request.resources[0].configuration_keys.emplace();
  for (auto& [name, value] : names) {
    keys.push_back(name);
    value.reset();
  }
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  if (!response) co_return fail(response.error());
  for (const auto& result : response->results) {
    ORDEAL_CO_TRY(client::accepted(result.error_code));
    for (const auto& config : result.configs) {
      if (config.config_source == kTopicSource && names.contains(config.name)) names[config.name] = config.value;
    }
  }
  co_return names;
}

env::Task<Status> apply_overrides(client::NativeCluster* cluster, std::string topic, TopicOverrides wanted,
                                  Instant deadline) {
  env::Scheduler& scheduler = cluster->env().scheduler;
  Status sent = fail(Errc::timed_out, "no request was sent");
  for (; scheduler.now() < deadline; co_await scheduler.sleep_for(kChangePoll)) {
    const Instant until = std::min(deadline, scheduler.now() + 2s);
    if (!sent) sent = co_await request_overrides(cluster, topic, wanted, until);
    if (!sent) continue;
    if (const auto found = co_await read_overrides(cluster, topic, wanted, until); found == wanted) co_return Status{};
  }
  co_return sent ? fail(Errc::timed_out, "the settings were not read back") : sent;
}

}  // namespace

env::Task<Status> request_overrides(client::NativeCluster* cluster, std::string topic, TopicOverrides wanted,
                                    Instant deadline) {
  wire::IncrementalAlterConfigsRequest request{
      .resources = {{std::to_underlying(wire::ConfigResourceType::topic), topic, {}}}};
  for (const auto& [name, value] : wanted) {
    request.resources[0].configs.push_back({name, value ? std::int8_t{0} : kDeleteSetting, value});
  }
  const auto response = co_await cluster->call_any(std::move(request), deadline);
  if (!response) co_return fail(response.error());
  for (const auto& result : response->responses)
    ORDEAL_CO_TRY(client::accepted(result.error_code, result.error_message));
  co_return Status{};
}

env::Task<Result<NodeId>> elect_leader(client::NativeCluster* cluster, TopicPartition at, bool unclean,
                                       Instant deadline) {
  env::Scheduler& scheduler = cluster->env().scheduler;
  const auto before = co_await cluster->leader_of(at, std::min(deadline, scheduler.now() + kElectionVisible));
  const NodeId previous = before ? before->node : kNoNode;
  const nlohmann::json order{{"verb", "elect"}, {"topic", at.topic}, {"partition", at.partition}, {"unclean", unclean}};
  ORDEAL_CO_TRY(co_await administer(cluster, &order));
  for (const Instant until = scheduler.now() + kElectionVisible; scheduler.now() < until;) {
    cluster->mark_stale(at, previous);
    if (const auto after = co_await cluster->leader_of(at, until); after && after->node != previous) co_return previous;
    co_await scheduler.sleep_for(kChangePoll);
  }
  co_return fail(Errc::refused, "the leader did not change");
}

// The request does not wait for the followers, so it may time out although the leader has deleted the records.
env::Task<Result<Offset>> delete_older_half(client::NativeCluster* cluster, TopicPartition at, Instant deadline) {
  const auto start = co_await cluster->list_offset(at, wire::kEarliestTimestamp, deadline);
  if (!start) co_return fail(start.error());
  const auto end = co_await cluster->list_offset(at, wire::kLatestTimestamp, deadline);
  if (!end) co_return fail(end.error());
  const Offset middle = std::midpoint(start->offset, end->offset);
  if (middle <= start->offset) co_return fail(Errc::refused, "the partition has too few records");
  const auto leader = co_await cluster->leader_of(at, deadline);
  if (!leader) co_return fail(Errc::timed_out, "the partition has no leader");
  wire::DeleteRecordsRequest request;
  request.topics.push_back({at.topic, {{at.partition, middle}}});
  const auto response = co_await cluster->call(leader->node, std::move(request), deadline);
  if (!response) co_return fail(response.error());
  for (const auto& topic : response->topics) {
    for (const auto& one : topic.partitions) {
      if (one.error_code != wire::ErrorCode::none && one.error_code != wire::ErrorCode::request_timed_out)
        co_return fail(Errc::refused, std::string(wire::error_name(one.error_code)));
    }
  }
  const auto after = co_await cluster->list_offset(at, wire::kEarliestTimestamp, deadline);
  if (!after) co_return fail(after.error());
  if (after->offset < middle) co_return fail(Errc::refused, "the log start offset did not advance");
  co_return middle;
}

env::Task<Result<TopicOverrides>> change_settings(client::NativeCluster* cluster, std::string topic,
                                                  TopicOverrides wanted, Instant deadline) {
  const env::Scheduler& scheduler = cluster->env().scheduler;
  const auto read = [&](Instant until) { return read_overrides(cluster, topic, wanted, until); };
  const Result<TopicOverrides> before = co_await client::retry_until(&cluster->env(), deadline, read);
  if (!before) co_return before;
  Status applied = co_await apply_overrides(cluster, topic, wanted, deadline);
  if (applied) co_return before;
  if (const Status undone = co_await apply_overrides(cluster, topic, *before, scheduler.now() + kRestoreTimeout);
      !undone) {
    applied.error().text += "; the rollback failed too: " + undone.error().text;
  }
  co_return fail(applied.error());
}

}  // namespace ordeal::workload
