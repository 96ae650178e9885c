// Appending: what a leader accepts from a client, what a follower accepts from its leader.
//
// Order, the same for both: check everything, roll, write, then let the batch count (end, indexes, epochs, producers).
// A batch that fails any check leaves no trace; a write that fails fails the log.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/log/partition_log.h"
#include "broker/log/segment.h"
#include "broker/wire/batch_filter.h"

namespace ordeal::log {
namespace {

using wire::ErrorCode;

constexpr std::size_t kPrefix = 16;  // base offset, length, leader epoch: outside the checksum, rewritten by the leader
constexpr std::int16_t kKnownCodecs = 4;
constexpr std::size_t kDecompressedMax = 256 << 20;

AppendError refuse(ErrorCode code, std::string text) { return {code, std::move(text), {}}; }

AppendError refuse_framing(ErrorCode code, std::string text) { return {code, std::move(text), {}, true}; }

AppendError storage_error(const Error& error) { return refuse(ErrorCode::kafka_storage_error, error.text); }

ErrorCode code_of(ProducerVerdict verdict) {
  switch (verdict) {
    case ProducerVerdict::stale_epoch:
      return ErrorCode::invalid_producer_epoch;
    case ProducerVerdict::out_of_order:
      return ErrorCode::out_of_order_sequence_number;
    case ProducerVerdict::invalid_txn:
      return ErrorCode::invalid_txn_state;
    case ProducerVerdict::fenced:
      return ErrorCode::transaction_coordinator_fenced;
    case ProducerVerdict::append:
    case ProducerVerdict::duplicate:
      break;
  }
  return ErrorCode::none;
}

std::optional<AppendError> check_size(const wire::BatchView& batch, const LogConfig& config) {
  if (batch.size() <= static_cast<std::size_t>(config.max_message_bytes)) return std::nullopt;
  return refuse(ErrorCode::message_too_large,
                fmt::format("{} bytes, max.message.bytes is {}", batch.size(), config.max_message_bytes));
}

// What is wrong with bytes that are no batch; nullopt: they are the beginning of one. Clients send again what is
// CORRUPT_MESSAGE, so that is for damage on the way only: what was made wrongly arrives no better the next time.
std::optional<ErrorCode> fault_in(ByteView bytes) {
  constexpr std::int32_t kLengthMin = 14;  // of the oldest format
  constexpr std::size_t kCrcAt = 17;
  constexpr std::size_t kCrcFrom = 21;
  if (bytes.size() < wire::kBatchLengthOverhead) return std::nullopt;
  const auto length = load_be<std::int32_t>(bytes.data() + 8);
  if (length < kLengthMin) return ErrorCode::corrupt_message;
  if (bytes.size() <= kPrefix) return std::nullopt;
  const auto magic = static_cast<std::int8_t>(bytes[kPrefix]);
  if (magic < 0 || magic > wire::kBatchMagic) return ErrorCode::corrupt_message;
  const std::size_t size = wire::kBatchLengthOverhead + static_cast<std::size_t>(length);
  if (size > bytes.size()) return std::nullopt;
  if (magic < wire::kBatchMagic) return ErrorCode::invalid_record;
  const bool sound = size >= wire::kBatchHeaderSize && load_be<std::uint32_t>(bytes.data() + kCrcAt) ==
                                                           crc32c(bytes.subspan(kCrcFrom, size - kCrcFrom));
  return sound ? ErrorCode::invalid_record : ErrorCode::corrupt_message;
}

// Of records that cannot be read though the checksum is right. Kafka has no word for a payload that does not decompress.
ErrorCode code_of_records(const wire::BatchView& batch) {
  const bool packed = batch.codec_id() != 0;
  const bool opens = !packed || wire::decompress(batch.codec(), batch.payload(), kDecompressedMax).has_value();
  return opens ? ErrorCode::invalid_record : ErrorCode::unknown_server_error;
}

// The same records under another codec. Everything in the header but length, codec bits and checksum stays.
Result<Bytes> recompress(const wire::BatchView& batch, wire::Codec codec) {
  auto plain = wire::decompress(batch.codec(), batch.payload(), kDecompressedMax);
  if (!plain) return fail(plain.error());
  const Bytes payload = codec == wire::Codec::none ? std::move(*plain) : wire::compress(codec, *plain);
  const ByteView header = batch.bytes().first(wire::kBatchHeaderSize);
  Bytes result(header.begin(), header.end());
  result.insert(result.end(), payload.begin(), payload.end());
  store_be<std::int32_t>(result.data() + 8, static_cast<std::int32_t>(result.size() - wire::kBatchLengthOverhead));
  const auto attributes =
      static_cast<std::int16_t>((batch.attributes() & ~wire::kCodecMask) | static_cast<std::int16_t>(codec));
  store_be<std::int16_t>(result.data() + 21, attributes);
  wire::refresh_crc(result);
  return result;
}

// The same records, which have been read before, with offsets in the order in which they stand.
Bytes renumber(const wire::BatchView& batch) {
  auto reader = wire::RecordReader::open(batch);
  ORDEAL_CHECK(reader.has_value(), "a batch that was read does not open again");
  std::vector<wire::Record> records;
  for (wire::Record record; reader->next(record).value_or(false);) {
    record.offset = batch.base_offset() + std::ssize(records);
    records.push_back(record);
  }
  return wire::filtered_batch(batch, records, std::nullopt);
}

}  // namespace

// `view` is the caller's bytes, or those of `owned` where the broker had to change what the checksum covers.
struct PartitionLog::Accepted {
  explicit Accepted(const wire::BatchView& batch) : view(batch) {}

  void rewrite(Bytes bytes) {
    owned = std::move(bytes);
    auto parsed = wire::BatchView::parse(owned);
    ORDEAL_CHECK(parsed.has_value(), "a rewritten batch does not parse");
    view = *parsed;
  }
  MutableByteView writable() {
    if (owned.empty()) rewrite(Bytes(view.bytes().begin(), view.bytes().end()));
    return owned;
  }

  wire::BatchView view;
  Bytes owned;
};

// --- Leader ---

PartitionLog::AppendResult PartitionLog::append_as_leader(const Source& batches, LeaderEpoch epoch, WallMs wall,
                                                          AppendOrigin origin, const AppendProof& proof) {
  if (auto usable = check_usable(); !usable) return std::unexpected(storage_error(usable.error()));
  if (epoch < epochs_.latest()) {
    return std::unexpected(refuse(ErrorCode::not_leader_or_follower,
                                  fmt::format("append in epoch {} after epoch {}", epoch, epochs_.latest())));
  }
  auto accepted = accept(batches.view, wall, origin);
  if (!accepted) return std::unexpected(std::move(accepted.error()));
  const wire::BatchView& first = accepted->front().view;
  if (origin == AppendOrigin::client && first.has_producer_id()) {
    const std::int32_t lowest = verifications_.lowest_sequence(first.producer_id(), first.producer_epoch());
    const bool is_new = first.producer_id() >= new_producers_from_;
    const ProducerDecision decision = producers_.check(first, switches_, is_new, lowest);
    if (decision.verdict == ProducerVerdict::duplicate) {
      const ProducerBatch& original = decision.original;
      return AppendInfo{original.base_offset(), original.last_offset, original.timestamp, log_start_, true};
    }
    if (decision.verdict != ProducerVerdict::append) {
      return std::unexpected(refuse(code_of(decision.verdict), decision.text));
    }
  }
  for (const Accepted& batch : *accepted) {
    if (auto refused = check_producer(batch.view, origin, proof)) return std::unexpected(std::move(*refused));
  }
  return write_accepted(*accepted, batches.owner, epoch, wall, proof);
}

// What concerns transactions: markers, the epochs of coordinators' own batches, and who may begin one here (KIP-890).
std::optional<AppendError> PartitionLog::check_producer(const wire::BatchView& batch, AppendOrigin origin,
                                                        const AppendProof& proof) const {
  if (!batch.has_producer_id()) return std::nullopt;
  ProducerDecision decision;
  if (batch.is_control()) {
    const auto marker = marker_of(batch);
    if (!marker) return refuse(ErrorCode::invalid_record, marker.error().text);
    decision = producers_.check_marker(batch, *marker, proof.transaction_version, switches_);
  } else if (origin == AppendOrigin::coordinator) {
    decision = producers_.check_epoch(batch);
  }
  if (decision.verdict != ProducerVerdict::append) return refuse(code_of(decision.verdict), decision.text);
  if (batch.is_control() || !batch.is_transactional()) return std::nullopt;
  const ProducerId producer = batch.producer_id();
  const ProducerEpoch epoch = batch.producer_epoch();
  if (!proof.guard.empty()) {
    if (verifications_.holds(producer, epoch, proof.guard) ||
        switches_.active(mutation::Bug::txn_verify_then_append_unguarded)) {
      return std::nullopt;
    }
    ORDEAL_MARK("log.verification_void");
    return refuse(ErrorCode::invalid_txn_state,
                  fmt::format("producer {} epoch {}: its transaction ended while it was asked about", producer, epoch));
  }
  const bool asked_for = origin == AppendOrigin::client && config_.verify_transactions;
  if (!asked_for || producers_.in_transaction(producer, epoch) ||
      switches_.active(mutation::Bug::txn_no_verify_on_append)) {
    return std::nullopt;
  }
  ORDEAL_MARK("log.transaction_unverified");
  return refuse(ErrorCode::invalid_txn_state,
                fmt::format("producer {} epoch {}: nobody was asked about its transaction", producer, epoch));
}

void PartitionLog::on_refused(ByteView bytes, WallMs now) {
  const auto batch = wire::BatchView::parse(bytes);
  if (!batch || !batch->has_producer_id() || !switches_.active(mutation::Bug::idem_state_before_append)) return;
  producers_.update(*batch, log_end_, now);
}

std::expected<std::vector<PartitionLog::Accepted>, AppendError> PartitionLog::accept(ByteView batches, WallMs wall,
                                                                                     AppendOrigin origin) const {
  std::vector<Accepted> accepted;
  wire::BatchIterator it(batches);
  while (const auto batch = it.next()) {
    if (origin == AppendOrigin::client && !accepted.empty()) {
      return std::unexpected(refuse_framing(ErrorCode::invalid_record, "more than one batch for a partition"));
    }
    Accepted candidate(*batch);
    if (auto refused = accept_batch(candidate, wall, origin)) return std::unexpected(std::move(*refused));
    accepted.push_back(std::move(candidate));
  }
  if (const ByteView rest = batches.subspan(it.position()); !rest.empty()) {
    const std::optional<ErrorCode> fault = fault_in(rest);
    // The beginning of another batch is dropped, as clients of old sent it.
    const bool harmless = !fault && !accepted.empty() && origin == AppendOrigin::client;
    const std::string text = it.error() ? it.error()->text : "the batch is cut short";
    const bool whole = fault == ErrorCode::invalid_record && rest[kPrefix] == wire::kBatchMagic;
    if (whole) return std::unexpected(refuse(*fault, text));
    if (!harmless) return std::unexpected(refuse_framing(fault.value_or(ErrorCode::invalid_record), text));
  }
  if (accepted.empty()) return std::unexpected(refuse_framing(ErrorCode::invalid_record, "no batch"));
  return accepted;
}

std::optional<AppendError> PartitionLog::accept_batch(Accepted& accepted, WallMs wall, AppendOrigin origin) const {
  const wire::BatchView sent = accepted.view;
  if (origin == AppendOrigin::client) {
    if (sent.base_offset() != 0) {
      return refuse(ErrorCode::invalid_record, fmt::format("base offset {} instead of 0", sent.base_offset()));
    }
    if (auto refused = check_size(sent, config_)) return refused;
  }
  if (!checksum_good(sent, switches_)) return refuse(ErrorCode::corrupt_message, "the batch fails its checksum");
  if (sent.codec_id() > kKnownCodecs) {
    return refuse(ErrorCode::unknown_server_error, fmt::format("there is no codec {}", sent.codec_id()));
  }
  if (sent.record_count() <= 0 || sent.record_count() - 1 != sent.last_offset_delta()) {
    return refuse(ErrorCode::invalid_record,
                  fmt::format("{} records with last offset delta {}", sent.record_count(), sent.last_offset_delta()));
  }
  if (origin == AppendOrigin::client) {
    if (sent.is_control()) return refuse(ErrorCode::invalid_record, "clients may not write control batches");
    if (sent.has_producer_id() && sent.base_sequence() < 0) {
      return refuse(ErrorCode::invalid_record, fmt::format("producer {} without a sequence", sent.producer_id()));
    }
  }
  WallMs max_timestamp = sent.max_timestamp();
  bool in_order = true;
  if (auto refused = check_records(sent, wall, origin, max_timestamp, in_order)) return refused;
  if (!in_order) accepted.rewrite(renumber(sent));  // some clients leave that to the broker, and Kafka lets them
  if (config_.compression && sent.codec() != *config_.compression && !sent.is_control()) {
    auto changed = recompress(accepted.view, *config_.compression);
    if (!changed) return refuse(ErrorCode::corrupt_message, changed.error().text);
    accepted.rewrite(std::move(*changed));
  }
  if (!accepted.owned.empty()) {
    // The limits are about what is stored: a few bytes may hold a thousand times as many.
    if (auto refused = check_size(accepted.view, config_)) return refused;
  }
  if (accepted.view.size() > static_cast<std::size_t>(config_.segment_bytes)) {
    return refuse(ErrorCode::record_list_too_large,
                  fmt::format("{} bytes, segment.bytes is {}", accepted.view.size(), config_.segment_bytes));
  }
  if (config_.log_append_time && !sent.is_control()) {
    wire::set_log_append_time(accepted.writable(), wall);
  } else if (max_timestamp != sent.max_timestamp() || sent.is_log_append_time()) {
    // The time index trusts the header, so the header has to be true.
    const MutableByteView bytes = accepted.writable();
    const auto attributes = static_cast<std::int16_t>(accepted.view.attributes() & ~wire::kLogAppendTimeBit);
    store_be<std::int16_t>(bytes.data() + 21, attributes);
    store_be<std::int64_t>(bytes.data() + 35, max_timestamp);
    wire::refresh_crc(bytes);
  }
  return std::nullopt;
}

// Walks the records: framing, offsets, keys of compacted topics, timestamps. Sets the true maximum of the timestamps.
std::optional<AppendError> PartitionLog::check_records(const wire::BatchView& batch, WallMs wall, AppendOrigin origin,
                                                       WallMs& max_timestamp, bool& in_order) const {
  auto reader = wire::RecordReader::open(batch);
  if (!reader) return refuse(code_of_records(batch), reader.error().text);
  const bool keys = config_.compacted && !batch.is_control();
  const bool times = !config_.log_append_time && origin == AppendOrigin::client;
  const bool marked = origin == AppendOrigin::client && batch.is_log_append_time();
  const WallMs oldest = config_.timestamp_before_max_ms >= wall ? std::numeric_limits<WallMs>::min()
                                                                : wall - config_.timestamp_before_max_ms;
  const WallMs newest = config_.timestamp_after_max_ms > std::numeric_limits<WallMs>::max() - wall
                            ? std::numeric_limits<WallMs>::max()
                            : wall + config_.timestamp_after_max_ms;
  AppendError bad;
  wire::Record record;
  max_timestamp = kNoTimestamp;
  for (std::int32_t index = 0;; ++index) {
    const auto more = reader->next(record);
    if (!more) return refuse(ErrorCode::invalid_record, more.error().text);
    if (!*more) break;
    if (batch.codec_id() != 0 && std::cmp_greater(record.body_size, config_.max_decompressed_bytes)) {
      return refuse(ErrorCode::invalid_record, fmt::format("a record has {} bytes, max.decompressed.message.bytes is {}",
                                                           record.body_size, config_.max_decompressed_bytes));
    }
    max_timestamp = std::max(max_timestamp, record.timestamp);
    in_order = in_order && record.offset == batch.base_offset() + index;
    const WallMs time = record.timestamp;
    if (keys && !record.key) {
      if (bad.records.empty()) bad.code = ErrorCode::invalid_record;
      if (bad.records.empty()) bad.text = "a compacted topic takes no record without a key";
      bad.records.emplace_back(index, "a compacted topic takes no record without a key");
    } else if (marked && (config_.log_append_time || time == kNoTimestamp)) {
      bad.code = ErrorCode::invalid_timestamp;
      bad.text = "clients may not mark batches as LogAppendTime";
      bad.records.emplace_back(index, bad.text);
    } else if (times && time != kNoTimestamp && (time < oldest || time > newest)) {
      bad.code = ErrorCode::invalid_timestamp;
      bad.text = "timestamps outside message.timestamp.before.max.ms / after.max.ms";
      bad.records.emplace_back(index, fmt::format("timestamp {} is not within [{}, {}]", time, oldest, newest));
    }
  }
  if (bad.records.empty()) return std::nullopt;
  return bad;
}

// `owner` keeps the caller's bytes, if it does.
PartitionLog::AppendResult PartitionLog::write_accepted(std::vector<Accepted>& batches,
                                                        const std::shared_ptr<const void>& owner, LeaderEpoch epoch,
                                                        WallMs wall, const AppendProof& proof) {
  AppendInfo info;
  info.base_offset = log_end_;
  info.log_start = log_start_;
  if (config_.log_append_time) info.log_append_time = wall;
  for (Accepted& accepted : batches) {
    const wire::BatchView& batch = accepted.view;
    const Offset base = log_end_;
    BatchFacts facts = facts_of(batch);
    facts.base = base;
    facts.last = base + batch.last_offset_delta();
    facts.epoch = epoch;
    if (must_roll(facts, wall)) {
      auto rolled = roll(log_end_, wall);
      if (!rolled) return std::unexpected(storage_error(rolled.error()));
    }

    std::array<std::uint8_t, kPrefix> prefix;
    store_be<std::int64_t>(prefix.data(), base);
    store_be<std::int32_t>(prefix.data() + 8, batch.batch_length());
    store_be<std::int32_t>(prefix.data() + 12, epoch);
    Source body(batch.bytes().subspan(kPrefix));
    if (accepted.owned.empty()) body.owner = owner;
    if (auto written = write({ByteView(prefix), std::move(body)}); !written) {
      return std::unexpected(storage_error(written.error()));
    }
    active().note(facts, config_.index_interval_bytes);
    log_end_ = facts.last + 1;
    if (epochs_.assign(epoch, base)) epochs_dirty_ = true;
    count_batch(batch, base, wall, proof);
    info.last_offset = facts.last;
  }
  return info;
}

Status PartitionLog::write(std::initializer_list<Source> parts) {
  if (late_) {
    active().take(parts);
    return {};
  }
  std::vector<ByteView> views;
  for (const Source& part : parts) views.push_back(part.view);
  if (auto written = active().write(views); !written) return fail_log(written.error());
  return {};
}

// --- Follower ---

Status PartitionLog::check_continues(const wire::BatchView& batch, Offset expected, LeaderEpoch latest) const {
  if (!checksum_good(batch, switches_)) {
    return fail(Errc::corrupt,
                fmt::format("{}: batch at offset {} fails its checksum", partition_.to_string(), batch.base_offset()));
  }
  // The current cleanup.policy does not show whether the log was ever compacted, so a gap is always legal.
  if (batch.base_offset() < expected) {
    return fail(Errc::out_of_range, fmt::format("{}: batch at offset {} came where {} was expected",
                                                partition_.to_string(), batch.base_offset(), expected));
  }
  if (batch.partition_leader_epoch() < latest) {
    return fail(Errc::corrupt, fmt::format("{}: batch at offset {} has epoch {} after epoch {}", partition_.to_string(),
                                           batch.base_offset(), batch.partition_leader_epoch(), latest));
  }
  return {};
}

Status PartitionLog::permit_gaps() {
  if (gaps_permitted_) return {};
  ORDEAL_TRY(ensure_directory());
  ORDEAL_TRY(place_file(disk_, dir_ + "/" + kGapsFile, {}, true));
  ORDEAL_TRY(disk_.sync_directory(dir_));
  gaps_permitted_ = true;
  return {};
}

Result<PartitionLog::FollowerAppend> PartitionLog::append_as_follower(const Source& source, WallMs wall) {
  ORDEAL_TRY(check_usable());
  const ByteView bytes = source.view;
  const auto piece = [&](std::size_t from, std::size_t size) {
    Source part(bytes.subspan(from, size));
    part.owner = source.owner;
    return part;
  };
  FollowerAppend result;
  std::vector<wire::BatchView> run;  // consecutive batches that go into one segment with one write
  std::size_t run_begin = 0;
  std::size_t run_bytes = 0;
  Offset expected = log_end_;
  LeaderEpoch latest = epochs_.latest();
  wire::BatchIterator it(bytes);
  Status bad;
  while (const auto batch = it.next()) {
    bad = check_continues(*batch, expected, latest);
    if (!bad) break;
    if (batch->base_offset() > expected) {
      if (auto permitted = permit_gaps(); !permitted) return fail(fail_log(permitted.error()).error());
    }
    BatchFacts facts = facts_of(*batch);
    facts.size += static_cast<std::uint32_t>(run_bytes);
    if (must_roll(facts, wall)) {
      ORDEAL_TRY(write_run(piece(run_begin, run_bytes), run, wall));
      run.clear();
      run_begin += run_bytes;
      run_bytes = 0;
      ORDEAL_TRY(roll(log_end_, wall));
    }
    run.push_back(*batch);
    run_bytes += batch->size();
    expected = batch->next_offset();
    latest = std::max(latest, batch->partition_leader_epoch());
    if (result.base_offset == kNoOffset) result.base_offset = batch->base_offset();
  }
  ORDEAL_TRY(write_run(piece(run_begin, run_bytes), run, wall));
  if (!bad) return fail(bad.error());
  if (it.error()) return fail(it.error()->at(partition_.to_string()));
  result.log_end = log_end_;
  result.bytes = it.position();
  return result;
}

Status PartitionLog::write_run(Source bytes, const std::vector<wire::BatchView>& batches, WallMs wall) {
  if (batches.empty()) return {};
  ORDEAL_TRY(write({std::move(bytes)}));
  for (const wire::BatchView& batch : batches) {
    active().note(facts_of(batch), config_.index_interval_bytes);
    log_end_ = batch.next_offset();
    if (epochs_.assign(batch.partition_leader_epoch(), batch.base_offset())) epochs_dirty_ = true;
    count_batch(batch, batch.base_offset(), wall);
  }
  return {};
}

}  // namespace ordeal::log
