// Numbers the distinct values of a history from 0, in the order in which they first occur.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "checker/formats/history.h"
#include "checker/formats/value.h"

namespace ordeal::formats {

class Numbering {
 public:
  // Equal values in different scopes get different numbers. A value other than an integer must outlive this object.
  std::uint32_t of(const Value& value, std::uint32_t scope = 0);
  // Numbers the identity of a key, as key_text() defines it. The value may be temporary.
  std::uint32_t of_key(const Value& key, std::uint32_t scope = 0);
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(values_.size()); }

 private:
  static constexpr std::uint32_t kFree = UINT32_MAX;
  struct Entry {
    std::uint64_t code = 0;   // an integer itself, or the hash of another value
    std::uint32_t scope = 0;  // twice the scope, plus 1 for a hash
    std::uint32_t number = kFree;
  };

  [[nodiscard]] std::size_t home(const Entry& entry) const;
  void grow();

  std::vector<Entry> table_;          // open addressing, at most half full
  std::vector<const Value*> values_;  // by number; null for an integer
  std::unordered_map<std::string, Value> keys_;
};

// Returns the indices of each key's operations. An operation on every key is in each list.
std::vector<std::vector<std::uint32_t>> operations_by_key(const History& history);

}  // namespace ordeal::formats
