// What transactions and groups need to know about faults: they span partitions, and their coordinators are partitions
// of internal topics, whose leaders the traces show like any other's.
#include <algorithm>

#include "checker/evidence/evidence.h"

namespace ordeal::checker {
namespace {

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

std::vector<TopicPartition> Evidence::partitions_of(const std::string& topic) const {
  std::vector<TopicPartition> partitions;
  for (const auto& [name, story] : stories_)
    if (name.topic == topic) partitions.push_back(name);
  return partitions;
}

std::vector<TopicPartition> Evidence::partitions_of_group(const std::string& group, std::int32_t offsets_partitions) const {
  std::vector<TopicPartition> partitions = partitions_of(kOffsetsTopic);
  std::erase_if(partitions, [&](const TopicPartition& name) { return !may_coordinate(name.partition, group, offsets_partitions); });
  return partitions;
}

std::vector<Evidence::Span> Evidence::coordinator_doubt(const std::string& group,
                                                        std::int32_t offsets_partitions) const {
  constexpr std::uint64_t kUnloadsNs = 1'000'000'000;  // a broker that has stepped down drops its groups within this time
  std::vector<FaultSpan> of_brokers = faults_;
  std::erase_if(of_brokers, affects_only_clients);
  std::vector<Span> spans;
  bool traced = false;
  for (const auto& [name, story] : stories_) {
    if (name.topic != kOffsetsTopic || story.reigns.empty()) continue;
    traced = true;
    if (!may_coordinate(name.partition, group, offsets_partitions)) continue;
    const std::size_t first = spans.size();
    add_changes(story, spans);
    const std::vector<DeposedLeader> deposed = deposed_leaders(name);
    for (Span& span : std::span(spans).subspan(first)) {  // later faults count only until the old leaders have stepped down
      std::uint64_t gone_ns = is_fully_traced(name) ? span.to_ns : UINT64_MAX;
      for (const DeposedLeader& leader : deposed)
        if (leader.from_ns <= span.from_ns) gone_ns = std::max(gone_ns, std::min(leader.to_ns, UINT64_MAX - kUnloadsNs) + kUnloadsNs);
      span.to_ns = std::min(gone_ns, learned_by_ns(span, of_brokers));
    }
  }
  for (const Span& possible : widened({}, traced, of_brokers)) spans.push_back(possible);
  return spans;
}

std::span<const Reign> Evidence::reigns(const TopicPartition& partition) const {
  const PartitionStory& traced = story(partition);
  return traced.has_gaps || dropped_ > 0 ? std::span<const Reign>() : traced.reigns;
}

std::vector<Evidence::Span> Evidence::leader_doubt(const TopicPartition& partition) const {
  std::vector<Span> spans;
  add_changes(story(partition), spans);
  return widened(std::move(spans), is_fully_traced(partition), faults_);
}

void Evidence::add_changes(const PartitionStory& story, std::vector<Span>& spans) {
  constexpr std::uint64_t kClockError = 100'000'000;  // Kafka's metadata log has wall-clock times
  for (std::size_t i = 1; i < story.reigns.size(); ++i) {
    const Reign& deposed = story.reigns[i - 1];
    const Reign& next = story.reigns[i];
    // A missing epoch may have had a leader of its own.
    if (next.leader == deposed.leader && (!story.has_gaps || next.epoch - 1 == deposed.epoch)) continue;
    const Reign& last_known = next.epoch - 1 == deposed.epoch ? next : deposed;
    spans.push_back({next.not_before_ns, next.from_ns + kLearnsNs, earlier_by(last_known.not_before_ns, kClockError), true});
  }
}

std::vector<Evidence::Span> Evidence::widened(std::vector<Span> spans, bool traced,
                                              std::span<const FaultSpan> faults) const {
  if (!traced || dropped_ > 0)
    for (const FaultSpan& fault : faults)
      if (fault.acted())
        spans.push_back({fault.begin_ns, fault.begin_ns + kLearnsNs, earlier_by(fault.begin_ns, kLearnsNs)});
  if (anything_possible_) spans.push_back({0, UINT64_MAX});
  for (Span& span : spans) span.to_ns = learned_by_ns(span, faults);
  return spans;
}

// While a fault lasts, a deposed broker need not learn anything.
std::uint64_t Evidence::learned_by_ns(Span span, std::span<const FaultSpan> faults) {
  for (const FaultSpan& fault : faults)  // in the order of their beginning
    if (fault.overlaps(span.from_ns, span.to_ns)) span.to_ns = std::max(span.to_ns, fault.heal_ns == 0 ? UINT64_MAX : fault.heal_ns + kLearnsNs);
  return span.to_ns;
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
