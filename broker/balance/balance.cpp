// Solves balancing as a minimum-cost flow from partitions through racks to brokers.
//
// Partitions of one topic with the same candidate brokers share one node. That node's flow is distributed among them
// round-robin, in rack order, so no partition gets a broker twice and each gets an even share of every rack.
#include "broker/balance/balance.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>

#include "broker/balance/flow.h"

namespace ordeal::balance {
namespace {

enum Rank : std::uint8_t { kLeaving, kRacks, kBrokers, kChanges, kTopics };
constexpr std::int64_t kAnyNumber = std::numeric_limits<std::int32_t>::max();

using Brokers = std::set<NodeId>;

struct Choice {
  std::string topic;
  Brokers has;
  Brokers may_have;  // includes `has`
  auto operator<=>(const Choice&) const = default;
};
using Alike = std::map<Choice, std::vector<TopicPartition>>;

class Network {
 public:
  explicit Network(const std::map<NodeId, std::string>& racks) : racks_(&racks), sink_(flow_.add_node()) {}

  std::map<TopicPartition, Brokers> choose(const Alike& all) {
    std::vector<Offers> offers;
    for (const auto& [choice, partitions] : all) offers.push_back(add(choice, std::ssize(partitions)));
    flow_.minimise();
    std::map<TopicPartition, Brokers> chosen;
    for (auto offered = offers.begin(); const auto& [choice, partitions] : all) {
      std::size_t turn = 0;
      for (const auto& [broker, arc] : *offered++) {
        for (std::int64_t n = flow_.arc(arc).units; n > 0; --n)
          chosen[partitions[turn++ % partitions.size()]].insert(broker);
      }
    }
    return chosen;
  }

 private:
  using Offers = std::vector<std::pair<NodeId, std::size_t>>;  // brokers and the arcs to them, rack by rack

  Offers add(const Choice& choice, std::int64_t count) {
    std::map<std::pair<std::string, NodeId>, Brokers> by_rack;
    for (const NodeId broker : choice.may_have) {
      const auto rack = racks_->find(broker);
      const bool named = rack != racks_->end() && !rack->second.empty();
      by_rack[named ? std::pair(rack->second, kNoNode) : std::pair(std::string(), broker)].insert(broker);
    }
    Offers offers;
    const std::size_t source = flow_.add_node();
    for (const auto& [name, brokers] : by_rack) {
      const bool shared = brokers.size() > 1 && choice.has.size() > 1;
      const std::size_t rack = shared ? flow_.add_node() : source;
      std::int64_t in_rack = 0;
      for (const NodeId broker : brokers) {
        const bool has = choice.has.contains(broker);
        const std::int64_t units = has ? count : 0;
        const std::size_t share = share_of(choice.topic, broker, units);
        offers.emplace_back(broker, flow_.add_arc({rack, share, count, kChanges, has ? 0 : 1, 0, units}));
        in_rack += units;
      }
      if (shared) flow_.add_arc({source, rack, kAnyNumber, kRacks, 0, count, in_rack});
    }
    return offers;
  }

  // Returns the node for a broker's share of a topic, and adds `units` to that share.
  std::size_t share_of(const std::string& topic, NodeId broker, std::int64_t units) {
    if (!loads_.contains(broker)) {
      const bool stays = racks_->contains(broker);
      loads_[broker] = flow_.add_arc(stays ? Flow::Arc{flow_.add_node(), sink_, kAnyNumber, kBrokers, 0, 1}
                                           : Flow::Arc{flow_.add_node(), sink_, kAnyNumber, kLeaving, 1});
    }
    const auto [share, fresh] = shares_.try_emplace({topic, broker});
    if (fresh)
      share->second = flow_.add_arc({flow_.add_node(), flow_.arc(loads_[broker]).from, kAnyNumber, kTopics, 0, 1});
    flow_.arc(loads_[broker]).units += units;
    flow_.arc(share->second).units += units;
    return flow_.arc(share->second).from;
  }

  const std::map<NodeId, std::string>* racks_;
  Flow flow_;
  std::size_t sink_;
  std::map<NodeId, std::size_t> loads_;                           // arcs
  std::map<std::pair<std::string, NodeId>, std::size_t> shares_;  // arcs
};

// New replicas take the positions of the removed ones.
std::vector<NodeId> in_old_places(std::vector<NodeId> replicas, const Brokers& chosen) {
  Brokers newcomers = chosen;
  for (const NodeId broker : replicas) newcomers.erase(broker);
  for (NodeId& broker : replicas) {
    if (!chosen.contains(broker)) broker = newcomers.extract(newcomers.begin()).value();
  }
  return replicas;
}

}  // namespace

Result<Replicas> plan_moves(const Layout& layout) {
  Alike alike;
  for (const auto& [at, replicas] : layout.replicas) {
    Choice choice{at.topic, {replicas.begin(), replicas.end()}, {replicas.begin(), replicas.end()}};
    if (replicas.empty() || choice.has.size() < replicas.size())
      return fail(Errc::invalid_argument, fmt::format("{} has no replicas, or one twice", at.to_string()));
    if (replicas.size() > layout.racks.size()) {
      return fail(Errc::invalid_argument, fmt::format("{} has {} replicas, and {} brokers would be left",
                                                      at.to_string(), replicas.size(), layout.racks.size()));
    }
    for (const auto& [broker, rack] : layout.racks) choice.may_have.insert(broker);
    alike[std::move(choice)].push_back(at);
  }
  Replicas planned;
  Alike led_alike;
  for (const auto& [at, brokers] : Network(layout.racks).choose(alike)) {
    planned[at] = in_old_places(layout.replicas.at(at), brokers);
    led_alike[{at.topic, {planned[at].front()}, brokers}].push_back(at);
  }
  for (const auto& [at, leader] : Network(layout.racks).choose(led_alike)) {
    const auto first = std::ranges::find(planned[at], *leader.begin());
    std::rotate(planned[at].begin(), first, first + 1);
  }
  std::erase_if(planned, [&](const auto& one) { return layout.replicas.at(one.first) == one.second; });
  return planned;
}

Result<Replicas> plan_drain(Layout layout, const std::vector<NodeId>& nodes) {
  const auto on_nodes = [&](const auto& entry) {
    return std::ranges::find_first_of(nodes, entry.second) != nodes.end();
  };
  if (std::ranges::none_of(layout.replicas, on_nodes)) return Replicas{};
  for (const NodeId node : nodes) layout.racks.erase(node);
  return plan_moves(layout);
}

Result<std::vector<NodeId>> with_one_moved(std::vector<NodeId> replicas, NodeId from, NodeId to, std::int64_t min_isr) {
  if (std::ranges::count(replicas, from) == 0) return fail(Errc::not_found, fmt::format("n{} has no replica", from));
  if (std::ranges::count(replicas, to) > 0) return fail(Errc::not_found, fmt::format("n{} already has a replica", to));
  std::ranges::replace(replicas, from, to);
  std::erase(replicas, kNoNode);
  if (to == kNoNode && std::ssize(replicas) < std::max<std::int64_t>(min_isr, 2))
    return fail(Errc::not_found, "no node can take the replica, and removing it would leave too few replicas");
  return replicas;
}

}  // namespace ordeal::balance
