// Offsets: names and ids of topics, transactions that have to be open, several groups at once.
#include <algorithm>

#include "broker/base/mark.h"
#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/placement.h"

namespace ordeal::coord::group {
namespace {

constexpr std::int16_t kTopicsById = 10;       // of OffsetCommit and OffsetFetch
constexpr std::int16_t kManyGroups = 8;        // of OffsetFetch
constexpr std::int16_t kKnowsGroupErrors = 2;  // of OffsetFetch: errors about the group have a place of their own

// Every partition of the request with that error.
template <class Response, class Topics>
Response refused(const Topics& topics, wire::ErrorCode error) {
  Response response;
  for (const auto& topic : topics) {
    auto& result = response.topics.emplace_back();
    result.name = topic.name;
    result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) result.partitions.push_back({partition.partition_index, error});
  }
  return response;
}

// Completes the name or the id of each topic. It stays empty if the topic does not exist.
template <class Topics>
void resolve_topics(Topics& topics, const meta::ImagePtr& image, bool by_id) {
  for (auto& topic : topics) {
    const meta::TopicPtr known = !image ? nullptr : by_id ? image->topic(topic.topic_id) : image->topic(topic.name);
    if (by_id) topic.name = known ? known->name : "";
    if (!by_id) topic.topic_id = known ? known->id : Uuid();
  }
}

// Takes the partitions that do not exist out of the request; what is to be said of them. Topics without a name had an
// id that nobody has.
template <class Response, class Topics>
Response take_missing(Topics& topics, const meta::ImagePtr& image, bool by_id = false) {
  Response missing;
  std::erase_if(topics, [&](auto& topic) {
    const meta::TopicPtr known = image->topic(topic.name);
    const auto error = by_id && !known ? wire::ErrorCode::unknown_topic_id : wire::ErrorCode::unknown_topic_or_partition;
    const auto gone = std::ranges::stable_partition(topic.partitions, [&](const auto& partition) {
      return known && known->partition(partition.partition_index) != nullptr;
    });
    if (!gone.empty()) {
      auto& result = missing.topics.emplace_back();
      result.name = topic.name;
      if constexpr (requires { result.topic_id; }) result.topic_id = topic.topic_id;
      for (const auto& partition : gone) result.partitions.push_back({partition.partition_index, error});
    }
    topic.partitions.erase(gone.begin(), gone.end());
    return topic.partitions.empty();
  });
  return missing;
}

// What was missing comes first, as with Kafka; a topic of which something is missing stands there once.
template <class Response>
void merge(Response missing, Response& response) {
  if (missing.topics.empty()) return;
  for (auto& topic : response.topics) {
    const auto same = std::ranges::find_if(missing.topics, [&](const auto& other) { return other.name == topic.name; });
    if (same == missing.topics.end()) {
      missing.topics.push_back(std::move(topic));
    } else {
      std::ranges::move(topic.partitions, std::back_inserter(same->partitions));
    }
  }
  response.topics = std::move(missing.topics);
}

}  // namespace

env::Task<wire::OffsetCommitResponse> GroupCoordinator::commit(wire::OffsetCommitRequest request,
                                                               std::int16_t version) {
  const bool by_id = version >= kTopicsById;
  const meta::ImagePtr image = known_image();
  resolve_topics(request.topics, image, by_id);
  if (!image) co_return refused<wire::OffsetCommitResponse>(request.topics, Code::coordinator_not_available);
  auto missing = take_missing<wire::OffsetCommitResponse>(request.topics, image, by_id);
  if (request.topics.empty()) co_return missing;
  const auto known = request.topics;
  const std::string group_id = request.group_id;
  Runtime::Decide decide = [request = std::move(request), version](Shard& shard, Token token, const Now& now) {
    return static_cast<GroupShard&>(shard).commit(request, token, now, version);
  };
  auto answer = co_await runtime_->submit_for<wire::OffsetCommitResponse>(group_id, std::move(decide));
  wire::OffsetCommitResponse response;
  if (answer.has_value()) {
    response = std::move(*answer);
  } else {
    const bool too_large = answer.error() == Code::unknown_server_error;
    response =
        refused<wire::OffsetCommitResponse>(known, too_large ? Code::invalid_commit_offset_size : answer.error());
  }
  merge(std::move(missing), response);
  co_return response;
}

env::Task<wire::TxnOffsetCommitResponse> GroupCoordinator::commit_in_transaction(
      wire::TxnOffsetCommitRequest request, std::int16_t version) {
  using Response = wire::TxnOffsetCommitResponse;
  const auto all = request.topics;
  const PartitionId shard = runtime_->partition_of(request.group_id);
  const meta::ImagePtr image = known_image();
  if (request.group_id.empty()) co_return refused<Response>(all, Code::invalid_group_id);
  if (shard < 0 || !image) co_return refused<Response>(all, Code::not_coordinator);
  const bool by_id = version >= 6;
  resolve_topics(request.topics, image, by_id);
  auto missing = take_missing<Response>(request.topics, image, by_id);
  const auto known = request.topics;
  Response response;
  if (!known.empty()) {
    Verdict verdict;
    if (wiring_.verify) {
      Question question{request.transactional_id,
                        request.producer_id,
                        request.producer_epoch,
                        {std::string(kOffsetsTopic), shard},
                        version};
      verdict = co_await wiring_.verify(std::move(question), env_.scheduler.now() + kAnswerWithin);
    }
    if (verdict.error != Code::none) {
      ORDEAL_MARK("group.txn_commit_not_verified");
      response = refused<Response>(known, verdict.error);
    } else {
      const std::string group_id = request.group_id;
      Runtime::Decide decide = [request = std::move(request), guard = verdict.guard, version](Shard& state, Token token,
                                                                                     const Now& now) {
        Effects effects = static_cast<GroupShard&>(state).commit(request, token, now, version);
        effects.batch.guard = guard;
        return effects;
      };
      auto answer = co_await runtime_->submit_for<Response>(group_id, std::move(decide));
      if (answer.has_value()) {
        response = std::move(*answer);
      } else {
        const bool too_large = answer.error() == Code::unknown_server_error;
        response = refused<Response>(known, too_large ? Code::invalid_commit_offset_size : answer.error());
      }
    }
  }
  merge(std::move(missing), response);
  co_return response;
}

env::Task<GroupCoordinator::FetchedGroup> GroupCoordinator::fetch_group(FetchGroup request, bool require_stable,
                                                                        bool by_id) {
  const bool all = !request.topics;
  const meta::ImagePtr image = known_image();
  FetchedGroup unknown;
  if (by_id && !all && image) {
    std::erase_if(*request.topics, [&](auto& topic) {
      const meta::TopicPtr known = image->topic(topic.topic_id);
      if (known) {
        topic.name = known->name;
        return false;
      }
      auto& result = unknown.topics.emplace_back();
      result.topic_id = topic.topic_id;
      for (const PartitionId partition : topic.partition_indexes) {
        result.partitions.push_back({partition, kNoOffset, kNoEpoch, "", Code::unknown_topic_id});
      }
      return true;
    });
  }
  if (!by_id && !all && image) {
    for (auto& topic : *request.topics) {
      const meta::TopicPtr known = image->topic(topic.name);
      if (known) topic.topic_id = known->id;
    }
  }
  const std::string group_id = request.group_id;
  Runtime::Look look = [request = std::move(request), require_stable](const Shard& shard, const Now&) {
    return std::any(static_cast<const GroupShard&>(shard).fetch(request, require_stable));
  };
  FetchedGroup response;
  response.group_id = group_id;
  // A member that rewinds to the offsets of a deposed coordinator would repeat committed transactions.
  if (require_stable && wiring_.confirm_leadership) {
    const TopicPartition at{std::string(kOffsetsTopic), runtime_->partition_of(group_id)};
    response.error_code = co_await wiring_.confirm_leadership(at);
    if (response.error_code != Code::none) co_return response;
  }
  auto answer = co_await runtime_->read_for<FetchedGroup>(group_id, std::move(look));
  if (!answer.has_value()) {
    response.error_code = answer.error();
    co_return response;
  }
  response = std::move(*answer);
  if (by_id && all) {
    // Offsets of topics that are gone cannot be named.
    std::erase_if(response.topics, [&](auto& topic) {
      const meta::TopicPtr known = image ? image->topic(topic.name) : nullptr;
      if (known) topic.topic_id = known->id;
      return !known;
    });
  }
  std::ranges::move(unknown.topics, std::back_inserter(response.topics));
  co_return response;
}

env::Task<wire::OffsetFetchResponse> GroupCoordinator::fetch(wire::OffsetFetchRequest request, std::int16_t version) {
  wire::OffsetFetchResponse response;
  if (version >= kManyGroups) {
    for (FetchGroup& group : request.groups) {
      FetchedGroup fetched = co_await fetch_group(std::move(group), request.require_stable, version >= kTopicsById);
      response.groups.push_back(std::move(fetched));
    }
    co_return response;
  }
  FetchGroup only;
  only.group_id = request.group_id;
  if (request.topics) {
    only.topics.emplace();
    for (const auto& topic : *request.topics) only.topics->push_back({topic.name, {}, topic.partition_indexes});
  }
  const auto asked = only.topics;
  FetchedGroup fetched = co_await fetch_group(std::move(only), request.require_stable, false);
  response.error_code = fetched.error_code;
  for (auto& topic : fetched.topics) response.topics.push_back({topic.name, std::move(topic.partitions)});
  const bool nowhere_else = fetched.error_code != Code::none && version < kKnowsGroupErrors && asked.has_value();
  if (nowhere_else) {
    for (const auto& topic : *asked) {
      auto& result = response.topics.emplace_back();
      result.name = topic.name;
      for (const PartitionId partition : topic.partition_indexes) {
        result.partitions.push_back({partition, kNoOffset, kNoEpoch, "", fetched.error_code});
      }
    }
  }
  co_return response;
}

env::Task<wire::OffsetDeleteResponse> GroupCoordinator::delete_offsets(wire::OffsetDeleteRequest request) {
  if (request.group_id.empty()) co_return wire::OffsetDeleteResponse{.error_code = Code::invalid_group_id};
  wire::OffsetDeleteResponse missing;
  if (const meta::ImagePtr image = known_image()) missing = take_missing<wire::OffsetDeleteResponse>(request.topics, image);
  const std::string group_id = request.group_id;
  Runtime::Decide decide = [request = std::move(request)](Shard& shard, Token token, const Now& now) {
    return static_cast<GroupShard&>(shard).delete_offsets(request, token, now);
  };
  auto answer = co_await runtime_->submit_for<wire::OffsetDeleteResponse>(group_id, std::move(decide));
  wire::OffsetDeleteResponse response;
  if (!answer.has_value()) {
    response.error_code = answer.error();
    co_return response;
  }
  response = std::move(*answer);
  if (response.error_code == Code::none) merge(std::move(missing), response);
  co_return response;
}

}  // namespace ordeal::coord::group
