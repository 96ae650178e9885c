// A sequential object, for the search: what each operation does to it when nothing else happens.
//
// A model of your own is a small class: number its states as you like and say what step() makes of an operation. Where the
// hints are overridden the search gets faster; they must be true.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "checker/linear/op.h"

namespace ordeal::linear {

using State = std::uint32_t;
inline constexpr State kImpossible = UINT32_MAX;   // the operation cannot have had this result here
inline constexpr State kAnyState = UINT32_MAX - 1;  // not one state alone

class Model {
 public:
  virtual ~Model() = default;

  virtual State initial() { return 0; }
  // What `op` makes of `state`. Only operations without an answer can have several ways to take effect.
  virtual State step(State state, const Op& op, std::uint32_t way) = 0;
  virtual std::uint32_t ways(State, const Op&) { return 1; }

  // States that together stand for any start. Empty: every_state() of witness.h knows them.
  virtual std::vector<State> unknown_start() { return {}; }
  // The memory that its states occupy, which counts towards the limit of the search.
  virtual std::size_t bytes() const { return 0; }

  // Hint: the operation never changes the state.
  virtual bool only_looks(const Op&) const { return false; }
  // Hint: the one state in which it can have had its result.
  virtual State needs(const Op&) const { return kAnyState; }
  // Hint: the one state that it leaves behind, wherever it could take effect.
  virtual State leaves(const Op&) const { return kAnyState; }
};

// Reads, writes, compare-and-sets that found what they expected, and such that did not.
class RegisterModel : public Model {
 public:
  State step(State state, const Op& op, std::uint32_t way) override;
  bool only_looks(const Op& op) const override { return op.action == Action::read || op.action == Action::cas_failed; }
  State needs(const Op& op) const override { return op.action == Action::read || op.action == Action::cas ? op.a : kAnyState; }
  State leaves(const Op& op) const override {
    return op.action == Action::write ? op.a : op.action == Action::cas ? op.b : kAnyState;
  }
};

// State 0 is free, otherwise one more than who holds it (an operation's a). Where nobody counts, a is 0 throughout.
class MutexModel : public Model {
 public:
  State step(State state, const Op& op, std::uint32_t way) override;
  State needs(const Op& op) const override { return op.action == Action::acquire ? 0 : op.a + 1; }
  State leaves(const Op& op) const override { return op.action == Action::acquire ? op.a + 1 : 0; }
};

// Queues whose elements may be equal. States are whole contents, numbered as they come up.
class QueueModel : public Model {
 public:
  explicit QueueModel(bool first_in_first_out) : fifo_(first_in_first_out), contents_(1) { numbers_.emplace(contents_[0], 0); }
  State step(State state, const Op& op, std::uint32_t way) override;
  std::uint32_t ways(State state, const Op& op) override;
  bool only_looks(const Op& op) const override { return op.action == Action::dequeue_empty; }
  State needs(const Op& op) const override { return op.action == Action::dequeue_empty ? 0 : kAnyState; }

 private:
  State number(std::vector<std::uint32_t> content);

  const bool fifo_;
  std::deque<std::vector<std::uint32_t>> contents_;  // by state; sorted where the order does not matter
  std::map<std::vector<std::uint32_t>, State> numbers_;
};

}  // namespace ordeal::linear
