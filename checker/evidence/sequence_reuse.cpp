#include "checker/evidence/sequence_reuse.h"

#include <algorithm>
#include <span>
#include <tuple>

#include "checker/evidence/journal.h"

namespace ordeal::checker {
namespace {

constexpr int kBatchesThatBrokersRemember = 5;  // per producer and partition

std::span<const history::AuditBatch> batches_after(const Partition& partition, const history::AuditBatch& batch) {
  return std::span(partition.batches).subspan(static_cast<std::size_t>(&batch - partition.batches.data()) + 1);
}

// Searches the batches after `original`, the batch at the offset that the lost write was acknowledged with.
class ReuseSearch {
 public:
  ReuseSearch(const Index& index, const Send& lost, const history::AuditBatch& original)
      : index_(index), lost_(lost), partition_(index.partitions[lost.object]), original_(original) {}

  [[nodiscard]] SequenceReuse result() const {
    const Send* replaced = sender(lost_.offset);
    if (replaced == nullptr || replaced->process != lost_.process || !was_given_up(*replaced) || epoch_had_ended())
      return SequenceReuse::ruled_out;
    const history::AuditBatch* previous = &original_;
    int remembered = 1;
    for (const history::AuditBatch& batch : batches_after(partition_, original_)) {
      const Send* first = sender(batch.base_offset);
      const bool same_producer = batch.producer_id == original_.producer_id;
      const bool same_client = same_producer || (first != nullptr && first->process == lost_.process);
      if (batch.control != history::ControlType::data || !same_client) continue;
      const bool same_epoch = same_producer && batch.producer_epoch == original_.producer_epoch;
      if (first == nullptr) return SequenceReuse::possible;
      // Compaction can remove the batches in between. Otherwise, a gap is the place of the lost write.
      if (same_epoch && !follows(*previous, batch))
        return partition_.newest_of_key.empty() ? SequenceReuse::ruled_out : SequenceReuse::possible;
      if (was_sent_later(*first)) return same_epoch ? SequenceReuse::proven : SequenceReuse::possible;
      // The client can have gone back past this batch only if it gave it up too.
      if (!same_epoch || !was_given_up(*first) || ++remembered > kBatchesThatBrokersRemember)
        return SequenceReuse::ruled_out;
      previous = &batch;
    }
    return SequenceReuse::possible;
  }

 private:
  static bool follows(const history::AuditBatch& previous, const history::AuditBatch& next) {
    constexpr std::int64_t kSequences = std::int64_t{1} << 31;
    return (previous.base_sequence + previous.last_offset - previous.base_offset + 1) % kSequences ==
           next.base_sequence;
  }

  [[nodiscard]] const Send* sender(std::int64_t offset) const {
    const Send* send = index_.send_of(partition_.value_at(offset));
    return send != nullptr && send->object == lost_.object ? send : nullptr;
  }

  [[nodiscard]] bool was_given_up(const Send& send) const {
    return send.state != Sent::ok && send.end_ns != 0 && send.end_ns <= lost_.invoke_ns;
  }

  // Sends with the same time are in the order of their value IDs.
  [[nodiscard]] bool was_sent_later(const Send& send) const {
    return std::tuple(send.invoke_ns, &send) > std::tuple(lost_.invoke_ns, &lost_);
  }

  [[nodiscard]] bool epoch_had_ended() const {
    return std::ranges::any_of(index_.resets, [&](const history::ProducerReset& reset) {
      return reset.old_producer_id == original_.producer_id && reset.old_producer_epoch == original_.producer_epoch &&
             reset.time_ns < lost_.invoke_ns;
    });
  }

  const Index& index_;
  const Send& lost_;
  const Partition& partition_;
  const history::AuditBatch& original_;
};

}  // namespace

SequenceReuse sequence_reuse(const Index& index, const Send& lost) {
  const history::AuditBatch* original = batch_at(index.partitions[lost.object], lost.offset);
  if (original == nullptr || original->producer_id < 0) return SequenceReuse::ruled_out;
  return ReuseSearch(index, lost, *original).result();
}

bool may_be_forgotten(const Index& index, const history::AuditBatch& batch, std::uint64_t time_ns) {
  const Partition& partition = index.partitions[batch.object];
  int appended = 0;
  for (const history::AuditBatch& later : batches_after(partition, batch)) {
    if (later.control != history::ControlType::data) continue;
    // Whatever follows a record in the log was appended after that record was sent.
    const Send* first = index.send_of(partition.value_at(later.base_offset));
    if (first != nullptr && first->invoke_ns > time_ns) return false;
    if (later.producer_id == batch.producer_id && later.producer_epoch == batch.producer_epoch &&
        ++appended == kBatchesThatBrokersRemember)
      return true;
  }
  return false;
}

}  // namespace ordeal::checker
