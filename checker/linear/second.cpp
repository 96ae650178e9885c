#include "checker/linear/second.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

namespace ordeal::linear {
namespace {

constexpr std::size_t kOpsMax = 4000;  // as deep as the recursion may go

std::vector<Content> only(Content content) {
  std::vector<Content> all;
  all.push_back(std::move(content));
  return all;
}

Content bytes_of(std::string_view text) {
  Content bytes;
  for (const char c : text) bytes.push_back(static_cast<unsigned char>(c));
  return bytes;
}

// A string is its bytes, after kUnknownValue if its beginning is not known.
std::vector<Content> string_outcomes(const Tables& tables, Content now, const Op& op) {
  Content given = bytes_of(tables.strings[op.a]);
  if (op.action == Action::append) {
    now.insert(now.end(), given.begin(), given.end());
    return only(std::move(now));
  }
  const bool ends_so = !now.empty() && now[0] == kUnknownValue && now.size() - 1 <= given.size() && std::equal(now.rbegin(), now.rend() - 1, given.rbegin());
  return op.action == Action::write || now == given || ends_so ? only(std::move(given)) : std::vector<Content>{};
}

std::vector<Content> transaction_outcomes(const Tables& tables, Content now, const Op& op) {
  for (const auto [slot, value, write] : tables.transactions[op.a]) {
    if (write || now[slot] == kUnknownValue) now[slot] = value;
    if (now[slot] != value) return {};
  }
  return only(std::move(now));
}

// Everything that `op` can make of `now`, given what it returned.
std::vector<Content> outcomes(Type type, const Content& now, const Op& op) {
  const Kind kind = type.kind;
  if (kind == Kind::string) return string_outcomes(*type.tables, now, op);
  if (kind == Kind::registers) return transaction_outcomes(*type.tables, now, op);
  const std::vector<Content> none;
  switch (op.action) {
    case Action::read: return now[0] == op.a ? only(now) : none;
    case Action::write: return only({op.a});
    case Action::cas: return now[0] == op.a ? only({op.b}) : none;
    case Action::cas_failed: return now[0] != op.a ? only(now) : none;
    case Action::acquire: return now.empty() ? only({op.a}) : none;
    case Action::release: return now == Content{op.a} ? only({}) : none;
    case Action::enqueue: {
      Content next = now;
      next.push_back(op.a);
      return only(std::move(next));
    }
    case Action::dequeue: {
      std::vector<Content> all;
      for (std::size_t i = 0; i < now.size() && (i == 0 || kind == Kind::queue); ++i) {
        if (now[i] != op.a && !(op.open() && op.a == kInitial)) continue;
        Content next = now;
        next.erase(next.begin() + static_cast<std::ptrdiff_t>(i));
        all.push_back(next);
      }
      return all;
    }
    case Action::dequeue_empty: return now.empty() ? only(now) : none;
    case Action::append:
    case Action::custom: break;
  }
  return none;
}

struct Orders {
  using Passed = std::set<Content>;  // what there was since the last operation that has an answer

  const Outcomes& outcomes;
  std::span<const Op> ops;
  std::uint64_t budget;
  bool unanswered = std::ranges::any_of(ops, &Op::open);
  std::set<std::tuple<std::vector<bool>, Content, Passed>> failed{};

  Opinion from(std::vector<bool>& done, const Content& now, const Passed& passed) {
    const std::uint64_t cost = 1 + (ops.size() + now.size()) / 32;  // each step looks at every operation and copies the content
    if (budget < cost) return Opinion::too_large;
    budget -= cost;
    std::uint64_t first_end = kNever;  // what has not happened yet must begin before that
    for (std::size_t i = 0; i < ops.size(); ++i)
      if (!done[i]) first_end = std::min(first_end, ops[i].ret);
    if (first_end == kNever) return Opinion::has_order;  // the rest may never have happened
    if (failed.contains({done, now, passed})) return Opinion::has_none;
    for (std::size_t i = 0; i < ops.size(); ++i) {
      if (done[i] || ops[i].call > first_end) continue;
      done[i] = true;
      if (ops[i].maybe)
        if (const Opinion found = from(done, now, passed); found != Opinion::has_none) return done[i] = false, found;
      for (const Content& next : outcomes(now, ops[i])) {
        // Unanswered operations alone that lead back to what there was may as well never have happened.
        if (ops[i].open() && passed.contains(next)) continue;
        Passed then;
        if (unanswered) then = ops[i].open() ? passed : Passed{};
        if (unanswered) then.insert(next);
        if (const Opinion found = from(done, next, then); found != Opinion::has_none) return done[i] = false, found;
      }
      done[i] = false;
    }
    failed.insert({done, now, passed});
    return Opinion::has_none;
  }
};

std::vector<Content> beginnings(Type type, std::span<const Op> ops, bool anywhere) {
  const Kind kind = type.kind;
  if (kind == Kind::string) return only(anywhere ? Content{kUnknownValue} : bytes_of(type.tables->strings[kInitial]));
  if (kind == Kind::registers) return only(anywhere ? Content(type.tables->initial.size(), kUnknownValue) : type.tables->initial);
  if (kind == Kind::queue || kind == Kind::fifo) return only({});
  std::vector<Content> all = only(kind == Kind::reg ? Content{kInitial} : Content{});
  if (!anywhere) return all;
  if (kind == Kind::reg) all.push_back({UINT32_MAX});  // something that nobody here knows
  for (const Op& op : ops) {
    all.push_back({op.a});
    if (op.action == Action::cas) all.push_back({op.b});
  }
  std::ranges::sort(all);
  all.erase(std::ranges::unique(all).begin(), all.end());
  return all;
}

}  // namespace

Opinion try_every_order(Type type, std::span<const Op> ops, bool anywhere, std::uint64_t budget) {
  return try_every_order(std::bind_front(outcomes, type), beginnings(type, ops, anywhere), ops, budget);
}

Opinion try_every_order(const Outcomes& outcomes, const std::vector<Content>& starts, std::span<const Op> ops, std::uint64_t budget) {
  if (ops.size() > kOpsMax) return Opinion::too_large;
  Orders orders{outcomes, ops, budget};
  std::vector<bool> done(ops.size());
  for (const Content& content : starts)
    if (const Opinion found = orders.from(done, content, {content}); found != Opinion::has_none) return found;
  return Opinion::has_none;
}

}  // namespace ordeal::linear
