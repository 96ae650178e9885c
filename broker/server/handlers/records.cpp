// DeleteRecords.
#include <map>

#include "broker/base/check.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"
#include "broker/server/internal_topics.h"

namespace ordeal::server {

using wire::ErrorCode;

env::Task<wire::DeleteRecordsResponse> delete_records(Services& services, const Call&,
                                                      wire::DeleteRecordsRequest request) {
  drop_repeated_partitions(request.topics, kByName, &wire::DeleteRecordsRequest::DeleteRecordsTopic::partitions,
                           &wire::DeleteRecordsRequest::DeleteRecordsPartition::partition_index);
  wire::DeleteRecordsResponse response;
  std::vector<replica::DeleteRecordsQuery> queries;
  std::vector<std::pair<std::size_t, std::size_t>> places;  // in the response
  for (const auto& topic : request.topics) {
    wire::DeleteRecordsResponse::DeleteRecordsTopicResult& out = response.topics.emplace_back();
    out.name = topic.name;
    for (const auto& partition : topic.partitions) {
      wire::DeleteRecordsResponse::DeleteRecordsPartitionResult& result = out.partitions.emplace_back();
      result.partition_index = partition.partition_index;
      // A coordinator counts on what it wrote.
      if (is_internal_topic(topic.name)) {
        result.error_code = ErrorCode::invalid_topic_exception;
        continue;
      }
      replica::DeleteRecordsQuery query;
      query.at = {topic.name, {}, partition.partition_index};
      query.offset = partition.offset;
      queries.push_back(std::move(query));
      places.emplace_back(response.topics.size() - 1, out.partitions.size() - 1);
    }
  }
  const Instant deadline = services.in_ms(request.timeout_ms);
  std::vector<replica::DeleteRecordsResult> results =
      co_await services.partitions.delete_records(std::move(queries), deadline);
  ORDEAL_CHECK(results.size() == places.size(), "{} answers to {} deletions", results.size(), places.size());
  for (std::size_t i = 0; i < results.size(); ++i) {
    auto& result = response.topics[places[i].first].partitions[places[i].second];
    result.error_code = results[i].error;
    result.low_watermark = results[i].low_watermark;
  }
  co_return response;
}

}  // namespace ordeal::server
