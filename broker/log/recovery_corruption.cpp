// Distinguishes corruption from the torn tail of a crash. Recovery truncates a torn tail, which was never acknowledged.
// It refuses to open a corrupt log, so the evidence stays on disk until the replica has left the ISR and the ELR.
#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "broker/log/recovery.h"
#include "broker/wire/batch_damage.h"

namespace ordeal::log {
namespace {

constexpr std::size_t kLengthField = 8;
constexpr std::size_t kCrcField = 17;
constexpr std::size_t kCrcCoversFrom = 21;
constexpr std::uint64_t kExaminedMax = 16 << 20;

std::uint32_t crc_syndrome(ByteView batch) {
  return crc32c(batch.subspan(kCrcCoversFrom)) ^ load_be<std::uint32_t>(batch.data() + kCrcField);
}

// A CRC is linear, so the syndrome of one flipped bit depends only on that bit's distance from the end. A bit that is
// missing from trailing zeros does not count, because a torn write leaves the same bytes.
bool is_single_bit_error(std::uint32_t syndrome, ByteView batch) {
  constexpr std::uint32_t kPolynomial = 0x82f63b78;
  std::uint32_t candidate = 1;
  for (std::size_t bit = 0; bit < (batch.size() - kCrcCoversFrom) * 8; ++bit) {
    candidate = (candidate >> 1U) ^ ((candidate & 1U) * kPolynomial);
    if (candidate == syndrome) return std::ranges::max(batch.last(bit / 8 + 1)) != 0;
  }
  return std::has_single_bit(syndrome);  // the bit is in the CRC itself
}

// Returns whether `tail` begins with a batch that matches its CRC except for at most one bit, and that is followed by
// another batch or by the end of the file. A torn write loses more than that.
bool was_written_completely(ByteView tail) {
  if (tail.size() < wire::kBatchHeaderSize) return false;
  const auto length = load_be<std::uint32_t>(tail.data() + kLengthField);
  for (unsigned bit = 0; bit <= 32; ++bit) {
    const std::uint32_t flipped = bit == 32 ? 0 : 1U << bit;
    const std::size_t size = wire::kBatchLengthOverhead + (length ^ flipped);
    if (size < wire::kBatchHeaderSize || size > tail.size()) continue;
    wire::BatchIterator following(tail.subspan(size));
    if (!following.next() && following.error()) continue;
    const std::uint32_t syndrome = crc_syndrome(tail.first(size));
    if (syndrome == 0 || (flipped == 0 && is_single_bit_error(syndrome, tail.first(size)))) return true;
  }
  return false;
}

}  // namespace

Status PartitionLog::Recovery::suspect(std::string reason) const {
  if (hints_.on_corruption != OnCorruption::refuse) return {};
  return fail(Errc::corrupt, std::move(reason));
}

// The checkpoint may lack the newest epochs, but not those of committed records.
Status PartitionLog::Recovery::compare_epoch(Offset offset, LeaderEpoch epoch) const {
  const LeaderEpoch stored = stored_epochs_.epoch_of(offset);
  if (stored == kNoEpoch || stored == epoch || !epochs_doubted()) return {};
  if (epoch > stored_epochs_.latest() && offset >= hints_.committed) return {};
  return suspect(fmt::format("offset {} has leader epoch {}, but the checkpoint has {}", offset, epoch, stored));
}

Status PartitionLog::Recovery::check_torn(const Segment& segment, std::uint64_t file_size) const {
  if (hints_.on_corruption == OnCorruption::truncate) return {};
  Bytes tail(std::min(file_size - segment.size(), kExaminedMax));
  const auto count = segment.file()->read_at(segment.size(), tail);
  if (!count) return fail(count.error().at(segment.name()));
  tail.resize(*count);
  if (segment.next_offset() >= hints_.committed && !was_written_completely(tail)) return {};
  ORDEAL_TRY(suspect(report_.reason));
  if (segment.base() != *bases_.rbegin() || wire::find_checksummed_records(tail)) {
    return fail(Errc::corrupt, report_.reason);
  }
  return {};
}

Status PartitionLog::Recovery::check_end() const {
  const Offset end = std::max(log_.log_end_, log_.log_start_);
  const bool exact = hints_.clean_shutdown && hints_.committed > 0;
  if (end < hints_.committed || (exact && end != hints_.committed)) {
    return suspect(fmt::format("the log ends at offset {}, but was persisted up to {}", end, hints_.committed));
  }
  // No successor bounds the base offset of the last batch. Compaction does not reach the active segment, so a gap gets
  // there only by replication or truncation, which record that first.
  if (ends_after_gap_ && !log_.gaps_permitted_)
    return suspect(fmt::format("the last batch, which ends at offset {}, follows a gap", end));
  return {};
}

}  // namespace ordeal::log
