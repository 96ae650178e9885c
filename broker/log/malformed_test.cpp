// Tests malformed batches against the error codes of Apache Kafka 4.3.
#include <array>

#include "broker/log/test_log.h"

using namespace ordeal;
using namespace ordeal::log;
using wire::ErrorCode;

namespace {

// Returns a valid batch of two records, with a header field overwritten and the checksum recomputed.
template <class Integer>
Bytes with(std::size_t at, Integer value) {
  Bytes batch = make_batch({.records = 2});
  store_be<Integer>(batch.data() + at, value);
  wire::refresh_crc(batch);
  return batch;
}

Bytes with_payload(std::int16_t attributes, const Bytes& payload) {
  Bytes batch = make_batch({});
  batch.resize(wire::kBatchHeaderSize);
  batch.insert(batch.end(), payload.begin(), payload.end());
  store_be<std::int32_t>(batch.data() + 8, static_cast<std::int32_t>(batch.size() - wire::kBatchLengthOverhead));
  store_be<std::int16_t>(batch.data() + 21, attributes);
  wire::refresh_crc(batch);
  return batch;
}

Bytes payload_of(const Bytes& batch) {
  return {batch.begin() + static_cast<std::ptrdiff_t>(wire::kBatchHeaderSize), batch.end()};
}

Bytes joined(Bytes first, const Bytes& second, std::size_t size) {
  first.insert(first.end(), second.begin(), second.begin() + static_cast<std::ptrdiff_t>(size));
  return first;
}

TimestampOffset found(const Result<std::optional<TimestampOffset>>& result) {
  REQUIRE(result.has_value());
  return result->value_or(TimestampOffset{});
}

}  // namespace

TEST_CASE("a malformed batch is not reported as corrupt, so its client does not retry it") {
  TestLog t;
  const Bytes good = make_batch({.records = 2});
  const Bytes records = payload_of(make_batch({}));
  Bytes torn = records;
  torn.pop_back();
  for (const std::size_t size : std::array<std::size_t, 5>{1, 11, 16, 40, good.size() - 1}) {
    CHECK(t.append_error(Bytes(good.begin(), good.begin() + static_cast<std::ptrdiff_t>(size))).code ==
          ErrorCode::invalid_record);
  }
  CHECK(t.append_error(with<std::int64_t>(0, 5)).code == ErrorCode::invalid_record);   // base offset
  CHECK(t.append_error(with<std::int32_t>(23, 0)).code == ErrorCode::invalid_record);  // more records than offsets
  CHECK(t.append_error(with<std::int32_t>(23, 7)).code == ErrorCode::invalid_record);
  CHECK(t.append_error(with<std::int32_t>(23, -1)).code == ErrorCode::invalid_record);
  CHECK(t.append_error(with<std::int32_t>(57, -1)).code == ErrorCode::invalid_record);  // record count
  CHECK(t.append_error(with<std::int32_t>(57, 0)).code == ErrorCode::invalid_record);
  CHECK(t.append_error(with_payload(0, torn)).code == ErrorCode::invalid_record);
  CHECK(t.append_error(with_payload(0, joined(records, records, 2))).code == ErrorCode::invalid_record);
  CHECK(t.append_error(with_payload(1, wire::compress(wire::Codec::gzip, torn))).code == ErrorCode::invalid_record);
  for (const std::uint8_t magic : std::array<std::uint8_t, 2>{0, 1}) {
    Bytes old = good;
    old[16] = magic;
    CHECK(t.append_error(old).code == ErrorCode::invalid_record);
  }
  // Kafka has no specific error code for these.
  CHECK(t.append_error(with_payload(1, Bytes(9, 'x'))).code == ErrorCode::unknown_server_error);
  CHECK(t.append_error(with_payload(5, records)).code == ErrorCode::unknown_server_error);
}

TEST_CASE("a batch that may have been corrupted in transit gets a retriable error") {
  TestLog t;
  Bytes flipped = make_batch({});
  flipped.back() ^= 1;
  CHECK(t.append_error(flipped).code == ErrorCode::corrupt_message);
  Bytes counted = with<std::int32_t>(57, -1);
  counted.back() ^= 1;
  CHECK(t.append_error(counted).code == ErrorCode::corrupt_message);
  for (const std::int32_t length : std::array<std::int32_t, 5>{-5, 0, 10, 14, 40}) {
    Bytes batch = make_batch({});
    store_be<std::int32_t>(batch.data() + 8, length);
    CHECK(t.append_error(batch).code == ErrorCode::corrupt_message);
  }
  for (const std::uint8_t magic : std::array<std::uint8_t, 2>{3, 255}) {
    Bytes batch = make_batch({});
    batch[16] = magic;
    CHECK(t.append_error(batch).code == ErrorCode::corrupt_message);
  }
  const Bytes good = make_batch({});
  CHECK(t.append_error(joined(good, Bytes(70), 70)).code == ErrorCode::corrupt_message);
}

TEST_CASE("the beginning of a second batch is dropped") {
  TestLog t;
  const Bytes good = make_batch({});
  for (const std::size_t size : std::array<std::size_t, 3>{3, 20, good.size() - 1}) {
    REQUIRE(t.log->append_as_leader(joined(good, good, size), 1, kTestNow, AppendOrigin::client));
  }
  CHECK(t.log->log_end() == 3);
  CHECK(t.values(0).size() == 3);
}

TEST_CASE("the size is checked before the checksum") {
  LogConfig config;
  config.max_message_bytes = 2000;
  TestLog t(config);
  Bytes large = make_batch({.value = std::string(3000, 'x')});
  large.back() ^= 1;
  CHECK(t.append_error(large).code == ErrorCode::message_too_large);
}

TEST_CASE("a client's LogAppendTime flag is ignored, and is rejected if the topic uses LogAppendTime") {
  Bytes marked = make_batch({});
  wire::set_log_append_time(marked, kTestNow - 5);
  TestLog t;
  REQUIRE(t.log->append_as_leader(marked, 1, kTestNow, AppendOrigin::client));
  const auto stored = t.log->read(0, 1000, 1);
  REQUIRE(stored);
  const auto batch = wire::BatchView::parse(stored->view);
  REQUIRE(batch);
  CHECK_FALSE(batch->is_log_append_time());
  CHECK(batch->max_timestamp() == kTestNow - 5);
  CHECK(batch->crc_ok());

  t.config.log_append_time = true;
  t.log->set_config(t.config);
  const AppendError refused = t.append_error(marked);
  CHECK(refused.code == ErrorCode::invalid_timestamp);
  CHECK(refused.records.size() == 1);
}

TEST_CASE("the largest timestamp is found in a batch whose first records are deleted") {
  TestLog t;
  t.append({.records = 4});
  REQUIRE(t.log->advance_log_start(2, 4));
  CHECK(found(t.log->max_timestamp(4)).offset == 3);
}

TEST_CASE("a marker has a timestamp like any record, so the largest timestamp is found after a transaction") {
  TestLog t;
  t.append({.timestamp = kTestNow - 100, .producer = 7, .epoch = 0, .sequence = 0, .transactional = true});
  const Bytes marker = wire::build_control_batch(wire::ControlType::commit, 7, 0, 0, kTestNow);
  REQUIRE(t.log->append_as_leader(marker, 1, kTestNow, AppendOrigin::coordinator));
  CHECK(found(t.log->max_timestamp(2)).offset == 1);
  CHECK(found(t.log->max_timestamp(2)).timestamp == kTestNow);
  CHECK(found(t.log->offset_for_timestamp(kTestNow - 99, 2)).offset == 1);
}
