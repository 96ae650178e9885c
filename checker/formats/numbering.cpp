#include "checker/formats/numbering.h"

#include <algorithm>
#include <bit>
#include <functional>

namespace ordeal::formats {
namespace {

std::uint64_t scrambled(std::uint64_t bits) {
  bits = (bits ^ bits >> 32) * 0x9E3779B97F4A7C15;
  bits = (bits ^ bits >> 29) * 0xBF58476D1CE4E5B9;
  return bits ^ bits >> 32;
}

std::uint64_t hash_of(const Value& value) {
  if (value.number() != nullptr) return static_cast<std::uint64_t>(*value.number());
  if (value.real_number() != nullptr) return std::bit_cast<std::uint64_t>(*value.real_number());
  if (value.name() != nullptr) return std::hash<std::string>{}(*value.name());
  if (value.big_digits() != nullptr) return std::hash<std::string>{}(*value.big_digits());
  std::uint64_t hash = static_cast<std::uint64_t>(value.kind);
  if (value.items() != nullptr)
    for (const Value& item : *value.items()) hash = scrambled(hash) + hash_of(item);
  return hash;
}

}  // namespace

// Four consecutive integers share a cache line, because tests usually count their values up.
std::size_t Numbering::home(const Entry& entry) const {
  return (scrambled((entry.code >> 2) + (std::uint64_t{entry.scope} << 34)) + (entry.code & 3)) & (table_.size() - 1);
}

void Numbering::grow() {
  std::vector<Entry> old(std::max<std::size_t>(8, 2 * table_.size()));
  old.swap(table_);
  for (const Entry& entry : old) {
    if (entry.number == kFree) continue;
    std::size_t at = home(entry);
    while (table_[at].number != kFree) at = (at + 1) & (table_.size() - 1);
    table_[at] = entry;
  }
}

std::uint32_t Numbering::of(const Value& value, std::uint32_t scope) {
  if (2 * values_.size() >= table_.size()) grow();
  const bool hashed = value.number() == nullptr;
  const Entry wanted{hash_of(value), 2 * scope + (hashed ? 1 : 0), size()};
  std::size_t at = home(wanted);
  for (; table_[at].number != kFree; at = (at + 1) & (table_.size() - 1)) {
    const Entry& entry = table_[at];
    if (entry.code == wanted.code && entry.scope == wanted.scope && (!hashed || *values_[entry.number] == value))
      return entry.number;
  }
  table_[at] = wanted;
  values_.push_back(hashed ? &value : nullptr);
  return wanted.number;
}

std::uint32_t Numbering::of_key(const Value& key, std::uint32_t scope) {
  if (key.number() != nullptr) return of(key, scope);
  const auto [found, fresh] = keys_.try_emplace(key_text(key));
  if (fresh) found->second = key_named(found->first);
  return of(found->second, scope);
}

std::vector<std::vector<std::uint32_t>> operations_by_key(const History& history) {
  const auto& operations = history.operations;
  Numbering keys;
  std::vector<std::uint32_t> key_of(operations.size());
  const Value* last = nullptr;
  for (std::uint32_t i = 0, key = 0; i < operations.size(); ++i) {
    if (operations[i].every_key) continue;
    if (last == nullptr || !(*last == operations[i].key)) key = keys.of_key(operations[i].key);
    last = &operations[i].key;
    key_of[i] = key;
  }
  std::vector<std::vector<std::uint32_t>> lists(keys.size());
  for (std::uint32_t i = 0; i < operations.size(); ++i) {
    if (!operations[i].every_key) {
      lists[key_of[i]].push_back(i);
      continue;
    }
    for (auto& list : lists) list.push_back(i);
  }
  return lists;
}

}  // namespace ordeal::formats
