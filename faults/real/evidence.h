// Words of what was proven or not: lists of facts, and durations as people read them.
#pragma once

#include <string>

#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::nemesis {

inline double ms(Duration duration) { return static_cast<double>(duration.count()) / 1e6; }

// Puts a result into words, or passes its error on.
template <class T>
Result<std::string> described(const Result<T>& result, const auto& describe) {
  if (!result) return fail(result.error());
  return describe(*result);
}

inline void add(std::string& list, const std::string& item) { list += (list.empty() ? "" : "; ") + item; }

}  // namespace ordeal::nemesis
