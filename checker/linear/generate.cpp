#include "checker/linear/generate.h"

#include "broker/base/check.h"

#include <algorithm>

namespace ordeal::linear {
namespace {

using formats::History;
using formats::Operation;
using formats::Outcome;
using formats::Value;

struct Moment {
  std::uint64_t at = 0;  // when it takes effect
  Operation operation;
  std::uint32_t client = 0;
  bool lost = false;
};

// When each client does something; what it does is decided in the order in which things take effect.
std::vector<Moment> moments(const Generate& what, Random& random) {
  std::vector<Moment> out;
  const std::uint64_t stride = 4 * what.clients;  // so that no two times are equal
  for (std::uint32_t client = 0; client < what.clients; ++client) {
    std::uint64_t now = random.below(100);
    std::int64_t process = client;
    const std::uint32_t share = what.operations / what.clients + (client < what.operations % what.clients ? 1 : 0);
    for (std::uint32_t i = 0; i < share; ++i) {
      const std::uint64_t took = 2 + random.below(200);
      Moment m;
      m.client = client;
      m.lost = random.chance(what.lost_per_thousand, 1000);
      const std::uint64_t later = m.lost ? random.below(2000) : 0;  // it may be on its way for long
      m.at = (now + 1 + random.below(took - 1) + later) * stride + 4 * client + 1;
      m.operation.process = process;
      m.operation.invoke = now * stride + 4 * client;
      m.operation.ret = m.lost ? formats::kNever : (now + took) * stride + 4 * client + 2;
      m.operation.invoke_ns = static_cast<std::int64_t>(m.operation.invoke);
      m.operation.ret_ns = static_cast<std::int64_t>((now + took) * stride + 4 * client + 2);
      m.operation.outcome = m.lost ? Outcome::info : Outcome::ok;
      if (m.lost) process += what.clients;  // the old one may still act
      out.push_back(std::move(m));
      now += took + 1 + random.below(20);
    }
  }
  std::ranges::sort(out, {}, &Moment::at);
  return out;
}

class World {
 public:
  World(const Generate& what, Random& random) : what_(what), random_(random) {}

  // Fills in what was asked and answered. A lost operation takes effect or not.
  void act(Moment& m) {
    const bool happens = !m.lost || random_.chance(1, 2);
    switch (what_.kind) {
      case Kind::reg: return act_register(m.operation, happens);
      case Kind::mutex: return act_mutex(m);
      case Kind::queue:
      case Kind::fifo: return act_queue(m.operation, happens);
      case Kind::string:
      case Kind::registers: ORDEAL_CHECK(false, "checker/models/generate.h generates these");
    }
  }

 private:
  static Value number(std::int64_t n) { return n == 0 ? Value{} : Value::integer(n); }
  std::int64_t fresh() { return what_.values == 0 ? ++last_ : 1 + static_cast<std::int64_t>(random_.below(what_.values)); }

  void act_register(Operation& operation, bool happens) {
    const std::uint64_t choice = random_.below(4);
    if (choice < 2) {
      operation.function = "read";
      if (operation.outcome == Outcome::ok) operation.result = number(now_);
      return;
    }
    if (choice == 2 || !what_.cas) {
      operation.function = "write";
      operation.argument = operation.result = number(fresh());
      if (happens) now_ = *operation.argument.number();
      return;
    }
    operation.function = "cas";
    const std::int64_t expected = random_.chance(1, 2) || what_.values == 0 ? now_ : 1 + static_cast<std::int64_t>(random_.below(what_.values));
    const std::int64_t next = fresh();
    operation.argument = operation.result = Value::list({number(expected), number(next)});
    if (expected == now_ && happens)
      now_ = next;
    else if (operation.outcome == Outcome::ok)
      operation.outcome = Outcome::fail;
  }

  void act_mutex(Moment& m) {
    Operation& operation = m.operation;
    const bool holds = holder_ == m.client + 1;
    operation.function = holds ? "release" : "acquire";
    if (m.lost && !holds) operation.outcome = Outcome::fail, operation.ret = static_cast<std::uint64_t>(operation.ret_ns);  // or nobody would ever release it
    if (holds)
      holder_ = 0;
    else if (holder_ == 0 && !m.lost)
      holder_ = m.client + 1;
    else
      operation.outcome = Outcome::fail;
  }

  void act_queue(Operation& operation, bool happens) {
    if (random_.chance(11, 20)) {
      operation.function = "enqueue";
      operation.argument = operation.result = number(++last_);
      if (happens) content_.push_back(last_);
      return;
    }
    operation.function = "dequeue";
    if (!happens) return;
    if (content_.empty()) {
      if (operation.outcome == Outcome::ok && what_.lost_per_thousand > 0) operation.outcome = Outcome::fail;
      return;
    }
    const std::size_t at = what_.kind == Kind::fifo ? 0 : random_.below(content_.size());
    if (operation.outcome == Outcome::ok) operation.result = number(content_[at]);
    content_.erase(content_.begin() + static_cast<std::ptrdiff_t>(at));
  }

  const Generate what_;
  Random& random_;
  std::int64_t now_ = 0, last_ = 0;
  std::uint32_t holder_ = 0;  // client + 1
  std::vector<std::int64_t> content_;
};

// ---- planted violations

const Value* written(const Operation& operation) {
  if (operation.outcome == Outcome::fail) return nullptr;
  if (operation.function == "write") return &operation.argument;
  return operation.function == "cas" ? &operation.argument.items()->back() : nullptr;
}

// Whether `value` was certainly replaced by the write `by` and not there again before `until`.
bool gone(const History& history, const Value& value, const Operation& by, std::uint64_t until) {
  return !(*written(by) == value) && std::ranges::none_of(history.operations, [&](const Operation& o) {
    return written(o) != nullptr && *written(o) == value && o.ret >= by.invoke && o.invoke <= until;
  });
}

bool stale_read(History& history, std::size_t at) {
  Operation& read = history.operations[at];
  if (read.function != "read" || read.outcome != Outcome::ok) return false;
  for (std::size_t i = at; i-- > 0 && at - i < 60;) {
    const Operation& by = history.operations[i];
    if (by.function != "write" || by.outcome != Outcome::ok || by.ret >= read.invoke) continue;
    for (std::size_t j = i; j-- > 0 && i - j < 60;) {
      const Value* const old = written(history.operations[j]);
      if (old == nullptr || history.operations[j].outcome != Outcome::ok || !gone(history, *old, by, read.ret)) continue;
      read.result = *old;
      return true;
    }
  }
  return false;
}

bool second_lock(History& history, std::size_t at) {
  Operation& refused = history.operations[at];
  if (refused.function != "acquire" || refused.outcome != Outcome::fail) return false;
  // There must be too few releases for it and for all who certainly had the lock by then.
  std::size_t acquired = 1, released = 0;
  for (const Operation& o : history.operations) {
    if (o.outcome == Outcome::fail) continue;
    if (o.function == "acquire")
      acquired += o.ret <= refused.ret ? 1 : 0;
    else
      released += o.invoke <= refused.ret ? 1 : 0;
  }
  if (acquired <= released + 1) return false;
  refused.outcome = Outcome::ok;
  return true;
}

bool wrong_element(History& history, std::size_t at, bool fifo) {
  Operation& first = history.operations[at];
  const auto took = [](const Operation& o) { return o.function == "dequeue" && o.outcome == Outcome::ok && !o.result.is_nil(); };
  if (!took(first)) return false;
  const auto put = [&](const Value& value) { return std::ranges::find_if(history.operations, [&](const Operation& o) { return o.function == "enqueue" && o.argument == value; }); };
  for (std::size_t i = at + 1; i < history.operations.size(); ++i) {
    Operation& second = history.operations[i];
    if (!took(second) || second.invoke <= first.ret) continue;
    if (!fifo) return second.result = first.result, true;
    const auto a = put(first.result);
    const auto b = put(second.result);
    if (a->ret >= b->invoke || b->invoke > first.ret) continue;
    std::swap(first.result, second.result);
    return true;
  }
  return false;
}

}  // namespace

History generate(const Generate& what, Random& random) {
  std::vector<Moment> all = moments(what, random);
  World world(what, random);
  History history;
  history.name = "generated";
  for (Moment& m : all) {
    world.act(m);
    history.operations.push_back(std::move(m.operation));
  }
  std::ranges::sort(history.operations, {}, &Operation::invoke);
  for (std::size_t i = 0; i < history.operations.size(); ++i) history.operations[i].line = static_cast<std::uint32_t>(i + 1);
  return history;
}

bool plant(History& history, const Generate& what, Random& random) {
  const std::size_t size = history.operations.size();
  const std::size_t start = size / 4 + random.below(size / 2);
  for (std::size_t i = 0; i < size; ++i) {
    const std::size_t at = (start + i) % size;
    const bool done = what.kind == Kind::reg     ? stale_read(history, at)
                      : what.kind == Kind::mutex ? second_lock(history, at)
                                                 : wrong_element(history, at, what.kind == Kind::fifo);
    if (done) return true;
  }
  return false;
}

std::vector<Op> generate_register(const Generate& what, Random& random) {
  std::vector<Op> ops;
  ops.reserve(what.operations);
  std::uint32_t now = kInitial, last = kInitial;
  const std::uint64_t spread = 10 * std::uint64_t{what.clients};  // so that about as many are under way
  for (std::uint32_t i = 0; i < what.operations; ++i) {
    const std::uint64_t at = spread + 20 * std::uint64_t{i};
    Op op{.call = at - random.below(spread), .ret = at + random.below(spread), .id = i};
    const bool lost = random.chance(what.lost_per_thousand, 1000);
    if (lost) op.ret = kNever;
    if ((i & 1) != 0) {
      op.a = now;
    } else {
      op.action = Action::write;
      op.a = ++last;
      if (!lost || random.chance(1, 2)) now = last;
    }
    ops.push_back(op);
  }
  std::ranges::sort(ops, {}, &Op::call);
  return ops;
}

std::vector<LogOp> generate_logs(std::uint32_t operations, std::uint32_t logs, std::uint32_t clients, Random& random) {
  std::vector<LogOp> ops;
  ops.reserve(operations);
  std::vector<std::uint64_t> ends(logs);
  const std::uint64_t spread = 10 * std::uint64_t{clients} * logs;
  for (std::uint32_t i = 0; i < operations; ++i) {
    const std::uint64_t at = spread + 20 * std::uint64_t{i};
    const auto log = static_cast<std::uint32_t>(random.below(logs));
    const std::uint64_t key = random.chance(1, 2) ? LogOp::append(ends[log]++) : LogOp::end(ends[log]);
    ops.push_back({at - random.below(spread), at + random.below(spread), key, log, i});
  }
  return ops;
}

}  // namespace ordeal::linear
