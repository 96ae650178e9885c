#include "workloads/probes/group.h"

#include <algorithm>

#include "broker/wire/messages/group_admin.h"
#include "broker/wire/messages/group_offsets.h"
#include "workloads/probes/admin.h"

namespace ordeal::probes {
namespace {

constexpr const char* kCommittedOffsets = "CommittedOffsets";

}  // namespace

env::Task<> ProbeGroup::find_coordinator() {
  coordinator_ = co_await probes::find_coordinator(client_, kOffsetsTopic, group_);
}

env::Task<ErrorCode> ProbeGroup::commit(Committer committer, TopicPartition at) {
  const Offset offset = next_offset();
  const Uuid topic_id = client_->topic_id_at(coordinator_, at.topic);
  wire::OffsetCommitRequest request{group_, committer.generation, committer.member_id, committer.instance_id};
  request.topics.push_back({at.topic, topic_id, {{at.partition, offset}}});
  const std::int16_t version = client_->supported("OffsetCommit", client_->version(9, 10));
  const auto response = co_await client_->call(coordinator_, std::move(request), version);
  const auto& result = response.topics.at(0);
  require((version < 10 ? result.name == at.topic : result.topic_id == topic_id) &&
              result.partitions.at(0).partition_index == at.partition,
          kCommittedOffsets, "the response to an OffsetCommit does not name " + at.to_string());
  const ErrorCode error = result.partitions.at(0).error_code;
  if (error == ErrorCode::none) committed_[at] = offset;
  if (error == ErrorCode::none && staged_.contains(at)) staged_[at] = offset;  // the later record wins (KAFKA-5247)
  co_return error;
}

env::Task<> ProbeGroup::delete_offset(TopicPartition at, bool is_subscribed) {
  if (!client_->offers("OffsetDelete")) co_return;
  const wire::OffsetDeleteRequest request{group_, {{at.topic, {{at.partition}}}}};
  const auto response = co_await client_->call(coordinator_, request, 0);
  client_->expect_success(response.error_code, kCommittedOffsets, "OffsetDelete");
  const ErrorCode expected = is_subscribed ? ErrorCode::group_subscribed_to_topic : ErrorCode::none;
  client_->expect(response.topics.at(0).partitions.at(0).error_code, {expected}, kCommittedOffsets,
                  "OffsetDelete for " + at.to_string());
  if (is_subscribed) co_return;
  committed_.erase(at);
  staged_.erase(at);
}

env::Task<> ProbeGroup::expect_listed(std::string type) {
  wire::ListGroupsRequest request;
  if (client_->offers("ListGroups", 5)) request.types_filter = {type};
  const auto response = co_await client_->call(coordinator_, request, 5);
  client_->expect_success(response.error_code, "Membership", "ListGroups");
  require(std::ranges::count(response.groups, group_, &wire::ListGroupsResponse::ListedGroup::group_id) == 1,
          "Membership", fmt::format("ListGroups does not list the {} group once", type));
}

env::Task<> ProbeGroup::delete_group(bool has_members) {
  if (!client_->offers("DeleteGroups")) co_return;
  const wire::DeleteGroupsRequest request{{group_}};
  const auto response = co_await client_->call(coordinator_, request, 2);
  const ErrorCode error = response.results.at(0).error_code;
  // The check for expired offsets also removes a group that has neither members nor offsets.
  if (error != ErrorCode::group_id_not_found || has_members || !committed_.empty())
    client_->expect(error, {has_members ? ErrorCode::non_empty_group : ErrorCode::none}, kCommittedOffsets,
                    "DeleteGroups");
  if (has_members) co_return;
  committed_.clear();
  co_await compare();
  throw Inconclusive{};
}

void ProbeGroup::end_transaction(const TopicPartition& at, bool is_commit) {
  if (const auto staged = staged_.extract(at); staged && is_commit) committed_[at] = staged.mapped();
}

env::Task<> ProbeGroup::compare() {
  const bool is_stable = client_->one_in(2);
  const wire::OffsetFetchRequest request{
      .group_id = group_, .groups = {{.group_id = group_}}, .require_stable = is_stable};
  auto response = co_await client_->call(coordinator_, request, client_->version(8, 9));
  if (!client_->offers("OffsetFetch", 8)) {
    auto& group = response.groups.emplace_back(group_);
    group.error_code = response.error_code;
    for (auto& topic : response.topics) group.topics.push_back({topic.name, {}, std::move(topic.partitions)});
  }
  client_->expect_success(response.groups.at(0).error_code, kCommittedOffsets, "OffsetFetch");
  std::map<TopicPartition, Offset> missing = committed_;
  for (const auto& topic : response.groups[0].topics) {
    for (const auto& fetched : topic.partitions) {
      const TopicPartition at{topic.name, fetched.partition_index};
      const auto committed = missing.extract(at);
      const bool is_pending = is_stable && staged_.contains(at);
      require(fetched.error_code == (is_pending ? ErrorCode::unstable_offset_commit : ErrorCode::none),
              kCommittedOffsets,
              fmt::format("OffsetFetch returned {} for {}, which has {} open transaction",
                          wire::error_name(fetched.error_code), at.to_string(), is_pending ? "an" : "no"));
      const Offset expected = committed ? committed.mapped() : kNoOffset;
      require(is_pending || fetched.committed_offset == expected, kCommittedOffsets,
              fmt::format("OffsetFetch returned offset {} for {} instead of {}", fetched.committed_offset,
                          at.to_string(), expected));
    }
  }
  for (const auto& [at, offset] : missing)
    require(false, kCommittedOffsets, fmt::format("the committed offset {} of {} is gone", offset, at.to_string()));
}

}  // namespace ordeal::probes
