// Which transactional batches compaction may drop: the data of aborted transactions at once, a marker only when a whole
// pass met nothing of its transaction any more. Pure.
//
// A pass reads from the start of the log in offset order and never beyond what is stable, so that it meets every batch
// of a transaction before its marker.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "broker/log/txn_index.h"
#include "broker/wire/record_batch.h"

namespace ordeal::log {

class TxnFilter {
 public:
  // Those that overlap what is read, in any order.
  explicit TxnFilter(std::vector<AbortedTxn> aborted);

  // Batches in offset order. Data: it is of an aborted transaction. A marker: nothing of its transaction was met.
  bool discardable(const wire::BatchView& batch);
  // The transactions whose abort markers were met so far and whose data were too: their rows have to stay. Emptied.
  std::vector<AbortedTxn> take_rows();

 private:
  struct Open {
    AbortedTxn txn;
    bool met = false;
  };
  void begin_up_to(Offset offset);

  std::vector<AbortedTxn> pending_;  // by first offset, the earliest last
  std::map<ProducerId, Open> aborted_;
  std::set<ProducerId> committed_;  // with data in the pass
  std::vector<AbortedTxn> rows_;
};

}  // namespace ordeal::log
