// Thin: what is asked of a coordinator goes to it as it came.
#include "broker/server/handlers/transactions.h"

#include "broker/base/check.h"
#include "broker/coord/txn/txn_coordinator.h"

namespace ordeal::server {

using wire::ErrorCode;

env::Task<wire::InitProducerIdResponse> init_transactional_id(Services& services, Call call,
                                                              wire::InitProducerIdRequest request) {
  if (services.transactions == nullptr) {
    wire::InitProducerIdResponse response;
    response.error_code = ErrorCode::coordinator_not_available;
    co_return response;
  }
  co_return co_await services.transactions->init_producer_id(std::move(request), call.version);
}

env::Task<wire::AddPartitionsToTxnResponse> add_partitions_to_txn(Services& services, Call call,
                                                                  wire::AddPartitionsToTxnRequest request) {
  wire::AddPartitionsToTxnResponse response;
  if (services.transactions == nullptr) {
    const ErrorCode error = ErrorCode::coordinator_not_available;
    response.error_code = error;
    for (const auto& topic : request.v3_and_below_topics) {
      response.results_by_topic_v3_and_below.push_back({topic.name, {}});
      for (const std::int32_t partition : topic.partitions) {
        response.results_by_topic_v3_and_below.back().results_by_partition.push_back({partition, error});
      }
    }
    co_return response;
  }
  co_return co_await services.transactions->add_partitions(std::move(request), call.version);
}

env::Task<wire::AddOffsetsToTxnResponse> add_offsets_to_txn(Services& services, Call call,
                                                            wire::AddOffsetsToTxnRequest request) {
  if (services.transactions == nullptr) {
    wire::AddOffsetsToTxnResponse response;
    response.error_code = ErrorCode::coordinator_not_available;
    co_return response;
  }
  co_return co_await services.transactions->add_offsets(std::move(request), call.version);
}

env::Task<wire::EndTxnResponse> end_txn(Services& services, Call call, wire::EndTxnRequest request) {
  if (services.transactions == nullptr) {
    wire::EndTxnResponse response;
    response.error_code = ErrorCode::coordinator_not_available;
    co_return response;
  }
  co_return co_await services.transactions->end(std::move(request), call.version);
}

env::Task<wire::DescribeTransactionsResponse> describe_transactions(Services& services, Call,
                                                                    wire::DescribeTransactionsRequest request) {
  if (services.transactions == nullptr) {
    wire::DescribeTransactionsResponse response;
    for (const std::string& id : request.transactional_ids) {
      wire::DescribeTransactionsResponse::TransactionState state;
      state.transactional_id = id;
      state.error_code = ErrorCode::coordinator_not_available;
      response.transaction_states.push_back(std::move(state));
    }
    co_return response;
  }
  co_return co_await services.transactions->describe(std::move(request));
}

env::Task<wire::ListTransactionsResponse> list_transactions(Services& services, Call,
                                                            wire::ListTransactionsRequest request) {
  if (services.transactions == nullptr) {
    wire::ListTransactionsResponse response;
    response.error_code = ErrorCode::coordinator_not_available;
    co_return response;
  }
  co_return co_await services.transactions->list(std::move(request));
}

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
