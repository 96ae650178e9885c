#include "workloads/probes/records.h"

#include <map>
#include <set>

#include "broker/wire/messages/produce.h"
#include "broker/wire/messages/records.h"

namespace ordeal::probes {
namespace {

constexpr const char* kLogContent = "LogContent";

}  // namespace

Bytes encode_batch(const std::vector<ProbeRecord>& records, const wire::BatchOptions& options) {
  wire::BatchBuilder builder(options);
  for (const ProbeRecord& record : records)
    builder.append(record.timestamp, as_bytes(record.value), as_bytes(record.value));
  return builder.build();
}

Fetched decode_batches(const Slice& batches, const std::vector<wire::FetchResponse::AbortedTransaction>& aborted) {
  std::multimap<Offset, ProducerId> to_come;
  for (const auto& transaction : aborted) to_come.emplace(transaction.first_offset, transaction.producer_id);
  std::set<ProducerId> aborting;
  Fetched fetched;
  wire::BatchIterator iterator(batches.view);
  while (const std::optional<wire::BatchView> batch = iterator.next()) {
    auto reader = wire::RecordReader::open(*batch);
    require(reader && batch->crc_ok(), kLogContent,
            fmt::format("the batch at offset {} is corrupt", batch->base_offset()));
    fetched.next = batch->last_offset() + 1;
    while (!to_come.empty() && to_come.begin()->first < fetched.next)
      aborting.insert(to_come.extract(to_come.begin()).mapped());
    for (wire::Record record; reader->next(record).value_or(false);) {
      if (batch->is_control()) {
        const auto marker = wire::parse_control_record(record);
        if (marker && marker->type == std::to_underlying(wire::ControlType::abort))
          aborting.erase(batch->producer_id());
      } else if (!aborting.contains(batch->producer_id())) {
        const ByteView value = record.value.value_or(ByteView{});
        fetched.records.push_back(
            {record.offset, {value.begin(), value.end()}, record.timestamp, batch->partition_leader_epoch()});
      }
    }
  }
  return fetched;
}

Fetched decode_batches(const wire::FetchResponse::PartitionData& response) {
  using Aborted = std::vector<wire::FetchResponse::AbortedTransaction>;
  return decode_batches(response.records.value_or(Slice{}), response.aborted_transactions.value_or(Aborted{}));
}

Uuid ProbeLog::topic_id() const { return client_->topic_id_at(at_, at_.topic); }

env::Task<Produced> ProbeLog::produce(Bytes batch, std::int16_t version, std::optional<std::string> transactional_id) {
  wire::ProduceRequest request{std::move(transactional_id), -1, 5000};
  request.topic_data.push_back({at_.topic, topic_id(), {{at_.partition, Slice::own(std::move(batch))}}});
  const auto response = co_await client_->call(at_, std::move(request), version);
  const auto& result = response.responses.at(0).partition_responses.at(0);
  co_return Produced{result.error_code, result.base_offset};
}

env::Task<wire::FetchResponse::PartitionData> ProbeLog::fetch(wire::FetchRequest::FetchPartition from,
                                                              bool read_committed, bool wait) {
  auto pending = co_await begin_fetch(from, read_committed, wait, 0);
  co_return co_await end_fetch(std::move(pending));
}

env::Task<ProbeClient::Pending<wire::FetchRequest>> ProbeLog::begin_fetch(wire::FetchRequest::FetchPartition from,
                                                                          bool read_committed, bool wait, int lane) {
  from.partition = at_.partition;
  from.partition_max_bytes = one_of(client_->random(), {1, 400, 1 << 20});
  wire::FetchRequest request{
      .max_wait_ms = wait ? 500 : 0, .min_bytes = 1, .isolation_level = static_cast<std::int8_t>(read_committed)};
  request.topics.push_back({at_.topic, topic_id(), {from}});
  return client_->send(at_, std::move(request), client_->version(12, 17), lane);
}

env::Task<wire::FetchResponse::PartitionData> ProbeLog::end_fetch(ProbeClient::Pending<wire::FetchRequest> pending) {
  auto response = co_await client_->receive(std::move(pending));
  client_->expect_success(response.error_code, kLogContent, "Fetch");
  co_return std::move(response.responses.at(0).partitions.at(0));
}

env::Task<wire::ListOffsetsResponse::ListOffsetsPartitionResponse> ProbeLog::list_offset(std::int64_t timestamp,
                                                                                         bool read_committed) {
  wire::ListOffsetsRequest request{.isolation_level = static_cast<std::int8_t>(read_committed)};
  request.topics.push_back({at_.topic, {{at_.partition, client_->leader_epoch(at_), timestamp}}});
  const auto response = co_await client_->call(at_, std::move(request), client_->version(7, 9));
  client_->expect_success(response.topics.at(0).partitions.at(0).error_code, kLogContent, "ListOffsets");
  co_return response.topics[0].partitions[0];
}

// The leader has deleted the records even if it does not wait for its followers.
env::Task<bool> ProbeLog::delete_records(Offset before) {
  const bool waits = client_->one_in(2);
  const wire::DeleteRecordsRequest request{{{at_.topic, {{at_.partition, before}}}}, waits ? 3000 : 0};
  const auto response = co_await client_->call(at_, request, 2);
  const ErrorCode error = response.topics.at(0).partitions.at(0).error_code;
  if (waits)
    client_->expect_success(error, kLogContent, "DeleteRecords");
  else
    client_->expect(error, {ErrorCode::none, ErrorCode::request_timed_out}, kLogContent,
                    "DeleteRecords without a wait");
  co_return error == ErrorCode::none;
}

}  // namespace ordeal::probes
