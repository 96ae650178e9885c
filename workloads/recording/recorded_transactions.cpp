#include "workloads/recording/recorded_transactions.h"

#include <utility>

#include "broker/base/check.h"
#include "workloads/history/payload.h"
#include "workloads/recording/record_delivery.h"

namespace ordeal::workload {

using client::TxnReport;
using env::Task;
using history::Type;

RecordedTransactions::RecordedTransactions(client::NativeCluster& cluster, client::TransactionOptions options,
                                           history::Recorder& recorder, Progress& progress, std::uint64_t& next_value,
                                           Place place)
    : env_(cluster.env()),
      transactional_id_(options.transactional_id),
      recorder_(recorder),
      progress_(progress),
      next_value_(next_value),
      place_(std::move(place)),
      run_hash_(history::run_hash(recorder.header().run_id)),
      client_(cluster, std::move(options), [this](const client::Delivery& delivery) {
        record_delivery(recorder_, progress_, now(), place_.process, delivery);
      }) {}

// Notes the error of a call, and says it in the history's terms.
history::ErrorDetail RecordedTransactions::why(const TxnReport& report) {
  error_ = report.ok() ? "" : report.error;
  history::ErrorDetail detail;
  detail.class_name = report.error;
  detail.text = report.text;
  return detail;
}

Task<bool> RecordedTransactions::init(Instant deadline) {
  recorder_.txn_init_invoke(now(), place_.process, transactional_id_);
  const TxnReport report = co_await client_.init(deadline);
  const history::ErrorDetail detail = why(report);
  if (report.ok()) {
    recorder_.txn_init_ok(now(), place_.process, report.producer_id, report.producer_epoch);
  } else {
    recorder_.txn_init_failed(now(), place_.process, Type::info, detail);
    finished_ = true;
  }
  co_return report.ok();
}

bool RecordedTransactions::begin() {
  ORDEAL_CHECK(!open_ && !finished_);
  const TxnReport report = client_.begin();
  const history::ErrorDetail detail = why(report);
  if (!report.ok()) {
    recorder_.note("a transaction could not begin: " + detail.class_name);
    finished_ = true;
    return false;
  }
  open_ = true;
  recorder_.txn_begin(now(), place_.process, ++number_);
  return true;
}

void RecordedTransactions::send(std::uint16_t object) {
  const std::uint64_t value = recorder_.value_id(next_value_++);
  const Bytes payload = history::make_payload(run_hash_, {value, object}, place_.value_size);
  recorder_.send_invoke(now(), place_.process, object, value, txn());
  progress_.invoked.fetch_add(1, std::memory_order_relaxed);
  const std::string key = key_of(place_.keys, value);
  if (client_.send(place_.objects[object], key_to_send(as_bytes(key)), payload, pack_tag(value, object))) return;
  error_ = client_.error().empty() ? "_STATE" : client_.error();
  record_refusal(recorder_, progress_, now(), place_.process, object, value, error_, "the client took nothing");
}

Task<bool> RecordedTransactions::settle(Instant deadline) {
  while (client_.queued() > 0 && now() < deadline) co_await env_.scheduler.sleep_for(1ms);
  error_ = client_.queued() > 0 ? "_TIMED_OUT" : client_.error();
  co_return client_.queued() == 0;
}

Task<bool> RecordedTransactions::send_offsets(std::map<std::uint16_t, Offset> next, client::GroupIdentity who,
                                              Instant deadline) {
  const history::Membership as{who.group_id, who.member_id, who.instance_id.value_or(""), who.generation};
  client::Offsets offsets;
  for (const auto& [object, offset] : next) {
    recorder_.offset_commit_invoke(now(), place_.process, object, offset, as, txn());
    offsets[place_.objects[object]] = {offset, kNoEpoch};
  }
  const TxnReport report = co_await client_.send_offsets(std::move(offsets), std::move(who), deadline);
  const history::ErrorDetail detail = why(report);
  for (const auto& [object, offset] : next) {
    recorder_.offset_commit_done(now(), place_.process, object, offset, report.ok() ? Type::ok : Type::info,
                                 report.ok() ? nullptr : &detail);
  }
  co_return report.ok();
}

Task<RecordedTransactions::Fate> RecordedTransactions::commit(Instant deadline) {
  recorder_.txn_end_invoke(now(), place_.process, number_, true);
  const TxnReport report = co_await client_.commit(deadline);
  const history::ErrorDetail detail = why(report);
  const bool refused = report.outcome == TxnReport::Outcome::fail;
  const Type type = report.ok() ? Type::ok : refused ? Type::fail : Type::info;
  recorder_.txn_end_done(now(), place_.process, number_, true, type, report.ok() ? nullptr : &detail);
  if (refused && report.severity == client::TxnSeverity::abortable) {
    const Fate fate = co_await abort(deadline);
    error_ = detail.class_name;
    co_return fate;
  }
  open_ = false;
  finished_ = !report.ok();
  co_return report.ok() ? Fate::committed : Fate::unknown;
}

Task<RecordedTransactions::Fate> RecordedTransactions::abort(Instant deadline) {
  recorder_.txn_end_invoke(now(), place_.process, number_, false);
  const TxnReport report = co_await client_.abort(deadline);
  const history::ErrorDetail detail = why(report);
  recorder_.txn_end_done(now(), place_.process, number_, false, report.ok() ? Type::ok : Type::info,
                         report.ok() ? nullptr : &detail);
  open_ = false;
  finished_ = !report.ok();
  co_return report.ok() ? Fate::aborted : Fate::unknown;
}

Task<> RecordedTransactions::close(Instant deadline) {
  co_await client_.close(deadline);
  finished_ = true;
}

}  // namespace ordeal::workload
