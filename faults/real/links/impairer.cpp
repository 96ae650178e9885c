#include "faults/real/links/impairer.h"

#include <algorithm>
#include <cstring>

#include "broker/wire/batch_damage.h"

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kQueueMax = std::size_t{128} << 20U;
constexpr Duration kRateBacklog = 1s;  // a rate-limited link drops what would wait longer, as a router does

std::optional<std::uint32_t> probed_rule(Frame& frame) {
  ProbeHeader header;
  if (frame.is_tcp() || frame.payload().size() <= sizeof header) return std::nullopt;
  std::memcpy(&header, frame.payload().data(), sizeof header);
  return header.magic == ProbeHeader::kProbeMagic ? std::optional(header.rule) : std::nullopt;
}

}  // namespace

void Impairer::add(std::uint32_t number, PacketRule rule) {
  const Random random(rule.seed);
  rules_.emplace(number, Active{std::move(rule), random, {}, 0});
}

std::uint64_t Impairer::remove(std::uint32_t number, Instant now) {
  for (auto entry = queue_.upper_bound(now); entry != queue_.end();) {
    const auto held = entry++;
    if (held->second.held_by != number) continue;
    auto node = queue_.extract(held);
    node.key() = now;
    queue_.insert(std::move(node));
  }
  const auto removed = rules_.extract(number);
  return removed ? removed.mapped().affected : 0;
}

// The datagrams with which network partitions are verified match no rule.
std::vector<std::uint32_t> Impairer::rules_for(Frame& frame) const {
  std::vector<std::uint32_t> numbers;
  for (const auto& [number, active] : rules_) {
    const auto& listeners = active.rule.params.listeners;
    const auto on_listener = [&](plan::ListenerClass one) { return frame.has_port(plan::listener_port(one)); };
    const bool meant = frame.is_tcp() ? listeners.empty() || std::ranges::any_of(listeners, on_listener)
                                      : probed_rule(frame) == number;
    if (meant && active.rule.links.contains(frame.link())) numbers.push_back(number);
  }
  return numbers;
}

// These changes come before segmentation, which gives them a valid checksum.
bool Impairer::change_content(Active& active, Frame& frame) {
  const plan::Params& params = active.rule.params;
  const std::span<std::uint8_t> payload = frame.payload();
  if (payload.empty()) return false;
  if (params.one_in > 0 && frame.is_tcp() && active.random.chance(1, params.one_in)) {
    frame.turn_into_reset();
    return true;
  }
  if (!params.valid_checksum || !active.random.chance(params.per_million, plan::kMillion)) return false;
  const auto range =
      frame.is_tcp() ? wire::find_checksummed_records(payload) : std::pair(payload.size() - 1, payload.size());
  if (range) payload[range->first + active.random.below(range->second - range->first)] ^= 1U;
  return range.has_value();
}

void Impairer::take(Frame frame, Instant now) {
  const std::vector<std::uint32_t> numbers = rules_for(frame);
  for (const std::uint32_t number : numbers) {
    Active& active = rules_.at(number);
    if (change_content(active, frame) && frame.is_tcp()) ++active.affected;
  }
  for (Frame& segment : frame.segments()) schedule(std::move(segment), numbers, now);
}

std::optional<Instant> Impairer::release_time(Active& active, Frame& segment, Instant arrival) {
  const plan::Params& params = active.rule.params;
  Instant& last = active.last_release[segment.link()];
  switch (active.rule.verb) {
    case plan::Verb::net_clog:
      return kForever;
    case plan::Verb::net_delay:
      return last = std::max(last, arrival + params.by + Duration(active.random.between(0, params.jitter.count())));
    case plan::Verb::net_rate:
      if (last > arrival + kRateBacklog) return std::nullopt;
      return last = std::max(last, arrival) +
                    Duration(1s) * std::ssize(segment.bytes()) / static_cast<std::int64_t>(params.bytes_per_s);
    case plan::Verb::net_reorder:
      return arrival + plan::reorder_delay(params);
    case plan::Verb::net_corrupt:
      segment.bytes().back() ^= 1U;
      return arrival;
    case plan::Verb::net_loss:
      return std::nullopt;
    default:
      return arrival;
  }
}

void Impairer::schedule(Frame segment, const std::vector<std::uint32_t>& rules, Instant now) {
  Instant release = now;
  std::uint32_t held_by = 0;
  int copies = 1;
  for (const std::uint32_t number : rules) {
    Active& active = rules_.at(number);
    const plan::Params& params = active.rule.params;
    if (params.one_in > 0 || params.valid_checksum || release == kForever) continue;
    if (params.per_million > 0 && !active.random.chance(params.per_million, plan::kMillion)) continue;
    if (segment.is_tcp()) ++active.affected;
    if (active.rule.verb == plan::Verb::net_duplicate) ++copies;
    const std::optional<Instant> later = release_time(active, segment, release);
    if (!later) return;
    if (*later > release) held_by = number;
    release = *later;
  }
  for (; copies > 0 && queued_bytes_ < kQueueMax; --copies) {
    queued_bytes_ += segment.bytes().size();
    queue_.emplace(release, Queued{segment, held_by});
  }
}

std::optional<Frame> Impairer::next_due(Instant now) {
  if (queue_.empty() || queue_.begin()->first > now) return std::nullopt;
  Frame frame = std::move(queue_.extract(queue_.begin()).mapped().frame);
  queued_bytes_ -= frame.bytes().size();
  return frame;
}

}  // namespace ordeal::nemesis
