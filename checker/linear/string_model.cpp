#include "checker/linear/string_model.h"

#include <algorithm>
#include <set>

namespace ordeal::linear {

StringModel::StringModel(const Tables& tables, std::span<const Op> ops) : tables_(tables) {
  for (const Op& op : ops)
    if (op.action != Action::write) (op.action == Action::read ? results_ : suffixes_).push_back(tables.strings[op.a]);
  for (auto* strings : {&results_, &suffixes_}) {
    std::ranges::sort(*strings);
    strings->erase(std::ranges::unique(*strings).begin(), strings->end());
  }
  prefixes_ = {{}, {0, static_cast<std::uint32_t>(results_.size()), 0}};
  states_.emplace(0, root());
  for (const Op& op : ops)
    if (op.action != Action::append && !of_value_.contains(op.a))
      of_value_.emplace(op.a, extend(root(), tables.strings[op.a]));
}

State StringModel::extend(State state, std::string_view suffix) {
  const Prefix from = prefixes_[state];
  const auto matches =
      std::ranges::equal_range(results_.begin() + from.low, results_.begin() + from.high, suffix, {},
                               [&](std::string_view result) { return result.substr(from.length, suffix.size()); });
  if (matches.empty()) return kUnread;
  const Prefix to{static_cast<std::uint32_t>(matches.begin() - results_.begin()),
                  static_cast<std::uint32_t>(matches.end() - results_.begin()), from.length + suffix.size()};
  const auto [found, fresh] = states_.try_emplace(to.length << 32 | to.low, static_cast<State>(prefixes_.size()));
  if (fresh) prefixes_.push_back(to);
  return found->second;
}

State StringModel::step(State state, const Op& op, std::uint32_t /*way*/) {
  if (op.action == Action::append) return extend(state, tables_.strings[op.a]);
  const State value = of_value_.at(op.a);
  return op.action == Action::write || state == value ? value : kImpossible;
}

State StringModel::needs(const Op& op) const { return op.action == Action::read ? of_value_.at(op.a) : kAnyState; }
State StringModel::leaves(const Op& op) const { return op.action == Action::write ? of_value_.at(op.a) : kAnyState; }
std::size_t StringModel::bytes() const { return prefixes_.size() * 64; }

// A start matters only if appends can extend it to the result of a get.
std::vector<State> StringModel::unknown_start() {
  std::set<std::size_t> lengths;
  for (const std::string_view suffix : suffixes_) lengths.insert(suffix.size());
  std::set<State> starts{kUnread};
  for (const std::string_view result : results_) {
    std::vector<std::string_view> waiting{result};
    while (!waiting.empty()) {
      const std::string_view start = waiting.back();
      waiting.pop_back();
      if (!starts.insert(extend(root(), start)).second) continue;
      for (const std::size_t length : lengths)
        if (length <= start.size() && std::ranges::binary_search(suffixes_, start.substr(start.size() - length)))
          waiting.push_back(start.substr(0, start.size() - length));
    }
  }
  return {starts.begin(), starts.end()};
}

std::vector<bool> with_readers_of_string(const Tables& tables, std::span<const Op> ops, std::size_t index) {
  std::vector<bool> flags(ops.size());
  const std::string_view written = tables.strings[ops[index].a];
  for (std::size_t i = 0; i < ops.size(); ++i) {
    const std::string_view result = tables.strings[ops[i].a];
    flags[i] = ops[i].action == Action::read &&
               (ops[index].action == Action::write ? result.starts_with(written) : result.contains(written));
  }
  flags[index] = true;
  return flags;
}

}  // namespace ordeal::linear
