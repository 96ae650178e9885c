#include "checker/linear/multi_register.h"

#include <algorithm>
#include <utility>

#include "checker/formats/numbering.h"
#include "checker/formats/register_operations.h"

namespace ordeal::linear {
namespace {

using formats::Operation;
using formats::Outcome;
using formats::Value;

class MultiRegisterReader {
 public:
  MultiRegisterReader(const formats::History& history, bool nil_is_unknown, const Value& initial)
      : history_(history), nil_is_unknown_(nil_is_unknown), initial_(initial) {}

  Result<std::vector<Object>> run() {
    std::vector<std::vector<Access>> transactions(history_.operations.size());
    for (std::size_t i = 0; i < transactions.size(); ++i) ORDEAL_TRY(read(history_.operations[i], transactions[i]));
    place_registers();
    std::vector<std::map<std::vector<Access>, std::uint32_t>> numbers(objects_.size());
    for (std::uint32_t i = 0; i < transactions.size(); ++i) {
      std::vector<Access>& accesses = transactions[i];
      if (accesses.empty()) continue;
      const std::uint32_t index = registers_[accesses.front().slot].object;
      Object& object = objects_[index];
      for (Access& access : accesses) access.slot = registers_[access.slot].slot;
      object.observed = object.observed || !std::ranges::all_of(accesses, &Access::write);
      const Action action = std::ranges::any_of(accesses, &Access::write) ? Action::custom : Action::read;
      const auto [found, fresh] = numbers[index].try_emplace(accesses, object.tables.transactions.size());
      if (fresh) object.tables.transactions.push_back(std::move(accesses));
      object.ops.push_back({history_.operations[i].invoke, history_.operations[i].ret, found->second, 0, i, action});
    }
    return std::move(objects_);
  }

 private:
  struct Register {
    std::uint32_t parent = 0;  // in the union-find forest
    std::uint32_t initial = 0, object = 0, slot = 0;
  };

  // Until place_registers() has run, a slot is the number of a register in the whole history.
  Status read(const Operation& operation, std::vector<Access>& accesses) {
    ORDEAL_TRY(formats::register_operations(history_, operation, parsed_));
    if (operation.outcome == Outcome::fail) return {};
    for (const formats::RegisterOperation& micro : parsed_) {
      if (!micro.write && micro.value->is_nil() && nil_is_unknown_) continue;
      const std::uint32_t index = keys_.of(operation, *micro.key);
      if (index == registers_.size())
        registers_.push_back({index, values_.of(*formats::initial_value(&initial_, *micro.key))});
      accesses.push_back({index, values_.of(*micro.value), micro.write});
      registers_[root(index)].parent = root(accesses.front().slot);
    }
    return {};
  }

  std::uint32_t root(std::uint32_t index) {
    while (registers_[index].parent != index)
      index = registers_[index].parent = registers_[registers_[index].parent].parent;
    return index;
  }

  void place_registers() {
    for (std::uint32_t i = 0; i < registers_.size(); ++i) {
      if (root(i) != i) continue;
      registers_[i].object = static_cast<std::uint32_t>(objects_.size());
      objects_.emplace_back();
    }
    for (std::uint32_t i = 0; i < registers_.size(); ++i) {
      Register& placed = registers_[i];
      placed.object = registers_[root(i)].object;
      std::vector<std::uint32_t>& initial = objects_[placed.object].tables.initial;
      placed.slot = static_cast<std::uint32_t>(initial.size());
      initial.push_back(placed.initial);
    }
  }

  const formats::History& history_;
  const bool nil_is_unknown_;
  const Value& initial_;
  formats::RegisterKeys keys_;
  formats::Numbering values_;
  std::vector<formats::RegisterOperation> parsed_;
  std::vector<Register> registers_;
  std::vector<Object> objects_;
};

}  // namespace

Result<std::vector<Object>> multi_registers_of(const formats::History& history, bool nil_is_unknown,
                                               const Value& initial) {
  return MultiRegisterReader(history, nil_is_unknown, initial).run();
}

State MultiRegisterModel::step(State state, const Op& op, std::uint32_t /*way*/) {
  next_ = *values_[state];
  for (const Access& access : tables_.transactions[op.a]) {
    std::uint32_t& value = next_[access.slot];
    if (!access.write && value != access.value && value != kUnknownValue) return kImpossible;
    value = access.value;
  }
  return only_looks(op) ? state : number(next_);
}

std::vector<State> MultiRegisterModel::unknown_start() {
  unknown_ = true;
  return {number(std::vector<std::uint32_t>(tables_.initial.size(), kUnknownValue))};
}

std::size_t MultiRegisterModel::bytes() const { return values_.size() * (96 + 4 * tables_.initial.size()); }

State MultiRegisterModel::number(const std::vector<std::uint32_t>& values) {
  const auto [found, fresh] = states_.try_emplace(values, static_cast<State>(values_.size()));
  if (fresh) values_.push_back(&found->first);
  return found->second;
}

std::vector<bool> with_readers_of_registers(const Tables& tables, std::span<const Op> ops, std::size_t index) {
  std::vector<bool> flags(ops.size());
  flags[index] = true;
  for (std::vector<std::size_t> waiting{index}; !waiting.empty();) {
    const Op& op = ops[waiting.back()];
    waiting.pop_back();
    for (const Access& access : tables.transactions[op.a])
      for (std::size_t i = 0; access.write && i < ops.size(); ++i) {
        if (flags[i] || std::ranges::count(tables.transactions[ops[i].a], Access{access.slot, access.value}) == 0)
          continue;
        flags[i] = true;
        waiting.push_back(i);
      }
  }
  return flags;
}

}  // namespace ordeal::linear
