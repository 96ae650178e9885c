#include "workloads/load/prebuilt.h"

#include <fmt/format.h>

#include <atomic>
#include <chrono>
#include <deque>
#include <thread>

#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/record_batch.h"
#include "workloads/load/connection.h"

namespace ordeal::load {
namespace prebuilt {
namespace {

constexpr int kTimeoutMs = 30'000;
constexpr int kInFlight = 2;
constexpr std::int16_t kProduceVersion = 7;
constexpr std::int16_t kFetchVersion = 11;

// Runs `work` for each partition, and sets the times and rates of `result` from `records`.
template <class Measurements, class Work>
Status run_per_partition(const Options& options, const std::atomic<std::uint64_t>& records, Measurements& result,
                         const Work& work) {
  const Result<TopicLeaders> topic = find_leaders(options.bootstrap, options.topic);
  if (!topic) return fail(topic.error());
  std::deque<Connection> connections;
  for (const std::string& leader : topic->addresses) connections.emplace_back(leader, kTimeoutMs);
  std::vector<Status> outcomes(connections.size());
  const double cpu_before = cpu_seconds();
  const std::int64_t began = now_ns();
  const std::int64_t until = began + static_cast<std::int64_t>(options.seconds * kSecond);
  {
    std::vector<std::jthread> threads;
    threads.reserve(outcomes.size());
    for (std::size_t i = 0; i < outcomes.size(); ++i)
      threads.emplace_back([&, i] { outcomes[i] = work(connections[i], static_cast<PartitionId>(i), until); });
  }
  for (const Status& outcome : outcomes) ORDEAL_TRY(outcome);
  result.records = records;
  result.seconds = static_cast<double>(now_ns() - began) / kSecond;
  result.cpu_s = cpu_seconds() - cpu_before;
  result.records_per_s = static_cast<double>(result.records) / result.seconds;
  result.mb_per_s = result.records_per_s * options.size * 1e-6;
  return {};
}

Status partition_error(const char* api, PartitionId partition, wire::ErrorCode error) {
  if (error == wire::ErrorCode::none) return {};
  return fail(Errc::refused, fmt::format("{} of partition {}: {}", api, partition, wire::error_name(error)));
}

wire::BatchBuilder full_batch(const Options& options) {
  constexpr std::size_t kRecordOverheadMax = 32;
  const Bytes pool = make_values();
  const WallMs now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  wire::BatchBuilder batch;
  do {
    batch.append(now, std::nullopt, value_of(pool, static_cast<std::uint64_t>(batch.count()), options.size));
  } while (std::cmp_less_equal(batch.uncompressed_size() + kRecordOverheadMax, options.batch_bytes - options.size));
  return batch;
}

Status receive_acknowledgement(Connection& connection, PartitionId partition) {
  const auto response = connection.receive<wire::ProduceResponse>(kProduceVersion);
  if (!response) return fail(response.error());
  if (response->responses.size() != 1 || response->responses[0].partition_responses.size() != 1)
    return fail(Errc::corrupt, "a Produce response does not match its request");
  return partition_error("Produce", partition, response->responses[0].partition_responses[0].error_code);
}

// Returns the number of records, and advances the request's offset. It starts again at 0 at the end of the log.
Result<std::uint64_t> fetch_once(Connection& connection, wire::FetchRequest& request) {
  wire::FetchRequest::FetchPartition& wanted = request.topics[0].partitions[0];
  const auto response = connection.ask(request, kFetchVersion);
  if (!response) return fail(response.error());
  if (response->responses.size() != 1 || response->responses[0].partitions.size() != 1)
    return fail(Errc::corrupt, "a Fetch response does not match its request");
  const wire::FetchResponse::PartitionData& data = response->responses[0].partitions[0];
  ORDEAL_TRY(partition_error("Fetch", wanted.partition, data.error_code));
  const Offset from = wanted.fetch_offset;
  wire::BatchIterator batches(data.records ? data.records->view : ByteView{});
  while (const std::optional<wire::BatchView> batch = batches.next()) wanted.fetch_offset = batch->next_offset();
  const Offset records = wanted.fetch_offset - from;
  if (records <= 0)
    return fail(Errc::not_found, fmt::format("partition {} has no records at {}", wanted.partition, from));
  if (wanted.fetch_offset >= data.high_watermark) wanted.fetch_offset = 0;
  return static_cast<std::uint64_t>(records);
}

}  // namespace
}  // namespace prebuilt

Result<ProduceFigures> produce_prebuilt(const Options& options) {
  if (options.acks != "all" && options.acks != "1") return fail(Errc::invalid_argument, "--acks must be all or 1");
  const Result<std::int64_t> before = log_ends(options);
  if (!before) return fail(before.error());
  wire::BatchBuilder builder = prebuilt::full_batch(options);
  const auto batch_records = static_cast<std::uint64_t>(builder.count());
  const Slice batch = Slice::own(builder.build());
  const std::uint64_t records_max =
      options.mb_max > 0 ? static_cast<std::uint64_t>(options.mb_max * 1'000'000 / options.size) : UINT64_MAX;
  std::atomic<std::uint64_t> acknowledged = 0;
  const auto produce = [&](Connection& connection, PartitionId partition, std::int64_t until) -> Status {
    wire::ProduceRequest request{.acks = static_cast<std::int16_t>(options.acks == "all" ? -1 : 1),
                                 .timeout_ms = prebuilt::kTimeoutMs};
    request.topic_data.push_back({.name = options.topic, .partition_data = {{partition, batch}}});
    const Bytes frame = connection.encode(request, prebuilt::kProduceVersion);
    for (int in_flight = 0;; --in_flight) {
      for (; in_flight < prebuilt::kInFlight && now_ns() < until && acknowledged < records_max; ++in_flight)
        ORDEAL_TRY(connection.send(frame));
      if (in_flight == 0) return {};
      ORDEAL_TRY(prebuilt::receive_acknowledgement(connection, partition));
      acknowledged += batch_records;
    }
  };
  ProduceFigures result;
  ORDEAL_TRY(prebuilt::run_per_partition(options, acknowledged, result, produce));
  result.acked = result.records;
  const Result<std::int64_t> stored = records_stored(options, *before, result.acked);
  if (!stored) return fail(stored.error());
  result.stored = *stored;
  return result;
}

Result<FetchFigures> fetch_batches(const Options& options) {
  std::atomic<std::uint64_t> records = 0;
  const auto fetch = [&](Connection& connection, PartitionId partition, std::int64_t until) -> Status {
    wire::FetchRequest request;
    request.topics.push_back(
        {.topic = options.topic, .partitions = {{.partition = partition, .partition_max_bytes = options.batch_bytes}}});
    while (now_ns() < until) {
      const Result<std::uint64_t> fetched = prebuilt::fetch_once(connection, request);
      if (!fetched) return fail(fetched.error());
      records += *fetched;
    }
    return {};
  };
  FetchFigures result;
  ORDEAL_TRY(prebuilt::run_per_partition(options, records, result, fetch));
  return result;
}

}  // namespace ordeal::load
