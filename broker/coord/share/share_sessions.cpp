// Share sessions and their epochs. A request acknowledges, then acquires, then waits until the state is persisted.
#include "broker/coord/share/share_sessions.h"

#include <algorithm>
#include <limits>

#include "broker/base/mark.h"
#include "broker/coord/share/acquire.h"
#include "broker/wire/messages/share_groups.h"

namespace ordeal::coord::share {
namespace {

constexpr Duration kPersistTimeout = 5s;

bool acknowledges(const std::vector<wire::ShareRequestTopic>& topics) {
  return std::ranges::any_of(topics, [](const wire::ShareRequestTopic& topic) {
    return std::ranges::any_of(topic.partitions, [](const auto& one) { return !one.acknowledgement_batches.empty(); });
  });
}

bool makes_sense(const std::vector<wire::AcknowledgementBatch>& batches, bool renews) {
  const wire::AcknowledgeType highest = renews ? wire::AcknowledgeType::renew : wire::AcknowledgeType::reject;
  Offset before = kNoOffset;
  for (const auto& [first, last, types] : batches) {
    if (first < before || last < first || types.empty()) return false;
    if (types.size() > 1 && last - (std::ssize(types) - 1) != first) return false;
    if (std::ranges::min(types) < wire::AcknowledgeType::gap || std::ranges::max(types) > highest) return false;
    before = last;
  }
  return true;
}

bool only_renews(const std::vector<wire::AcknowledgementBatch>& batches) {
  return std::ranges::all_of(batches, [](const auto& batch) {
    return std::ranges::min(batch.acknowledge_types) == wire::AcknowledgeType::renew;
  });
}

std::optional<std::string> text_of(wire::ErrorCode error) {
  if (error == wire::ErrorCode::none) return std::nullopt;
  if (error == wire::ErrorCode::invalid_record_state)
    return "the member does not hold every record that it acknowledges";
  return std::string(wire::error_name(error));
}

template <class Response, class Partition>
Response response_of(std::map<PartitionKey, Partition> results, const Queue& queue) {
  Response response{.acquisition_lock_timeout_ms = static_cast<std::int32_t>(queue.config().lock_duration / 1ms)};
  for (auto& [key, result] : results) {
    if (response.responses.empty() || response.responses.back().topic_id != key.first)
      response.responses.emplace_back(key.first);
    result.partition_index = key.second;

    response.responses.back().partitions.push_back(std::move(result));
  }
  return response;
}

}  // namespace

ShareSessions::ShareSessions(Wiring wiring)
    : wiring_(std::move(wiring)),
      max_sessions_(share_group_config(*wiring_.config, {}).max_sessions),
      gate_(wiring_.env->scheduler) {}

template <class Request>
std::expected<ShareSessions::Key, wire::ErrorCode> ShareSessions::key_of(const Request& request) const {
  if (wiring_.image()->level() < meta::kShareGroupsLevel) return std::unexpected(wire::ErrorCode::unsupported_version);
  if (!request.group_id || !request.member_id || !wire::is_share_member_id(*request.member_id))
    return std::unexpected(wire::ErrorCode::invalid_request);
  return Key{*request.group_id, *request.member_id};
}

// The member retains the records that it holds.
std::expected<ShareSessions::SessionPtr, wire::ErrorCode> ShareSessions::open(const Key& key,
                                                                              std::uint64_t connection) {
  end(key, false);
  if (std::cmp_greater_equal(sessions_.size(), max_sessions_) || gate_.closing())
    return std::unexpected(wire::ErrorCode::share_session_limit_reached);
  std::shared_ptr<Queue>& queue = queues_[key.first];
  if (!queue) {
    queue = std::make_shared<Queue>(wiring_, key.first);
    gate_.spawn(run(key.first, queue), "share.queue");
  }
  queue->count_sessions(1);
  by_connection_.emplace(connection, key);
  return sessions_[key] = std::make_shared<Session>(queue, fnv1a(as_bytes(key.second)), connection);
}

env::Task<> ShareSessions::run(std::string group_id, std::shared_ptr<Queue> queue) {
  co_await queue->run();
  queues_.erase(group_id);
}

std::expected<ShareSessions::SessionPtr, wire::ErrorCode> ShareSessions::resume(const Key& key, std::int32_t epoch) {
  const auto found = sessions_.find(key);
  if (found == sessions_.end()) return std::unexpected(wire::ErrorCode::share_session_not_found);
  if (epoch == wire::kClosesShareSession) return found->second;
  if (epoch != found->second->epoch) return std::unexpected(wire::ErrorCode::invalid_share_session_epoch);
  found->second->epoch = epoch == std::numeric_limits<std::int32_t>::max() ? 1 : epoch + 1;
  return found->second;
}

void ShareSessions::end(const Key& key, bool release) {
  const auto ended = sessions_.extract(key);
  if (!ended) return;
  Session& session = *ended.mapped();
  session.over = true;
  by_connection_.erase({session.connection, key});
  if (release) session.queue->release_all(session.holder);
  session.queue->count_sessions(-1);
  session.queue->offers().notify_all();
}

void ShareSessions::disconnected(std::uint64_t connection) {
  while (true) {
    const auto found = by_connection_.lower_bound({connection, {}});
    if (found == by_connection_.end() || found->first != connection) return;
    ORDEAL_MARK("share.session_disconnected");
    end(Key(found->second), true);
  }
}

void ShareSessions::on_image(const meta::ImagePtr& image) {
  for (const auto& [id, queue] : queues_) queue->follow(*image);
}

env::Task<> ShareSessions::stop() {
  gate_.begin_close();
  for (const auto& [id, queue] : queues_) queue->stop();
  co_await gate_.close();
}

std::vector<ShareSessions::Acknowledged> ShareSessions::take(const Session& session,
                                                             const std::vector<wire::ShareRequestTopic>& topics,
                                                             bool renews, const CheckTopic& check) const {
  std::vector<Acknowledged> all;
  const meta::ImagePtr image = wiring_.image();
  for (const wire::ShareRequestTopic& topic : topics) {
    const meta::TopicPtr known = image->topic(topic.topic_id);
    const wire::ErrorCode denial = known ? check(topic.topic_id) : wire::ErrorCode::unknown_topic_id;
    for (const auto& [partition, batches] : topic.partitions) {
      Acknowledged& one = all.emplace_back(PartitionKey{topic.topic_id, partition});
      const LedPtr led = session.queue->find(one.key);
      if (denial != wire::ErrorCode::none) {
        one.error = denial;
      } else if (!makes_sense(batches, renews)) {
        one.error = wire::ErrorCode::invalid_request;
      } else if (known->partition(partition) == nullptr || (!led && !batches.empty())) {
        one.error = wire::ErrorCode::unknown_topic_or_partition;
        one.explained = known->partition(partition) != nullptr;
      } else if (!batches.empty()) {
        std::optional<SharePartition>& queue = led->queue;
        if (!queue) continue;
        one.error = queue->acknowledge(session.holder, batches, wiring_.now());
        one.version = queue->version();
        one.explained = true;
        if (one.error == wire::ErrorCode::none && !only_renews(batches)) one.led = led;
      }
    }
  }
  session.queue->changed(true);
  return all;
}

env::Task<> ShareSessions::await_persisted(Queue* queue, std::vector<Acknowledged>* all) const {
  const Instant deadline = wiring_.now() + kPersistTimeout;
  for (Acknowledged& one : *all)
    if (one.led) one.error = co_await queue->wait_persisted(one.led, one.version, deadline);
}

// Within a session, the response lists only partitions with changes.
env::Task<std::map<PartitionKey, wire::ShareFetchResponse::Partition>> ShareSessions::fetch_in(
    SessionPtr session, const wire::ShareFetchRequest* request, CheckTopic check) const {
  const bool opens = request->share_session_epoch == wire::kOpensShareSession;
  for (const wire::ShareRequestTopic& topic : request->topics)
    for (const auto& one : topic.partitions)
      session->partitions.try_emplace({topic.topic_id, one.partition_index}, !opens);
  for (const wire::PartitionsOfTopic& topic : request->forgotten_topics_data)
    for (const PartitionId partition : topic.partitions)
      if (!opens) session->partitions.erase({topic.topic_id, partition});

  const std::int32_t max_bytes = std::min(request->max_bytes, wiring_.config->fetch_max_bytes);
  Demand demand{{session->holder, request->max_records, request->batch_size,
                 request->share_acquire_mode == wire::ShareAcquireMode::record_limit},
                std::min(request->min_bytes, max_bytes),
                max_bytes,
                wiring_.now() + 1ms * std::max(0, request->max_wait_ms),
                {},
                std::shared_ptr<const bool>(session, &session->over)};
  std::map<PartitionKey, wire::ShareFetchResponse::Partition> results;
  if (session->partitions.empty() || request->max_records == 0 || max_bytes == 0) co_return results;
  for (auto& [key, due] : session->partitions) {
    if (const wire::ErrorCode denial = check(key.first); denial != wire::ErrorCode::none) {
      results[key].error_code = denial;
      due = true;
    } else {
      demand.partitions.push_back(key);
    }
  }
  if (demand.partitions.empty()) co_return results;
  if (!results.empty()) demand.deadline = wiring_.now();  // errors are reported at once
  std::ranges::rotate(demand.partitions, std::ranges::upper_bound(demand.partitions, session->served_first));
  const std::vector<PartitionKey> keys = demand.partitions;
  auto acquired = co_await acquire(&wiring_, session->queue.get(), std::move(demand));
  const auto served = std::ranges::find_if(acquired, [](const auto& one) { return !one.records.empty(); });
  if (served != acquired.end()) session->served_first = keys[static_cast<std::size_t>(served - acquired.begin())];
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const bool failed = acquired[i].error_code != wire::ErrorCode::none;
    if (acquired[i].error_code != wire::ErrorCode::unknown_topic_id &&
        acquired[i].error_code != wire::ErrorCode::unknown_topic_or_partition)
      acquired[i].error_message = text_of(acquired[i].error_code);
    const auto entry = session->partitions.find(keys[i]);
    const bool due = opens || (entry != session->partitions.end() && std::exchange(entry->second, failed));
    if (due || failed || !acquired[i].records.empty()) results[keys[i]] = std::move(acquired[i]);
  }
  co_return results;
}

env::Task<wire::ShareFetchResponse> ShareSessions::fetch(wire::ShareFetchRequest request, std::uint64_t connection,
                                                         CheckTopic check) {
  using Response = wire::ShareFetchResponse;
  const auto key = key_of(request);
  if (!key) co_return Response{.error_code = key.error()};
  const std::int32_t epoch = request.share_session_epoch;
  const bool with_acknowledgements = acknowledges(request.topics);
  const bool fetches =
      request.max_bytes != 0 || request.min_bytes != 0 || request.max_records != 0 || request.max_wait_ms != 0;
  if ((request.is_renew_ack && fetches) || (epoch == wire::kOpensShareSession && with_acknowledgements))
    co_return Response{.error_code = wire::ErrorCode::invalid_request};
  if (request.share_acquire_mode != wire::ShareAcquireMode::batch_optimized &&
      request.share_acquire_mode != wire::ShareAcquireMode::record_limit)
    co_return Response{.error_code = wire::ErrorCode::unknown_server_error};  // as in Kafka
  const auto found = epoch == wire::kOpensShareSession ? open(*key, connection) : resume(*key, epoch);
  if (!found) {
    if (found.error() == wire::ErrorCode::share_session_limit_reached)
      co_await gate_.sleep_for(1ms * std::max(0, request.max_wait_ms));
    co_return Response{.error_code = found.error()};
  }
  const SessionPtr& session = *found;
  std::vector<Acknowledged> acknowledged;
  if (with_acknowledgements) acknowledged = take(*session, request.topics, request.is_renew_ack, check);
  std::map<PartitionKey, Response::Partition> results;
  if (epoch == wire::kClosesShareSession)
    end(*key, true);
  else
    results = co_await fetch_in(session, &request, check);
  co_await await_persisted(session->queue.get(), &acknowledged);
  for (const Acknowledged& one : acknowledged) {
    results[one.key].acknowledge_error_code = one.error;
    results[one.key].acknowledge_error_message = one.explained ? text_of(one.error) : std::nullopt;
  }
  co_return response_of<Response>(std::move(results), *session->queue);
}

env::Task<wire::ShareAcknowledgeResponse> ShareSessions::acknowledge(wire::ShareAcknowledgeRequest request,
                                                                     CheckTopic check) {
  using Response = wire::ShareAcknowledgeResponse;
  const auto key = key_of(request);
  if (!key) co_return Response{.error_code = key.error()};
  if (request.share_session_epoch == wire::kOpensShareSession)
    co_return Response{.error_code = wire::ErrorCode::invalid_share_session_epoch};
  const auto found = resume(*key, request.share_session_epoch);
  if (!found) co_return Response{.error_code = found.error()};
  const SessionPtr& session = *found;
  std::vector<Acknowledged> acknowledged = take(*session, request.topics, request.is_renew_ack, check);
  if (request.share_session_epoch == wire::kClosesShareSession) end(*key, true);
  co_await await_persisted(session->queue.get(), &acknowledged);
  std::map<PartitionKey, Response::Partition> results;
  const bool with_acknowledgements = acknowledges(request.topics);
  for (const Acknowledged& one : acknowledged) {
    if (one.error == wire::ErrorCode::none && !with_acknowledgements) continue;
    results[one.key] = {.error_code = one.error, .error_message = one.explained ? text_of(one.error) : std::nullopt};
  }
  co_return response_of<Response>(std::move(results), *session->queue);
}

}  // namespace ordeal::coord::share
