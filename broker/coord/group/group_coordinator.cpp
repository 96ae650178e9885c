// Membership, and what tools ask. Offsets are in group_coordinator_offsets.cpp.
#include "broker/coord/group/group_coordinator.h"

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/base/sample.h"
#include "broker/coord/placement.h"

namespace ordeal::coord::group {
namespace {

// Rounds end by the shard's own timers; this is for answers that nobody can wait for any longer.
constexpr Duration kRoundSlack = 10min;

constexpr std::int16_t kUnknownGroupIsAnError = 6;  // of DescribeGroups

}  // namespace

GroupCoordinator::GroupCoordinator(env::Env& env, replica::LocalLog& log, const BrokerConfig& config,
                                   const mutation::Switches& switches, Wiring wiring)
    : env_(env), wiring_(std::move(wiring)), catalog_(config) {
  Runtime::Options options;
  options.topic = kOffsetsTopic;
  options.make_shard = [this, groups = config.groups, &switches](PartitionId) {
    return std::make_unique<GroupShard>(groups, switches, catalog_);
  };
  options.perform = [](PartitionId, LeaderEpoch, const std::any&) {};
  options.view = wiring_.view;
  options.show_early = [&switches] { return switches.active(mutation::Bug::grp_serve_uncommitted_offsets); };
  options.drop_refused = [&switches] { return switches.active(mutation::Bug::coord_refusal_drops_shard); };
  runtime_ = std::make_unique<Runtime>(env, log, std::move(options));
}

GroupCoordinator::~GroupCoordinator() = default;

void GroupCoordinator::on_image(meta::ImagePtr image) {
  std::vector<std::string> gone;
  if (image_) {
    for (const auto& [id, topic] : image_->topics_by_id()) {
      if (!image->topics_by_id().contains(id)) gone.push_back(topic->name);
    }
  }
  image_ = image;
  catalog_.follow(image);
  catalog_.reread_settings();
  runtime_->on_image(std::move(image));
  for (const std::string& topic : gone) {
    // Commits use the newest image, so they may already be for a new topic with this name.
    const meta::TopicPtr known = known_image()->topic(topic);
    const Uuid successor = known ? known->id : Uuid();
    for (const PartitionId partition : runtime_->active()) {
      const std::optional<LeaderEpoch> epoch = runtime_->epoch_of(partition);
      if (!epoch) continue;
      runtime_->inject(partition, *epoch, [topic, successor](Shard& shard, const Now& now) {
        return static_cast<GroupShard&>(shard).forget_topic(topic, now, successor);
      });
    }
  }
}

env::Task<> GroupCoordinator::stop() { co_await runtime_->stop(); }

env::Task<wire::JoinGroupResponse> GroupCoordinator::join(wire::JoinGroupRequest request, Client client) {
  const std::string group_id = request.group_id;
  const std::string member_id = request.member_id;
  const Duration within =
      kRoundSlack + std::chrono::milliseconds(std::max(request.session_timeout_ms, request.rebalance_timeout_ms));
  Caller caller{client.version, std::move(client.id), std::move(client.host), draw_uuid(env_.random)};
  Runtime::Decide decide = [request = std::move(request), caller = std::move(caller)](Shard& shard, Token token,
                                                                                      const Now& now) {
    return static_cast<GroupShard&>(shard).join(request, caller, token, now);
  };
  auto answer = co_await runtime_->submit_for<wire::JoinGroupResponse>(group_id, std::move(decide), within);
  if (answer.has_value()) co_return std::move(*answer);
  wire::JoinGroupResponse response;
  response.error_code = answer.error();
  response.member_id = member_id;
  co_return response;
}

env::Task<wire::SyncGroupResponse> GroupCoordinator::sync(wire::SyncGroupRequest request) {
  const std::string group_id = request.group_id;
  Runtime::Decide decide = [request = std::move(request)](Shard& shard, Token token, const Now& now) {
    return static_cast<GroupShard&>(shard).sync(request, token, now);
  };
  auto answer = co_await runtime_->submit_for<wire::SyncGroupResponse>(group_id, std::move(decide), kRoundSlack);
  if (answer.has_value()) co_return std::move(*answer);
  wire::SyncGroupResponse response;
  response.error_code = answer.error();
  co_return response;
}

env::Task<wire::HeartbeatResponse> GroupCoordinator::heartbeat(wire::HeartbeatRequest request) {
  const std::string group_id = request.group_id;
  Runtime::Decide decide = [request = std::move(request)](Shard& shard, Token token, const Now& now) {
    return static_cast<GroupShard&>(shard).heartbeat(request, token, now);
  };
  auto answer = co_await runtime_->submit_for<wire::HeartbeatResponse>(group_id, std::move(decide));
  wire::HeartbeatResponse response;
  if (answer.has_value()) {
    response = std::move(*answer);
  } else if (answer.error() != Code::coordinator_load_in_progress) {
    response.error_code = answer.error();  // while it loads the member cannot be told anything yet, so it may stay
  }
  co_return response;
}

env::Task<wire::LeaveGroupResponse> GroupCoordinator::leave(wire::LeaveGroupRequest request, std::int16_t version) {
  const bool many = version >= 3;
  if (!many) request.members = {{request.member_id, std::nullopt, std::nullopt}};
  const std::string group_id = request.group_id;
  Runtime::Decide decide = [request = std::move(request)](Shard& shard, Token token, const Now& now) {
    return static_cast<GroupShard&>(shard).leave(request, token, now);
  };
  auto answer = co_await runtime_->submit_for<wire::LeaveGroupResponse>(group_id, std::move(decide));
  wire::LeaveGroupResponse response;
  if (answer.has_value()) {
    response = std::move(*answer);
  } else {
    response.error_code = answer.error();
  }
  const bool alone = !many && response.error_code == Code::none && !response.members.empty();
  if (alone) response.error_code = response.members.front().error_code;
  co_return response;
}

env::Task<wire::DescribeGroupsResponse> GroupCoordinator::describe(wire::DescribeGroupsRequest request,
                                                                   std::int16_t version) {
  using Described = wire::DescribeGroupsResponse::DescribedGroup;
  wire::DescribeGroupsResponse response;
  for (const std::string& group_id : request.groups) {
    Runtime::Look look = [group_id](const Shard& shard, const Now&) {
      return std::any(static_cast<const GroupShard&>(shard).describe(group_id));
    };
    auto answer = co_await runtime_->read_for<Described>(group_id, std::move(look));
    Described described;
    described.group_id = group_id;
    if (answer.has_value()) {
      described = std::move(*answer);
    } else {
      described.error_code = answer.error();
    }
    const bool unknown = described.error_code == Code::none && described.group_state == state_name(State::dead);
    if (unknown && version >= kUnknownGroupIsAnError) {
      described.error_code = Code::group_id_not_found;
      described.error_message = "there is no classic group of that name";
    }
    if (request.include_authorized_operations && described.error_code == Code::none)
      described.authorized_operations = kGroupOperations;
    response.groups.push_back(std::move(described));
  }
  co_return response;
}

env::Task<wire::ListGroupsResponse> GroupCoordinator::list(wire::ListGroupsRequest request) {
  using Listed = std::vector<wire::ListGroupsResponse::ListedGroup>;
  wire::ListGroupsResponse response;
  if (runtime_->loading()) response.error_code = Code::coordinator_load_in_progress;
  const std::vector<PartitionId> partitions = runtime_->active();
  for (const PartitionId partition : partitions) {
    Runtime::Look look = [request](const Shard& shard, const Now&) {
      return std::any(static_cast<const GroupShard&>(shard).list(request));
    };
    Runtime::Answer answer = co_await runtime_->read(partition, std::move(look), env_.scheduler.now() + kAnswerWithin);
    if (!answer.has_value()) {
      // Whoever leads it now is asked as well.
      if (answer.error() != Code::not_coordinator) response.error_code = answer.error();
      continue;
    }
    Listed listed = std::any_cast<Listed>(std::move(*answer));
    std::ranges::move(listed, std::back_inserter(response.groups));
  }
  co_return response;
}

env::Task<wire::DeleteGroupsResponse> GroupCoordinator::delete_groups(wire::DeleteGroupsRequest request) {
  wire::DeleteGroupsResponse response;
  for (const std::string& group_id : request.groups_names) {
    Runtime::Decide decide = [group_id](Shard& shard, Token token, const Now& now) {
      return static_cast<GroupShard&>(shard).delete_groups({group_id}, token, now);
    };
    auto answer = co_await runtime_->submit_for<wire::DeleteGroupsResponse>(group_id, std::move(decide));
    if (answer.has_value()) {
      std::ranges::move(answer->results, std::back_inserter(response.results));
    } else {
      response.results.push_back({group_id, answer.error()});
    }
  }
  co_return response;
}

}  // namespace ordeal::coord::group
