#include "broker/coord/txn/verifier.h"

#include <algorithm>
#include <deque>
#include <ranges>
#include <vector>

#include "broker/base/mark.h"
#include "broker/coord/placement.h"
#include "broker/coord/txn/broker_link.h"
#include "broker/env/sync.h"

namespace ordeal::coord::txn {

using wire::AddPartitionsToTxnRequest;
using wire::AddPartitionsToTxnResponse;
using wire::ErrorCode;

namespace {

constexpr std::int16_t kVersion = 5;
constexpr std::size_t kTransactionsAtOnce = 1000;
// Kafka's defaults of add.partitions.to.txn.retry.backoff.ms and add.partitions.to.txn.retry.backoff.max.ms.
constexpr Duration kRetryBackoff = 20ms;
constexpr Duration kRetryTimeout = 100ms;

struct Asked {
  explicit Asked(env::Scheduler& scheduler) : verdicts(scheduler) {}
  Verifier::Question question;
  env::OneShot<Verifier::Verdicts> verdicts;
};
using AskedPtr = std::shared_ptr<Asked>;

struct QuestionLane {
  QuestionLane(env::Env& env, NodeId self, NodeId node)
      : link(env, node, "broker-" + std::to_string(self) + "-verifier") {}
  BrokerLink link;
  std::deque<AskedPtr> waiting;
  bool running = false;
};

Verifier::Verdicts all(const Verifier::Question& question, ErrorCode error) {
  Verifier::Verdicts verdicts;
  for (const TopicPartition& at : question.partitions) verdicts.emplace(at, error);
  return verdicts;
}

bool same_transaction(const Verifier::Question& a, const Verifier::Question& b) {
  return a.transactional_id == b.transactional_id && a.producer == b.producer && a.add == b.add;
}

AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction transaction_of(const Verifier::Question& question,
                                                                        const std::set<TopicPartition>& partitions) {
  AddPartitionsToTxnRequest::AddPartitionsToTxnTransaction out;
  out.transactional_id = question.transactional_id;
  out.producer_id = question.producer.id;
  out.producer_epoch = question.producer.epoch;
  out.verify_only = !question.add;
  for (const TopicPartition& at : partitions) {
    if (out.topics.empty() || out.topics.back().name != at.topic) out.topics.push_back({at.topic, {}});
    out.topics.back().partitions.push_back(at.partition);
  }
  return out;
}

ErrorCode for_producer(ErrorCode error, const Verifier::Question& question) {
  switch (error) {
    case ErrorCode::none:
    case ErrorCode::invalid_producer_id_mapping:
    case ErrorCode::invalid_producer_epoch:
    case ErrorCode::invalid_txn_state:
    case ErrorCode::invalid_request:
      return error;
    case ErrorCode::producer_fenced:
      return ErrorCode::invalid_producer_epoch;
    case ErrorCode::transaction_abortable:
      return question.knows_abortable ? error : ErrorCode::invalid_txn_state;
    case ErrorCode::concurrent_transactions:
      // The last transaction is still being ended. Who adds implicitly knows this error as one to retry.
      return question.add ? error : ErrorCode::not_enough_replicas;
    default:
      ORDEAL_MARK("txn.verify_unanswered");
      return ErrorCode::not_enough_replicas;
  }
}

// What a response says about each (transactional id, partition).
Verifier::Verdicts verdicts_from(const Verifier::Question& question, const AddPartitionsToTxnResponse& response) {
  Verifier::Verdicts verdicts = all(question, ErrorCode::network_exception);
  if (response.error_code != ErrorCode::none) verdicts = all(question, response.error_code);
  for (const auto& one : response.results_by_transaction) {
    if (response.error_code != ErrorCode::none || one.transactional_id != question.transactional_id) continue;
    for (const auto& topic : one.topic_results) {
      for (const auto& result : topic.results_by_partition) {
        const auto found = verdicts.find({topic.name, result.partition_index});
        if (found != verdicts.end()) found->second = result.partition_error_code;
      }
    }
  }
  for (auto& [at, error] : verdicts) error = for_producer(error, question);
  return verdicts;
}

// As many questions from the front as one request may hold: an id appears once in it, so that what contradicts (another
// epoch of the same producer) waits for the next.
std::vector<AskedPtr> take(std::deque<AskedPtr>& waiting, AddPartitionsToTxnRequest& request) {
  std::vector<AskedPtr> taken;
  std::deque<AskedPtr> later;
  std::vector<std::pair<AskedPtr, std::set<TopicPartition>>> merged;
  std::map<std::string, std::size_t, std::less<>> by_id;
  for (AskedPtr& asked : waiting) {
    const auto found = by_id.find(asked->question.transactional_id);
    if (found == by_id.end() && merged.size() < kTransactionsAtOnce) {
      by_id.emplace(asked->question.transactional_id, merged.size());
      merged.emplace_back(asked, asked->question.partitions);
    } else if (found != by_id.end() && same_transaction(merged[found->second].first->question, asked->question)) {
      merged[found->second].second.insert(asked->question.partitions.begin(), asked->question.partitions.end());
    } else {
      later.push_back(std::move(asked));
      continue;
    }
    taken.push_back(std::move(asked));
  }
  waiting = std::move(later);
  for (const auto& [asked, partitions] : merged) {
    request.transactions.push_back(transaction_of(asked->question, partitions));
  }
  return taken;
}

}  // namespace

struct Verifier::State {
  State(env::Env& env_in, Options options_in, Wiring wiring_in)
      : env(env_in), options(options_in), wiring(std::move(wiring_in)), gate(env_in.scheduler) {}

  env::Env& env;
  const Options options;
  const Wiring wiring;
  env::Gate gate;
  std::map<NodeId, std::shared_ptr<QuestionLane>> lanes;

  NodeId coordinator_of(const std::string& transactional_id) const {
    const meta::ImagePtr image = wiring.image();
    const meta::TopicPtr topic = image ? image->topic(kTransactionTopic) : nullptr;
    if (!topic) return kNoNode;
    const auto count = static_cast<std::int32_t>(topic->partitions.size());
    const meta::PartitionImage* partition = topic->partition(coordinating_partition(transactional_id, count));
    return partition == nullptr ? kNoNode : partition->leader;
  }

  static env::Task<Verdicts> ask_once(std::shared_ptr<State> state, Question question, Instant deadline);
  static env::Task<> run(std::shared_ptr<State> self, std::shared_ptr<QuestionLane> lane);
};

Verifier::Verifier(env::Env& env, Options options, Wiring wiring)
    : state_(std::make_shared<State>(env, options, std::move(wiring))) {}
Verifier::~Verifier() = default;

// The markers of the previous transaction take only milliseconds, but a producer may back off for seconds.
env::Task<Verifier::Verdicts> Verifier::ask(Question question, Instant deadline) {
  std::shared_ptr<State> state = state_;
  const Instant retry_until = std::min(deadline, state->env.scheduler.now() + kRetryTimeout);
  while (true) {
    Verdicts verdicts = co_await State::ask_once(state, question, deadline);
    const bool is_ending = std::ranges::count(verdicts | std::views::values, ErrorCode::concurrent_transactions) > 0;
    if (!is_ending || state->env.scheduler.now() + kRetryBackoff >= retry_until) co_return verdicts;
    co_await state->env.scheduler.sleep_for(kRetryBackoff);
  }
}

env::Task<Verifier::Verdicts> Verifier::State::ask_once(std::shared_ptr<State> state, Question question,
                                                        Instant deadline) {
  const NodeId node = state->coordinator_of(question.transactional_id);
  if (node == kNoNode || state->gate.closing()) {
    ORDEAL_MARK("txn.verify_without_coordinator");
    co_return all(question, ErrorCode::not_enough_replicas);
  }
  if (node == state->options.self) {
    AddPartitionsToTxnRequest request;
    request.transactions.push_back(transaction_of(question, question.partitions));
    const AddPartitionsToTxnResponse response = co_await state->wiring.local(std::move(request), kVersion);
    co_return verdicts_from(question, response);
  }
  auto asked = std::make_shared<Asked>(state->env.scheduler);
  asked->question = question;
  std::shared_ptr<QuestionLane>& lane = state->lanes[node];
  if (!lane) lane = std::make_shared<QuestionLane>(state->env, state->options.self, node);
  lane->waiting.push_back(asked);
  if (!lane->running) {
    lane->running = true;
    state->gate.spawn(State::run(state, lane), "txn.verify");
  }
  std::optional<Verdicts> verdicts = co_await asked->verdicts.wait(deadline);
  if (!verdicts) co_return all(question, ErrorCode::not_enough_replicas);
  co_return std::move(*verdicts);
}

env::Task<> Verifier::stop() {
  std::shared_ptr<State> state = state_;
  state->gate.begin_close();
  for (auto& [node, lane] : state->lanes) lane->link.close();
  co_await state->gate.close();
}

env::Task<> Verifier::State::run(std::shared_ptr<State> self, std::shared_ptr<QuestionLane> lane) {
  while (!self->gate.closing() && !lane->waiting.empty()) {
    AddPartitionsToTxnRequest request;
    const std::vector<AskedPtr> taken = take(lane->waiting, request);
    const meta::ImagePtr image = self->wiring.image();
    auto response = co_await lane->link.call(image, std::move(request), kVersion, self->options.request_timeout);
    for (const AskedPtr& asked : taken) {
      asked->verdicts.set(response ? verdicts_from(asked->question, *response)
                                   : all(asked->question, ErrorCode::not_enough_replicas));
    }
  }
  for (const AskedPtr& asked : lane->waiting) asked->verdicts.set(all(asked->question, ErrorCode::not_enough_replicas));
  lane->waiting.clear();
  lane->running = false;
}

}  // namespace ordeal::coord::txn
