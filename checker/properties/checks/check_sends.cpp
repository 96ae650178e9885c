// What became of each send.
//
// lost-write: acknowledged, and not in the audited log, where the audit decides: the acknowledged offset lies in what
// the auditor read completely, or the drain reached its proven end and began after the acknowledgement.
// unseen: acknowledged, not found, and the audit did not come far enough to decide. Unknown, never a violation.
// inconsistent-offsets: under acks=all an acknowledgement names an offset below the high watermark, so the record found
// elsewhere, or two acknowledgements for one offset, contradict it.
// duplicate: the broker's last word on a send was OUT_OF_ORDER_SEQUENCE although the log holds the record: it refused
// to recognise a batch it had.
//
// A client that gives a record up although it was sent, and gives its sequence number to the next one, is told that the
// broker has it already (librdkafka 2.16 after an abort): the record is lost, and the client lost it.
#include <algorithm>

#include "checker/evidence/sequence_reuse.h"
#include "checker/properties/checks/checks.h"

namespace ordeal::checker {

void place_acks(Index& index, Acks acks, Findings& findings) {
  for (std::uint64_t value = 0; value < index.sends.size(); ++value) {
    const Send& send = index.sends[value];
    if (send.state != Sent::ok || send.offset < 0) continue;
    Partition& partition = index.partitions[send.object];
    const std::size_t at = partition.map.find(send.offset);
    std::uint64_t& ack = partition.ack[at];
    if (ack == kEmptySlot) {
      ack = value;
      continue;
    }
    if (acks == Acks::all) {
      Finding finding{&kInconsistentOffsets, Symptom::plain, send.object, send.offset, send.offset, ack, value};
      findings.add(finding);
    }
    // Of several claims the one that stands takes part in the order checks.
    if ((partition.slot[at] & history::kNoValue) == value) ack = value;
  }
}

namespace {

Send* sender_at(Index& index, std::size_t object, std::int64_t offset) {
  const std::uint64_t value = index.partitions[object].value_at(offset);
  if (value >= index.sends.size()) return nullptr;
  Send& send = index.sends[value];
  return send.object == object && send.state != Sent::never ? &send : nullptr;
}

void check_missing(Index& index, const Partition& partition, std::uint64_t value, Send& send, Findings& findings) {
  Finding finding = lost_write(value, send);
  if (sequence_reuse(index, send) != SequenceReuse::ruled_out) send.flags |= kNumberReused;
  if (!final_read_covers(partition, send)) {
    finding.prop = &kUnseen;
    finding.symptom = Symptom::unproven;
  }
  findings.add(std::move(finding));
}

// The record is in the log, but is it where the acknowledgement said?
void check_moved(const Partition& partition, std::uint64_t value, const Send& send, Findings& findings) {
  if (send.offset < 0 || !partition.decides(send.offset) || partition.superseded(value, send.offset)) return;
  const std::uint64_t there = partition.value_at(send.offset);
  if (there == value) return;
  Finding finding{&kInconsistentOffsets, Symptom::plain, send.object, send.offset, -1, value, there};
  findings.add(finding);
}

// A broker knows a repeated batch by its first and last sequence. When the client gives up some of a batch (its time is
// over) and sends the rest again, that is another batch, which every broker refuses as out of order. So a refusal
// speaks of the held batch only if both its ends were told the same. Even then it is correct if the batch is no longer
// among the producer's last five: the send just has an unknown outcome.
void classify_rejections(Index& index) {
  if (std::ranges::none_of(index.sends, [](const Send& send) { return (send.flags & kOutOfOrder) != 0; })) return;
  for (std::size_t object = 0; object < index.partitions.size(); ++object) {
    for (const history::AuditBatch& batch : index.partitions[object].batches) {
      const Send* first = sender_at(index, object, batch.base_offset);
      const Send* last = sender_at(index, object, batch.last_offset);
      const auto refused = [](const Send* send) { return send == nullptr || (send->flags & kOutOfOrder) != 0; };
      const bool is_other = !refused(first) || !refused(last);
      if (!is_other && (first == nullptr || !may_be_forgotten(index, batch, first->end_ns))) continue;
      for (std::int64_t offset = batch.base_offset; offset <= batch.last_offset; ++offset) {
        if (Send* send = sender_at(index, object, offset))
          send->flags = is_other ? send->flags | kOtherBatch : send->flags & ~kOutOfOrder;
      }
    }
  }
}

}  // namespace

void check_sends(Index& index, Acks acks, Findings& findings) {
  Counts& counts = index.counts;
  classify_rejections(index);
  for (std::uint64_t value = 0; value < index.sends.size(); ++value) {
    Send& send = index.sends[value];
    if (send.state == Sent::never) continue;
    const Partition& partition = index.partitions[send.object];
    const bool audited = (send.flags & kAudited) != 0;
    if (audited && (send.flags & kOutOfOrder) != 0 && send.state != Sent::ok)
      findings.add({.prop = &kDuplicate, .symptom = Symptom::rejected, .object = send.object, .value = value});
    switch (send.state) {
      case Sent::never:
        break;
      case Sent::fail:
        ++counts.sends_fail;
        break;
      case Sent::open:
        ++counts.sends_info;
        if (audited)
          ++counts.info_landed;
        else if (partition.drained)
          ++counts.info_absent;
        break;
      case Sent::ok:
        ++counts.sends_ok;
        if (!audited)
          check_missing(index, partition, value, send, findings);
        else if (acks == Acks::all)
          check_moved(partition, value, send, findings);
        break;
    }
  }
}

}  // namespace ordeal::checker
