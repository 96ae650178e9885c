// Offsets by timestamp (ListOffsets): segment by largest timestamp, time index, then the records themselves.
#include "broker/log/lookup.h"

#include <algorithm>
#include <utility>

#include "broker/log/partition_log.h"
#include "broker/log/segment.h"

namespace ordeal::log {
namespace {

// Passes the records of `batch` with offset >= from to `visit`, until that returns true.
template <typename Visit>
Status visit_records(const wire::BatchView& batch, Offset from, Visit visit) {
  auto reader = wire::RecordReader::open(batch);
  if (!reader) return fail(reader.error());
  wire::Record record;
  while (true) {
    const auto more = reader->next(record);
    if (!more) return fail(more.error());
    if (!*more || (record.offset >= from && visit(record))) return {};
  }
}

// The first record of `batch` with timestamp >= wanted and offset >= from.
Result<std::optional<TimestampOffset>> find_record(const wire::BatchView& batch, WallMs wanted, Offset from) {
  std::optional<TimestampOffset> found;
  ORDEAL_TRY(visit_records(batch, from, [&](const wire::Record& record) {
    if (record.timestamp >= wanted) found = {record.offset, record.timestamp, batch.partition_leader_epoch()};
    return found.has_value();
  }));
  return found;
}

// The largest timestamp of the records of `batch` with offset >= from.
Result<WallMs> largest_time_in(const wire::BatchView& batch, Offset from) {
  if (batch.base_offset() >= from) return batch.max_timestamp();
  WallMs largest = kNoTimestamp;
  if (batch.last_offset() < from) return largest;
  if (!batch.crc_ok()) return fail(Errc::corrupt, "a batch fails its checksum");
  ORDEAL_TRY(visit_records(batch, from, [&](const wire::Record& record) {
    largest = std::max(largest, record.timestamp);
    return false;
  }));
  return largest;
}

}  // namespace

// An entry that names another batch, or none, is not believed.
Result<std::uint64_t> TimeLookup::begin_in(const LookupPart& part) {
  if (part.before.timestamp < 0) return std::uint64_t{0};
  const auto sound = Segment::holds(*part.file, part.name, part.position, part.size, part.base + part.before.last,
                                    part.before.timestamp);
  if (!sound) return fail(sound.error());
  return *sound ? part.position : std::uint64_t{0};
}

Result<std::optional<TimestampOffset>> TimeLookup::run() {
  for (const LookupPart& part : parts_) {
    const auto begin = begin_in(part);
    if (!begin) return fail(begin.error());
    std::optional<TimestampOffset> found;
    Status bad;
    const auto end =
        Segment::scan_file(*part.file, part.name, *begin, part.size,
                           [&](const wire::BatchView& batch, std::uint64_t) -> std::optional<std::string> {
                             if (!batch.crc_ok()) {
                               bad = fail(Errc::corrupt, part.name + ": a batch fails its checksum");
                               return bad.error().text;
                             }
                             if (batch.base_offset() >= limit_) return std::string("limit");
                             if (batch.max_timestamp() < timestamp_) return std::nullopt;
                             if (batch.last_offset() < log_start_) return std::nullopt;
                             auto record = find_record(batch, timestamp_, log_start_);
                             if (!record) {
                               bad = fail(record.error().at(part.name));
                               return record.error().text;
                             }
                             if (!*record) return std::nullopt;
                             found = **record;
                             return std::string("found");
                           });
    if (!end) return fail(end.error());
    if (!bad) return fail(bad.error());
    if (found) return found->offset < limit_ ? found : std::nullopt;
  }
  return std::nullopt;
}

Result<WallMs> LargestTime::run() {
  for (const LookupPart& part : parts_) {
    Result<WallMs> largest = kNoTimestamp;
    const auto end =
        Segment::scan_file(*part.file, part.name, 0, part.size,
                           [&](const wire::BatchView& batch, std::uint64_t) -> std::optional<std::string> {
                             if (batch.base_offset() >= limit_) return std::string("limit");
                             largest = largest_time_in(batch, log_start_);
                             if (!largest) return largest.error().text;
                             best_ = std::max(best_, *largest);
                             return std::nullopt;
                           });
    if (!end) return fail(end.error());
    if (!largest) return fail(largest.error().at(part.name));
  }
  return best_;
}

Result<TimeLookup> PartitionLog::plan_lookup(WallMs timestamp, Offset limit) const {
  ORDEAL_TRY(check_usable());
  TimeLookup lookup;
  lookup.timestamp_ = timestamp;
  lookup.limit_ = limit;
  lookup.log_start_ = log_start_;
  for (const auto& [base, segment] : segments_) {
    if (segment->max_timestamp() < timestamp || segment->empty()) continue;
    const TimeIndex::Entry before = segment->times().lookup(timestamp - 1);
    const std::uint64_t position = before.timestamp < 0 ? 0 : segment->position_before(base + before.last);
    lookup.parts_.push_back({segment->name(), segment->readable(), segment->size(), base, before, position});
  }
  return lookup;
}

Result<LargestTime> PartitionLog::plan_largest_time(Offset limit) const {
  ORDEAL_TRY(check_usable());
  LargestTime largest;
  largest.limit_ = limit;
  largest.log_start_ = log_start_;
  for (const auto& [base, segment] : segments_) {
    if (base >= limit) break;
    if (segment->next_offset() <= limit && log_start_ <= base) {
      largest.best_ = std::max(largest.best_, segment->max_timestamp());
    } else if (!segment->empty()) {
      largest.parts_.push_back({segment->name(), segment->readable(), segment->size(), base, {}, 0});
    }
  }
  return largest;
}

Result<std::optional<TimestampOffset>> PartitionLog::offset_for_timestamp(WallMs timestamp, Offset limit) const {
  auto lookup = plan_lookup(timestamp, limit);
  if (!lookup) return fail(lookup.error());
  return lookup->run();
}

Result<std::optional<TimestampOffset>> PartitionLog::max_timestamp(Offset limit) const {
  auto largest = plan_largest_time(limit);
  if (!largest) return fail(largest.error());
  const auto time = largest->run();
  if (!time) return fail(time.error());
  if (*time < 0) return std::nullopt;
  return offset_for_timestamp(*time, limit);
}

}  // namespace ordeal::log
