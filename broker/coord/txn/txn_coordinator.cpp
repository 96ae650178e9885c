// Requests that belong to one producer. Those of operators are in txn_coordinator_admin.cpp.
#include "broker/coord/txn/txn_coordinator.h"

#include <algorithm>

#include "broker/base/config_text.h"
#include "broker/base/mark.h"
#include "broker/coord/placement.h"

namespace ordeal::coord::txn {

using wire::ErrorCode;

namespace {

TxnShard::Options options_from(const BrokerConfig& broker) {
  const TransactionConfig& config = broker.transactions;
  TxnShard::Options options;
  options.first_epoch =
      static_cast<ProducerEpoch>(config_text::number_in_force(broker.given, "ordeal.transaction.first.epoch"));
  options.max_timeout_ms =
      static_cast<std::int32_t>(std::chrono::duration_cast<std::chrono::milliseconds>(config.max_timeout).count());
  options.id_expiration = std::chrono::milliseconds(config.id_expiration_ms);
  options.scan_interval = config.abort_check_interval;
  return options;
}

// PRODUCER_FENCED is a word of KIP-588; who does not know it is told what it was told before.
ErrorCode in_version(ErrorCode error, std::int16_t version, std::int16_t fenced_since) {
  return error == ErrorCode::producer_fenced && version < fenced_since ? ErrorCode::invalid_producer_epoch : error;
}

std::set<TopicPartition> partitions_of(
    const std::vector<wire::AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>& in) {
  std::set<TopicPartition> out;
  for (const auto& topic : in) {
    for (const std::int32_t partition : topic.partitions) out.insert({topic.name, partition});
  }
  return out;
}

std::vector<wire::AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult> results_of(
    const std::vector<wire::AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>& asked,
    const std::map<TopicPartition, ErrorCode>& verdicts) {
  std::vector<wire::AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult> out;
  for (const auto& topic : asked) {
    out.push_back({topic.name, {}});
    for (const std::int32_t partition : topic.partitions) {
      const auto verdict = verdicts.find({topic.name, partition});
      if (verdict != verdicts.end()) out.back().results_by_partition.push_back({partition, verdict->second});
    }
  }
  return out;
}

}  // namespace

TxnCoordinator::TxnCoordinator(env::Env& env, replica::LocalLog& log, const BrokerConfig& config,
                               const mutation::Switches& switches, Wiring wiring)
    : env_(env),
      wiring_(std::move(wiring)),
      shard_options_(options_from(config)),
      markers_(env, {.self = config.node_id, .switches = &switches},
               [this](PartitionId shard, LeaderEpoch epoch, const std::string& id, Identity producer) {
                 on_written(shard, epoch, id, producer);
               }),
      gate_(env.scheduler) {
  Runtime::Options options;
  options.topic = kTransactionTopic;
  options.make_shard = [this, &switches](PartitionId) { return std::make_unique<TxnShard>(shard_options_, switches); };
  options.perform = [this](PartitionId shard, LeaderEpoch epoch, const std::any& action) {
    markers_.due(shard, epoch, std::any_cast<const MarkersDue&>(action));
  };
  options.view = wiring_.view;
  options.unloaded = [this](PartitionId shard, LeaderEpoch epoch) { markers_.forget(shard, epoch); };
  if (switches.is_on(mutation::Bug::txn_no_term_check))
    options.resume = [&switches] { return switches.active(mutation::Bug::txn_no_term_check); };
  options.drop_refused = [&switches] { return switches.active(mutation::Bug::coord_refusal_drops_shard); };
  runtime_ = std::make_unique<Runtime>(env, log, std::move(options));
}

TxnCoordinator::~TxnCoordinator() = default;

void TxnCoordinator::on_image(meta::ImagePtr image) {
  image_ = image;
  markers_.on_image(image);  // first: what the runtime loads has markers to be sent
  runtime_->on_image(std::move(image));
}

env::Task<> TxnCoordinator::stop() {
  gate_.begin_close();
  co_await runtime_->stop();
  co_await markers_.stop();
  co_await gate_.close();
}

void TxnCoordinator::on_written(PartitionId shard, LeaderEpoch epoch, const std::string& id, Identity producer) {
  runtime_->inject(shard, epoch, [id, producer](Shard& state, const Now& now) {
    return static_cast<TxnShard&>(state).on_markers_written(id, producer, now);
  });
}

bool TxnCoordinator::exists(const TopicPartition& at) const {
  return image_ && image_->partition(at.topic, at.partition) != nullptr;
}

template <class Answer, class Request>
env::Task<Answer> TxnCoordinator::submit_with_id(Request request,
                                                 Effects (TxnShard::*method)(const Request&, Token, const Now&)) {
  while (true) {
    Runtime::Decide decide = [request, method](Shard& shard, Token token, const Now& now) {
      return (static_cast<TxnShard&>(shard).*method)(request, token, now);
    };
    auto answer = co_await runtime_->submit_for<Answer>(request.transactional_id, std::move(decide));
    if (!answer.has_value()) co_return Answer{.error = answer.error()};
    if (!answer->needs_id) co_return *answer;
    const Result<ProducerId> fresh = co_await wiring_.next_producer_id(env_.scheduler.now() + kAnswerWithin);
    if (!fresh) co_return Answer{.error = ErrorCode::coordinator_not_available};
    request.fresh = *fresh;
  }
}

env::Task<wire::InitProducerIdResponse> TxnCoordinator::init_producer_id(wire::InitProducerIdRequest request,
                                                                         std::int16_t version) {
  wire::InitProducerIdResponse response;
  response.producer_epoch = kNoProducerEpoch;
  InitRequest asked;
  asked.transactional_id = request.transactional_id.value_or("");
  asked.timeout_ms = request.transaction_timeout_ms;
  asked.expected = {request.producer_id, request.producer_epoch};
  if (asked.transactional_id.empty() || (asked.expected.id < 0) != (asked.expected.epoch < 0)) {
    response.error_code = ErrorCode::invalid_request;
    co_return response;
  }
  const InitAnswer answer = co_await submit_with_id<InitAnswer>(std::move(asked), &TxnShard::init_producer_id);
  response.error_code = in_version(answer.error, version, 4);
  if (response.error_code == ErrorCode::none) {
    response.producer_id = answer.producer.id;
    response.producer_epoch = answer.producer.epoch;
  }
  co_return response;
}

env::Task<ErrorCode> TxnCoordinator::add(AddRequest request) {
  std::string id = request.transactional_id;
  Runtime::Decide decide = [request = std::move(request)](Shard& shard, Token token, const Now& now) {
    return static_cast<TxnShard&>(shard).add_partitions(request, token, now);
  };
  const auto answer = co_await runtime_->submit_for<AddAnswer>(std::move(id), std::move(decide));
  co_return answer.has_value() ? answer->error : answer.error();
}

env::Task<TxnCoordinator::Verdicts> TxnCoordinator::add_or_verify(OneTransaction transaction, std::int16_t version) {
  AddRequest request;
  request.transactional_id = std::move(transaction.transactional_id);
  request.producer = {transaction.producer_id, transaction.producer_epoch};
  request.partitions = partitions_of(transaction.topics);
  request.version = version >= 4 ? kEpochPerTransaction : kExplicit;
  Verdicts verdicts;
  const auto all = [&](ErrorCode error) {
    for (const TopicPartition& at : request.partitions) verdicts.insert_or_assign(at, error);
  };
  if (request.transactional_id.empty()) {
    all(ErrorCode::invalid_request);
    co_return verdicts;
  }
  if (transaction.verify_only) {
    Runtime::Look look = [request](const Shard& state, const Now&) {
      return std::any(
          static_cast<const TxnShard&>(state).verify(request.transactional_id, request.producer, request.partitions));
    };
    auto answer = co_await runtime_->read_for<Verdicts>(request.transactional_id, std::move(look));
    if (answer.has_value()) co_return std::move(*answer);
    all(answer.error());
    co_return verdicts;
  }
  const bool known = std::ranges::all_of(request.partitions, [&](const TopicPartition& at) { return exists(at); });
  if (!known) {
    ORDEAL_MARK("txn.add_unknown_partition");
    for (const TopicPartition& at : request.partitions) {
      verdicts[at] = exists(at) ? ErrorCode::operation_not_attempted : ErrorCode::unknown_topic_or_partition;
    }
    co_return verdicts;
  }
  const ErrorCode error = co_await add(request);
  all(in_version(error, version, 2));
  co_return verdicts;
}

// Of a request with several transactions: each has its own commit to wait for.
struct TxnCoordinator::Collected {
  explicit Collected(env::Scheduler& scheduler) : done(scheduler) {}
  std::vector<Verdicts> verdicts;
  std::size_t left = 0;
  env::Signal done;
};

env::Task<> TxnCoordinator::collect(TxnCoordinator* self, OneTransaction transaction, std::int16_t version,
                                    std::shared_ptr<Collected> collected, std::size_t index) {
  Verdicts verdicts = co_await self->add_or_verify(std::move(transaction), version);
  collected->verdicts[index] = std::move(verdicts);
  if (--collected->left == 0) collected->done.notify_all();
}

env::Task<wire::AddPartitionsToTxnResponse> TxnCoordinator::add_partitions(wire::AddPartitionsToTxnRequest request,
                                                                           std::int16_t version) {
  wire::AddPartitionsToTxnResponse response;
  if (version < 4) {
    OneTransaction one;
    one.transactional_id = std::move(request.v3_and_below_transactional_id);
    one.producer_id = request.v3_and_below_producer_id;
    one.producer_epoch = request.v3_and_below_producer_epoch;
    one.topics = request.v3_and_below_topics;
    const Verdicts verdicts = co_await add_or_verify(std::move(one), version);
    response.results_by_topic_v3_and_below = results_of(request.v3_and_below_topics, verdicts);
    co_return response;
  }
  auto collected = std::make_shared<Collected>(env_.scheduler);
  collected->left = request.transactions.size();
  collected->verdicts.resize(request.transactions.size());
  for (std::size_t i = 0; i < request.transactions.size(); ++i) {
    gate_.spawn(collect(this, request.transactions[i], version, collected, i), "txn.add");
  }
  while (collected->left > 0 && !gate_.closing()) {
    co_await collected->done.wait(env_.scheduler.now() + kAnswerWithin);
  }
  if (collected->left > 0) response.error_code = ErrorCode::not_coordinator;
  for (std::size_t i = 0; i < request.transactions.size(); ++i) {
    response.results_by_transaction.push_back(
        {request.transactions[i].transactional_id, results_of(request.transactions[i].topics, collected->verdicts[i])});
  }
  co_return response;
}

env::Task<wire::AddOffsetsToTxnResponse> TxnCoordinator::add_offsets(wire::AddOffsetsToTxnRequest request,
                                                                     std::int16_t version) {
  wire::AddOffsetsToTxnResponse response;
  if (!image_ || !image_->topic(kOffsetsTopic)) {
    co_await wiring_.ensure_topic(std::string(kOffsetsTopic), env_.scheduler.now() + kAnswerWithin);
  }
  const meta::TopicPtr offsets = image_ ? image_->topic(kOffsetsTopic) : nullptr;
  if (!offsets) {
    response.error_code = ErrorCode::coordinator_not_available;
    co_return response;
  }
  const auto count = static_cast<std::int32_t>(offsets->partitions.size());
  AddRequest asked;
  asked.transactional_id = std::move(request.transactional_id);
  asked.producer = {request.producer_id, request.producer_epoch};
  asked.partitions = {{std::string(kOffsetsTopic), coordinating_partition(request.group_id, count)}};
  if (asked.transactional_id.empty()) {
    response.error_code = ErrorCode::invalid_request;
    co_return response;
  }
  const ErrorCode error = co_await add(std::move(asked));
  response.error_code = in_version(error, version, 2);
  co_return response;
}

env::Task<wire::EndTxnResponse> TxnCoordinator::end(wire::EndTxnRequest request, std::int16_t version) {
  wire::EndTxnResponse response;
  EndRequest asked;
  asked.transactional_id = std::move(request.transactional_id);
  asked.producer = {request.producer_id, request.producer_epoch};
  asked.commit = request.committed;
  asked.version = version >= 5 ? kEpochPerTransaction : kExplicit;
  if (asked.transactional_id.empty()) {
    response.error_code = ErrorCode::invalid_request;
    co_return response;
  }
  const EndAnswer answer = co_await submit_with_id<EndAnswer>(std::move(asked), &TxnShard::end);
  response.error_code = in_version(answer.error, version, 2);
  if (response.error_code == ErrorCode::none) {
    response.producer_id = answer.next.id;
    response.producer_epoch = answer.next.epoch;
  }
  co_return response;
}

}  // namespace ordeal::coord::txn
