// Transactions that the client library ended before it had sent all of their records. Such a record joins a later
// transaction, and a broker cannot tell.
#include <fmt/format.h>

#include "checker/allowances/causes.h"

namespace ordeal::checker {
namespace {

class EarlyEnds final : public Causes {
 public:
  using Causes::Causes;

  Allowance* match(Finding& anomaly) override {
    if (!is_one_of(anomaly.prop, {&kFusedTransactions, &kTornTransaction, &kLostCommit})) return nullptr;
    for (const std::uint64_t value : {anomaly.value, anomaly.other_value}) {
      const std::uint32_t number = journal.txn_of_value(value);
      if (number == kNone || !was_overtaken(index.sends[value], journal.txns[number])) continue;
      const Txn& txn = journal.txns[number];
      anomaly.cite({txn.commit, txn.end});
      return stored({.kind = &kEarlyEndTxn,
                     .cause = fmt::format("the Java client reported the {} of transaction {} at {}, while its record "
                                          "with value {} was still pending, which is a defect of the client",
                                          txn.ended == Ended::committed ? "commit" : "abort", txn.number,
                                          clock(txn.end_ns), value),
                     .where = index.partitions[index.sends[value].object].name,
                     .producer = "transactional id " + journal.sessions[txn.session].transactional_id,
                     .from_ns = txn.begin_ns});
    }
    return nullptr;
  }

 private:
  // A producer completes every record before it ends their transaction, whatever the brokers do. Only the Java adapter
  // is known to report those outcomes in their true order.
  [[nodiscard]] bool was_overtaken(const Send& send, const Txn& txn) const {
    const bool has_ended = txn.ended == Ended::committed || txn.ended == Ended::aborted;
    return has_ended && end_of(send) > txn.end_ns && index.history->files[txn.file].header.client_kind == "java";
  }
};

}  // namespace

std::unique_ptr<Causes> early_ends(Scope& scope) { return std::make_unique<EarlyEnds>(scope); }

}  // namespace ordeal::checker
