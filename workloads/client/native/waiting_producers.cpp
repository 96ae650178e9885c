#include <algorithm>

#include "broker/base/check.h"
#include "workloads/client/native/waiting_clients.h"

namespace ordeal::client {

namespace {

constexpr Duration kTick = 5ms;  // between two looks at whether something was delivered

Refused full() { return {"_QUEUE_FULL", "the producer's buffer is full"}; }

TransactionOptions options_of(const TxnSettings& settings, std::int16_t version) {
  TransactionOptions options;
  options.transactional_id = settings.transactional_id;
  options.transaction_timeout = std::chrono::milliseconds(settings.transaction_timeout_ms);
  if (version != 0) options.version_min = options.version_max = version;
  options.producer = native_producer_options(settings);
  if (!settings.exact_timeouts)
    options.producer.delivery_timeout = std::min(options.producer.delivery_timeout, options.transaction_timeout);
  return options;
}

TxnResult result_of(const TxnReport& report) {
  TxnResult result;
  result.producer_id = report.producer_id;
  result.producer_epoch = report.producer_epoch;
  if (report.ok()) return result;
  result.error = report.error.empty() ? "_TIMED_OUT" : report.error;
  result.text = report.text;
  result.next = report.severity == TxnSeverity::retriable   ? TxnResult::Next::again
                : report.severity == TxnSeverity::abortable ? TxnResult::Next::abort
                                                            : TxnResult::Next::end;
  result.never_asked = report.outcome == TxnReport::Outcome::fail;
  return result;
}

// poll() of either: until something was delivered, or the time is over.
int serve(Fibers& fibers, int& served, int timeout_ms) {
  const Instant until = fibers.now() + std::chrono::milliseconds(timeout_ms);
  while (served == 0 && fibers.now() < until) fibers.sleep_for(std::min<Duration>(kTick, until - fibers.now()));
  return std::exchange(served, 0);
}

}  // namespace

ProducerOptions native_producer_options(const ProducerSettings& settings) {
  ProducerOptions options;
  options.acks = static_cast<std::int16_t>(settings.acks);
  options.idempotence = settings.idempotence;
  options.codec = wire::find_codec(settings.compression).value_or(wire::Codec::none);
  options.max_in_flight = settings.idempotence ? std::min(settings.max_in_flight, 5) : settings.max_in_flight;
  options.linger = std::chrono::milliseconds(settings.linger_ms);
  options.delivery_timeout = std::chrono::milliseconds(settings.delivery_timeout_ms);
  options.retries = settings.retries;
  options.first_sequence = settings.first_sequence;
  if (settings.records_max > 0) options.records_max = settings.records_max;
  return options;
}

std::vector<Reset> resets_of(std::vector<EpochChange> changes) {
  std::vector<Reset> resets;
  for (EpochChange& change : changes) {
    if (change.by_coordinator) continue;  // how transactions of version 2 end: nothing was refused
    Reset reset;
    reset.old_id = change.old_id;
    reset.old_epoch = change.old_epoch;
    reset.new_id = change.new_id;
    reset.new_epoch = change.new_epoch;
    reset.code = change.cause;
    if (!change.cause_at.topic.empty()) reset.refused = std::move(change.cause_at);
    reset.sequence = change.cause_sequence;
    reset.node = change.cause_node;
    resets.push_back(std::move(reset));
  }
  return resets;
}

// ---- without transactions

WaitingProducer::WaitingProducer(env::Env& env, Fibers& fibers, ClusterOptions cluster,
                                 const ProducerSettings& settings, OnDelivery on_delivery)
    : fibers_(fibers),
      cluster_(env, std::move(cluster)),
      producer_(
          cluster_, native_producer_options(settings),
          [this, told = std::move(on_delivery)](const Delivery& delivery) {
            ++served_;
            told(delivery);
          },
          [this](const EpochChange& change) {
            for (Reset& reset : resets_of({change})) resets_.emplace_back(std::move(reset)).at = fibers_.now();
          }) {}

WaitingProducer::~WaitingProducer() { purge_all(); }

void WaitingProducer::purge_all() {
  if (std::exchange(purged_, true)) return;
  cluster_.close();
  (void)fibers_.wait_if_possible(producer_.close(fibers_.now()));  // else the world ends, and nobody asks
}

std::optional<Refused> WaitingProducer::produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                                std::uint64_t tag) {
  if (purged_ || !producer_.send(to, key, value, tag)) return full();
  return std::nullopt;
}

int WaitingProducer::poll(int timeout_ms) { return serve(fibers_, served_, timeout_ms); }

// ---- with them

WaitingTransactions::WaitingTransactions(env::Env& env, Fibers& fibers, ClusterOptions cluster,
                                         const TxnSettings& settings, std::int16_t version, OnDelivery on_delivery)
    : fibers_(fibers),
      request_timeout_(settings.exact_timeouts ? Duration() : cluster.request_timeout),
      cluster_(env, std::move(cluster)),
      txn_(
          cluster_, options_of(settings, version),
          [this, told = std::move(on_delivery)](const Delivery& delivery) {
            ++served_;
            told(delivery);
          },
          [this](const EpochChange& change) { changes_.push_back(change); }) {}

WaitingTransactions::~WaitingTransactions() { purge_all(); }

void WaitingTransactions::purge_all() {
  if (std::exchange(purged_, true)) return;
  cluster_.close();
  (void)fibers_.wait_if_possible(txn_.close(fibers_.now()));
}

std::optional<Refused> WaitingTransactions::produce(const TopicPartition& to, std::optional<ByteView> key,
                                                    ByteView value, std::uint64_t tag) {
  if (txn_.send(to, key, value, tag)) return std::nullopt;
  if (txn_.state() == NativeTransactions::State::open) return full();
  return Refused{"_NEVER_SENT", "this transaction can only be aborted: " + txn_.error()};
}

int WaitingTransactions::poll(int timeout_ms) { return serve(fibers_, served_, timeout_ms); }

std::optional<Error> WaitingTransactions::fatal_error() const {
  if (txn_.state() != NativeTransactions::State::dead) return std::nullopt;
  return Error{Errc::fenced, txn_.error()};
}

TxnResult WaitingTransactions::init(int timeout_ms) { return result_of(fibers_.wait(txn_.init(in(timeout_ms)))); }

TxnResult WaitingTransactions::begin() { return result_of(txn_.begin()); }

// Not to be repeated: offsets that are not in by the deadline spoil the transaction. So it has a request's time.
TxnResult WaitingTransactions::send_offsets(const std::vector<Position>& next, const std::vector<TopicPartition>& table,
                                            const Membership& who, int timeout_ms) {
  ORDEAL_CHECK(who.proof != nullptr);
  Offsets offsets;
  for (const Position& position : next) offsets[table[position.object]] = {position.offset, kNoEpoch};
  const Instant deadline = std::max(in(timeout_ms), fibers_.now() + request_timeout_);
  return result_of(fibers_.wait(
      txn_.send_offsets(std::move(offsets), *static_cast<const GroupIdentity*>(who.proof.get()), deadline)));
}

TxnResult WaitingTransactions::commit(int timeout_ms) {
  const Instant deadline = in(timeout_ms);
  // Records that take long do not spoil the transaction yet; their own time does that.
  while (txn_.state() == NativeTransactions::State::open && txn_.queued() > 0) {
    if (fibers_.now() >= deadline) return {{"_TIMED_OUT", "records have no outcome yet"}, TxnResult::Next::again, true};
    fibers_.sleep_for(kTick);
  }
  return result_of(fibers_.wait(txn_.commit(in(timeout_ms))));
}

TxnResult WaitingTransactions::abort(int timeout_ms) { return result_of(fibers_.wait(txn_.abort(in(timeout_ms)))); }

}  // namespace ordeal::client
