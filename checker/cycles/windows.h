// Where cycles can be: the stretches of the witness order that backward dependencies cover.
//
// A cycle that goes up in the order has to come down again, so the places between its lowest and its highest are
// covered by its backward edges. Hence each cycle lies within one connected component of their intervals. No backward
// edge, no cycle: a history that holds is judged in one pass, without a graph.
#pragma once

#include "checker/cycles/order.h"

namespace ordeal::cycles {

// How one transaction came before another. Adya's three dependencies, then the orders of sessions and of time.
enum class Relation : std::uint8_t {
  ww,        // installed the version before the other's
  wr,        // wrote what the other read
  rw,        // read a state that the other changed next
  process,   // same process, earlier
  realtime,  // returned before the other was invoked
  silent,    // within the search: the second half of an edge
};
using Relations = std::uint8_t;  // a set
inline constexpr Relations one(Relation relation) {
  return static_cast<Relations>(1U << static_cast<unsigned>(relation));
}
inline constexpr Relations kWw = one(Relation::ww), kWr = one(Relation::wr), kRw = one(Relation::rw);
inline constexpr Relations kData = kWw | kWr | kRw;
inline constexpr Relations kEverything = kData | one(Relation::process) | one(Relation::realtime);

struct Window {
  std::uint32_t low = 0, high = 0;  // places, both included
};

struct Survey {
  std::vector<Window> windows;  // disjoint, ascending
  std::uint64_t edges = 0;      // dependencies between two transactions; 0: the history proves nothing
};
Survey survey(const Order& order, Relations wanted = kData);

}  // namespace ordeal::cycles
