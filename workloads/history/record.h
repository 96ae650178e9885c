// The fixed part of a history: one 32-byte record an event, little-endian, mapped and checked at memory speed.
//
// A file is one writer's (one client thread): a Protobuf header (history.proto), then checksummed blocks of these
// records with a Protobuf side block for what does not fit (errors, foreign payloads, batch evidence).
//
// Pairing: a send is identified by its value id (every value is sent once; an application's re-send is a new value),
// so invoke and completion meet by array index. A poll is an invoke, one `read` per record, and a completion.
// Everything else is paired by process (and object, where there is one): its completion ends the oldest that is still
// open.
#pragma once

#include <cstdint>

namespace ordeal::history {

enum class Type : std::uint8_t { invoke = 0, ok = 1, fail = 2, info = 3 };

enum class Function : std::uint8_t {
  send = 0,         // invoke: value, object. ok: + offset. fail/info: detail = error id in the side block
  poll = 1,         // invoke: object = 0xFFFF (all assigned). ok: offset = number of records delivered
  read = 2,         // always ok, between a poll's invoke and ok: object, offset, value, leader epoch if known
  list_end = 3,     // ListOffsets(latest): invoke; ok: offset = end offset, leader epoch if known
  assign = 4,       // ok: object was (re)assigned at position `offset`; reads before it do not order those after
  audit = 5,        // the auditor's final full read of committed records: object, offset, value, leader epoch
  audit_end = 6,    // ok: the drain of `object` reached its proven end `offset`; info: it did not (detail says why)
  audit_start = 7,  // ok: log start offset of `object` at the drain
  // Transactions. A process numbers its transactions; the number is the value of txn_* and offset_commit records, and
  // the offset of the *invoke* of a send or poll that belongs to one (-1: outside).
  txn_init = 8,     // invoke: detail = transactional id. ok: offset = producer id, epoch = producer epoch, if known
  txn_begin = 9,    // ok
  txn_commit = 10,  // invoke, ok, fail, info
  txn_abort = 11,   // invoke, ok, fail, info
  // Consumer groups; detail of what is not an error names group, member and generation (Membership).
  offset_commit = 12,  // invoke: object, offset, transaction number or none; ok, fail, info: object, offset
  offset_fetch = 13,   // invoke: object, offset = 1 if only stable answers count. ok: offset (-1: none committed),
                       // epoch = coordinator epoch, value = id of the broker that answered, both if known
  join = 14,           // invoke; ok: member of a generation; fail, info: not, or no longer
  gain = 15,           // ok: the group gave `object` to this process; offset = position if it knows already
  lose = 16,           // ok: handed back in time; info: taken away (fenced, session over), perhaps long ago
  // Pipelines.
  made_of = 17,  // ok: output `value` was made of the input at (object, offset)
  accept = 18,   // ok: a sink that knows repetitions took this record: object, offset, value
  // Further evidence of the auditor.
  audit_offset = 19,  // ok: what the group of the detail has committed for `object` (-1: nothing)
  audit_stable = 20,  // ok: last stable offset of `object` when its drain ended
  // Share groups (shares.h says which field holds what).
  acquire = 21,      // the process was handed a record of a queue; its `read` follows
  acknowledge = 22,  // it says what became of one
  audit_queue = 23,  // ok: the start offset of the group of the detail in `object`, in the end
  lower_limit = 24,  // the group's delivery limit is set to `offset`
};
inline constexpr Function kLastFunction = Function::lower_limit;
// What a consumer says of a record of a queue; numbered as in Kafka's protocol.
enum class Outcome : std::uint8_t { accept = 1, release = 2, reject = 3, renew = 4 };
inline constexpr std::int64_t kNoTxn = -1;
// Whether the value of such a record is one that somebody sends.
inline constexpr bool value_is_sent(Function function) {
  return function == Function::send || function == Function::read || function == Function::audit ||
         function == Function::made_of || function == Function::accept;
}

inline constexpr std::uint16_t kNoObject = 0xFFFF;
inline constexpr std::uint64_t kValueBits = 40;
inline constexpr std::uint64_t kNoValue = (std::uint64_t{1} << kValueBits) - 1;       // none applies
inline constexpr std::uint64_t kForeignValue = (std::uint64_t{1} << kValueBits) - 2;  // bytes that are no value of ours

struct Record {
  std::uint64_t time_ns = 0;  // CLOCK_MONOTONIC of the recorder, stamped before the call and after its return
  std::int64_t offset = -1;
  std::uint64_t packed = kNoValue;   // low 40 bits value id, high 24 bits leader epoch + 1 (0: unknown)
  std::uint16_t process = 0;         // logical process; an info operation retires it (a zombie may still act)
  std::uint16_t object = kNoObject;  // index into the header's topic-partition table
  std::uint16_t detail = 0;          // index + 1 into the side entries (errors, foreign payloads); 0: none
  Function function = Function::send;
  Type type = Type::invoke;

  std::uint64_t value() const { return packed & kNoValue; }
  std::int32_t leader_epoch() const { return static_cast<std::int32_t>(packed >> kValueBits) - 1; }
  // The process' transaction this belongs to, kNoTxn for none.
  std::int64_t txn() const {
    const bool in_offset = function == Function::send || function == Function::poll;
    if (in_offset) return type == Type::invoke ? offset : kNoTxn;
    const bool in_value = (function >= Function::txn_begin && function <= Function::txn_abort) ||
                          (function == Function::offset_commit && type == Type::invoke);
    return in_value && value() != kNoValue ? static_cast<std::int64_t>(value()) : kNoTxn;
  }
  void set_value(std::uint64_t id, std::int32_t epoch = -1) {
    packed = (id & kNoValue) | (static_cast<std::uint64_t>(epoch + 1) << kValueBits);
  }
};
static_assert(sizeof(Record) == 32);

}  // namespace ordeal::history
