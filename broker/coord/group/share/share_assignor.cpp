// Gives each partition one seat per member that it should have, and distributes the seats with the `uniform` assignor.
#include "broker/coord/group/share/share_assignor.h"

#include <algorithm>

namespace ordeal::coord::group {
namespace {

// Returns the number of seats per partition for each topic.
std::map<Uuid, std::int32_t> seats_each(const std::vector<Subscriber>& members, const TopicSizes& sizes) {
  std::map<Uuid, std::int32_t> subscribers;
  for (const Subscriber& member : members)
    for (const Uuid& topic : member.topics) ++subscribers[topic];
  std::map<Uuid, std::int32_t> seats;
  for (const Subscriber& member : members) {
    std::int32_t choice = 0;
    for (const Uuid& topic : member.topics) choice += sizes.at(topic);
    for (const Uuid& topic : member.topics)
      seats[topic] = std::max(seats[topic], (subscribers[topic] + choice - 1) / choice);
  }
  return seats;
}

}  // namespace

std::vector<Partitions> assign_shares(const std::vector<Subscriber>& members, const TopicSizes& sizes) {
  TopicSizes seats = seats_each(members, sizes);
  for (auto& [topic, number] : seats) number *= sizes.at(topic);
  // Seat s of a topic belongs to partition s modulo the number of partitions.
  std::vector<Subscriber> seated = members;
  std::map<TopicIdPartition, std::int32_t> taken;
  for (Subscriber& member : seated) {
    for (const TopicIdPartition& at : std::exchange(member.had, {})) {
      if (!member.topics.contains(at.topic) || at.partition >= sizes.at(at.topic)) continue;
      const std::int32_t seat = at.partition + taken[at]++ * sizes.at(at.topic);
      if (seat < seats.at(at.topic)) member.had.insert({at.topic, seat});
    }
  }
  const std::vector<Partitions> dealt = assign_uniformly(seated, seats);
  std::vector<Partitions> targets(members.size());
  for (std::size_t i = 0; i < members.size(); ++i) {
    for (const TopicIdPartition& seat : dealt[i])
      targets[i].insert({seat.topic, seat.partition % sizes.at(seat.topic)});
    if (!targets[i].empty() || members[i].topics.empty()) continue;
    // Members with other subscriptions have taken all seats of its topics.
    const Uuid& topic = *members[i].topics.begin();
    targets[i].insert({topic, static_cast<PartitionId>(i) % sizes.at(topic)});
  }
  return targets;
}

}  // namespace ordeal::coord::group
