// DescribeProducers: what the leaders of partitions know of producers and their open transactions.
#include "broker/base/check.h"
#include "broker/server/handlers/handlers.h"

namespace ordeal::server {

using wire::ErrorCode;

wire::DescribeProducersResponse describe_producers(const Services& services, const Call&,
                                                   const wire::DescribeProducersRequest& request) {
  std::vector<replica::PartitionRef> partitions;
  for (const auto& topic : request.topics) {
    for (const std::int32_t index : topic.partition_indexes) partitions.push_back({topic.name, {}, index});
  }
  std::vector<replica::ProducersAnswer> answers = services.partitions.describe_producers(partitions);
  ORDEAL_CHECK(answers.size() == partitions.size(), "{} answers about {} partitions", answers.size(),
               partitions.size());
  wire::DescribeProducersResponse response;
  std::size_t at = 0;
  for (const auto& topic : request.topics) {
    response.topics.push_back({topic.name, {}});
    const bool legal = valid_topic_name(topic.name);
    const bool known = services.metadata.image()->topic(topic.name) != nullptr;
    for (const std::int32_t index : topic.partition_indexes) {
      replica::ProducersAnswer& answer = answers[at++];
      wire::DescribeProducersResponse::PartitionResponse out;
      out.partition_index = index;
      out.error_code = legal ? answer.error : ErrorCode::invalid_topic_exception;
      if (!known) out.error_message = legal ? "there is no such topic" : "not a topic name";
      for (const replica::ProducerStatus& producer : answer.producers) {
        // Before its first data or marker a producer has no coordinator epoch or sequence: -1, as in Kafka.
        out.active_producers.push_back({producer.producer_id, producer.producer_epoch, producer.last_sequence,
                                        producer.last_timestamp, producer.coordinator_epoch,
                                        producer.txn_start_offset});
      }
      response.topics.back().partitions.push_back(std::move(out));
    }
  }
  return response;
}

}  // namespace ordeal::server
