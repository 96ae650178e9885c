#include "checker/linear/search.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <unordered_map>

#include "checker/linear/timeline.h"
#include "checker/linear/visited.h"

namespace ordeal::linear {
namespace {

constexpr std::uint32_t kNoOp = UINT32_MAX;
constexpr std::uint64_t kLook = 4096;            // configurations between two looks at the clock
constexpr std::size_t kWorthForgetting = 1 << 16;  // entries

template <std::size_t Words>
class Search {
 public:
  Search(std::span<const Op> ops, const Timeline& time, Model& model, const SearchOptions& options)
      : ops_(ops), time_(time), model_(model), options_(options), under_way_(time.slots), first_of_kind_(time.kinds), seen_kind_(time.kinds) {
    std::vector<std::uint32_t> kinds;
    for (const std::uint32_t op : time_.lost) kinds.push_back(time_.kind[op]);
    std::ranges::sort(kinds);
    kinds.erase(std::ranges::unique(kinds).begin(), kinds.end());
    lost_kinds_ = std::move(kinds);
    lost_of_kind_.resize(lost_kinds_.size());
    for (std::uint32_t i = 0; i < time_.lost.size(); ++i) {
      const auto at = std::ranges::lower_bound(lost_kinds_, time_.kind[time_.lost[i]]) - lost_kinds_.begin();
      lost_of_kind_[static_cast<std::size_t>(at)].push_back(i);
    }
    look_at_needs();
  }

  Searched run() {
    if (time_.returns.empty()) return finished({});
    std::vector<State> starts = options_.starts;
    if (starts.empty()) starts.push_back(model_.initial());
    for (const State state : starts) stack_.push_back({{}, {}, 0, state, 0, kNoOp});
    enter(0);
    while (!stack_.empty()) {
      Configuration now = stack_.back();
      stack_.pop_back();
      if (stack_.empty() && visited_.size() > kWorthForgetting) visited_.clear();  // nothing leads back there
      move_to(now.at);
      if (!go_on(now)) continue;
      if (now.at == time_.returns.size()) return finished(now);
      if (const char* limit = limit_reached()) return out_of(limit);
      branch(now);
    }
    return failed();
  }

 private:
  struct Configuration {
    Mask<Words> done;   // of the operations under way
    Mask<Words> free;   // of these, writes that left no trace: they may take effect once more
    std::uint32_t at;   // the next return
    State state;
    std::uint32_t used;  // unanswered operations
    std::uint32_t way;   // last step of the order, if that is remembered
  };
  struct Step {
    std::uint32_t op = kNoOp, before = kNoOp;
  };
  struct Candidate {
    std::uint32_t op = kNoOp, way = 0;
    State state = 0;
    std::uint32_t rank = 0;  // the highest is tried first
  };

  // ---- what can leave no trace, and who needs which state until when

  void look_at_needs() {
    blind_.resize(ops_.size());
    if (!options_.prunings.hiding || options_.order) return;  // an order has to name the place of each
    bool any = false;
    for (std::uint32_t i = 0; i < ops_.size(); ++i)
      any = (blind_[i] = !model_.only_looks(ops_[i]) && model_.needs(ops_[i]) == kAnyState && model_.leaves(ops_[i]) != kAnyState) || any;
    if (!any) return;
    const auto need = [&](std::uint32_t op, std::uint32_t until) {
      if (!blind_[op]) needed_until_[model_.needs(ops_[op])] = until;
    };
    for (std::uint32_t at = 0; at < time_.returns.size(); ++at) need(time_.returns[at], at);
    for (const std::uint32_t op : time_.lost) need(op, kNoOp);
  }

  // Whether anybody who ends later can find what `op` leaves behind.
  bool worth_showing(std::uint32_t op, std::uint32_t at) const {
    for (const State state : {model_.leaves(ops_[op]), kAnyState})
      if (const auto found = needed_until_.find(state); found != needed_until_.end() && found->second > at) return true;
    return false;
  }

  // ---- walking along the returns

  void enter(std::uint32_t at) {  // those that began since the return before
    for (std::uint32_t i = at == 0 ? 0 : time_.calls_until[at - 1]; i < time_.calls_until[at]; ++i) {
      const std::uint32_t op = time_.calls[i];
      under_way_[time_.slot[op]] = op;
      live_.set(time_.slot[op]);
    }
  }
  void forward() {
    live_.clear(time_.slot[time_.returns[at_]]);
    if (++at_ < time_.returns.size()) enter(at_);
  }
  void back() {
    if (at_ < time_.returns.size())
      for (std::uint32_t i = time_.calls_until[at_]; i-- > time_.calls_until[at_ - 1];) {
        const std::uint32_t op = time_.calls[i];
        live_.clear(time_.slot[op]);
        under_way_[time_.slot[op]] = time_.before[op];
      }
    live_.set(time_.slot[time_.returns[--at_]]);
  }
  void move_to(std::uint32_t at) {
    while (at_ < at) forward();
    while (at_ > at) back();
  }

  template <class Visit>
  void each_waiting(const Configuration& now, const Visit& visit, bool free = false) const {
    for (std::size_t w = 0; w < Words; ++w)
      for (std::uint64_t left = live_.word[w] & (~now.done.word[w] | (free ? now.free.word[w] : 0)); left != 0; left &= left - 1)
        visit(static_cast<std::uint32_t>(w * 64 + static_cast<std::size_t>(std::countr_zero(left))));
  }

  void remember(Configuration& now, std::uint32_t op) {
    if (!options_.order) return;
    steps_.push_back({op, now.way});
    now.way = static_cast<std::uint32_t>(steps_.size() - 1);
  }

  // Passes every return whose operation took effect already. False: here it was before.
  bool go_on(Configuration& now) {
    for (;; forward()) {
      if (now.at == time_.returns.size()) return true;
      const bool quiet = options_.prunings.cuts && time_.quiet[now.at] && now.at != 0;
      if (quiet && !visited_.enter({now.done, now.free, now.at, now.state, now.used}, usages_, options_.prunings.dominance)) return false;
      if (options_.prunings.looks)
        each_waiting(now, [&](std::uint32_t slot) {
          const std::uint32_t op = under_way_[slot];
          if (!model_.only_looks(ops_[op]) || model_.step(now.state, ops_[op], 0) == kImpossible) return;
          now.done.set(slot);
          remember(now, op);
        });
      const std::uint32_t slot = time_.slot[time_.returns[now.at]];
      if (!now.done.has(slot)) break;
      if (now.free.has(slot)) {
        now.free.clear(slot);
        if (worth_showing(time_.returns[now.at], now.at)) {  // it may as well have to take effect now
          stack_.push_back(now);
          stack_.back().done.clear(slot);
        }
      }
      now.done.clear(slot);
      ++now.at;
    }
    furthest_ = std::max(furthest_, now.at);
    if (furthest_ == now.at) furthest_way_ = now.way;
    ++configurations_;
    return visited_.enter({now.done, now.free, now.at | kForced, now.state, now.used}, usages_, options_.prunings.dominance);
  }

  // ---- what may take effect now, so that the next return can happen

  void branch(const Configuration& now) {
    const std::uint32_t forced = time_.returns[now.at];
    const State wanted = model_.needs(ops_[forced]);
    candidates_.clear();
    ++round_;
    skip(now);
    wanted_.clear();
    each_waiting(now, [&](std::uint32_t slot) { first_of_its_kind(under_way_[slot]); }, true);
    each_waiting(now, [&](std::uint32_t slot) {
      if (!blind_[under_way_[slot]]) wanted_.push_back(model_.needs(ops_[under_way_[slot]]));
    });
    for (std::size_t i = 0; i < lost_kinds_.size(); ++i)
      if (const std::uint32_t op = next_lost(now, i); op != kNoOp && !blind_[op]) wanted_.push_back(model_.needs(ops_[op]));
    each_waiting(now, [&](std::uint32_t slot) {
      const std::uint32_t op = under_way_[slot];
      if (options_.prunings.looks && model_.only_looks(ops_[op])) return;
      if (op != forced && blind_[op] && !has_purpose(model_.leaves(ops_[op]))) return;
      if (!options_.prunings.symmetry || first_of_kind_[time_.kind[op]] == op) consider(now, op, 0, forced, wanted);
    }, true);
    lost(now, forced, wanted);
    const bool reachable = wanted == kAnyState || wanted == now.state || !options_.prunings.predecessors ||
                           std::ranges::any_of(candidates_, [&](const Candidate& c) { return c.rank >= kBrings; });
    if (!reachable) return;
    std::ranges::sort(candidates_, [&](const Candidate& a, const Candidate& b) {
      return a.rank != b.rank ? a.rank < b.rank : ops_[a.op].ret > ops_[b.op].ret;
    });
    for (const Candidate& candidate : candidates_) take(now, candidate);
  }

  // An operation that need not have happened can be passed at its end.
  void skip(const Configuration& now) {
    const std::uint32_t forced = time_.returns[now.at];
    if (!ops_[forced].maybe) return;
    Configuration next = now;
    next.done.set(time_.slot[forced]);
    stack_.push_back(next);
  }

  // Somebody can follow in that state who perhaps could not before.
  bool has_purpose(State state) const {
    return std::ranges::any_of(wanted_, [&](State wanted) { return wanted == state || wanted == kAnyState; });
  }

  // The unanswered operation of that kind that would be used next; kNone: none has begun that is left.
  std::uint32_t next_lost(const Configuration& now, std::size_t kind) const {
    const auto& all = lost_of_kind_[kind];
    const std::uint32_t used = usages_.count(now.used, lost_kinds_[kind]);
    return used >= all.size() || all[used] >= time_.lost_until[now.at] ? kNoOp : time_.lost[all[used]];
  }

  void first_of_its_kind(std::uint32_t op) {
    const std::uint32_t kind = time_.kind[op];
    const auto end = [&](std::uint32_t i) { return std::pair(ops_[i].ret, i); };  // in the order of the returns
    if (seen_kind_[kind] != round_ || end(op) < end(first_of_kind_[kind])) first_of_kind_[kind] = op;
    seen_kind_[kind] = round_;
  }

  void lost(const Configuration& now, std::uint32_t forced, State wanted) {
    for (std::size_t i = 0; i < lost_kinds_.size(); ++i) {
      const std::uint32_t op = next_lost(now, i);
      if (op == kNoOp || model_.only_looks(ops_[op])) continue;
      if (options_.prunings.symmetry && seen_kind_[lost_kinds_[i]] == round_) continue;  // an answered one can do the same
      const std::uint32_t ways = model_.ways(now.state, ops_[op]);
      for (std::uint32_t way = 0; way < ways; ++way) consider(now, op, way, forced, wanted);
    }
  }

  void consider(const Configuration& now, std::uint32_t op, std::uint32_t way, std::uint32_t forced, State wanted) {
    const State next = model_.step(now.state, ops_[op], way);
    if (op != forced && wanted != kAnyState) {
      const State leaves = model_.leaves(ops_[op]);
      const bool brings = leaves == kAnyState || leaves == wanted;
      // Even if it cannot take effect yet, it may once something else has.
      if (next != kImpossible || brings) candidates_.push_back({op, way, next, brings ? kBrings : 0});
    } else if (next != kImpossible) {
      candidates_.push_back({op, way, next, op == forced ? kForcedItself : 0});
    }
  }

  // Whether writes would leave no trace because `op` comes right after them.
  bool hides(const Configuration& now, std::uint32_t op) const {
    bool any = false;
    if (blind_[op]) each_waiting(now, [&](std::uint32_t slot) { any = any || (blind_[under_way_[slot]] && under_way_[slot] != op); });
    return any;
  }

  void take(const Configuration& now, const Candidate& candidate) {
    if (candidate.state == kImpossible) return;
    const bool answered = !ops_[candidate.op].open();
    if (!answered && candidate.state == now.state && !hides(now, candidate.op)) return;  // it can be left out as well
    if (!answered && options_.prunings.purpose && !has_purpose(candidate.state)) return;
    Configuration next = now;
    next.state = candidate.state;
    if (blind_[candidate.op])  // whoever else is blind may have been there just before
      each_waiting(now, [&](std::uint32_t slot) {
        if (!blind_[under_way_[slot]] || under_way_[slot] == candidate.op) return;
        next.done.set(slot);
        next.free.set(slot);
      });
    if (answered) {
      next.done.set(time_.slot[candidate.op]);
      next.free.clear(time_.slot[candidate.op]);
    } else {
      next.used = usages_.one_more(now.used, time_.kind[candidate.op]);
    }
    remember(next, candidate.op);
    stack_.push_back(next);
  }

  // ---- ends

  const char* limit_reached() {
    if (configurations_ >= options_.limits.configurations) return "configurations";
    if (configurations_ % kLook != 0) return nullptr;
    const std::size_t bytes = model_.bytes() + visited_.bytes() + stack_.capacity() * sizeof(Configuration) + steps_.capacity() * sizeof(Step);
    if (bytes >= options_.limits.bytes) return "memory";
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began_;
    return took.count() >= options_.limits.seconds ? "time" : nullptr;
  }

  std::vector<std::uint32_t> order(std::uint32_t way) const {
    std::vector<std::uint32_t> out;
    for (; way != kNoOp; way = steps_[way].before) out.push_back(steps_[way].op);
    std::ranges::reverse(out);
    return out;
  }

  Searched finished(const Configuration& now) const {
    return {Answer::linearizable, "", configurations_, kNoOp, options_.order && !time_.returns.empty() ? order(now.way) : std::vector<std::uint32_t>{}};
  }
  Searched failed() const {
    return {Answer::violated, "", configurations_, time_.returns[furthest_], options_.order ? order(furthest_way_) : std::vector<std::uint32_t>{}};
  }
  Searched out_of(const char* limit) const {
    return {Answer::unknown,
            fmt::format("the search ran out of {}: {} configurations, {} still waiting, {} of {} returns reached", limit, configurations_, stack_.size(), furthest_, time_.returns.size()),
            configurations_};
  }

  static constexpr std::uint32_t kForced = std::uint32_t{1} << 31;  // tells configurations at a branch from those at a cut
  static constexpr std::uint32_t kBrings = 1, kForcedItself = 2;    // ranks

  const std::span<const Op> ops_;
  const Timeline& time_;
  Model& model_;
  const SearchOptions& options_;

  std::uint32_t at_ = 0;                   // the return that the next two stand at
  std::vector<std::uint32_t> under_way_;   // by slot
  Mask<Words> live_;                       // slots in use

  std::vector<std::uint32_t> lost_kinds_;                 // kinds of unanswered operations
  std::vector<std::vector<std::uint32_t>> lost_of_kind_;  // by these: indices into Timeline::lost
  std::vector<std::uint32_t> first_of_kind_, seen_kind_;  // by kind, valid if seen in this round
  std::uint32_t round_ = 0;
  std::vector<char> blind_;                             // by position: possible in any state, and leaves the same one behind
  std::unordered_map<State, std::uint32_t> needed_until_;  // by state: the last return of somebody who needs it
  std::vector<State> wanted_;                           // by those who wait in this round
  std::vector<Candidate> candidates_;

  std::vector<Configuration> stack_;
  Visited<Mask<Words>> visited_;
  Usages usages_;
  std::vector<Step> steps_;
  std::uint64_t configurations_ = 0;
  std::uint32_t furthest_ = 0, furthest_way_ = kNoOp;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

}  // namespace

Searched search(std::span<const Op> ops, Model& model, const SearchOptions& options) {
  const Timeline time(ops);
  if (time.slots > kMaxOpen)
    return {Answer::unknown, fmt::format("{} operations were concurrent, but the search supports at most {}", time.slots, kMaxOpen)};
  if (time.slots <= 64) return Search<1>(ops, time, model, options).run();
  return Search<kMaxOpen / 64>(ops, time, model, options).run();
}

}  // namespace ordeal::linear
