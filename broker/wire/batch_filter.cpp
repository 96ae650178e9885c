// Re-encodes the records that a batch keeps.
#include "broker/wire/batch_filter.h"

#include <algorithm>

#include "broker/wire/compression.h"

namespace ordeal::wire {

Bytes filtered_batch(const BatchView& batch, std::span<const Record> kept, std::optional<WallMs> delete_horizon) {
  const WallMs base_timestamp = kept.empty() ? kNoTimestamp : delete_horizon.value_or(batch.base_timestamp());
  WallMs max_timestamp = kept.empty() || batch.is_log_append_time() ? batch.max_timestamp() : kNoTimestamp;
  Bytes plain;
  for (const Record& record : kept) {
    // Unsigned on purpose: the times are what clients claim.
    const auto timestamp_delta = static_cast<std::int64_t>(static_cast<std::uint64_t>(record.timestamp) -
                                                           static_cast<std::uint64_t>(base_timestamp));
    const auto offset_delta = static_cast<std::int32_t>(record.offset - batch.base_offset());
    write_record(plain, timestamp_delta, offset_delta, record.key, record.value, record.headers);
    max_timestamp = std::max(max_timestamp, record.timestamp);
  }
  std::int16_t attributes = batch.attributes();
  if (delete_horizon) attributes |= kDeleteHorizonBit;
  if (kept.empty()) attributes = static_cast<std::int16_t>(attributes & ~(kCodecMask | kDeleteHorizonBit));
  const Bytes payload =
      kept.empty() || batch.codec() == Codec::none ? std::move(plain) : compress(batch.codec(), plain);

  const ByteView header = batch.bytes().first(kBatchHeaderSize);
  Bytes out(header.begin(), header.end());
  out.insert(out.end(), payload.begin(), payload.end());
  store_be<std::int32_t>(out.data() + 8, static_cast<std::int32_t>(out.size() - kBatchLengthOverhead));
  store_be<std::int16_t>(out.data() + 21, attributes);
  store_be<std::int64_t>(out.data() + 27, base_timestamp);
  store_be<std::int64_t>(out.data() + 35, max_timestamp);
  store_be<std::int32_t>(out.data() + 57, static_cast<std::int32_t>(kept.size()));
  refresh_crc(out);
  return out;
}

}  // namespace ordeal::wire
