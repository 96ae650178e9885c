#include "checker/linear/witness.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "checker/linear/decide.h"
#include "checker/linear/minimize.h"
#include "checker/linear/multi_register.h"
#include "checker/linear/string_model.h"
#include "checker/linear/unique_strings.h"

namespace ordeal::linear {
namespace {

constexpr Limits kQuick{.configurations = 200'000, .seconds = 1};
constexpr std::size_t kWorthNarrowing = 6;
constexpr std::size_t kWorthShrinking = 1000;
constexpr std::chrono::seconds kShrinking{2};


bool has_none(Type type, std::span<const Op> ops, bool anywhere) {
  if (type.kind == Kind::string && !anywhere)
    if (const auto answer = decide_unique_strings(*type.tables, ops)) return *answer == Answer::violated;
  return search_from(type, ops, anywhere, {.limits = kQuick}).answer == Answer::violated;
}

// What is left of the history if only the time from `from` to `to` is known.
std::vector<Op> window(std::span<const Op> ops, std::uint64_t from, std::uint64_t to) {
  std::vector<Op> out;
  for (Op op : ops) {
    if (op.call > to || op.ret < from) continue;
    if (op.ret > to) op.ret = kNever;    // it may take effect after the window,
    if (op.call < from) op.maybe = true;  // or has before
    const bool looks = op.action == Action::read || op.action == Action::cas_failed || op.action == Action::dequeue_empty;
    if (looks && (op.open() || op.maybe)) continue;
    out.push_back(op);
  }
  return out;
}

// Everything that cannot stay if `ops[at]` goes, as flags. Empty: it has to stay.
std::vector<bool> goes_with(Type type, const std::vector<Op>& ops, std::size_t at) {
  const Kind kind = type.kind;
  std::vector<bool> gone(ops.size());
  gone[at] = true;
  const Op& op = ops[at];
  if (op.action == Action::read || op.action == Action::cas_failed || op.action == Action::dequeue_empty) return gone;
  if (kind == Kind::mutex) return {};
  if (kind == Kind::string) return with_readers_of_string(*type.tables, ops, at);
  if (kind == Kind::registers) return with_readers_of_registers(*type.tables, ops, at);
  if (kind == Kind::reg) {
    if (std::ranges::any_of(ops, [](const Op& o) { return o.action == Action::cas_failed; })) return {};
    std::vector<std::uint32_t> lost{written(op)};
    while (!lost.empty()) {
      const std::uint32_t value = lost.back();
      lost.pop_back();
      for (std::size_t i = 0; i < ops.size(); ++i) {
        if (gone[i] || ops[i].action == Action::write || ops[i].a != value) continue;
        gone[i] = true;
        if (writes(ops[i])) lost.push_back(written(ops[i]));
      }
    }
    return gone;
  }
  // A queue's element: all that is known of it.
  if (op.a == kInitial) return {};
  for (std::size_t i = 0; i < ops.size(); ++i) gone[i] = gone[i] || (ops[i].a == op.a && ops[i].action != Action::dequeue_empty);
  return gone;
}

}  // namespace

std::vector<State> every_state(Kind kind, std::span<const Op> ops) {
  std::vector<State> all{0};
  for (const Op& op : ops) {
    if (kind == Kind::mutex) {
      all.push_back(op.a + 1);
    } else {
      all.push_back(op.a);
      if (op.action == Action::cas) all.push_back(op.b);
    }
  }
  if (kind == Kind::reg) all.push_back(*std::ranges::max_element(all) + 1);  // something that nobody here knows
  std::ranges::sort(all);
  all.erase(std::ranges::unique(all).begin(), all.end());
  return all;
}

namespace {

// The shortest time, counted in ends, after which the state before does not matter any more: doubled, then halved.
void narrow(Type type, Finding& found) {
  std::vector<std::uint64_t> ends;
  for (const Op& op : found.witness)
    if (!op.open()) ends.push_back(op.ret);
  std::ranges::sort(ends, std::greater<>());
  const auto proves = [&](std::size_t size) { return has_none(type, window(found.witness, ends[size], kNever), true); };
  std::size_t high = 2;
  while (high < ends.size() && !proves(high)) high *= 2;
  if (high >= ends.size()) return;
  std::size_t low = high / 2;
  while (high - low > 1) (proves((low + high) / 2) ? high : low) = (low + high) / 2;
  found.witness = window(found.witness, ends[high], kNever);
  found.starts_anywhere = true;
}

// Removes gets of a string, and then writes that the remaining gets do not show. Unique strings need no search for that.
void thin_out(Type type, std::vector<Op>& ops) {
  for (const bool gets : {true, false}) {
    std::vector<std::string_view> results;
    for (const Op& op : ops)
      if (op.action == Action::read) results.push_back(type.tables->strings[op.a]);
    if (!gets && results.size() > kWorthShrinking) return;
    std::vector<std::uint32_t> needed, optional;
    for (std::uint32_t i = 0; i < ops.size(); ++i) {
      const auto shows = [&](std::string_view result) { return result.contains(type.tables->strings[ops[i].a]); };
      ((gets ? ops[i].action == Action::read : std::ranges::none_of(results, shows)) ? optional : needed).push_back(i);
    }
    const auto with = [&](const std::vector<std::uint32_t>& kept) {
      std::vector<std::uint32_t> indices;
      std::ranges::merge(needed, kept, std::back_inserter(indices));
      std::vector<Op> out;
      for (const std::uint32_t i : indices) out.push_back(ops[i]);
      return out;
    };
    ops = with(minimize(optional, [&](const std::vector<std::uint32_t>& kept) { return has_none(type, with(kept), false); }));
  }
}

}  // namespace

Finding witness_before(std::span<const Op> ops, const Op& blocked) {
  return {Answer::violated, "no order of the operations explains what they returned", window(ops, 0, blocked.ret)};
}

Searched search_from(Type type, std::span<const Op> ops, bool anywhere, SearchOptions options) {
  const std::unique_ptr<Model> model = model_of(type, ops);
  if (anywhere) options.starts = model->unknown_start();
  if (anywhere && options.starts.empty()) options.starts = every_state(type.kind, ops);
  return search(ops, *model, options);
}

Finding shrink(Type type, Finding found) {
  if (type.kind != Kind::queue && type.kind != Kind::fifo && found.witness.size() > kWorthNarrowing) narrow(type, found);
  if (type.kind == Kind::string && !found.starts_anywhere) thin_out(type, found.witness);
  if (found.witness.size() > kWorthShrinking) return found;
  const auto until = std::chrono::steady_clock::now() + kShrinking;
  for (bool again = true; again;) {
    again = false;
    for (std::size_t at = found.witness.size(); at-- > 0;) {
      if (at >= found.witness.size()) continue;  // it went with a later one
      if (std::chrono::steady_clock::now() > until) return found;
      const std::vector<bool> gone = goes_with(type, found.witness, at);
      std::vector<Op> left;
      for (std::size_t i = 0; i < gone.size(); ++i)
        if (!gone[i]) left.push_back(found.witness[i]);
      if (gone.empty() || left.empty() || !has_none(type, left, found.starts_anywhere)) continue;
      found.witness = std::move(left);
      again = true;
    }
  }
  return found;
}

}  // namespace ordeal::linear
