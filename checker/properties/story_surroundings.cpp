// When it happened, and what was going on then.
#include <fmt/format.h>

#include <algorithm>

#include "checker/properties/story.h"

namespace ordeal::checker {

using history::Function;

void Story::surroundings() {
  window();
  late_messages();
  faults();
  traces();
}

void Story::window() {
  out_.from_ns = finding_.from_ns;
  out_.to_ns = finding_.to_ns;
  for (const Operation& op : out_.operations) {
    if (op.function == Function::audit_end || op.function == Function::audit) continue;
    out_.from_ns = out_.from_ns == 0 ? op.time_ns : std::min(out_.from_ns, op.time_ns);
    out_.to_ns = std::max(out_.to_ns, op.time_ns);
  }
  if (finding_.prop == &kLostWrite || finding_.prop == &kVanishedRead) {
    constexpr std::uint64_t kAfter = 10'000'000'000;  // what undid it came after the acknowledgement, and soon
    std::uint64_t other = with_.index.t1_ns;
    for (const Operation& op : everything_)
      if (op.offset == finding_.offset && op.value != finding_.value && op.function == Function::read &&
          op.where == name_)
        other = std::min(other, op.time_ns);
    out_.to_ns = std::max(out_.to_ns, std::min(other, out_.to_ns + kAfter));
  }
}

// Which requests that a fault had kept back came in that time, after the client in question had given them up. Files
// of a client begin with its host's name.
void Story::late_messages() {
  if (finding_.allowance == nullptr || (finding_.allowance->kind != &kLateEndTxn && finding_.allowance->kind != &kLateWrite)) return;
  const auto sender = std::ranges::find(out_.operations, Function::send, &Operation::function);
  const std::string writer = sender == out_.operations.end() ? "" : sender->writer;
  constexpr std::size_t kMost = 6;
  std::size_t told = 0;
  for (const FaultEvent& event : with_.context.faults) {
    if (event.event != "fault.message.settled" || event.body.value("fate", "") != "after_close") continue;
    if (!writer.starts_with(event.body.value("from", "") + "-")) continue;
    if (event.t_ns < out_.from_ns || event.t_ns > out_.to_ns || ++told > kMost) continue;
    step(event.t_ns, fmt::format("a late {} from {} reached {}, {:.1f} s after it was sent",
                                 event.body.value("api", "request"), event.body.value("from", "a client"),
                                 event.body.value("to", "a broker"), event.body.value("after_ms", 0.0) / 1000));
  }
}

void Story::faults() {
  constexpr std::uint64_t kCauseWindowNs = 3'000'000'000;
  const std::optional<Context::Cause>& cause = with_.context.first_cause;
  const bool has_cause = cause && cause->t_ns <= out_.to_ns;
  const std::uint64_t from_ns = has_cause ? cause->t_ns - std::min(cause->t_ns, kCauseWindowNs) : out_.from_ns;
  std::string active;
  for (const FaultSpan& fault : with_.evidence.faults()) {
    if (!fault.overlaps(from_ns, has_cause ? cause->t_ns : out_.to_ns)) continue;
    out_.faults.push_back(fault.id);
    active += (active.empty() ? "" : " · ") + fault_text(fault, with_.index.t0_ns);
  }
  if (has_cause) line("the brokers' state first went wrong " + cause->text);
  line((has_cause ? "faults before that: " : "faults active then: ") + (active.empty() ? "none" : active));
}

void Story::traces() {
  constexpr std::uint64_t kAround = 500'000'000;
  constexpr std::size_t kMost = 24;
  for (const TraceEvent& event : with_.context.traces) {
    if (out_.trace.size() >= kMost) return;
    if (event.t_ns + kAround < out_.from_ns || event.t_ns > out_.to_ns + kAround) continue;
    const bool partition = event.kind.starts_with("partition.") && event.kind != "partition.hw";
    if (partition && (event.body.value("topic", "") != name_.topic ||
                      event.body.value("partition", PartitionId{-1}) != name_.partition))
      continue;
    const bool role = event.kind.starts_with("broker.") || event.kind.starts_with("controller.");
    if (!partition && !role) continue;
    nlohmann::json& shown = out_.trace.emplace_back(event.body);
    shown["t"] = event.t_ns;
    shown["n"] = event.node;
    shown["k"] = event.kind;
  }
}

}  // namespace ordeal::checker
