#include "checker/linear/queue.h"

#include <algorithm>
#include <utility>

namespace ordeal::linear {
namespace {

constexpr std::uint32_t kNone = UINT32_MAX;

struct Element {
  std::uint32_t put = kNone, taken = kNone;  // positions in the ops
};

struct Span {  // an element is certainly there after `from` and before `to`
  std::uint64_t from = 0, to = 0;
  std::uint32_t element = 0;
};

class Queue {
 public:
  Queue(std::span<const Op> ops, std::uint32_t values) : ops_(ops), elements_(values) {}

  Finding run(bool fifo) {
    for (std::uint32_t i = 0; i < ops_.size(); ++i) {
      const Op& op = ops_[i];
      if (op.action == Action::enqueue) {
        elements_[op.a].put = i;
      } else if (op.action == Action::dequeue_empty) {
        if (!op.open()) empties_.push_back(i);
      } else if (op.open()) {
        lost_.push_back(op.call);
      } else if (Element& element = elements_[op.a]; element.taken != kNone) {
        return violated("one element was dequeued twice", {element.put, element.taken, i});
      } else {
        element.taken = i;
      }
    }
    for (const Element& element : elements_) {
      if (element.taken == kNone) continue;
      if (element.put == kNone) return violated("an element was dequeued that no process enqueued", {element.taken});
      if (ops_[element.taken].ret < ops_[element.put].call)
        return violated("an element was dequeued before it was enqueued", {element.put, element.taken});
    }
    if (fifo) {
      if (Finding found = order(); found.answer == Answer::violated) return found;
      if (Finding found = left_behind(); found.answer == Answer::violated) return found;
    }
    return emptiness();
  }

 private:
  std::uint64_t put_call(std::uint32_t e) const { return ops_[elements_[e].put].call; }
  std::uint64_t put_ret(std::uint32_t e) const { return ops_[elements_[e].put].ret; }
  std::uint64_t taken_call(std::uint32_t e) const { return elements_[e].taken == kNone ? kNever : ops_[elements_[e].taken].call; }
  std::uint64_t taken_ret(std::uint32_t e) const { return elements_[e].taken == kNone ? kNever : ops_[elements_[e].taken].ret; }
  bool is_left(std::uint32_t e) const { return elements_[e].taken == kNone && elements_[e].put != kNone && put_ret(e) != kNever; }

  // Those that were certainly put, by when.
  std::vector<std::uint32_t> by_put_ret() const {
    std::vector<std::uint32_t> out;
    for (std::uint32_t e = 0; e < elements_.size(); ++e)
      if (elements_[e].put != kNone && put_ret(e) != kNever) out.push_back(e);
    std::ranges::sort(out, {}, [&](std::uint32_t e) { return put_ret(e); });
    return out;
  }

  // Put first and taken later: of all that were put before an element, the one whose dequeue began last.
  Finding order() const {
    const std::vector<std::uint32_t> earlier = by_put_ret();
    std::size_t at = 0;
    std::uint32_t latest = kNone;
    for (const Op& op : ops_) {
      if (op.action != Action::enqueue || taken_ret(op.a) == kNever) continue;
      for (; at < earlier.size() && put_ret(earlier[at]) < op.call; ++at) {
        const std::uint32_t e = earlier[at];
        if (is_left(e) && !lost_.empty()) continue;  // an unanswered dequeue may have it
        if (latest == kNone || taken_call(e) > taken_call(latest)) latest = e;
      }
      if (latest != kNone && taken_call(latest) > taken_ret(op.a))
        return violated("an element overtook another that had been enqueued before it", {elements_[latest].put, elements_[latest].taken, elements_[op.a].put, elements_[op.a].taken});
    }
    return {};
  }

  // Elements that nobody is known to have taken, though a later one was: each needs an unanswered dequeue of its own that
  // began before that one was taken.
  Finding left_behind() const {
    if (lost_.empty()) return {};
    std::vector<std::uint32_t> enqueues;  // by call
    for (const Op& op : ops_)
      if (op.action == Action::enqueue) enqueues.push_back(op.a);
    std::vector<std::uint32_t> overtaker(enqueues.size() + 1, kNone);  // from there on, the element taken first
    for (std::size_t i = enqueues.size(); i-- > 0;) {
      const std::uint32_t best = overtaker[i + 1];
      overtaker[i] = best == kNone || taken_ret(enqueues[i]) < taken_ret(best) ? enqueues[i] : best;
    }
    std::vector<std::pair<std::uint64_t, std::uint32_t>> deadlines;
    for (std::uint32_t e = 0; e < elements_.size(); ++e) {
      if (!is_left(e)) continue;
      const auto after = std::ranges::upper_bound(enqueues, put_ret(e), {}, [&](std::uint32_t other) { return put_call(other); });
      const std::uint32_t other = overtaker[static_cast<std::size_t>(after - enqueues.begin())];
      if (other != kNone && taken_ret(other) != kNever) deadlines.emplace_back(taken_ret(other), e);
    }
    std::ranges::sort(deadlines);
    std::size_t began = 0;
    for (std::size_t k = 0; k < deadlines.size(); ++k) {
      while (began < lost_.size() && lost_[began] <= deadlines[k].first) ++began;
      if (began <= k) return overtaken(deadlines, k, began);
    }
    return {};
  }

  Finding overtaken(const std::vector<std::pair<std::uint64_t, std::uint32_t>>& deadlines, std::size_t last, std::size_t lost) const {
    std::vector<std::uint32_t> witness;
    for (std::size_t k = 0; k <= last; ++k) {
      witness.push_back(elements_[deadlines[k].second].put);
      for (std::uint32_t i = 0; i < ops_.size(); ++i)  // who overtook it
        if (ops_[i].action == Action::dequeue && ops_[i].ret == deadlines[k].first && put_call(ops_[i].a) > put_ret(deadlines[k].second)) {
          witness.push_back(elements_[ops_[i].a].put);
          witness.push_back(i);
          break;
        }
    }
    for (std::uint32_t i = 0; i < ops_.size() && lost > 0; ++i)
      if (ops_[i].action == Action::dequeue && ops_[i].open()) witness.push_back(i), --lost;
    return violated("an element overtook others that no earlier dequeue can have removed", std::move(witness));
  }

  Finding emptiness() const {
    if (empties_.empty()) return {};
    const std::uint32_t found = covered(lost_.empty());
    if (found != kNone) return never_empty(found, lost_.empty());
    if (lost_.empty() || covered(true) == kNone) return {};
    return {Answer::unknown, "whether the queue was empty depends on dequeues with unknown outcome"};
  }

  // When some element was certainly there. `left`: those that nobody took count.
  std::vector<Span> spans(bool left) const {
    std::vector<Span> out;
    for (const std::uint32_t e : by_put_ret())
      if ((left || !is_left(e)) && put_ret(e) < taken_call(e)) out.push_back({put_ret(e), taken_call(e), e});
    return out;
  }

  // The first "empty" answer at no moment of which the queue can have been empty.
  std::uint32_t covered(bool left) const {
    std::vector<Span> joined;  // spans that overlap, as one; touching ones leave a moment between them
    for (const Span& span : spans(left)) {
      if (!joined.empty() && span.from < joined.back().to)
        joined.back().to = std::max(joined.back().to, span.to);
      else
        joined.push_back(span);
    }
    for (const std::uint32_t i : empties_) {
      const auto after = std::ranges::lower_bound(joined, ops_[i].call, {}, &Span::from);
      if (after != joined.begin() && ops_[i].ret < std::prev(after)->to) return i;
    }
    return kNone;
  }

  Finding never_empty(std::uint32_t empty, bool left) const {
    std::vector<std::uint32_t> witness{empty};
    std::uint64_t until = ops_[empty].call;  // covered so far
    const std::vector<Span> all = spans(left);
    for (bool first = true; first || until <= ops_[empty].ret; first = false) {
      const Span* best = nullptr;
      for (const Span& span : all)
        if (span.from < until && (best == nullptr || span.to > best->to)) best = &span;
      if (best == nullptr || (!first && best->to <= until)) break;
      witness.push_back(elements_[best->element].put);
      witness.push_back(elements_[best->element].taken);
      until = best->to;
    }
    return violated("a dequeue found the queue empty, but it was never empty during that operation", std::move(witness));
  }

  Finding violated(std::string why, std::vector<std::uint32_t> positions) const {
    std::erase(positions, kNone);
    std::ranges::sort(positions);
    const auto same = std::ranges::unique(positions);
    positions.erase(same.begin(), same.end());
    Finding found{Answer::violated, std::move(why)};
    for (const std::uint32_t i : positions) found.witness.push_back(ops_[i]);
    return found;
  }

  const std::span<const Op> ops_;
  std::vector<Element> elements_;  // by value
  std::vector<std::uint32_t> empties_;
  std::vector<std::uint64_t> lost_;  // calls of dequeues without an answer, ascending
};

}  // namespace

bool enqueued_once(std::span<const Op> ops, std::uint32_t values) {
  std::vector<bool> there(values);
  for (const Op& op : ops) {
    if (op.action != Action::enqueue) continue;
    if (there[op.a]) return false;
    there[op.a] = true;
  }
  return true;
}

Finding check_queue(std::span<const Op> ops, std::uint32_t values, bool first_in_first_out) {
  return Queue(ops, values).run(first_in_first_out);
}

}  // namespace ordeal::linear
