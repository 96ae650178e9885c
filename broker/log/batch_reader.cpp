#include "broker/log/batch_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/log/log_files.h"
#include "broker/wire/record_batch.h"

namespace ordeal::log {

std::unexpected<Error> BatchReader::corrupt(std::uint64_t position, std::string_view reason) const {
  return fail(Errc::corrupt, fmt::format("{} at byte {}: {}", plan_.name_, position, reason));
}

// The window always contains the selected batches, so the bytes that are returned are the bytes that were verified.
Result<ByteView> BatchReader::load(std::uint64_t position, std::size_t size) {
  if (position >= window_position_ && position + size <= window_position_ + window_.size()) {
    return window_.view.subspan(position - window_position_, size);
  }
  const std::uint64_t remaining = plan_.end_position_ - position;
  std::uint64_t wanted = size;
  Slice retained;
  if (mode_ == Mode::headers_only) {
    constexpr std::size_t kBytesPerHeader = 8 << 10;  // smaller batches are cheaper to copy
    if (++loads_ > 8 + std::min(plan_.bytes_max_, plan_.end_position_ - plan_.position_) / kBytesPerHeader) {
      return fail(Errc::timed_out, "small batches");
    }
  } else {
    retained = records();
    const std::size_t allowed = plan_.bytes_max_ - std::min(plan_.bytes_max_, retained.size());
    wanted = std::min(std::max(size, allowed), remaining) + plan_.slack_ + wire::kBatchHeaderSize;
  }
  Buffer buffer(retained.size() + std::min(wanted, remaining));
  std::copy_n(retained.view.data(), retained.size(), buffer.data());
  const MutableByteView target = MutableByteView(buffer).subspan(retained.size());
  using Read = Result<std::optional<std::size_t>>;
  const Read read = mode_ == Mode::blocking ? Read(plan_.file_->read_at(position, target))
                                            : plan_.file_->read_cached(position, target);
  if (!read) return fail(read.error().at(plan_.name_));
  const std::optional<std::size_t> count = *read;
  if (!count) return fail(Errc::timed_out, "not cached");
  if (*count < size) return corrupt(position, "the file is truncated");
  window_ = Slice::own(std::move(buffer)).sub(0, retained.size() + *count);
  window_position_ = position - retained.size();
  return window_.view.subspan(retained.size(), size);
}

Slice BatchReader::records() const {
  if (!selected_.begin || selected_.size == 0) return {};
  return window_.sub(*selected_.begin - window_position_, selected_.size);
}

Result<BatchReader::Header> BatchReader::next_header(std::uint64_t position) {
  const auto bytes = load(position, wire::kBatchHeaderSize);
  if (!bytes) return fail(bytes.error());
  Header header{.position = position,
                .size = wire::kBatchLengthOverhead + load_be<std::uint32_t>(bytes->data() + 8),
                .base = load_be<std::int64_t>(bytes->data()),
                .epoch = load_be<std::int32_t>(bytes->data() + 12),
                .empty = load_be<std::int32_t>(bytes->data() + 57) == 0};
  if (static_cast<std::int8_t>((*bytes)[16]) != wire::kBatchMagic || header.size < wire::kBatchHeaderSize ||
      header.size > plan_.end_position_ - position) {
    return corrupt(position, "no batch begins here");
  }
  if (!previous_) first_offset_ = header.base;
  const Offset lowest = previous_ ? previous_->last + 1 : plan_.segment_base_;
  const auto delta = load_be<std::int32_t>(bytes->data() + 23);
  if (header.base < lowest || delta < 0 || delta >= plan_.segment_end_ - header.base) {
    return corrupt(position, "the offsets are out of order");
  }
  header.last = header.base + delta;
  if ((position + header.size == plan_.end_position_) != (header.last + 1 == plan_.segment_end_)) {
    return corrupt(position, "the batch does not match the end of the segment");
  }
  if (!previous_ && position > 0 && (header.last != plan_.indexed_last_ || header.base > plan_.from_)) {
    return corrupt(position, "the batch does not match its index entry");
  }
  return header;
}

// The header is compared because `bytes` may come from a second read.
bool BatchReader::is_intact(const Header& header, ByteView bytes) const {
  const auto batch = wire::BatchView::parse(bytes);
  return batch && batch->base_offset() == header.base && batch->partition_leader_epoch() == header.epoch &&
         checksum_good(*batch, *plan_.switches_);
}

bool BatchReader::verify_lent(ByteView lent) const {
  const std::uint64_t begin = selected_.begin.value_or(0);
  // The selection may depend on batches outside it, such as empty ones that it omits.
  if (unverified_.empty() || unverified_.front().position != begin ||
      unverified_.back().position + unverified_.back().size != begin + lent.size())
    return false;
  return plan_.file_->verify_lent(begin, lent, [&] {
    return std::ranges::all_of(unverified_, [&](const Header& header) {
      return is_intact(header, lent.subspan(header.position - begin, header.size));
    });
  });
}

Status BatchReader::verify_crc(const Header& header) {
  // This mutation reproduces a bug of Kafka, which relies on recovery and does not verify reads.
  if (plan_.switches_->is_on(mutation::Bug::disk_keep_clean_marker)) return {};
  if (mode_ == Mode::headers_only) {
    unverified_.push_back(header);
    return {};
  }
  const auto bytes = load(header.position, header.size);
  if (!bytes) return fail(bytes.error());
  if (!is_intact(header, *bytes)) {
    return corrupt(header.position, fmt::format("the batch at offset {} fails its checksum", header.base));
  }
  return {};
}

// Returns false if the batch does not fit into the selection.
Result<bool> BatchReader::take(const Header& header) {
  const bool omitted = plan_.omits_empty_ && header.empty && header.last + 1 < plan_.limit_;
  if (!omitted && !selected_.begin) selected_.begin = header.position;
  const bool fits = selected_.size + header.size <= plan_.bytes_max_ || (selected_.size == 0 && plan_.at_least_one_);
  if (selected_.begin && !fits) return false;
  const LeaderEpoch epoch = plan_.epochs_.epoch_of(header.last);
  if (epoch != kNoEpoch && epoch != header.epoch) {
    return corrupt(header.position, fmt::format("the leader epoch is {} instead of {}", header.epoch, epoch));
  }
  ORDEAL_TRY(verify_crc(header));
  selected_.reached = header.last + 1;
  if (!selected_.begin) return true;
  selected_.size += header.size;
  selected_.omitted = omitted ? selected_.omitted + header.size : 0;
  return true;
}

Status BatchReader::scan(std::uint64_t start) {
  if (start >= plan_.end_position_ && start > 0) return corrupt(start, "the index entry is past the end");
  for (std::uint64_t position = start; position < plan_.end_position_;) {
    const auto header = next_header(position);
    if (!header) return fail(header.error());
    verified_ = selected_;
    const bool gap = previous_ ? header->base > previous_->last + 1 : start == 0 && header->base > plan_.segment_base_;
    // Compaction leaves gaps, but so does a skipped batch with a corrupt length or last offset.
    if (gap && previous_ && selected_.size == 0) ORDEAL_TRY(verify_crc(*previous_));
    previous_ = *header;
    position += header->size;
    if (header->last < plan_.from_) continue;
    if (header->last >= plan_.limit_) break;
    const Result<bool> taken = take(*header);
    if (!taken) return fail(taken.error());
    if (!*taken) break;
    if (!gap) verified_ = selected_;
  }
  return {};
}

Result<BatchReader::Selection> BatchReader::select(std::uint64_t start) {
  selected_.reached = plan_.from_;
  if (const Status scanned = scan(start); !scanned) {
    if (scanned.error().code != Errc::corrupt || verified_.size == 0) return fail(scanned.error());
    selected_ = verified_;
  }
  selected_.size -= selected_.omitted;
  return selected_;
}

}  // namespace ordeal::log
