// Fetch, of consumers and followers. What a request leaves out because its session knows it, and what the answer may
// leave out, is decided in fetch_session.h.
#include "broker/env/buggify.h"
#include "broker/server/authorization/authorization.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"

namespace ordeal::server {

using wire::ErrorCode;
using FetchedPartition = wire::FetchResponse::PartitionData;

namespace {

constexpr std::int16_t kFetchesFromFollowers = 11;  // KIP-392
constexpr std::int16_t kFetchesById = 13;
constexpr std::int16_t kFetchNamesLeaders = 16;  // KIP-951

// `denials` gets an entry for each partition. A denied one is fetched under no name, so that it fails at once.
std::vector<replica::FetchPartition> to_partitions(std::span<const FetchSessions::Wanted> all, const Rights& rights,
                                                   std::vector<ErrorCode>& denials) {
  std::vector<replica::FetchPartition> partitions;
  partitions.reserve(all.size());
  for (const FetchSessions::Wanted& each : all) {
    replica::FetchPartition& wanted = partitions.emplace_back();
    denials.push_back(rights.topic(security::Operation::read, each.topic, each.topic_id));
    if (denials.back() == ErrorCode::none) wanted.at = {each.topic, each.topic_id, each.part.partition};
    wanted.current_leader_epoch = std::max(each.part.current_leader_epoch, kNoEpoch);
    wanted.fetch_offset = each.part.fetch_offset;
    wanted.last_fetched_epoch = std::max(each.part.last_fetched_epoch, kNoEpoch);
    wanted.log_start_offset = each.part.log_start_offset;
    wanted.max_bytes = each.part.partition_max_bytes;
  }
  return partitions;
}

replica::FetchParams to_params(const Services& services, const Call& call, const wire::FetchRequest& request,
                               const FetchSessions::Plan& plan) {
  replica::FetchParams params;
  const wire::FetchRequest::ReplicaState replica = request.replica();
  params.replica_id = replica.replica_id;
  params.replica_epoch = replica.replica_epoch;
  params.max_wait = std::chrono::milliseconds(std::max(request.max_wait_ms, 0));
  params.min_bytes = request.min_bytes;
  params.max_bytes = std::min(request.max_bytes, services.config.fetch_max_bytes);
  params.isolation =
      request.isolation_level == 1 ? replica::Isolation::read_committed : replica::Isolation::read_uncommitted;
  params.in_session = plan.incremental;
  params.from_any_replica = replica.replica_id < 0 && call.version >= kFetchesFromFollowers;
  params.rack = request.rack_id;
  // One batch at a time is always legal: the first batch goes out whatever the limit.
  if (env::buggify(services.env, "fetch.short_reply")) params.max_bytes = std::min(params.max_bytes, 1);
  params.idle_watch = plan.watch;
  return params;
}

FetchedPartition to_answer(std::int32_t index, replica::FetchResult result) {
  FetchedPartition answer;
  answer.partition_index = index;
  answer.error_code = result.error;
  answer.high_watermark = result.high_watermark;
  answer.last_stable_offset = result.last_stable_offset;
  answer.log_start_offset = result.log_start_offset;
  answer.preferred_read_replica = result.preferred_read_replica;
  if (result.purges.end > 0) answer.snapshot_id = {result.purges.end, result.purges.count};
  if (result.diverging) answer.diverging_epoch = {result.diverging->epoch, result.diverging->end};
  if (result.current_leader.epoch != kNoEpoch) {
    answer.current_leader = {result.current_leader.leader, result.current_leader.epoch};
  }
  if (result.aborted) {
    answer.aborted_transactions.emplace();
    for (const replica::AbortedTransaction& aborted : *result.aborted) {
      answer.aborted_transactions->push_back({aborted.producer_id, aborted.first_offset});
    }
  }
  answer.records = std::move(result.records);  // empty rather than null, as clients of every age expect
  return answer;
}

// What goes with an error. Only followers are told where the log is: they start over there.
void trim_error(replica::FetchResult& result, const FetchSessions::Wanted& asked, const Call& call, bool follower) {
  if (call.version >= kFetchesById && asked.topic_id.is_zero()) result.error = ErrorCode::unknown_topic_id;
  if (call.version < kFetchNamesLeaders) result.current_leader = {};
  if (!follower) result.high_watermark = result.last_stable_offset = result.log_start_offset = kNoOffset;
  result.aborted.reset();
  if (result.error == ErrorCode::unknown_topic_id || result.error == ErrorCode::unknown_topic_or_partition ||
      result.error == ErrorCode::topic_authorization_failed)
    result.aborted.emplace();
}

// What is wrong with the request as a whole.
ErrorCode check(const Call& call, const wire::FetchRequest& request) {
  // Only brokers may claim to be a replica: what a replica reports moves the high watermark.
  if (request.replica().replica_id >= 0 && !call.from_broker) return ErrorCode::cluster_authorization_failed;
  const bool senseless =
      (request.isolation_level != 0 && request.isolation_level != 1) || request.session_id > FetchSessions::kLastId;
  return senseless ? ErrorCode::unknown_server_error : ErrorCode::none;
}

// Before version 7 there is no error for the whole; each partition carries it for as long as topics have names.
wire::FetchResponse refusal(const wire::FetchRequest& request, std::int16_t version, ErrorCode error) {
  wire::FetchResponse response;
  response.error_code = error;
  response.session_id = request.session_id;
  if (version >= kFetchesById) return response;
  for (const auto& topic : request.topics) {
    wire::FetchResponse::FetchableTopicResponse out;
    out.topic = topic.topic;
    for (const auto& partition : topic.partitions) {
      replica::FetchResult each;
      each.error = error;
      each.aborted.emplace();
      out.partitions.push_back(to_answer(partition.partition, std::move(each)));
    }
    response.responses.push_back(std::move(out));
  }
  return response;
}

std::set<NodeId> leaders_named(const wire::FetchResponse& response) {
  std::set<NodeId> leaders;
  for (const auto& topic : response.responses) {
    for (const auto& partition : topic.partitions) {
      if (partition.current_leader.leader_epoch != kNoEpoch) leaders.insert(partition.current_leader.leader_id);
    }
  }
  return leaders;
}

}  // namespace

env::Task<wire::FetchResponse> fetch(Services& services, const Call& call, wire::FetchRequest request) {
  const bool follower = call.from_broker && request.replica().replica_id >= 0;
  const ErrorCode refused = check(call, request);
  if (refused != ErrorCode::none) co_return refusal(request, call.version, refused);
  if (!follower) {
    drop_repeated_partitions(
        request.topics, [](const auto& topic) { return std::pair(topic.topic, topic.topic_id); },
        &wire::FetchRequest::FetchTopic::partitions, &wire::FetchRequest::FetchPartition::partition);
  }
  // A broker may forget any session at any time.
  if (request.session_id != 0 && env::buggify(services.env, "fetch.session_lost")) {
    services.fetch_sessions.drop(request.session_id);
  }
  FetchSessions::Plan plan =
      services.fetch_sessions.begin(request, call.version, follower, services.env.scheduler.now());
  if (plan.error != ErrorCode::none) co_return wire::FetchResponse{.error_code = plan.error};
  replica::FetchParams params = to_params(services, call, request, plan);
  static const Call unrestricted;  // a follower needs no right on the topics
  const Rights rights(services, follower ? unrestricted : call);
  std::vector<ErrorCode> denials;
  params.partitions = to_partitions(plan.partitions, rights, denials);
  if (plan.session_id != 0)
    params.resume = [&] { return to_partitions(services.fetch_sessions.resume(plan), rights, denials); };
  std::vector<replica::FetchResult> results = co_await services.partitions.fetch(std::move(params));
  ORDEAL_CHECK(results.size() == plan.partitions.size(), "{} answers to {} fetches", results.size(),
               plan.partitions.size());
  std::vector<FetchedPartition> answers;
  answers.reserve(results.size());
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (denials.at(i) != ErrorCode::none) results[i] = {.error = denials[i]};
    if (results[i].error != ErrorCode::none) trim_error(results[i], plan.partitions[i], call, follower);
    plan.partitions[i].idle = results[i].idle;
    answers.push_back(to_answer(plan.partitions[i].part.partition, std::move(results[i])));
  }
  const std::uint64_t drawn = plan.opens ? services.env.random.next() : 0;
  wire::FetchResponse response =
      services.fetch_sessions.finish(plan, std::move(answers), services.env.scheduler.now(), drawn);
  response.node_endpoints = endpoints_of(services, call.listener, leaders_named(response));
  co_return response;
}

}  // namespace ordeal::server
