// The test language for transactions, groups and pipelines: source t-0, sinks t-1 and t-2, one producer a worker.
#pragma once

#include "checker/properties/test_history.h"

namespace ordeal::checker::testing {

using history::ControlType;
using history::Membership;
using history::Transactional;
using history::Type;

inline const history::ErrorDetail kTimeout{"REQUEST_TIMED_OUT", 7, "", true, ""};

class TxnScript : public Script {
 public:
  explicit TxnScript(std::uint16_t partitions = 3, std::map<std::string, std::string> config = {})
      : Script(partitions, std::move(config)) {}

  // The base's words, in a chain.
  TxnScript& send(std::uint64_t value, Offset offset, std::uint16_t object = 0, std::uint16_t process = 1) {
    Script::send(value, offset, object, process);
    return *this;
  }
  TxnScript& poll(std::vector<std::pair<Offset, std::uint64_t>> records, std::uint16_t object = 0,
                  std::uint16_t process = 9) {
    Script::poll(std::move(records), object, process);
    return *this;
  }
  TxnScript& audit(std::vector<std::pair<Offset, std::uint64_t>> records, Offset position, bool proven = true,
                   std::uint16_t object = 0) {
    Script::audit(std::move(records), position, proven, object);
    return *this;
  }
  TxnScript& later(std::int64_t seconds) {
    Script::later(seconds);
    return *this;
  }

  TxnScript& init(std::uint16_t process, const std::string& id = "w") {
    recorder().txn_init_invoke(now(), process, id);
    recorder().txn_init_ok(now(), process);
    return *this;
  }
  TxnScript& begin(std::int64_t txn, std::uint16_t process = 1) {
    recorder().txn_begin(now(), process, txn);
    return *this;
  }
  TxnScript& put(std::uint64_t value, Offset offset, std::uint16_t object, std::int64_t txn,
                 std::uint16_t process = 1) {
    recorder().send_invoke(now(), process, object, value, txn);
    recorder().send_ok(now(), process, object, value, offset);
    return *this;
  }
  TxnScript& finish(std::int64_t txn, bool commit = true, Type type = Type::ok, std::uint16_t process = 1) {
    recorder().txn_end_invoke(now(), process, txn, commit);
    recorder().txn_end_done(now(), process, txn, commit, type, type == Type::ok ? nullptr : &kTimeout);
    return *this;
  }
  TxnScript& commit(Offset offset, const Membership& who, std::uint16_t process = 1, std::int64_t txn = -1,
                    Type type = Type::ok, std::uint16_t object = 0) {
    recorder().offset_commit_invoke(now(), process, object, offset, who, txn);
    if (type != Type::invoke)
      recorder().offset_commit_done(now(), process, object, offset, type, type == Type::ok ? nullptr : &kTimeout);
    return *this;
  }
  TxnScript& fetch(Offset committed, std::uint16_t process = 2, LeaderEpoch epoch = kNoEpoch,
                   std::uint16_t object = 0) {
    recorder().offset_fetch_invoke(now(), process, object, {"g", "", "", -1}, true);
    recorder().offset_fetch_ok(now(), process, object, committed, epoch);
    return *this;
  }
  TxnScript& gain(const Membership& who, std::uint16_t process = 1, std::uint16_t object = 0) {
    recorder().gain(now(), process, object, who);
    return *this;
  }
  TxnScript& made(std::uint64_t output, Offset input, std::uint16_t process = 1, std::uint16_t object = 0) {
    recorder().made_of(now(), process, output, object, input);
    return *this;
  }
  TxnScript& data(Offset first, Offset last, std::uint16_t object, ProducerEpoch epoch = 0, ProducerId pid = 7) {
    recorder().audit_batch({object, first, last, 1, pid, epoch, -1, static_cast<std::uint32_t>(last - first + 1),
                            ControlType::data, true, Transactional::yes});
    return *this;
  }
  TxnScript& marker(bool commit, Offset at, std::uint16_t object, ProducerEpoch epoch = 0, ProducerId pid = 7) {
    recorder().audit_batch({object, at, at, 1, pid, epoch, -1, 1, commit ? ControlType::commit : ControlType::abort,
                            true, Transactional::yes});
    return *this;
  }
  TxnScript& committed_in_the_end(Offset offset, std::uint16_t object = 0) {
    recorder().audit_offset(now(), 20, object, "g", offset);
    return *this;
  }
};

inline Context eos(int version = 2) {
  Context context;
  context.settings.transaction_version = version;
  context.settings.transaction_timeout_ms = 1000;
  context.settings.transaction_scan_ms = 1000;
  return context;
}

inline Context with_fault(Context context, const char* kind, std::uint64_t until_s) {
  context.faults = {fault(1'000'000, "fault.begin", "f1", {{"kind", kind}, {"targets", {"n1"}}, {"verified", true}}),
                    fault(until_s * 1'000'000'000, "fault.heal", "f1")};
  return context;
}

inline Standing status(const Verdict& verdict, std::string_view property) {
  const Property* found = verdict.find(property);
  return found == nullptr ? Standing::held : found->status;
}

// Only these are violated, each with a story and, unless batches prove it, with operations.
inline std::vector<std::string> violated(const Verdict& verdict) {
  std::vector<std::string> names;
  for (const Property& property : verdict.properties)
    if (property.status == Standing::violated) names.push_back(property.name);
  return names;
}

}  // namespace ordeal::checker::testing
