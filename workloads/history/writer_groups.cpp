// The recorder's words for transactions, consumer groups, pipelines and what the auditor adds about them.
#include "workloads/history/codec.h"
#include "workloads/history/writer.h"

namespace ordeal::history {

using codec::make;

namespace {
std::uint64_t value_or_none(std::int64_t number) { return number < 0 ? kNoValue : static_cast<std::uint64_t>(number); }
Function end_of(bool commit) { return commit ? Function::txn_commit : Function::txn_abort; }
}  // namespace

void Recorder::txn_init_invoke(Instant now, std::uint16_t process, const std::string& transactional_id) {
  append(make(now, Function::txn_init, Type::invoke, process, kNoObject, {.detail = txn_id_id(transactional_id)}));
}

void Recorder::txn_init_ok(Instant now, std::uint16_t process, ProducerId producer_id, ProducerEpoch producer_epoch) {
  append(make(now, Function::txn_init, Type::ok, process, kNoObject, {.offset = producer_id, .epoch = producer_epoch}));
}

void Recorder::txn_init_failed(Instant now, std::uint16_t process, Type type, const ErrorDetail& why) {
  append(make(now, Function::txn_init, type, process, kNoObject, {.detail = error_id(why)}));
}

void Recorder::txn_begin(Instant now, std::uint16_t process, std::int64_t txn) {
  append(make(now, Function::txn_begin, Type::ok, process, kNoObject, {.value = value_or_none(txn)}));
}

void Recorder::txn_end_invoke(Instant now, std::uint16_t process, std::int64_t txn, bool commit) {
  append(make(now, end_of(commit), Type::invoke, process, kNoObject, {.value = value_or_none(txn)}));
}

void Recorder::txn_end_done(Instant now, std::uint16_t process, std::int64_t txn, bool commit, Type type,
                            const ErrorDetail* why) {
  append(make(now, end_of(commit), type, process, kNoObject,
              {.value = value_or_none(txn), .detail = error_id_if_any(why)}));
}

void Recorder::offset_commit_invoke(Instant now, std::uint16_t process, std::uint16_t object, Offset offset,
                                    const Membership& who, std::int64_t txn) {
  append(make(now, Function::offset_commit, Type::invoke, process, object,
              {.offset = offset, .value = value_or_none(txn), .detail = membership_id(who)}));
}

void Recorder::offset_commit_done(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, Type type,
                                  const ErrorDetail* why) {
  append(make(now, Function::offset_commit, type, process, object, {.offset = offset, .detail = error_id_if_any(why)}));
}

void Recorder::offset_fetch_invoke(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who,
                                   bool stable) {
  append(make(now, Function::offset_fetch, Type::invoke, process, object,
              {.offset = stable ? 1 : 0, .detail = membership_id(who)}));
}

void Recorder::offset_fetch_ok(Instant now, std::uint16_t process, std::uint16_t object, Offset committed,
                               LeaderEpoch coordinator_epoch, NodeId coordinator) {
  append(make(now, Function::offset_fetch, Type::ok, process, object,
              {.offset = committed, .value = value_or_none(coordinator), .epoch = coordinator_epoch}));
}

void Recorder::offset_fetch_failed(Instant now, std::uint16_t process, std::uint16_t object, Type type,
                                   const ErrorDetail& why) {
  append(make(now, Function::offset_fetch, type, process, object, {.detail = error_id(why)}));
}

void Recorder::join_invoke(Instant now, std::uint16_t process, const Membership& who) {
  append(make(now, Function::join, Type::invoke, process, kNoObject, {.detail = membership_id(who)}));
}

void Recorder::join_ok(Instant now, std::uint16_t process, const Membership& who) {
  append(make(now, Function::join, Type::ok, process, kNoObject, {.detail = membership_id(who)}));
}

void Recorder::join_failed(Instant now, std::uint16_t process, Type type, const ErrorDetail& why) {
  append(make(now, Function::join, type, process, kNoObject, {.detail = error_id(why)}));
}

void Recorder::gain(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who, Offset position) {
  append(make(now, Function::gain, Type::ok, process, object, {.offset = position, .detail = membership_id(who)}));
}

void Recorder::lose(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who, bool in_time) {
  append(make(now, Function::lose, in_time ? Type::ok : Type::info, process, object, {.detail = membership_id(who)}));
}

void Recorder::made_of(Instant now, std::uint16_t process, std::uint64_t output, std::uint16_t input_object,
                       Offset input_offset) {
  append(make(now, Function::made_of, Type::ok, process, input_object, {.offset = input_offset, .value = output}));
}

void Recorder::accept(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, std::uint64_t value) {
  append(make(now, Function::accept, Type::ok, process, object, {.offset = offset, .value = value}));
}

void Recorder::audit_offset(Instant now, std::uint16_t process, std::uint16_t object, const std::string& group,
                            Offset committed) {
  append(make(now, Function::audit_offset, Type::ok, process, object,
              {.offset = committed, .detail = membership_id({group, "", "", -1})}));
}

void Recorder::audit_stable(Instant now, std::uint16_t process, std::uint16_t object, Offset last_stable) {
  append(make(now, Function::audit_stable, Type::ok, process, object, {.offset = last_stable}));
}

}  // namespace ordeal::history
