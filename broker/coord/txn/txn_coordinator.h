// The transaction coordinator of one broker: an async method for each request, on the shards of __transaction_state
// that this broker leads, and the mover that brings markers to where they belong.
//
// A request for an id that another broker coordinates is NOT_COORDINATOR. Answers are committed when they are given.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "broker/base/config.h"
#include "broker/base/result.h"
#include "broker/coord/runtime.h"
#include "broker/coord/txn/markers.h"
#include "broker/coord/txn/txn_shard.h"
#include "broker/wire/messages/producer_id.h"
#include "broker/wire/messages/transactions.h"
#include "broker/wire/messages/txn_admin.h"

namespace ordeal::coord::txn {

class TxnCoordinator {
 public:
  struct Wiring {
    std::function<env::Task<Result<ProducerId>>(Instant deadline)> next_producer_id;
    // Has an internal topic created if it is not there; returns when it is, or when the deadline passed.
    std::function<env::Task<wire::ErrorCode>(std::string topic, Instant deadline)> ensure_topic;
    View::Storage view;  // Runtime::Options::view
  };

  // All references outlive it.
  TxnCoordinator(env::Env& env, replica::LocalLog& log, const BrokerConfig& config, const mutation::Switches& switches,
                 Wiring wiring);
  ~TxnCoordinator();
  TxnCoordinator(const TxnCoordinator&) = delete;
  TxnCoordinator& operator=(const TxnCoordinator&) = delete;

  // Every image, after the partitions took the roles it gives.
  void on_image(meta::ImagePtr image);
  env::Task<> stop();
  Runtime& runtime() { return *runtime_; }

  // `version`: of the request, by which errors and protocol differ. The request has a transactional id.
  env::Task<wire::InitProducerIdResponse> init_producer_id(wire::InitProducerIdRequest request, std::int16_t version);
  env::Task<wire::AddPartitionsToTxnResponse> add_partitions(wire::AddPartitionsToTxnRequest request,
                                                             std::int16_t version);
  env::Task<wire::AddOffsetsToTxnResponse> add_offsets(wire::AddOffsetsToTxnRequest request, std::int16_t version);
  env::Task<wire::EndTxnResponse> end(wire::EndTxnRequest request, std::int16_t version);
  env::Task<wire::DescribeTransactionsResponse> describe(wire::DescribeTransactionsRequest request);
  env::Task<wire::ListTransactionsResponse> list(wire::ListTransactionsRequest request);

 private:
  using Verdicts = std::map<TopicPartition, wire::ErrorCode>;
  using OneTransaction = wire::AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction;
  struct Collected;

  // Asks the shard, and again with a fresh producer id if it needs one.
  template <class Answer, class Request>
  env::Task<Answer> submit_with_id(Request request, Effects (TxnShard::*method)(const Request&, Token, const Now&));
  env::Task<wire::ErrorCode> add(AddRequest request);
  env::Task<Verdicts> add_or_verify(OneTransaction transaction, std::int16_t version);
  static env::Task<> collect(TxnCoordinator* self, OneTransaction transaction, std::int16_t version,
                             std::shared_ptr<Collected> collected, std::size_t index);
  void on_written(PartitionId shard, LeaderEpoch epoch, const std::string& id, Identity producer);
  bool exists(const TopicPartition& at) const;

  env::Env& env_;
  const Wiring wiring_;
  TxnShard::Options shard_options_;
  meta::ImagePtr image_;
  MarkerMover markers_;
  std::unique_ptr<Runtime> runtime_;
  env::Gate gate_;
};

}  // namespace ordeal::coord::txn
