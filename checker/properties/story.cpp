#include "checker/properties/story.h"

#include <fmt/format.h>

#include <algorithm>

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
  const bool stale = finding.because == Cause::stale_answer && finding.prop->breaks_if_stale != nullptr;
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

std::string epoch_text(LeaderEpoch epoch) { return epoch < 0 ? "" : fmt::format(" (epoch {})", epoch); }

std::string value_text(std::uint64_t value) {
  if (value == history::kForeignValue) return "bytes that are no value of this run";
  if (value == history::kNoValue) return "nothing";
  return fmt::format("value {}", value);
}

std::string offset_text(std::int64_t offset) {
  return fmt::format("offset {}", grouped(static_cast<std::uint64_t>(std::max<std::int64_t>(offset, 0))));
}

std::string number_text(std::int64_t offset) { return offset < 0 ? "nothing" : grouped(static_cast<std::uint64_t>(offset)); }

std::string batch_text(const history::AuditBatch& batch) {
  return fmt::format("batch at offsets {} to {}: leader epoch {}, producer {} epoch {} from sequence {}{}",
                     batch.base_offset, batch.last_offset, batch.leader_epoch, batch.producer_id,
                     batch.producer_epoch, batch.base_sequence, batch.crc_ok ? "" : ", wrong checksum");
}

Story::Story(const StoryTeller& with, const Finding& finding, const Ops& everything, Violation& out)
    : with_(with), finding_(finding), everything_(everything), out_(out), name_(with.index.partitions[finding.object].name) {
  for (const Operation& op : everything_) {
    if (op.function != Function::read && op.function != Function::audit) continue;
    if (op.where != name_ || (op.offset != finding_.offset && op.offset != finding_.other_offset)) continue;
    LogRecord record{op.offset, op.value, op.leader_epoch,
                     op.function == Function::audit ? "audit of " + name_.to_string() : "read by " + op.writer};
    if (out_.records.size() < 12) out_.records.push_back(std::move(record));
  }
}

const Send* Story::send_of(std::uint64_t value) const {
  return value < with_.index.sends.size() && with_.index.sends[value].state != Sent::never ? &with_.index.sends[value]
                                                                                           : nullptr;
}

void Story::send_line(std::uint64_t value) {
  const Send* send = send_of(value);
  if (send == nullptr) return;
  const Operation* invoke = find(everything_, Function::send, Type::invoke, value);
  const std::string who = invoke == nullptr ? "a producer" : invoke->writer;
  std::string text = fmt::format("{}: value {} sent at {}", who, value, at(send->invoke_ns));
  if (send->state == Sent::ok)
    text += send->offset >= 0 ? fmt::format(", acknowledged at {} at {}", offset_text(send->offset), at(send->end_ns))
                              : fmt::format(", acknowledged without an offset at {}", at(send->end_ns));
  if (send->state == Sent::open) text += ", outcome unknown";
  if (send->state == Sent::fail) text += fmt::format(", refused at {}", at(send->end_ns));
  for (const Operation& op : everything_)
    if (op.function == Function::send && op.value == value && !op.error.empty())
      text += fmt::format(" ({})", op.error);
  line(text);
}

void Story::seen_lines(std::uint64_t value, std::size_t most) {
  for (const Operation& op : everything_) {
    if ((op.function != Function::read && op.function != Function::audit) || op.value != value) continue;
    if (most-- == 0) return;
    line(fmt::format("{} {} {} at {} of {}{} at {}{}", op.writer, op.function == Function::read ? "read" : "found",
                     value_text(value), offset_text(op.offset), op.where.to_string(), epoch_text(op.leader_epoch),
                     at(op.time_ns), op.error.empty() ? "" : ": " + op.error));
  }
}

void Story::audit_line() {
  const Partition& partition = with_.index.partitions[finding_.object];
  if (!partition.audit_end.valid()) return;
  line(fmt::format("the audit read {} from {} to {} ({}) and did not find it there", name_.to_string(),
                   offset_text(partition.log_start), offset_text(partition.position),
                   partition.drained ? "its proven end" : "as far as it came"));
}

void Story::ref_lines() {
  for (const RecordRef& ref : finding_.refs) {
    if (!ref.valid()) continue;
    const Operation op = operation_at(with_.index, ref);
    if (op.function == Function::list_end && op.type == Type::invoke)
      line(fmt::format("{} asked for the end of {} at {}", op.writer, op.where.to_string(), at(op.time_ns)));
    else if (op.function == Function::list_end)
      line(fmt::format("{} was told {}{} at {}", op.writer, offset_text(op.offset), epoch_text(op.leader_epoch),
                       at(op.time_ns)));
    else if (op.function == Function::assign)
      line(fmt::format("{} was assigned {} from {} at {}", op.writer, op.where.to_string(), offset_text(op.offset),
                       at(op.time_ns)));
    else
      line(fmt::format("{} read {} at {}{} at {}", op.writer, value_text(op.value), offset_text(op.offset),
                       epoch_text(op.leader_epoch), at(op.time_ns)));
  }
}

void Story::batches_at(std::int64_t offset) {
  for (const history::AuditBatch& batch : with_.index.partitions[finding_.object].batches)
    if (batch.base_offset == offset) return line(batch_text(batch));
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
  }
  Story story(*this, finding, everything, out);
  finding.prop->tell(story, finding);
  story.surroundings();
  if (!promise.empty()) out.story.push_back(promise);
  return true;
}

}  // namespace ordeal::checker
