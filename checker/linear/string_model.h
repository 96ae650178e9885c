// A string that supports get, put and append, as in Porcupine's key-value store.
#pragma once

#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "checker/linear/model.h"

namespace ordeal::linear {

// A state is a prefix of a string that some get returned. All other strings are one state, since no get can succeed
// on them before the next put. A wrong order of appends therefore does not multiply the states.
class StringModel : public Model {
 public:
  StringModel(const Tables& tables, std::span<const Op> ops);

  State initial() override { return extend(root(), tables_.strings[kInitial]); }
  State step(State state, const Op& op, std::uint32_t way) override;
  std::vector<State> unknown_start() override;
  [[nodiscard]] std::size_t bytes() const override;
  [[nodiscard]] bool only_looks(const Op& op) const override { return op.action == Action::read; }
  [[nodiscard]] State needs(const Op& op) const override;
  [[nodiscard]] State leaves(const Op& op) const override;

 private:
  static constexpr State kUnread = 0;
  struct Prefix {
    std::uint32_t low = 0, high = 0;  // the range of `results_` that begins with it
    std::size_t length = 0;
  };

  [[nodiscard]] State root() const { return results_.empty() ? kUnread : 1; }
  State extend(State state, std::string_view suffix);

  const Tables& tables_;
  std::vector<std::string_view> results_, suffixes_;  // of gets and of appends; sorted and distinct
  std::vector<Prefix> prefixes_;                      // by state
  std::unordered_map<std::uint64_t, State> states_;   // by low and length
  std::unordered_map<std::uint32_t, State> of_value_;
};

// Flags the operation at `index` and every get whose result it can have contributed to.
std::vector<bool> with_readers_of_string(const Tables& tables, std::span<const Op> ops, std::size_t index);

}  // namespace ordeal::linear
