// Produce: hands every partition's batch to the replica manager at once, answers when all of them are settled.
//
// Nothing suspends before append() is called: requests of one connection must reach the logs in their order, or an
// idempotent producer with several requests in flight would see gaps in its sequence numbers. The one exception is the
// batch that begins a transaction in a partition: its coordinator is asked first (KIP-890), and whatever its producer sends
// meanwhile waits behind it.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "broker/base/mark.h"
#include "broker/coord/txn/verifier.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"
#include "broker/server/internal_topics.h"
#include "broker/wire/record_batch.h"

namespace ordeal::server {

using wire::ErrorCode;
using ProducedPartition = wire::ProduceResponse::PartitionProduceResponse;

namespace {

constexpr std::int16_t kProduceKnowsAbortable = 11;   // Produce version: TRANSACTION_ABORTABLE
constexpr std::int16_t kAddsByProducing = 12;  // its producer does not add partitions itself (transaction.version 2)
constexpr std::int16_t kProducesById = 13;

replica::AppendParams to_params(const Services& services, const Call& call, const wire::ProduceRequest& request) {
  replica::AppendParams params;
  params.acks = request.acks;
  params.deadline = services.in_ms(request.timeout_ms);
  params.api_version = call.version;
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      replica::AppendRequest append;
      append.at = {topic.name, topic.topic_id, partition.index};
      if (partition.records) append.records = *partition.records;
      params.requests.push_back(std::move(append));
    }
  }
  return params;
}

ProducedPartition to_answer(std::int32_t index, replica::AppendResult result, std::set<NodeId>& leaders) {
  ProducedPartition answer;
  answer.index = index;
  answer.error_code = result.error;
  answer.base_offset = result.base_offset;
  answer.log_append_time_ms = result.log_append_time;
  answer.log_start_offset = result.log_start_offset;
  for (replica::RecordError& error : result.record_errors) {
    answer.record_errors.push_back({error.batch_index, std::move(error.message)});
  }
  if (!result.error_message.empty()) answer.error_message = std::move(result.error_message);
  if (result.current_leader.epoch != kNoEpoch) {
    answer.current_leader = {result.current_leader.leader, result.current_leader.epoch};
    leaders.insert(result.current_leader.leader);
  }
  return answer;
}

replica::AppendResult refused(ErrorCode error, std::string why = {}) {
  replica::AppendResult result;
  result.error = error;
  result.error_message = std::move(why);
  return result;
}

using Refusals = std::map<std::size_t, replica::AppendResult>;  // by index in the request

std::string topic_of(const meta::ClusterImage& image, const replica::PartitionRef& at) {
  if (at.topic_id.is_zero()) return at.topic;
  const meta::TopicPtr topic = image.topic(at.topic_id);
  return topic ? topic->name : at.topic;
}

// The batches that begin a transaction in their partition, by what has to be asked about them.
struct Asked {
  coord::txn::Verifier::Question question;
  std::map<TopicPartition, std::size_t> requests;  // index in the request
};
using Questions = std::map<std::pair<ProducerId, ProducerEpoch>, Asked>;

Questions questions_about(Services& services, const Call& call, const std::string& transactional_id,
                          replica::AppendParams& params, const Refusals& refusals) {
  Questions questions;
  const meta::ImagePtr image = services.metadata.image();
  for (std::size_t i = 0; i < params.requests.size(); ++i) {
    replica::AppendRequest& append = params.requests[i];
    if (refusals.contains(i)) continue;
    const auto batch = wire::BatchView::parse(append.records.view);
    if (!batch || !batch->is_transactional() || !batch->has_producer_id()) continue;  // the log says what is wrong
    replica::VerificationQuery query;
    query.at = append.at;
    query.producer_id = batch->producer_id();
    query.producer_epoch = batch->producer_epoch();
    query.first_sequence = batch->base_sequence();
    query.epoch_bump = call.version >= kAddsByProducing;
    const replica::VerificationStart start = services.partitions.begin_verification(query);
    if (start.error != ErrorCode::none || !start.guard) continue;
    append.proof.guard = *start.guard;
    Asked& asked = questions[{query.producer_id, query.producer_epoch}];
    asked.question.transactional_id = transactional_id;
    asked.question.producer = {query.producer_id, query.producer_epoch};
    asked.question.add = call.version >= kAddsByProducing;
    asked.question.knows_abortable = call.version >= kProduceKnowsAbortable;
    const TopicPartition at{topic_of(*image, append.at), append.at.partition};
    asked.question.partitions.insert(at);
    asked.requests[at] = i;
  }
  return questions;
}

// A request owns its bytes until it is answered. In a buffer that requests share, the records of another stand there
// once its question has been answered (KAFKA-15653).
void reuse_buffer(Services& services, replica::AppendParams& params) {
  const Slice& newest = services.shared_buffer;
  for (replica::AppendRequest& append : params.requests) {
    const bool overwritten = newest.size() == append.records.size() && newest.view.data() != append.records.view.data();
    if (!overwritten || !services.switches->active(mutation::Bug::txn_shared_scratch_buffer)) continue;
    Bytes batch(append.records.view.begin(), append.records.view.end());
    std::ranges::copy(newest.view.subspan(wire::kBatchHeaderSize), batch.begin() + wire::kBatchHeaderSize);
    wire::refresh_crc(batch);
    append.records = Slice::own(std::move(batch));
  }
}

env::Task<Refusals> verify(Services& services, Questions questions, Instant deadline) {
  Refusals refusals;
  for (auto& [producer, asked] : questions) {
    coord::txn::Verifier::Verdicts verdicts;
    if (services.verifier != nullptr) verdicts = co_await services.verifier->ask(asked.question, deadline);
    for (const auto& [at, index] : asked.requests) {
      const auto verdict = verdicts.find(at);
      const ErrorCode error = verdict == verdicts.end() ? ErrorCode::not_enough_replicas : verdict->second;
      if (error == ErrorCode::none) continue;
      ORDEAL_MARK("server.produce_not_in_transaction");
      const bool ambiguous = error == ErrorCode::invalid_txn_state || error == ErrorCode::not_enough_replicas;
      refusals.emplace(index, refused(error, ambiguous ? "the partition is not known to be in the producer's transaction" : ""));
    }
  }
  co_return refusals;
}

// Appends what was not refused, and puts everything back in the order of the request.
env::Task<std::vector<replica::AppendResult>> append_others(Services& services, replica::AppendParams params,
                                                            Refusals refusals) {
  std::vector<replica::AppendRequest> all = std::move(params.requests);
  params.requests.clear();
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!refusals.contains(i)) params.requests.push_back(std::move(all[i]));
  }
  std::vector<replica::AppendResult> appended = co_await services.partitions.append(std::move(params));
  std::vector<replica::AppendResult> results;
  auto next = appended.begin();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto refusal = refusals.find(i);
    results.push_back(refusal == refusals.end() ? std::move(*next++) : std::move(refusal->second));
  }
  co_return results;
}

// Refuses internal topics and unknown names, and gives the others their ids. The replicas follow the metadata with a
// delay. Meanwhile, a name must not lead to a topic that has been deleted.
Refusals resolve_topics(const Services& services, replica::AppendParams& params) {
  Refusals refusals;
  const meta::ImagePtr image = services.metadata.image();
  for (std::size_t i = 0; i < params.requests.size(); ++i) {
    replica::PartitionRef& at = params.requests[i].at;
    const bool is_by_name = at.topic_id.is_zero();
    const meta::TopicPtr topic = is_by_name ? image->topic(at.topic) : image->topic(at.topic_id);
    if (!topic) {
      if (is_by_name) refusals.emplace(i, refused(ErrorCode::unknown_topic_or_partition));
      continue;
    }
    at.topic_id = topic->id;
    if (!is_internal_topic(topic->name)) continue;
    ORDEAL_MARK("server.produce_to_internal_topic");
    refusals.emplace(i, refused(ErrorCode::invalid_topic_exception));
  }
  return refusals;
}

// All batches of a transactional request have one producer.
ProducerId producer_of(const replica::AppendParams& params) {
  if (params.requests.empty()) return kNoProducerId;
  const auto batch = wire::BatchView::parse(params.requests.front().records.view);
  return batch ? batch->producer_id() : kNoProducerId;
}

// What concerns the request as a whole: a transaction has an id and one producer, and acks has three values.
ErrorCode fault_of_request(const wire::ProduceRequest& request) {
  std::set<std::pair<ProducerId, ProducerEpoch>> producers;
  for (const auto& topic : request.topic_data) {
    for (const auto& partition : topic.partition_data) {
      const auto batch = wire::BatchView::parse(partition.records ? partition.records->view : ByteView());
      if (!batch || !batch->is_transactional()) continue;  // what else is wrong with it the log says
      if (!request.transactional_id) {
        ORDEAL_MARK("server.produce_without_transactional_id");
        return ErrorCode::transactional_id_authorization_failed;
      }
      if (batch->has_producer_id()) producers.emplace(batch->producer_id(), batch->producer_epoch());
    }
  }
  if (producers.size() > 1) return ErrorCode::invalid_producer_id_mapping;
  return request.acks < -1 || request.acks > 1 ? ErrorCode::invalid_required_acks : ErrorCode::none;
}

// Returns when the request may be appended: without a suspension where nothing has to be asked or waited for.
env::Task<> admit(Services& services, const Call& call, const std::string& transactional_id,
                  replica::AppendParams& params, Refusals& refusals) {
  Questions questions = questions_about(services, call, transactional_id, params, refusals);
  const ProducerId producer = producer_of(params);
  if (questions.empty() && !services.producer_turns->busy(producer)) co_return;
  const ProducerTurns::Turn turn = services.producer_turns->take(producer);
  if (!questions.empty()) {
    if (services.switches->is_on(mutation::Bug::txn_shared_scratch_buffer))
      services.shared_buffer = params.requests.front().records;
    Refusals more = co_await verify(services, std::move(questions), params.deadline);
    refusals.merge(more);
    reuse_buffer(services, params);
  }
  co_await services.producer_turns->pass_on(turn);
}

}  // namespace

env::Task<wire::ProduceResponse> produce(Services& services, const Call& call, wire::ProduceRequest request) {
  drop_repeated_partitions(
      request.topic_data, [](const auto& topic) { return std::pair(topic.name, topic.topic_id); },
      &wire::ProduceRequest::TopicProduceData::partition_data, &wire::ProduceRequest::PartitionProduceData::index);
  replica::AppendParams params = to_params(services, call, request);
  const std::size_t count = params.requests.size();
  std::vector<replica::AppendResult> results;
  if (const ErrorCode fault = fault_of_request(request); fault != ErrorCode::none) {
    results.assign(count, refused(fault));
  } else {
    Refusals refusals = resolve_topics(services, params);
    if (request.transactional_id) co_await admit(services, call, *request.transactional_id, params, refusals);
    results = co_await append_others(services, std::move(params), std::move(refusals));
  }
  ORDEAL_CHECK(results.size() == count, "{} answers to {} appends", results.size(), count);

  wire::ProduceResponse response;
  std::set<NodeId> leaders;
  std::size_t at = 0;
  for (const auto& topic : request.topic_data) {
    wire::ProduceResponse::TopicProduceResponse out;
    out.name = topic.name;
    out.topic_id = topic.topic_id;
    for (const auto& partition : topic.partition_data) {
      if (call.version >= kProducesById && topic.topic_id.is_zero()) results[at].error = ErrorCode::unknown_topic_id;
      if (call.version < kProducesById && results[at].error == ErrorCode::unknown_topic_id)
        results[at].error = ErrorCode::unknown_topic_or_partition;
      out.partition_responses.push_back(to_answer(partition.index, std::move(results[at++]), leaders));
    }
    response.responses.push_back(std::move(out));
  }
  response.node_endpoints = endpoints_of(services, call.listener, leaders);
  co_return response;
}

}  // namespace ordeal::server
