// The recorder's words for transactions, consumer groups, pipelines and what the auditor adds about them.
#include "workloads/history/codec.h"
#include "workloads/history/writer.h"

namespace ordeal::history {

using codec::make;

namespace {
std::uint64_t txn_value(std::int64_t txn) { return txn < 0 ? kNoValue : static_cast<std::uint64_t>(txn); }
Function end_of(bool commit) { return commit ? Function::txn_commit : Function::txn_abort; }
}  // namespace

void Recorder::txn_init_invoke(Instant now, std::uint16_t process, const std::string& transactional_id) {
  Record record = make(now, Function::txn_init, Type::invoke, process, kNoObject);
  record.detail = txn_id_id(transactional_id);
  append(record);
}

void Recorder::txn_init_ok(Instant now, std::uint16_t process, ProducerId producer_id, ProducerEpoch producer_epoch) {
  Record record = make(now, Function::txn_init, Type::ok, process, kNoObject);
  record.offset = producer_id;
  record.set_value(kNoValue, producer_epoch);
  append(record);
}

void Recorder::txn_init_failed(Instant now, std::uint16_t process, Type type, const ErrorDetail& why) {
  Record record = make(now, Function::txn_init, type, process, kNoObject);
  record.detail = error_id(why);
  append(record);
}

void Recorder::txn_begin(Instant now, std::uint16_t process, std::int64_t txn) {
  Record record = make(now, Function::txn_begin, Type::ok, process, kNoObject);
  record.set_value(txn_value(txn));
  append(record);
}

void Recorder::txn_end_invoke(Instant now, std::uint16_t process, std::int64_t txn, bool commit) {
  Record record = make(now, end_of(commit), Type::invoke, process, kNoObject);
  record.set_value(txn_value(txn));
  append(record);
}

void Recorder::txn_end_done(Instant now, std::uint16_t process, std::int64_t txn, bool commit, Type type,
                            const ErrorDetail* why) {
  Record record = make(now, end_of(commit), type, process, kNoObject);
  record.set_value(txn_value(txn));
  if (why != nullptr) record.detail = error_id(*why);
  append(record);
}

void Recorder::offset_commit_invoke(Instant now, std::uint16_t process, std::uint16_t object, Offset offset,
                                    const Membership& who, std::int64_t txn) {
  Record record = make(now, Function::offset_commit, Type::invoke, process, object);
  record.offset = offset;
  record.set_value(txn_value(txn));
  record.detail = membership_id(who);
  append(record);
}

void Recorder::offset_commit_done(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, Type type,
                                  const ErrorDetail* why) {
  Record record = make(now, Function::offset_commit, type, process, object);
  record.offset = offset;
  if (why != nullptr) record.detail = error_id(*why);
  append(record);
}

void Recorder::offset_fetch_invoke(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who,
                                   bool stable) {
  Record record = make(now, Function::offset_fetch, Type::invoke, process, object);
  record.offset = stable ? 1 : 0;
  record.detail = membership_id(who);
  append(record);
}

void Recorder::offset_fetch_ok(Instant now, std::uint16_t process, std::uint16_t object, Offset committed,
                               LeaderEpoch coordinator_epoch, NodeId coordinator) {
  Record record = make(now, Function::offset_fetch, Type::ok, process, object);
  record.offset = committed;
  record.set_value(coordinator < 0 ? kNoValue : static_cast<std::uint64_t>(coordinator), coordinator_epoch);
  append(record);
}

void Recorder::offset_fetch_failed(Instant now, std::uint16_t process, std::uint16_t object, Type type,
                                   const ErrorDetail& why) {
  Record record = make(now, Function::offset_fetch, type, process, object);
  record.detail = error_id(why);
  append(record);
}

void Recorder::join_invoke(Instant now, std::uint16_t process, const Membership& who) {
  Record record = make(now, Function::join, Type::invoke, process, kNoObject);
  record.detail = membership_id(who);
  append(record);
}

void Recorder::join_ok(Instant now, std::uint16_t process, const Membership& who) {
  Record record = make(now, Function::join, Type::ok, process, kNoObject);
  record.detail = membership_id(who);
  append(record);
}

void Recorder::join_failed(Instant now, std::uint16_t process, Type type, const ErrorDetail& why) {
  Record record = make(now, Function::join, type, process, kNoObject);
  record.detail = error_id(why);
  append(record);
}

void Recorder::gain(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who, Offset position) {
  Record record = make(now, Function::gain, Type::ok, process, object);
  record.offset = position;
  record.detail = membership_id(who);
  append(record);
}

void Recorder::lose(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who, bool in_time) {
  Record record = make(now, Function::lose, in_time ? Type::ok : Type::info, process, object);
  record.detail = membership_id(who);
  append(record);
}

void Recorder::made_of(Instant now, std::uint16_t process, std::uint64_t output, std::uint16_t input_object,
                       Offset input_offset) {
  Record record = make(now, Function::made_of, Type::ok, process, input_object);
  record.offset = input_offset;
  record.set_value(output);
  append(record);
}

void Recorder::accept(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, std::uint64_t value) {
  Record record = make(now, Function::accept, Type::ok, process, object);
  record.offset = offset;
  record.set_value(value);
  append(record);
}

void Recorder::audit_offset(Instant now, std::uint16_t process, std::uint16_t object, const std::string& group,
                            Offset committed) {
  Record record = make(now, Function::audit_offset, Type::ok, process, object);
  record.offset = committed;
  record.detail = membership_id({group, "", "", -1});
  append(record);
}

void Recorder::audit_stable(Instant now, std::uint16_t process, std::uint16_t object, Offset last_stable) {
  Record record = make(now, Function::audit_stable, Type::ok, process, object);
  record.offset = last_stable;
  append(record);
}

}  // namespace ordeal::history
