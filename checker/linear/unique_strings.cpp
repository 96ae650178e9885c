#include "checker/linear/unique_strings.h"

#include <algorithm>

#include "broker/base/check.h"
#include "checker/linear/zones.h"

namespace ordeal::linear {
namespace {

// The register's value after a write is the position of that write in the operations, counted from 1.
class StringDecoder {
 public:
  StringDecoder(const Tables& tables, std::span<const Op> ops)
      : tables_(tables), ops_(ops), before_(ops.size() + 1, kUnknownValue), after_(ops.size() + 1, kInitial) {
    for (std::uint32_t i = 0; i < ops.size(); ++i)
      if (ops[i].action != Action::read) writes_.emplace_back(text(i + 1), i + 1);
    std::ranges::sort(writes_);
  }

  [[nodiscard]] bool is_unambiguous() const {
    const auto is_prefix = [](const Write& a, const Write& b) { return b.first.starts_with(a.first); };
    return tables_.strings[kInitial].empty() && (writes_.empty() || !writes_.front().first.empty()) &&
           std::ranges::adjacent_find(writes_, is_prefix) == writes_.end();
  }

  // Returns the last write in a result, or nothing if no sequence of writes that fits the earlier results gives it.
  std::optional<std::uint32_t> decode(std::string_view rest) {
    std::uint32_t last = kInitial;
    while (!rest.empty()) {
      std::uint32_t next = after_[last];
      if (next == kInitial || !rest.starts_with(text(next))) {
        const auto above = std::ranges::upper_bound(writes_, rest, {}, &Write::first);
        if (above == writes_.begin() || !rest.starts_with(std::prev(above)->first)) return std::nullopt;
        next = after_[last] = std::prev(above)->second;
      }
      const bool put = ops_[next - 1].action == Action::write;
      if (put ? last != kInitial : before_[next] != kUnknownValue && before_[next] != last) return std::nullopt;
      if (!put) before_[next] = last;
      rest.remove_prefix(text(next).size());
      last = next;
    }
    return last;
  }

  // Returns the write that a result showed before this append, or kUnknownValue.
  [[nodiscard]] std::uint32_t before(std::uint32_t write) const { return before_[write]; }

 private:
  using Write = std::pair<std::string_view, std::uint32_t>;

  [[nodiscard]] std::string_view text(std::uint32_t write) const { return tables_.strings[ops_[write - 1].a]; }

  const Tables& tables_;
  std::span<const Op> ops_;
  std::vector<Write> writes_;
  std::vector<std::uint32_t> before_, after_;  // by write; `after_` only saves searches
};

}  // namespace

std::optional<Answer> decide_unique_strings(const Tables& tables, std::span<const Op> ops) {
  StringDecoder decoder(tables, ops);
  if (!decoder.is_unambiguous()) return std::nullopt;
  std::vector<Op> on_register(ops.begin(), ops.end());
  for (Op& op : on_register) {
    if (op.action != Action::read) continue;
    const auto last = decoder.decode(tables.strings[op.a]);
    if (!last) return Answer::violated;
    op.a = *last;
  }
  for (std::uint32_t write = 1; write <= ops.size(); ++write) {
    Op& op = on_register[write - 1];
    if (op.action == Action::read) continue;
    const bool shown = decoder.before(write) != kUnknownValue;
    op.action = shown ? Action::cas : Action::write;
    op.a = shown ? decoder.before(write) : write;
    op.b = write;
  }
  const auto values = static_cast<std::uint32_t>(ops.size() + 1);
  ORDEAL_CHECK(written_once(on_register, values));
  return check_zones(on_register, values).answer;
}

}  // namespace ordeal::linear
