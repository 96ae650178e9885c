#include "broker/coord/group/group.h"

#include <algorithm>

#include "broker/base/check.h"

namespace ordeal::coord::group {
namespace {

std::int32_t to_ms(Duration duration) {
  return static_cast<std::int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

}  // namespace

std::string_view state_name(State state) {
  switch (state) {
    case State::empty:
      return "Empty";
    case State::preparing_rebalance:
      return "PreparingRebalance";
    case State::completing_rebalance:
      return "CompletingRebalance";
    case State::stable:
      return "Stable";
    case State::dead:
      break;
  }
  return "Dead";
}

const Bytes* Member::metadata_for(std::string_view protocol) const {
  const auto at = std::ranges::find(protocols, protocol, &Protocol::name);
  return at == protocols.end() ? nullptr : &at->metadata;
}

Member* Group::member(const std::string& member_id) {
  const auto at = members.find(member_id);
  return at == members.end() ? nullptr : &at->second;
}

const Member* Group::member(const std::string& member_id) const {
  const auto at = members.find(member_id);
  return at == members.end() ? nullptr : &at->second;
}

const std::string* Group::static_member(const std::string& instance_id) const {
  const auto at = static_members.find(instance_id);
  return at == static_members.end() ? nullptr : &at->second;
}

bool Group::blank() const {
  return !durable && offsets.empty() && staged.empty() && members.empty() && invited.empty() && is(State::empty) &&
         !consumer.exists() && generation == 0 && watch.deadlines.empty();  // else its records are under way
}

std::map<PartitionId, std::set<Uuid>> Group::topic_ids_of_offsets(const std::string& topic) const {
  std::map<PartitionId, std::set<Uuid>> ids;
  for (auto at = offsets.lower_bound({topic, 0}); at != offsets.end() && at->first.topic == topic; ++at)
    ids[at->first.partition].insert(at->second.topic_id);
  for (auto at = staged.lower_bound({topic, 0}); at != staged.end() && at->first.topic == topic; ++at)
    for (const auto& [producer, one] : at->second) ids[at->first.partition].insert(one.value.topic_id);
  return ids;
}

void Group::overtake(const TopicPartition& key, std::uint64_t order) {
  const auto at = staged.find(key);
  if (at == staged.end()) return;
  for (auto& [producer, other] : at->second) other.overtaken |= other.order < order;
}

void Group::add(Member joining) {
  if (members.empty()) leader = joining.id;
  if (joining.instance_id) static_members[*joining.instance_id] = joining.id;
  invited.erase(joining.id);
  std::string member_id = joining.id;
  const bool is_new = members.emplace(std::move(member_id), std::move(joining)).second;
  ORDEAL_CHECK(is_new);
}

void Group::remove(const std::string& member_id) {
  const auto at = members.find(member_id);
  ORDEAL_CHECK(at != members.end());
  if (at->second.instance_id) static_members.erase(*at->second.instance_id);
  members.erase(at);
  if (!is_leader(member_id)) return;
  leader.reset();
  if (!members.empty()) leader = members.begin()->first;
}

bool Group::accepts(const std::string& type, const std::vector<Protocol>& offered) const {
  if (type.empty() || offered.empty()) return false;
  if (members.empty()) return true;
  if (type != protocol_type) return false;
  return std::ranges::any_of(offered, [&](const Protocol& one) {
    return std::ranges::all_of(members,
                               [&](const auto& entry) { return entry.second.metadata_for(one.name) != nullptr; });
  });
}

// Each member votes for its favourite among what everybody supports; of equals the one that the first member likes
// better wins.
std::string Group::select_protocol() const {
  ORDEAL_CHECK(!members.empty());
  const auto common = [&](const Protocol& one) {
    return std::ranges::all_of(members,
                               [&](const auto& entry) { return entry.second.metadata_for(one.name) != nullptr; });
  };
  std::map<std::string, int> votes;
  for (const auto& [name, member] : members) {
    const auto favourite = std::ranges::find_if(member.protocols, common);
    ORDEAL_CHECK(favourite != member.protocols.end(), "group {} has no protocol in common", id);
    ++votes[favourite->name];
  }
  const Protocol* best = nullptr;
  for (const Protocol& one : members.begin()->second.protocols) {
    if (!votes.contains(one.name)) continue;
    if (best == nullptr || votes[one.name] > votes[best->name]) best = &one;
  }
  ORDEAL_CHECK(best != nullptr);
  return best->name;
}

bool Group::elect_joined_leader() {
  const Member* current = leader ? member(*leader) : nullptr;
  if (current != nullptr && current->join != 0) return true;
  const auto joined = std::ranges::find_if(members, [](const auto& entry) { return entry.second.join != 0; });
  if (joined == members.end()) return false;
  leader = joined->first;
  return true;
}

bool Group::all_joined() const { return invited.empty() && waiting_to_join() == members.size(); }

std::size_t Group::waiting_to_join() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(members, [](const auto& entry) { return entry.second.join != 0; }));
}

Duration Group::longest_rebalance_timeout() const {
  Duration longest{};
  for (const auto& [name, member] : members) longest = std::max(longest, member.rebalance_timeout);
  return longest;
}

void Group::enter(State next, WallMs wall) {
  state = next;
  state_timestamp = wall;
}

void Group::subscribe() {
  subscription.reset();
  if (protocol_type != kConsumerProtocol) return;
  if (members.empty()) {
    subscription.emplace();
    return;
  }
  if (!protocol) return;
  std::set<std::string> all;
  for (const auto& [name, member] : members) {
    const Bytes* metadata = member.metadata_for(*protocol);
    const auto topics = metadata == nullptr ? std::nullopt : subscribed_topics(*metadata);
    if (!topics) return;
    all.insert(topics->begin(), topics->end());
  }
  subscription = std::move(all);
}

bool Group::subscribed_to(const std::string& topic) const {
  return subscription ? subscription->contains(topic) : protocol_type == kConsumerProtocol;
}

GroupValue Group::value() const {
  GroupValue value;
  value.protocol_type = protocol_type;
  value.generation = generation;
  value.protocol = protocol;
  value.leader = leader;
  value.state_timestamp = state_timestamp;
  for (const auto& [name, member] : members) {
    const Bytes* metadata = protocol ? member.metadata_for(*protocol) : nullptr;
    value.members.push_back({.member_id = name,
                             .instance_id = member.instance_id,
                             .client_id = member.client_id,
                             .client_host = member.client_host,
                             .rebalance_timeout_ms = to_ms(member.rebalance_timeout),
                             .session_timeout_ms = to_ms(member.session_timeout),
                             .subscription = metadata == nullptr ? Bytes() : *metadata,
                             .assignment = member.assignment});
  }
  return value;
}

void Group::restore(Instant now) {
  if (!durable) return;
  generation = durable->generation;
  protocol_type = durable->protocol_type;
  protocol = durable->protocol;
  leader = durable->leader;
  state_timestamp = durable->state_timestamp;
  for (const MemberValue& value : durable->members) {
    Member member;
    member.id = value.member_id;
    member.instance_id = value.instance_id;
    member.client_id = value.client_id;
    member.client_host = value.client_host;
    member.session_timeout = std::chrono::milliseconds(value.session_timeout_ms);
    member.rebalance_timeout = std::chrono::milliseconds(value.rebalance_timeout_ms);
    member.protocols.push_back({protocol.value_or(""), value.subscription});
    member.assignment = value.assignment;
    member.deadline = now + member.session_timeout;
    member.never_synced = false;
    if (member.instance_id) static_members[*member.instance_id] = member.id;
    members.emplace(member.id, std::move(member));
  }
  state = members.empty() ? State::empty : State::stable;
  if (!members.empty() && (!leader || !members.contains(*leader))) leader = members.begin()->first;
  subscribe();
}

void Group::forget_classic() {
  state = State::empty;
  generation = 0;
  protocol_type.clear();
  members.clear();
  static_members.clear();
  invited.clear();
  protocol = leader = std::nullopt;
  round_ends = sync_ends = std::nullopt;
  subscription.reset();
  initial_delay_left.reset();
}

std::optional<Instant> Group::next_deadline() const {
  std::optional<Instant> next;
  const auto consider = [&](const std::optional<Instant>& at) {
    if (at && (!next || *at < *next)) next = at;
  };
  consider(round_ends);
  consider(sync_ends);
  for (const auto& [name, deadlines] : watch.deadlines) consider(deadlines.next());
  for (const auto& [name, until] : invited) consider(until);
  for (const auto& [name, member] : members) {
    const bool waits = (member.join != 0 && !member.never_synced) || member.sync != 0;
    if (!waits) consider(member.deadline);
  }
  return next;
}

}  // namespace ordeal::coord::group
