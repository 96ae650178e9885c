// A shard without a runtime: effects are performed at once, everything is committed, time is moved by hand.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <variant>

#include "broker/coord/group/group_shard.h"

namespace ordeal::coord::group {

inline GroupConfig group_config() {
  GroupConfig config;
  config.offsets_retention = 60min;
  config.offsets_retention_check_interval = 10min;
  config.offset_metadata_max_bytes = 16;
  config.min_session_timeout = 6s;
  config.max_session_timeout = 30min;
  config.initial_rebalance_delay = 3s;
  return config;
}

// The metadata of a consumer that subscribes to these topics: version 0, no user data.
inline Bytes subscription(const std::vector<std::string>& topics) {
  Bytes out(6);
  store_be<std::int32_t>(out.data() + 2, static_cast<std::int32_t>(topics.size()));
  for (const std::string& topic : topics) {
    out.push_back(0);
    out.push_back(static_cast<std::uint8_t>(topic.size()));
    out.insert(out.end(), topic.begin(), topic.end());
  }
  out.insert(out.end(), 4, 0xff);
  return out;
}

// Topics "t" of four partitions and "u" of two, until a test says otherwise.
struct TestCatalog final : Catalog {
  TestCatalog() {
    put("t", 4);
    put("u", 2);
  }
  Uuid put(const std::string& name, std::int32_t partitions) {
    Topic& topic = topics[name];
    if (topic.id.is_zero()) topic.id.bytes[15] = static_cast<std::uint8_t>(changes);
    topic.name = name;
    topic.partitions = partitions;
    ++changes;
    return topic.id;
  }
  void remove(const std::string& name) {
    topics.erase(name);
    ++changes;
  }
  std::optional<Topic> topic(std::string_view name) const override {
    const auto found = topics.find(name);
    return found == topics.end() ? std::nullopt : std::optional(found->second);
  }
  std::optional<Topic> topic(const Uuid& id) const override {
    for (const auto& [name, topic] : topics)
      if (topic.id == id) return topic;
    return std::nullopt;
  }
  void each_topic(const std::function<void(const std::string&, const Uuid&)>& visit) const override {
    for (const auto& [name, topic] : topics) visit(name, topic.id);
  }
  std::uint64_t version() const override { return changes; }
  ConsumerGroupConfig config_of(const std::string&) const override { return config; }
  ConsumerGroupConfig streams_config_of(const std::string&) const override { return config; }
  ShareGroupConfig share_config_of(const std::string&) const override { return share_config; }

  std::map<std::string, Topic, std::less<>> topics;
  std::uint64_t changes = 1;
  ConsumerGroupConfig config{.session_timeout = 45s, .heartbeat_interval = 5s, .assignors = {"uniform", "range"}};
  ShareGroupConfig share_config{.session_timeout = 45s, .heartbeat_interval = 5s, .max_size = 200};
};

struct Joining {
  std::string member_id;
  std::optional<std::string> instance;
  std::vector<std::string> topics = {"t"};
  std::vector<std::string> protocols = {"range"};
  std::int16_t version = 9;
  Duration session = 10s;
  Duration rebalance = 60s;
};

struct GroupWorld {
  using Entry = std::variant<std::pair<Record, At>, Marker>;

  explicit GroupWorld(GroupConfig with = group_config()) : config(with), shard(with, mutation::no_switches(), *catalog) {
    now.now = Instant(1h);
    now.wall = 1'700'000'000'000;
    perform(shard.on_loaded(now));
  }

  void perform(Effects effects) {
    if (log_refuses && !effects.batch.empty()) {
      for (const Reply& reply : effects.replies) refused.insert(reply.to);
      Effects after = shard.refused(effects.batch, effects.batch.records.size() > log_takes, now);
      REQUIRE(after.batch.empty());
      return perform(std::move(after));
    }
    for (const Record& record : effects.batch.records) {
      const At at{end++, now.wall, effects.batch.producer_id, effects.batch.producer_epoch};
      log.emplace_back(std::pair(record, at));
      REQUIRE(shard.replay(record, at).has_value());
    }
    for (Reply& reply : effects.replies) {
      REQUIRE_MESSAGE(!replies.contains(reply.to), "token answered twice");
      replies[reply.to] = std::move(reply.body);
    }
  }

  void mark(ProducerId producer, ProducerEpoch epoch, bool commit) {
    const Marker marker{producer, epoch, commit};
    log.emplace_back(marker);
    shard.replay_marker(marker, end++);
    settle_timers();
  }

  // What a coordinator that takes over makes of the log.
  GroupShard rebuilt() const {
    GroupShard other(config, mutation::no_switches(), *catalog);
    Offset offset = 0;
    for (const Entry& entry : log) {
      if (const auto* record = std::get_if<std::pair<Record, At>>(&entry)) {
        REQUIRE(other.replay(record->first, record->second).has_value());
      } else {
        other.replay_marker(std::get<Marker>(entry), offset);
      }
      ++offset;
    }
    return other;
  }
  GroupWorld failed_over() const {
    GroupWorld other(*this, rebuilt());
    other.perform(other.shard.on_loaded(now));
    return other;
  }

  void settle_timers() {
    for (int i = 0; i < 100; ++i) {
      const auto at = shard.next_timer();
      if (!at || *at > now.now) return;
      perform(shard.on_timer(now));
    }
    FAIL("timers without end");
  }
  void pass(Duration duration) {
    const Instant until = now.now + duration;
    for (int i = 0; i < 10'000; ++i) {
      const auto at = shard.next_timer();
      if (!at || *at > until) break;
      go_to(std::max(*at, now.now));
      perform(shard.on_timer(now));
      if (shard.next_timer() == at) go_to(now.now + 1ms);
    }
    go_to(until);
  }
  void go_to(Instant at) {
    now.wall += std::chrono::duration_cast<std::chrono::milliseconds>(at - now.now).count();
    now.now = at;
  }

  Token join(const Joining& joining, const std::string& group = "g") {
    wire::JoinGroupRequest request;
    request.group_id = group;
    request.member_id = joining.member_id;
    request.group_instance_id = joining.instance;
    request.session_timeout_ms = static_cast<std::int32_t>(joining.session / 1ms);
    request.rebalance_timeout_ms = static_cast<std::int32_t>(joining.rebalance / 1ms);
    request.protocol_type = "consumer";
    for (const auto& name : joining.protocols) {
      request.protocols.push_back({name, Slice::own(subscription(joining.topics))});
    }
    Caller caller{joining.version, "client", "/10.0.0.9", {}};
    caller.fresh.bytes[0] = static_cast<std::uint8_t>(fresh >> 8);
    caller.fresh.bytes[1] = static_cast<std::uint8_t>(fresh++);
    const Token token = next_token++;
    perform(shard.join(request, caller, token, now));
    return token;
  }
  // With an id given out first, as clients of version 4 and later do it.
  std::string invited(const std::string& group = "g", const Joining& joining = {}) {
    const auto& answer = joined(join(joining, group));
    REQUIRE(answer.error_code == wire::ErrorCode::member_id_required);
    return answer.member_id;
  }
  Token sync(const std::string& member, std::int32_t generation,
             const std::vector<std::pair<std::string, std::string>>& assignments = {},
             std::optional<std::string> instance = {}, const std::string& group = "g") {
    wire::SyncGroupRequest request;
    request.group_id = group;
    request.member_id = member;
    request.generation_id = generation;
    request.group_instance_id = std::move(instance);
    for (const auto& [to, what] : assignments) {
      request.assignments.push_back({to, Slice::own(Bytes(what.begin(), what.end()))});
    }
    const Token token = next_token++;
    perform(shard.sync(request, token, now));
    return token;
  }
  wire::ErrorCode beat(const std::string& member, std::int32_t generation, std::optional<std::string> instance = {},
                       const std::string& group = "g") {
    wire::HeartbeatRequest request;
    request.group_id = group;
    request.member_id = member;
    request.generation_id = generation;
    request.group_instance_id = std::move(instance);
    const Token token = next_token++;
    perform(shard.heartbeat(request, token, now));
    return reply<wire::HeartbeatResponse>(token).error_code;
  }
  wire::LeaveGroupResponse leave(const std::string& member, std::optional<std::string> instance = {},
                                 const std::string& group = "g") {
    wire::LeaveGroupRequest request;
    request.group_id = group;
    request.members.push_back({member, std::move(instance), {}});
    const Token token = next_token++;
    perform(shard.leave(request, token, now));
    if (refused.contains(token)) return {};
    return reply<wire::LeaveGroupResponse>(token);
  }
  wire::ErrorCode commit(Offset offset, std::int32_t generation = -1, const std::string& member = "",
                         const std::string& topic = "t", PartitionId partition = 0, const std::string& group = "g",
                         std::int16_t version = 9) {
    wire::OffsetCommitRequest request;
    request.group_id = group;
    request.member_id = member;
    request.generation_id_or_member_epoch = generation;
    request.topics.push_back({topic, {}, {{partition, offset, 5, "m"}}});
    const Token token = next_token++;
    perform(shard.commit(request, token, now, version));
    if (refused.contains(token)) return wire::ErrorCode::coordinator_not_available;
    return reply<wire::OffsetCommitResponse>(token).topics.at(0).partitions.at(0).error_code;
  }
  wire::ErrorCode stage(ProducerId producer, Offset offset, std::int32_t generation = -1,
                        const std::string& member = "", std::optional<std::string> instance = {},
                        ProducerEpoch epoch = 0, PartitionId partition = 0, const std::string& group = "g") {
    wire::TxnOffsetCommitRequest request;
    request.group_id = group;
    request.producer_id = producer;
    request.producer_epoch = epoch;
    request.generation_id = generation;
    request.member_id = member;
    request.group_instance_id = std::move(instance);
    request.topics.push_back({"t", {{partition, offset, 5, "m"}}});
    const Token token = next_token++;
    perform(shard.commit(request, token, now));
    if (refused.contains(token)) return wire::ErrorCode::coordinator_not_available;
    return reply<wire::TxnOffsetCommitResponse>(token).topics.at(0).partitions.at(0).error_code;
  }
  wire::OffsetFetchResponse::OffsetFetchResponsePartition fetch(bool stable = false, const std::string& topic = "t",
                                                                PartitionId partition = 0) const {
    wire::OffsetFetchRequest::OffsetFetchRequestGroup request;
    request.group_id = "g";
    request.topics.emplace().push_back({topic, {}, {partition}});
    return shard.fetch(request, stable).topics.at(0).partitions.at(0);
  }
  Offset committed(const std::string& topic = "t", PartitionId partition = 0) const {
    return fetch(false, topic, partition).committed_offset;
  }

  // The members of a group; none if it is not there.
  std::map<std::string, Member> find(const std::string& id) const {
    const auto at = shard.groups().find(id);
    return at == shard.groups().end() ? std::map<std::string, Member>() : at->second.members;
  }
  bool answered(Token token) const { return replies.contains(token); }
  template <class T>
  const T& reply(Token token) const {
    REQUIRE_MESSAGE(answered(token), "no answer");
    return std::any_cast<const T&>(replies.at(token));
  }
  const wire::JoinGroupResponse& joined(Token token) const { return reply<wire::JoinGroupResponse>(token); }
  const wire::SyncGroupResponse& synced(Token token) const { return reply<wire::SyncGroupResponse>(token); }
  std::string assigned(Token token) const { return std::string(as_text(synced(token).assignment.view)); }
  std::string state(const std::string& group = "g") const { return shard.describe(group).group_state; }
  const Group& group(const std::string& id = "g") const { return shard.groups().at(id); }

  // A stable group of so many dynamic members; their ids, the leader's first.
  std::vector<std::string> stable(std::size_t count) {
    std::vector<std::string> ids;
    std::vector<Token> joins;
    for (std::size_t i = 0; i < count; ++i) ids.push_back(invited());
    for (const auto& id : ids) joins.push_back(join({.member_id = id}));
    for (int i = 0; i < 40 && !answered(joins.back()); ++i) pass(3s);
    const std::int32_t generation = joined(joins[0]).generation_id;
    const std::string leader = joined(joins[0]).leader;
    std::ranges::sort(ids, [&](const auto& a, const auto& b) { return (a == leader) > (b == leader); });
    std::vector<std::pair<std::string, std::string>> assignments;
    for (const auto& id : ids) assignments.emplace_back(id, "of " + id);
    sync(leader, generation, assignments);
    for (std::size_t i = 1; i < count; ++i) sync(ids[i], generation);
    REQUIRE(state() == "Stable");
    return ids;
  }

  GroupConfig config;
  std::shared_ptr<TestCatalog> catalog = std::make_shared<TestCatalog>();
  GroupShard shard;
  Now now;
  std::vector<Entry> log;
  Offset end = 0;
  Token next_token = 1;
  int fresh = 1;
  std::map<Token, std::any> replies;
  bool log_refuses = false;
  std::size_t log_takes = 1000;  // records at once: more of them are too large, for ever
  std::set<Token> refused;       // answered with an error of the log's

 private:
  GroupWorld(const GroupWorld& before, GroupShard loaded)
      : config(before.config),
        catalog(before.catalog),
        shard(std::move(loaded)),
        now(before.now),
        log(before.log),
        end(before.end),
        next_token(before.next_token),
        fresh(before.fresh) {}
};

// What the log says about a group must not depend on whether one was there when it was written.
inline bool same_durable(const GroupShard& a, const GroupShard& b) {
  const auto durable = [](const GroupShard& shard) {
    std::map<std::string, const Group*> out;
    for (const auto& [id, group] : shard.groups()) {
      if (group.durable || !group.offsets.empty() || !group.staged.empty()) out[id] = &group;
    }
    return out;
  };
  const auto left = durable(a);
  const auto right = durable(b);
  return std::ranges::equal(left, right, [](const auto& x, const auto& y) {
    const auto same_staged = [](const auto& s, const auto& t) {
      return s.first == t.first && std::ranges::equal(s.second, t.second, [](const auto& p, const auto& q) {
               return p.first == q.first && p.second.value == q.second.value &&
                      p.second.producer_epoch == q.second.producer_epoch && p.second.overtaken == q.second.overtaken;
             });
    };
    return x.first == y.first && x.second->durable == y.second->durable && x.second->offsets == y.second->offsets &&
           std::ranges::equal(x.second->staged, y.second->staged, same_staged);
  });
}

}  // namespace ordeal::coord::group
