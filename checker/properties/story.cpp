#include "checker/properties/story.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/evidence/sort.h"

namespace ordeal::checker {

using history::Function;
using history::Type;

namespace {

const Operation* find(const std::vector<Operation>& ops, Function function, Type type, std::uint64_t value) {
  for (const Operation& op : ops)
    if (op.function == function && op.type == type && (value == history::kNoValue || op.value == value)) return &op;
  return nullptr;
}

// Takes operations away while the rest still breaks the property. Empty if not even all of them do.
Ops smallest(const Finding& finding, Ops ops) {
  const bool stale = finding.symptom == Symptom::outdated && finding.prop->breaks_if_stale != nullptr;
  const auto breaks = stale ? finding.prop->breaks_if_stale : finding.prop->breaks;
  if (breaks == nullptr || !breaks(ops)) return {};
  for (std::size_t at = ops.size(); at-- > 0;) {
    Ops fewer = ops;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(at));
    if (breaks(fewer)) ops = std::move(fewer);
  }
  return ops;
}

}  // namespace

std::string epoch_text(LeaderEpoch epoch) { return epoch < 0 ? "" : fmt::format(" (leader epoch {})", epoch); }

std::string value_text(std::uint64_t value) {
  if (value == history::kForeignValue) return "a value that no client of this run wrote";
  if (value == history::kNoValue) return "nothing";
  return fmt::format("value {}", value);
}

std::string offset_text(std::int64_t offset) {
  return fmt::format("offset {}", grouped(static_cast<std::uint64_t>(std::max<std::int64_t>(offset, 0))));
}

std::string number_text(std::int64_t offset) { return offset < 0 ? "nothing" : grouped(static_cast<std::uint64_t>(offset)); }

std::string batch_text(const history::AuditBatch& batch) {
  return fmt::format("the batch at offsets {} to {} has leader epoch {}, producer id {}, producer epoch {} and base "
                     "sequence {}{}",
                     batch.base_offset, batch.last_offset, batch.leader_epoch, batch.producer_id,
                     batch.producer_epoch, batch.base_sequence, batch.crc_ok ? "" : ", and its checksum is wrong");
}

Story::Story(const StoryTeller& with, const Finding& finding, const Ops& everything, Violation& out)
    : with_(with), finding_(finding), everything_(everything), out_(out), name_(with.index.partitions[finding.object].name) {
  for (const Operation& op : everything_) {
    if (op.function != Function::read && op.function != Function::audit) continue;
    if (op.where != name_ || (op.offset != finding_.offset && op.offset != finding_.other_offset)) continue;
    LogRecord record{op.offset, op.value, op.leader_epoch,
                     op.function == Function::audit ? "final read of " + name_.to_string() : "read by " + op.writer};
    if (out_.records.size() < 12) out_.records.push_back(std::move(record));
  }
}

void Story::send_line(std::uint64_t value) {
  const Send* send = index().send_of(value);
  if (send == nullptr) return;
  const Operation* invoke = find(everything_, Function::send, Type::invoke, value);
  const std::string who = invoke == nullptr ? "a producer" : invoke->writer;
  std::string error;
  for (const Operation& op : everything_)
    if (op.function == Function::send && op.value == value && !op.error.empty()) error += fmt::format(" ({})", op.error);
  if (send->state == Sent::open) {
    step(send->invoke_ns, fmt::format("{} sent value {}; the outcome is unknown{}", who, value, error));
    return;
  }
  step(send->invoke_ns, fmt::format("{} sent value {}", who, value));
  if (send->state == Sent::fail) step(send->end_ns, fmt::format("the send of value {} was rejected{}", value, error));
  if (send->state != Sent::ok) return;
  const std::string place = send->offset >= 0 ? "at " + offset_text(send->offset) : std::string("without an offset");
  step(send->end_ns, fmt::format("value {} was acknowledged {}{}", value, place, error));
}

void Story::seen_lines(std::uint64_t value, std::size_t most) {
  for (const Operation& op : everything_) {
    if ((op.function != Function::read && op.function != Function::audit) || op.value != value) continue;
    if (most-- == 0) return;
    const std::string reader = op.function == Function::read ? op.writer + " read" : std::string("the final read found");
    step(op.time_ns, fmt::format("{} {} at {} of {}{}{}", reader, value_text(value), offset_text(op.offset),
                                 op.where.to_string(), epoch_text(op.leader_epoch), op.error.empty() ? "" : ": " + op.error));
  }
}

void Story::audit_line() {
  const Partition& partition = with_.index.partitions[finding_.object];
  if (!partition.audit_end.valid()) return;
  line(fmt::format("the final read covered {} from {} to {} ({}) and did not find the value", name_.to_string(),
                   offset_text(partition.log_start), offset_text(partition.position),
                   partition.drained ? "the verified end of the log" : "where it stopped early"));
}

void Story::ref_lines() {
  for (const RecordRef& ref : finding_.refs) {
    if (!ref.valid()) continue;
    const Operation op = operation_at(with_.index, ref);
    if (op.function == Function::list_end && op.type == Type::invoke)
      step(op.time_ns, fmt::format("{} requested the end offset of {}", op.writer, op.where.to_string()));
    else if (op.function == Function::list_end)
      step(op.time_ns, fmt::format("{} received end {}{}", op.writer, offset_text(op.offset), epoch_text(op.leader_epoch)));
    else if (op.function == Function::assign)
      step(op.time_ns, fmt::format("{} was assigned {} from {}", op.writer, op.where.to_string(), offset_text(op.offset)));
    else
      step(op.time_ns, fmt::format("{} read {} at {}{}", op.writer, value_text(op.value), offset_text(op.offset),
                                   epoch_text(op.leader_epoch)));
  }
}

void Story::batches_at(std::int64_t offset) {
  for (const history::AuditBatch& batch : with_.index.partitions[finding_.object].batches)
    if (batch.base_offset == offset) return line(batch_text(batch));
}

void Story::finish() {
  sort_stably(steps_, [](const std::pair<std::uint64_t, std::string>& entry) { return entry.first; });
  std::vector<std::string> lines;
  for (const auto& [t_ns, text] : steps_) lines.push_back(at(t_ns) + " " + text);
  out_.story.insert(out_.story.begin(), lines.begin(), lines.end());
}

bool StoryTeller::tell(const Finding& finding, Standing status, const std::string& promise, Violation& out) const {
  out.property = finding.prop->name;
  out.status = status;
  std::vector<Operation> everything;
  const std::vector<RecordRef> about = locator.about(finding);
  if (finding.prop->needs != nullptr)
    everything = with_markers(index, about, finding);
  else
    for (const RecordRef& ref : about) everything.push_back(operation_at(index, ref));
  if (finding.prop->without_witness == nullptr || !finding.prop->without_witness(finding, journal)) {
    out.operations = smallest(finding, everything);
    if (out.operations.empty()) return false;
    // Markers have no time: the final read found them, so they come last.
    sort_stably(out.operations,
                [](const Operation& op) -> std::uint64_t { return op.marker.empty() ? op.time_ns : UINT64_MAX; });
  }
  out.staged_by = staged_by(index, journal, about);
  Story story(*this, finding, everything, out);
  finding.prop->explain(story, finding);
  story.surroundings();
  story.finish();
  if (!promise.empty()) out.story.push_back(promise);
  return true;
}

}  // namespace ordeal::checker
