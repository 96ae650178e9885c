#include "checker/cycles/explain.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace ordeal::cycles {

const char* relation_name(Relation relation) {
  constexpr std::array kNames{"ww", "wr", "rw", "process", "realtime", ""};
  return kNames[static_cast<std::size_t>(relation)];
}

std::string txn_name(std::uint32_t txn) { return fmt::format("T{}", txn + 1); }

namespace {

class Prover {
 public:
  Prover(const Order& order, const Step& step)
      : order_(order), txns_(order.transactions()), step_(step), log_(txns_.model == Model::log) {
    proof_.relation = step.relation;
    proof_.from = order.txn(step.from);
    proof_.to = order.txn(step.to);
  }

  Proof run() {
    switch (step_.relation) {
      case Relation::ww:
        ww();
        break;
      case Relation::wr:
        wr();
        break;
      case Relation::rw:
        rw();
        break;
      case Relation::process:
        say("process {} ran {} before {}",
            txns_.process_names.empty() ? txns_.process[proof_.from] : txns_.process_names[txns_.process[proof_.from]],
            from(), to());
        break;
      case Relation::realtime:
        say("{} returned{} before {} was invoked{}", from(), at(proof_.from, false), to(), at(proof_.to, true));
        break;
      case Relation::silent:
        break;
    }
    return std::move(proof_);
  }

 private:
  template <class... Args>
  void say(fmt::format_string<Args...> format, Args&&... args) {
    proof_.sentence = fmt::format(format, std::forward<Args>(args)...);
  }
  std::string from() const { return txn_name(proof_.from); }
  std::string to() const { return txn_name(proof_.to); }
  // " at 10.214000 s", or nothing where no clock was read.
  std::string at(std::uint32_t t, bool invoked) const {
    const std::int64_t ns = txns_.clock(t, invoked);
    return ns < 0 ? "" : fmt::format(" at {:.6f} s", static_cast<double>(ns) / 1e9);
  }

  // The last committed version up to `at`, 0: none.
  std::uint32_t committed(std::uint32_t key, std::uint32_t at) const {
    while (at > 0 && order_.writer(key, at) == kNone) --at;
    return at;
  }
  // The append by which `txn` installed version `at`; kUnplaced: any that nobody read.
  std::uint32_t append_of(std::uint32_t txn, std::uint32_t key, std::uint32_t at) const {
    for (std::uint32_t m = txns_.first[txn]; m < txns_.first[txn + 1]; ++m)
      if (const Mop mop = txns_.mops[m]; mop.key == key && mop.did() == Did::append && mop.at() == at) return m;
    return kNone;
  }
  template <class Take>  // of each micro-operation until it says true
  void each(std::uint32_t txn, Take take) {
    for (std::uint32_t m = txns_.first[txn]; m < txns_.first[txn + 1]; ++m)
      if (take(m, txns_.mops[m])) return;
  }

  void ww() {
    each(proof_.to, [&](std::uint32_t m, Mop mop) {
      if (mop.did() != Did::append || (log_ && mop.at() == kUnplaced)) return false;
      const bool unread = mop.at() == kUnplaced;
      const std::uint32_t before = committed(mop.key, unread ? txns_.versions(mop.key) : mop.at() - 1);
      if (before == 0 || order_.writer(mop.key, before) != step_.from) return false;
      cite(mop.key, append_of(proof_.from, mop.key, before), m);
      const std::string a = txns_.spell(txns_.element_of(proof_.from_mop)), b = txns_.spell(txns_.element_of(m));
      const std::string key = txns_.key_name(mop.key);
      if (log_) {
        say("{} wrote offset {} of {}, and {} wrote the next record, at offset {}", from(), offset(mop.key, before), key, to(),
            offset(mop.key, mop.at()));
        return true;
      }
      proof_.shown_by = mop.key < txns_.longest.size() ? txns_.longest[mop.key] : kNone;
      const std::string reader = proof_.shown_by == kNone ? "a reader" : txn_name(proof_.shown_by);
      if (unread)
        say("{} appended {} to key {}, and {} appended {} later: the longest read of that key, by {}, ends without it",
            from(), a, key, to(), b, reader);
      else
        say("{} appended {} to key {}, and {} appended {} after it, because {} read them in that order", from(), a, key,
            to(), b, reader);
      return true;
    });
  }

  void wr() {
    each(proof_.to, [&](std::uint32_t m, Mop mop) {
      if ((mop.did() != Did::read && mop.did() != Did::saw) || order_.writer_seen(mop) != step_.from) return false;
      const std::uint32_t at = log_ ? mop.at() : committed(mop.key, mop.at());
      cite(mop.key, append_of(proof_.from, mop.key, at), m);
      const std::string element = txns_.spell(txns_.element_of(proof_.from_mop)), key = txns_.key_name(mop.key);
      if (log_)
        say("{} polled {} at offset {} of {}, which {} sent", to(), element, offset(mop.key, at), key, from());
      else
        say("{} read {} from key {}, which includes {}'s append of {}", to(), txns_.spell(txns_.list_of(m)), key, from(),
            element);
      return true;
    });
  }

  void rw() {
    each(proof_.from, [&](std::uint32_t m, Mop mop) {
      if (mop.did() != Did::read && mop.did() != Did::reached) return false;
      std::uint32_t next = mop.at() + 1;
      while (next <= txns_.versions(mop.key) && order_.writer(mop.key, next) == kNone) ++next;
      if (next > txns_.versions(mop.key)) next = kUnplaced;
      if (next != kUnplaced && order_.writer(mop.key, next) != step_.to) return false;
      const std::uint32_t append = append_of(proof_.to, mop.key, next);
      if (append == kNone) return false;
      cite(mop.key, m, append);
      const std::string element = txns_.spell(txns_.element_of(append)), key = txns_.key_name(mop.key);
      if (log_)
        say("{}'s poll of {} reached the end of the log before offset {}, so it precedes {}, which wrote that offset", from(), key,
            offset(mop.key, next), to());
      else
        say("{} read {} from key {}, which does not include {}, so it precedes {}, which appended {}", from(),
            txns_.spell(txns_.list_of(m)), key, element, to(), element);
      return true;
    });
  }

  void cite(std::uint32_t key, std::uint32_t from_mop, std::uint32_t to_mop) {
    proof_.key = key;
    proof_.from_mop = from_mop;
    proof_.to_mop = to_mop;
  }
  std::int64_t offset(std::uint32_t key, std::uint32_t at) const {
    return txns_.offsets.empty() ? at - 1 : txns_.offsets[txns_.slot(key, at)];
  }

  const Order& order_;
  const Transactions& txns_;
  const Step& step_;
  bool log_;
  Proof proof_;
};

// What one micro-operation did: "append 3 to 8".
std::string deed(const Transactions& txns, std::uint32_t m) {
  const Mop mop = txns.mops[m];
  const std::string key = txns.key_name(mop.key);
  const bool placed = mop.at() != kUnplaced && mop.at() > 0 && !txns.offsets.empty();
  const auto polled = txns.polled_at.find(m);
  const std::int64_t offset = polled != txns.polled_at.end() ? polled->second
                              : placed                       ? txns.offsets[txns.slot(mop.key, mop.at())]
                                                             : -1;
  switch (mop.did()) {
    case Did::read:
      return fmt::format("read {} = {}", key, txns.spell(txns.list_of(m)));
    case Did::reached:
      return fmt::format("reached the end of {}", key);
    case Did::saw:
      if (txns.model == Model::list_append) return fmt::format("read {} = {}", key, txns.spell(txns.list_of(m)));
      return fmt::format("polled {} from {} at {}", txns.spell(txns.element_of(m)), key, offset);
    case Did::append:
      break;
  }
  const std::string element = txns.spell(txns.element_of(m));
  if (txns.model == Model::list_append) return fmt::format("append {} to {}", element, key);
  return fmt::format("sent {} to {}{}", element, key, offset < 0 ? "" : fmt::format(" at {}", offset));
}

}  // namespace

Witness explain(const Order& order, const Cycle& cycle) {
  Witness out;
  for (const Step& step : cycle.steps) {
    out.txns.push_back(order.txn(step.from));
    out.edges.push_back(Prover(order, step).run());
    out.text.push_back(out.edges.back().sentence);
  }
  for (const Proof& edge : out.edges)
    if (edge.shown_by != kNone && std::ranges::find(out.txns, edge.shown_by) == out.txns.end())
      out.txns.push_back(edge.shown_by);
  return out;
}

std::string describe(const Transactions& txns, std::uint32_t txn, const std::vector<Proof>& edges) {
  constexpr std::array kOutcomes{"ok", "failed", "outcome unknown"};
  const std::uint32_t process = txns.process[txn], count = txns.first[txn + 1] - txns.first[txn];
  std::string out = fmt::format("{} (process {}, {})", txn_name(txn),
                                txns.process_names.empty() ? process : txns.process_names[process],
                                kOutcomes[static_cast<std::size_t>(txns.outcome[txn])]);
  constexpr std::uint32_t kMost = 8;
  const auto cited = [&](std::uint32_t m) {
    return std::ranges::any_of(edges, [&](const Proof& edge) { return edge.from_mop == m || edge.to_mop == m; });
  };
  const bool any_cited = std::ranges::any_of(
      edges, [&](const Proof& edge) { return (edge.from == txn || edge.to == txn) && edge.key != kNone; });
  std::uint32_t shown = 0;
  for (std::uint32_t m = txns.first[txn]; m < txns.first[txn + 1]; ++m) {
    if (count > kMost && (any_cited ? !cited(m) : shown == kMost)) continue;
    out += (shown++ == 0 ? ": " : ", ") + deed(txns, m);
  }
  return shown == count ? out : out + fmt::format(", and {} more", count - shown);
}

}  // namespace ordeal::cycles
