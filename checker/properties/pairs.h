// Trying every operation, and every pair of them: what the second opinion is made of.
#pragma once

#include <vector>

#include "checker/properties/witness.h"

namespace ordeal::checker {

using Ops = std::vector<Operation>;

template <class Test>
bool any(const Ops& ops, Test test) {
  for (const Operation& op : ops)
    if (test(op)) return true;
  return false;
}
template <class Test>
bool any_pair(const Ops& ops, Test test) {
  for (std::size_t a = 0; a < ops.size(); ++a)
    for (std::size_t b = 0; b < ops.size(); ++b)
      if (a != b && test(ops[a], ops[b])) return true;
  return false;
}

inline bool same_client(const Operation& a, const Operation& b) {
  return a.writer == b.writer && a.process == b.process;
}

}  // namespace ordeal::checker
