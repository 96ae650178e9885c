#include "checker/evidence/evidence.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "checker/evidence/power_loss.h"
#include "checker/evidence/sort.h"

namespace ordeal::checker {
namespace {

using Json = nlohmann::json;

std::string text_of(const Json& body, const char* key) {
  const auto found = body.find(key);
  return found == body.end() || found->is_null() ? std::string() : scalar(*found);
}

bool is_true(const Json& body, const char* key) {
  const auto found = body.find(key);
  return found != body.end() && found->is_boolean() && found->get<bool>();
}

std::vector<std::string> targets_of(const Json& body) {
  std::vector<std::string> out;
  const auto found = body.find("targets");
  if (found == body.end()) return out;
  if (!found->is_array()) return {scalar(*found)};
  for (const Json& target : *found) out.push_back(scalar(target));
  return out;
}

std::int64_t number_of(const Json& body, const char* key, std::int64_t otherwise) {
  const auto found = body.find(key);
  return found != body.end() && found->is_number() ? found->get<std::int64_t>() : otherwise;
}

void apply(const FaultEvent& event, FaultSpan& span) {
  if (const std::string kind = text_of(event.body, "kind"); !kind.empty()) span.kind = kind;
  if (auto targets = targets_of(event.body); !targets.empty()) span.targets = std::move(targets);
  if (const std::string evidence = text_of(event.body, "evidence"); !evidence.empty())
    span.evidence += (span.evidence.empty() ? "" : "; ") + evidence;
  if (const std::string planned = text_of(event.body, "planned"); !planned.empty()) span.planned = planned;
  if (const std::string resolved = text_of(event.body, "resolved"); !resolved.empty()) span.resolved = resolved;
  if (!span.invoked_ns && (event.event == "fault.invoke" || event.event == "fault.begin")) span.invoked_ns = event.t_ns;
  if (event.event != "fault.converged") span.last_event_ns = event.t_ns;
  if (event.event == "fault.begin") {
    // The effect may have begun before it was observed.
    span.begin_ns = std::min(event.t_ns, static_cast<std::uint64_t>(number_of(event.body, "since", INT64_MAX)));
    span.verified = is_true(event.body, "verified");
    span.status = span.verified ? "acted" : "failed";
    span.took_hold = span.verified;
  } else if (event.event == "fault.missed") {
    span.status = is_true(event.body, "superseded") ? "superseded" : "missed";
    if (is_true(event.body, "acted") && !span.took_hold) {
      span.took_hold = true;
      span.begin_ns = event.t_ns;
    }
  } else if (event.event == "fault.failed") {
    span.status = "failed";
  } else if (event.event == "fault.heal") {
    span.heal_ns = event.t_ns;
  } else if (event.event == "fault.converged") {
    span.converged_ns = event.t_ns;
  }
}

}  // namespace

std::string scalar(const Json& value) { return value.is_string() ? value.get<std::string>() : value.dump(); }

std::set<std::int32_t> parse_nodes(const std::string& list) {
  std::set<std::int32_t> out;
  const char* at = list.data();
  const char* const end = at + list.size();
  while (at < end) {
    std::int32_t node = 0;
    const auto [next, error] = std::from_chars(at, end, node);
    if (error == std::errc()) out.insert(node);
    at = error == std::errc() ? next : at + 1;
  }
  return out;
}

std::int32_t node_named(const std::string& target) {
  constexpr std::string_view kTrialNet = "10.77.0.";
  std::string_view digits = target;
  std::int32_t base = 0;
  if (digits.starts_with(kTrialNet)) {
    digits.remove_prefix(kTrialNet.size());
    base = 10;
  } else if (digits.starts_with("node-")) {
    digits.remove_prefix(5);
  } else if (digits.starts_with("n")) {
    digits.remove_prefix(1);
  }
  std::int32_t number = 0;
  const auto [next, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  if (error != std::errc() || next != digits.data() + digits.size()) return -1;
  const std::int32_t node = number - base;
  return node > 0 && (base == 0 || node < 90) ? node : -1;
}

namespace {
// "n2", or a phrase with broker names in it: "leader of t-0 = n2".
void add_nodes(const std::string& text, std::set<std::int32_t>& nodes) {
  std::string word;
  for (std::size_t at = 0; at <= text.size(); ++at) {
    const char c = at < text.size() ? text[at] : ' ';
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '.') {
      word += c;
      continue;
    }
    if (const std::int32_t node = node_named(word); node >= 0) nodes.insert(node);
    word.clear();
  }
}
}  // namespace

std::vector<FaultSpan> fault_spans(const std::vector<FaultEvent>& events) {
  std::vector<FaultEvent> sorted;
  for (const FaultEvent& event : events)
    if (!event.id.empty() && event.event.starts_with("fault.")) sorted.push_back(event);
  sort_stably(sorted, &FaultEvent::t_ns);
  std::vector<FaultSpan> spans;
  for (const FaultEvent& event : sorted) {
    auto span = std::ranges::find(spans, event.id, &FaultSpan::id);
    if (span == spans.end()) {
      spans.push_back({});
      span = std::prev(spans.end());
      span->id = event.id;
    }
    apply(event, *span);
  }
  for (FaultSpan& span : spans) {
    for (const std::string& target : span.targets) add_nodes(target, span.nodes);
    if (span.nodes.empty()) add_nodes(span.resolved, span.nodes);
  }
  sort_stably(spans, [](const FaultSpan& span) { return std::pair(span.begin_ns == 0, span.begin_ns); });
  return spans;
}

std::map<TopicPartition, PartitionStory> partition_stories(const std::vector<TraceEvent>& traces) {
  std::map<TopicPartition, PartitionStory> stories;
  for (const TraceEvent& event : traces) {
    // A watcher reports internal topics under kinds of their own, so that plans do not aim at them.
    const bool leader = event.kind == "partition.leader" || event.kind == "internal.leader";
    const bool has_isr = leader || event.kind == "partition.isr" || event.kind == "internal.isr";
    const bool follower = event.kind == "partition.follower";
    if (!has_isr && !follower && event.kind != "partition.unclean" && event.kind != "internal.dropped") continue;
    const TopicPartition name{text_of(event.body, "topic"),
                              static_cast<PartitionId>(number_of(event.body, "partition", -1))};
    const auto epoch = static_cast<LeaderEpoch>(number_of(event.body, "leader_epoch", -1));
    PartitionStory& story = stories[name];
    if (leader || follower) story.roles[event.node].emplace(epoch, event.t_ns);
    if (event.kind == "partition.unclean") story.unclean.insert(epoch);
    story.has_gaps |= event.kind == "internal.dropped";
    if (!has_isr) continue;
    // A watcher saw it some time after it happened, and says since when it can have been so.
    const auto not_before =
        static_cast<std::uint64_t>(number_of(event.body, "not_before", static_cast<std::int64_t>(event.t_ns)));
    if (leader) story.reigns.push_back({epoch, event.node, event.t_ns, not_before});
    story.isr.push_back(
        {event.t_ns, epoch, number_of(event.body, "partition_epoch", -1), parse_nodes(text_of(event.body, "isr"))});
  }
  std::erase_if(stories, [](const auto& entry) { return entry.second.isr.empty(); });
  for (auto& [name, story] : stories) {
    sort_stably(story.reigns, [](const Reign& reign) { return std::pair(reign.epoch, reign.from_ns); });
    const auto same = std::ranges::unique(story.reigns, {}, &Reign::epoch);
    story.reigns.erase(same.begin(), same.end());
    sort_stably(story.isr, [](const IsrState& s) { return std::tuple(s.epoch, s.partition_epoch, s.t_ns); });
  }
  return stories;
}

Evidence::Evidence(const Context& context)
    : anything_possible_(!context.faults_known),
      brokers_(context.nodes.begin(), context.nodes.end()),
      faults_(fault_spans(context.faults)),
      stories_(partition_stories(context.traces)),
      removals_(removals_in(context.traces)) {
  for (const FaultSpan& fault : faults_)
    anything_possible_ |= fault.status == "failed";  // undone, but perhaps not before it did something
  for (const TraceEvent& event : context.traces) {
    if (event.kind == "broker.start") self_traced_.insert(event.node);
    if (event.kind == "trace.dropped") dropped_ += static_cast<std::uint64_t>(number_of(event.body, "count", 1));
    if (event.kind != "log.retention") continue;
    const TopicPartition name{text_of(event.body, "topic"), static_cast<PartitionId>(number_of(event.body, "partition", -1))};
    log_starts_[name] = std::max(log_starts_[name], number_of(event.body, "to", 0));
  }
}

std::optional<std::uint64_t> Evidence::last_revertible_deletion_ns() const {
  std::optional<std::uint64_t> last_ns;
  for (const FaultSpan& deletion : faults_) {
    if (!deletion.acted() || deletion.kind != "records.delete") continue;
    const auto follows = [&](const FaultSpan& stop) { return is_unclean_stop(stop) && stop.overlaps(deletion.begin_ns, UINT64_MAX); };
    if (std::ranges::any_of(faults_, follows))
      last_ns = std::max(last_ns.value_or(0), deletion.heal_ns == 0 ? UINT64_MAX : deletion.heal_ns);
  }
  return last_ns;
}

std::optional<std::int64_t> Evidence::highest_log_start(const TopicPartition& partition) const {
  if (log_starts_.empty()) return std::nullopt;
  return log_starts_.contains(partition) ? log_starts_.at(partition) : 0;
}

std::uint64_t Evidence::acted() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(faults_, &FaultSpan::acted));
}

std::uint64_t Evidence::counted() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(faults_, &FaultSpan::counts));
}

const PartitionStory& Evidence::story(const TopicPartition& partition) const {
  static const PartitionStory kEmpty;
  const auto found = stories_.find(partition);
  return found == stories_.end() ? kEmpty : found->second;
}

bool Evidence::are_all_brokers(const std::set<std::int32_t>& nodes) const {
  return !brokers_.empty() && std::ranges::includes(nodes, brokers_);
}

std::vector<Removal> Evidence::removals(const TopicPartition& partition) const {
  const auto [first, last] = std::ranges::equal_range(removals_, partition, {}, &Removal::at);
  return {first, last};
}

}  // namespace ordeal::checker
