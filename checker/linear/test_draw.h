// Random histories of a few operations for the tests: what a real object would have answered, and then, half of the time, one
// thing changed, so that there is violation enough.
#pragma once

#include <algorithm>
#include <vector>

#include "broker/base/random.h"
#include "checker/evidence/sort.h"
#include "checker/linear/op.h"
#include "checker/linear/second.h"

namespace ordeal::linear::testing {

struct Drawn {
  std::vector<Op> ops;  // by call
  std::uint32_t values = 1;
};

class Draw {
 public:
  Draw(Kind kind, Random& random, bool unique) : kind_(kind), random_(random), unique_(unique) {}

  Drawn history(std::uint32_t most) {
    struct Moment {
      std::uint64_t at;
      Op op;
      bool happens;
    };
    std::vector<Moment> moments;
    const std::uint64_t count = 2 + random_.below(most - 1);
    const std::uint64_t span = 2 + random_.below(3 * count);
    for (std::uint64_t i = 0; i < count; ++i) {
      Moment m{};
      m.op.call = 1 + random_.below(span);
      m.op.ret = m.op.call + random_.below(1 + span / 2);
      m.at = m.op.call + random_.below(m.op.ret - m.op.call + 1);
      const bool lost = random_.chance(1, 5);
      m.happens = !lost || random_.chance(1, 2);
      if (lost) m.op.ret = kNever;
      moments.push_back(m);
    }
    checker::sort_stably(moments, &Moment::at);
    Drawn out;
    for (Moment& m : moments) {
      act(m.op, m.happens);
      out.ops.push_back(m.op);
    }
    if (random_.chance(1, 2)) disturb(out.ops[random_.below(out.ops.size())], span);
    checker::sort_stably(out.ops, &Op::call);
    for (std::uint32_t i = 0; i < out.ops.size(); ++i) {
      out.ops[i].id = i;
      out.values = std::max({out.values, out.ops[i].a + 1, out.ops[i].b + 1});
    }
    return out;
  }

 private:
  std::uint32_t fresh() { return unique_ ? ++last_ : static_cast<std::uint32_t>((kind_ == Kind::reg ? 0 : 1) + random_.below(3)); }

  void act(Op& op, bool happens) {
    if (kind_ == Kind::reg) return act_register(op, happens);
    if (kind_ == Kind::mutex) return act_mutex(op, happens);
    if (random_.chance(1, 2)) {
      op.action = Action::enqueue;
      op.a = fresh();
      if (happens) content_.push_back(op.a);
      return;
    }
    op.action = content_.empty() && !op.open() ? Action::dequeue_empty : Action::dequeue;
    if (!happens || content_.empty()) return;
    const std::size_t at = kind_ == Kind::fifo ? 0 : random_.below(content_.size());
    if (!op.open()) op.a = content_[at];
    content_.erase(content_.begin() + static_cast<std::ptrdiff_t>(at));
  }

  void act_register(Op& op, bool happens) {
    if (content_.empty()) content_.push_back(kInitial);
    std::uint32_t& now = content_[0];
    const std::uint64_t what = random_.below(5);
    if (what < 2) {
      op.action = Action::read;
      op.a = now;
    } else if (what < 4) {
      op.action = Action::write;
      op.a = fresh();
      if (happens) now = op.a;
    } else if (unique_ || random_.chance(2, 3)) {
      op.action = Action::cas;
      op.a = now;
      op.b = fresh();
      if (happens) now = op.b;
    } else {
      op.action = Action::cas_failed;
      op.a = static_cast<std::uint32_t>(random_.below(3));
      if (op.a == now) op.a = now + 1;
    }
  }

  void act_mutex(Op& op, bool happens) {
    op.action = content_.empty() ? Action::acquire : Action::release;
    op.a = content_.empty() ? (unique_ ? 1 + static_cast<std::uint32_t>(random_.below(2)) : 0) : content_[0];
    if (!happens) return;
    if (content_.empty())
      content_.push_back(op.a);
    else
      content_.clear();
  }

  void disturb(Op& op, std::uint64_t span) {
    if (random_.chance(1, 2) && !op.open() && op.action != Action::write && op.action != Action::enqueue && op.action != Action::dequeue_empty) {
      op.a = static_cast<std::uint32_t>((kind_ == Kind::queue || kind_ == Kind::fifo ? 1 : 0) + random_.below(last_ + 2));
      return;
    }
    const std::uint64_t length = op.ret - op.call;
    op.call = 1 + random_.below(span);
    if (!op.open()) op.ret = op.call + length;
  }

  const Kind kind_;
  Random& random_;
  const bool unique_;
  std::uint32_t last_ = 0;
  std::vector<std::uint32_t> content_;
};

}  // namespace ordeal::linear::testing
