// Transactions of librdkafka's producer. Its error objects say what may be done next; names are kept as they are.
#include <fmt/format.h>

#include "broker/base/check.h"
#include "workloads/client/rdkafka_internal.h"
#include "workloads/client/within.h"

namespace ordeal::client {
namespace {

TxnResult result_of(rd_kafka_error_t* error) {
  TxnResult result;
  if (error == nullptr) return result;
  result.error = rd_kafka_error_name(error);
  result.text = rd_kafka_error_string(error);
  if (rd_kafka_error_is_fatal(error) != 0) {
    result.next = TxnResult::Next::end;
  } else if (rd_kafka_error_txn_requires_abort(error) != 0) {
    result.next = TxnResult::Next::abort;
  } else if (rd_kafka_error_is_retriable(error) != 0) {
    result.next = TxnResult::Next::again;
  } else {
    result.next = TxnResult::Next::end;  // librdkafka's advice for an error without a flag
  }
  rd_kafka_error_destroy(error);
  return result;
}

}  // namespace

// While coordinators die, a call may never return, whatever its timeout (2.16 does so in send_offsets). Then the
// producer is given up with the call's fate unknown, and its successor fences it.
template <class Call>
TxnResult RdProducer::bounded(int timeout_ms, Call call) {
  constexpr Duration kPatience = std::chrono::seconds(4);  // beyond the timeout; the drain of a trial waits for this
  if (!impl_->stuck) {
    const auto result = std::make_shared<TxnResult>();
    const auto attempt = [impl = impl_, result, call, timeout_ms] { *result = result_of(call(impl->handle, timeout_ms)); };
    if (within(std::chrono::milliseconds(timeout_ms) + kPatience, attempt)) return *result;
    impl_->stuck = true;
    purge_all();
    const std::lock_guard lock(impl_->telling);
    impl_->on_delivery = nullptr;
  }
  TxnResult given_up;
  given_up.error = "_STUCK";
  given_up.text = "the client did not return from a call";
  given_up.next = TxnResult::Next::end;
  return given_up;
}

TxnResult RdProducer::init(int timeout_ms) { return bounded(timeout_ms, rd_kafka_init_transactions); }

TxnResult RdProducer::begin() {
  impl_->failed = 0;
  impl_->refused = false;
  return result_of(rd_kafka_begin_transaction(impl_->handle));
}

TxnResult RdProducer::send_offsets(const std::vector<Position>& next, const std::vector<TopicPartition>& table,
                                   const Membership& who, int timeout_ms) {
  ORDEAL_CHECK(who.proof != nullptr);
  const auto offsets = std::make_shared<RdPartitions>(next.size());
  for (const Position& position : next) offsets->add(table[position.object], position.offset);
  return bounded(timeout_ms, [offsets, proof = who.proof](rd_kafka_t* handle, int ms) {
    const auto* metadata = static_cast<const rd_kafka_consumer_group_metadata_t*>(proof.get());
    return rd_kafka_send_offsets_to_transaction(handle, offsets->list, metadata, ms);
  });
}

TxnResult RdProducer::commit(int timeout_ms) {
  // librdkafka would commit the transaction without that record.
  if (impl_->refused) return {{"_NEVER_SENT", "a record of the transaction was rejected"}, TxnResult::Next::abort, true};
  TxnResult result = bounded(timeout_ms, rd_kafka_commit_transaction);
  // It flushes first, and asks for no commit once a record has failed.
  result.never_asked = result.next == TxnResult::Next::abort && impl_->failed > 0;
  return result;
}

TxnResult RdProducer::abort(int timeout_ms) { return bounded(timeout_ms, rd_kafka_abort_transaction); }

}  // namespace ordeal::client
