// The allowances of share groups. Their bounds need the model of locks, so check_queues.cpp reports them as symptoms.
#include "checker/allowances/causes.h"

namespace ordeal::checker {
namespace {

class ShareDeliveries final : public Causes {
 public:
  using Causes::Causes;

  Allowance* match(Finding& anomaly) override {
    const TopicPartition& name = partition_of(anomaly).name;
    if (anomaly.symptom == Symptom::unseen_deliveries)
      return stored({.kind = &kLostDeliveries,
                     .cause = "fetches whose responses reached no consumer may have used up the delivery attempts",
                     .where = name});
    if (anomaly.symptom == Symptom::lowered_limit)
      return stored(
          {.kind = &kLoweredLimit,
           .cause = "a record that is waiting when the limit is lowered to its delivery count is delivered once more",
           .where = name});
    if (anomaly.symptom == Symptom::interrupted_lock && anomaly.prop == &kLockNotReturned)
      return stored({.kind = &kDelayedRelease,
                     .cause = "a fault or a leader change can have delayed the release of an expired lock",
                     .observed = evidence.knows_all_faults(),
                     .where = name});
    if (anomaly.symptom == Symptom::interrupted_lock)
      return stored(
          {.kind = &kEndedLock,
           .cause =
               "a leader change, a fault or its expiry can have ended a lock before its member acknowledged the record",
           .observed = evidence.knows_all_faults(),
           .where = name});
    return nullptr;
  }
};

}  // namespace

std::unique_ptr<Causes> share_deliveries(Scope& scope) { return std::make_unique<ShareDeliveries>(scope); }

}  // namespace ordeal::checker
