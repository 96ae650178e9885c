// Why one transaction came before another: the operations that prove it, and a sentence.
#pragma once

#include "checker/cycles/search.h"

namespace ordeal::cycles {

struct Proof {
  Relation relation = Relation::ww;
  std::uint32_t from = 0, to = 0;  // transactions, as the history numbers them
  std::uint32_t key = kNone;       // of a data dependency
  std::uint32_t from_mop = kNone, to_mop = kNone;
  std::uint32_t shown_by = kNone;  // whose read shows the order of two versions
  std::string sentence;
};

// What was found, so that anybody can check it by hand.
struct Witness {
  std::vector<std::uint32_t> txns;  // in the order of the cycle; then whose reads are cited
  std::vector<Proof> edges;         // of a cycle
  std::vector<std::string> text;    // one sentence an edge; or what is wrong, where there is no cycle
};

const char* relation_name(Relation relation);  // "ww", "realtime"
std::string txn_name(std::uint32_t txn);       // "T7": the seventh of the history
Witness explain(const Order& order, const Cycle& cycle);
// "T7 (process 3, ok): read 5 = [1 2], append 3 to 8"; of a long one what these edges cite.
std::string describe(const Transactions& txns, std::uint32_t txn, const std::vector<Proof>& edges);

}  // namespace ordeal::cycles
