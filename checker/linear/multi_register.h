// Several registers that transactions read and write atomically, as in Knossos. Written values may repeat.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "checker/linear/model.h"
#include "checker/linear/objects.h"

namespace ordeal::linear {

// Returns one object per set of registers that transactions connect. `initial` is the value of every register, or a
// map from keys to values.
Result<std::vector<Object>> multi_registers_of(const formats::History& history, bool nil_is_unknown,
                                               const formats::Value& initial);

class MultiRegisterModel : public Model {
 public:
  explicit MultiRegisterModel(const Tables& tables) : tables_(tables) {}

  State initial() override { return number(tables_.initial); }
  State step(State state, const Op& op, std::uint32_t way) override;
  std::vector<State> unknown_start() override;
  [[nodiscard]] std::size_t bytes() const override;
  // A read of an unknown value determines that value, which changes the state.
  [[nodiscard]] bool only_looks(const Op& op) const override { return op.action == Action::read && !unknown_; }

 private:
  State number(const std::vector<std::uint32_t>& values);

  const Tables& tables_;
  bool unknown_ = false;
  std::map<std::vector<std::uint32_t>, State> states_;
  std::vector<const std::vector<std::uint32_t>*> values_;  // by state
  std::vector<std::uint32_t> next_;
};

// Flags the transaction at `index` and, transitively, every one that read a value that a flagged one wrote.
std::vector<bool> with_readers_of_registers(const Tables& tables, std::span<const Op> ops, std::size_t index);

}  // namespace ordeal::linear
