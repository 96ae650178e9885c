// What transactions and groups need to know about faults: they span partitions, and their coordinators are partitions
// of internal topics, whose leaders the traces show like any other's.
#include <algorithm>

#include "checker/evidence/evidence.h"

namespace ordeal::checker {
namespace {

constexpr const char* kOffsetsTopic = "__consumer_offsets";
constexpr const char* kTransactionsTopic = "__transaction_state";
constexpr std::uint64_t kLearns = 10'000'000'000;  // a deposed broker that nothing cuts off has heard of it by then

// Kafka's choice: the absolute value of String.hashCode(), modulo the number of partitions. Any partition may be that
// of a name beyond ASCII, which Java hashes as UTF-16.
bool may_coordinate(PartitionId partition, const std::string& group, std::int32_t partitions) {
  constexpr std::uint32_t kSign = 0x80000000;
  if (partitions <= 0 || std::ranges::any_of(group, [](unsigned char c) { return c > 0x7F; })) return true;
  std::uint32_t hash = 0;
  for (const char c : group) hash = 31 * hash + static_cast<unsigned char>(c);
  const std::uint32_t absolute = (hash >= kSign ? 0 - hash : hash) % kSign;
  return partition == static_cast<PartitionId>(absolute) % partitions;
}

// Stopping client hosts, or separating them from all brokers, neither deposes a coordinator nor hides that from it.
bool affects_only_clients(const FaultSpan& fault) {
  const auto is_client = [](const std::string& host) {
    return host.size() > 1 && host[0] == 'c' && host.find_first_not_of("0123456789", 1) == std::string::npos;
  };
  const bool confined = fault.kind.starts_with("proc.") || fault.kind == "net.partition";
  return confined && !fault.targets.empty() && std::ranges::all_of(fault.targets, is_client);
}

std::uint64_t earlier_by(std::uint64_t time_ns, std::uint64_t margin_ns) { return time_ns - std::min(time_ns, margin_ns); }

}  // namespace

// If no trace names the topic, one partition with unknown replicas stands for all.
std::vector<TopicPartition> Evidence::coordinator_partitions(const std::string& topic) const {
  std::vector<TopicPartition> partitions;
  for (const auto& [name, story] : stories_)
    if (name.topic == topic) partitions.push_back(name);
  if (partitions.empty()) partitions.push_back({topic, 0});
  return partitions;
}

bool Evidence::transaction_log_lost_power() const {
  return lost_power_ && std::ranges::any_of(coordinator_partitions(kTransactionsTopic),
                                            [&](const TopicPartition& partition) { return !power_losses(partition).empty(); });
}

Facts Evidence::worst_facts(const std::vector<TopicPartition>& partitions) const {
  Facts worst = settings_;
  const auto add = [&](const TopicPartition& partition) {
    for (const auto& [fact, value] : facts(partition)) {
      std::string& have = worst[fact];
      if (have.empty() || (have == "no" && value == "yes")) have = value;
    }
  };
  for (const TopicPartition& partition : partitions) add(partition);
  for (const char* topic : {kOffsetsTopic, kTransactionsTopic}) std::ranges::for_each(coordinator_partitions(topic), add);
  for (const auto& [name, story] : stories_)
    if (name.topic == "__share_group_state") add(name);  // Apache Kafka's
  return worst;
}

std::vector<Evidence::Span> Evidence::coordinator_doubt(const std::string& group,
                                                        std::int32_t offsets_partitions) const {
  std::vector<Span> spans;
  bool traced = false;
  for (const auto& [name, story] : stories_) {
    if (name.topic != kOffsetsTopic || story.reigns.empty()) continue;
    traced = true;
    if (may_coordinate(name.partition, group, offsets_partitions)) add_changes(story, spans);
  }
  std::vector<FaultSpan> of_brokers = faults_;
  std::erase_if(of_brokers, affects_only_clients);
  return widened(std::move(spans), traced, of_brokers);
}

std::span<const Reign> Evidence::reigns(const TopicPartition& partition) const {
  const auto story = stories_.find(partition);
  return story == stories_.end() || dropped_ > 0 ? std::span<const Reign>() : story->second.reigns;
}

std::vector<Evidence::Span> Evidence::leader_doubt(const TopicPartition& partition) const {
  std::vector<Span> spans;
  const bool traced = !reigns(partition).empty();
  if (traced) add_changes(stories_.at(partition), spans);
  return widened(std::move(spans), traced, faults_);
}

void Evidence::add_changes(const PartitionStory& story, std::vector<Span>& spans) {
  constexpr std::uint64_t kClockError = 100'000'000;  // Kafka's metadata log has wall-clock times
  for (std::size_t i = 1; i < story.reigns.size(); ++i) {
    const Reign& deposed = story.reigns[i - 1];
    const Reign& next = story.reigns[i];
    if (next.leader == deposed.leader) continue;
    // A missing epoch may have had a leader of its own.
    const Reign& last_known = next.epoch - 1 == deposed.epoch ? next : deposed;
    spans.push_back({next.not_before_ns, next.from_ns + kLearns, earlier_by(last_known.not_before_ns, kClockError)});
  }
}

std::vector<Evidence::Span> Evidence::widened(std::vector<Span> spans, bool traced,
                                              std::span<const FaultSpan> faults) const {
  if (!traced || dropped_ > 0)
    for (const FaultSpan& fault : faults)
      if (fault.acted())
        spans.push_back({fault.begin_ns, fault.begin_ns + kLearns, earlier_by(fault.begin_ns, kLearns)});
  if (anything_possible_) spans.push_back({0, UINT64_MAX});
  // While a fault lasts a deposed coordinator need not hear of anything.
  for (Span& span : spans)
    for (bool grew = true; grew;) {
      grew = false;
      for (const FaultSpan& fault : faults) {
        if (!fault.overlaps(span.from_ns, span.to_ns)) continue;
        const std::uint64_t until = fault.heal_ns == 0 ? UINT64_MAX : fault.heal_ns + kLearns;
        if (until > span.to_ns) span.to_ns = until, grew = true;
      }
    }
  return spans;
}

bool Evidence::troubled_between(std::uint64_t from_ns, std::uint64_t to_ns) const {
  constexpr std::uint64_t kAftermath = 5'000'000'000;  // elections and reconnections go on for a while
  const std::uint64_t from = from_ns > kAftermath ? from_ns - kAftermath : 0;
  return anything_possible_ ||
         std::ranges::any_of(faults_, [&](const FaultSpan& fault) { return fault.overlaps(from, to_ns); });
}

bool Evidence::requests_held_between(std::uint64_t from_ns, std::uint64_t to_ns) const {
  return std::ranges::any_of(
      faults_, [&](const FaultSpan& fault) { return fault.kind == "net.message" && fault.overlaps(from_ns, to_ns); });
}

std::uint64_t Evidence::last_heal_ns() const {
  std::uint64_t last = anything_possible_ ? UINT64_MAX : 0;
  for (const FaultSpan& fault : faults_)
    if (fault.acted())
      last = std::max(last, fault.heal_ns == 0 ? UINT64_MAX : std::max(fault.heal_ns, fault.converged_ns));
  return last;
}

}  // namespace ordeal::checker
