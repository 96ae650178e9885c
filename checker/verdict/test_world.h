// A tiny cluster that is right by construction: two source and two sink partitions, workers that read, write and commit
// in transactions, rebalances, takeovers after unanswered commits, a reader and somebody who asks for committed
// offsets. One thing can be made wrong at a time, and only there. What it records is what clients and the auditor
// would.
#pragma once

#include <fmt/format.h>

#include <set>

#include "broker/base/random.h"
#include "checker/properties/test_txn.h"

namespace ordeal::checker::testing {

enum class Wrong : std::uint8_t {
  nothing,
  torn,            // one of a transaction's markers says abort
  lost,            // all of them do, although the commit was answered
  raised,          // an aborted transaction's markers say commit
  unmarked,        // a partition's last marker is missing
  fused,           // a marker between two transactions is missing
  old_epoch,       // a late batch has an old epoch
  stale_offset,    // a committed offset is told that was replaced
  final_offset,    // the auditor is told one less than is committed
  old_generation,  // a commit of a fenced generation is accepted
  rewound,         // a new owner begins before what is committed
  leapt,           // ... or behind it
  dirty_read,      // the reader is served what a transaction that is not committed wrote
  count_
};

class World {
 public:
  World(Random& random, Wrong wrong) : random_(random), wrong_(wrong) {
    history::Header header;
    header.run_id = "test";
    header.writer = "world";
    header.objects = {{"source", 0}, {"source", 1}, {"sink", 0}, {"sink", 1}};
    header.config = {{"isolation.level", "read_committed"}, {"consumer.mode", "subscribe"}};
    script_.replace(std::move(header));
    for (int w = 0; w < 2; ++w) take_over(w);
    rebalance();
    for (const std::uint16_t sink : {2, 3}) record().assign(now(), kReader, sink, 0);
  }

  // The verdict of one run; `did` says whether the wrong thing came about.
  Verdict run(bool& did) {
    for (int step = 0; step < 120; ++step) act(true);
    for (int step = 0; step < 120; ++step) act(false);
    for (int w = 0; w < 2; ++w)
      while (workers_[w].open) advance(w);
    while (unfinished())
      for (int w = 0; w < 2; ++w) advance(w);
    for (const std::uint16_t sink : {2, 3}) read(sink);
    break_logs();
    audit();
    did = did_;
    Context context = eos();
    context.settings.delivery = Delivery::exactly_once;
    context.settings.pipeline_source = "source";
    context.settings.pipeline_group = "g";
    context.settings.subscribe = true;
    return script_.judge(context);
  }

 private:
  static constexpr std::uint16_t kReader = 200, kAsker = 201;
  enum class Is : std::uint8_t { data, commit, abort, gone };
  struct Entry {
    Is is = Is::data;
    std::uint64_t value = 0;
    ProducerId producer = -1;
    ProducerEpoch epoch = -1;
    int txn = -1;
  };
  struct Staged {
    int part = -1;
    Offset offset = 0;
  };
  struct Worker {
    std::uint16_t process = 0;
    ProducerEpoch epoch = -1;
    std::int64_t number = 0;
    bool open = false, must_abort = false;
    int txn = -1, step = 0, part = -1;
    std::vector<Offset> inputs;
    Staged staged;
    std::int32_t generation = 0;
    std::map<int, Offset> position;  // of owned source partitions; -1: not asked yet
  };
  struct Known {  // of a transaction
    bool answered = false, committed = false;
    std::set<std::uint16_t> parts;
  };

  history::Recorder& record() { return script_.recorder(); }
  Instant now() { return script_.now(); }
  Membership who(int w) const {
    return {"g", fmt::format("m{}-{}", w, workers_[w].process), "", workers_[w].generation};
  }
  bool once(Wrong what, std::uint64_t one_in) {
    if (wrong_ != what || did_ || !random_.chance(1, one_in)) return false;
    return did_ = true;
  }

  void act(bool sending) {
    const std::uint64_t what = random_.below(12);
    if (what < 3 && sending) return send();
    if (what == 3 && random_.chance(1, 2)) return rebalance();
    if (what == 4) return read(static_cast<std::uint16_t>(2 + random_.below(2)));
    if (what == 5) return ask(static_cast<int>(random_.below(2)));
    advance(static_cast<int>(random_.below(2)));
  }

  void send() {
    const auto part = static_cast<std::uint16_t>(random_.below(2));
    record().send_invoke(now(), 100, part, value_);
    log_[part].push_back({Is::data, value_, -1, -1, -1});
    record().send_ok(now(), 100, part, value_++, static_cast<Offset>(log_[part].size()) - 1);
  }

  bool pending(int part) const {
    for (const Worker& worker : workers_)
      if (worker.open && worker.staged.part == part) return true;
    return false;
  }
  bool unfinished() const {
    for (int part = 0; part < 2; ++part)
      if (committed_[part] < static_cast<Offset>(log_[part].size())) return true;
    return false;
  }

  // The transactional id gets a new owner; what was open before ends as `landed` says.
  void take_over(int w, bool landed = false) {
    Worker& worker = workers_[w];
    worker.process = next_process_++;
    record().txn_init_invoke(now(), worker.process, fmt::format("w{}", w));
    if (worker.open) finish(w, landed);
    ++worker.epoch;
    worker.number = 0;
    record().txn_init_ok(now(), worker.process, 100 + w, worker.epoch);
    worker.position.clear();
  }

  void rebalance() {
    ++generation_;
    for (int w = 0; w < 2; ++w) {
      Worker& worker = workers_[w];
      for (const auto& [part, position] : worker.position)
        record().lose(now(), worker.process, static_cast<std::uint16_t>(part), who(w), true);
      worker.position.clear();
      worker.must_abort |= worker.open && worker.staged.part < 0;
      worker.generation = generation_;
    }
    for (int part = 0; part < 2; ++part) {
      const auto w = static_cast<int>(random_.below(2));
      record().gain(now(), workers_[w].process, static_cast<std::uint16_t>(part), who(w));
      workers_[w].position[part] = -1;
      sure_at_gain_[part] = sure_[part];
    }
  }

  void advance(int w) {
    Worker& worker = workers_[w];
    if (!worker.open) return begin(w);
    if (worker.must_abort && worker.step < 2) return end(w, false);
    switch (worker.step++) {
      case 0:
        return write(w);
      case 1:
        return stage(w);
      default:
        return end(w, !random_.chance(1, 6));
    }
  }

  void begin(int w) {
    Worker& worker = workers_[w];
    for (auto& [part, position] : worker.position) {
      const auto end = static_cast<Offset>(log_[part].size());
      const bool asks = position < 0;
      if ((asks && pending(part)) || !random_.chance(3, 4)) continue;  // it asks for a stable offset
      Offset at = asks ? committed_[part] : position;
      // Wrong so that it can be proved: below what was answered before it was given, above what anybody asked for.
      if (asks && sure_at_gain_[part] > 0 && once(Wrong::rewound, 2)) at = sure_at_gain_[part] - 1;
      const Offset far = std::max(committed_[part], asked_[part]) + 2;
      if (asks && far < end && once(Wrong::leapt, 2)) at = far;
      if (at >= end) continue;
      position = at;
      const Offset until = std::min<Offset>(end, position + 1 + static_cast<Offset>(random_.below(3)));
      worker.open = true;
      worker.must_abort = false;
      worker.step = 0;
      worker.part = part;
      worker.staged = {};
      worker.inputs.clear();
      worker.txn = static_cast<int>(known_.size());
      known_.emplace_back();
      record().txn_begin(now(), worker.process, ++worker.number);
      record().poll_invoke(now(), worker.process, worker.number);
      for (; position < until; ++position) {
        const auto& entry = log_[part][static_cast<std::size_t>(position)];
        record().read(now(), worker.process, static_cast<std::uint16_t>(part), position, entry.value);
        worker.inputs.push_back(position);
      }
      record().poll_done(now(), worker.process, Type::ok, static_cast<std::int64_t>(worker.inputs.size()));
      return;
    }
  }

  void write(int w) {
    Worker& worker = workers_[w];
    for (const Offset input : worker.inputs) {
      const auto sink = static_cast<std::uint16_t>(2 + random_.below(2));
      record().made_of(now(), worker.process, value_, static_cast<std::uint16_t>(worker.part), input);
      record().send_invoke(now(), worker.process, sink, value_, worker.number);
      log_[sink].push_back({Is::data, value_, 100 + w, worker.epoch, worker.txn});
      record().send_ok(now(), worker.process, sink, value_++, static_cast<Offset>(log_[sink].size()) - 1);
      known_[static_cast<std::size_t>(worker.txn)].parts.insert(sink);
    }
  }

  void stage(int w) {
    Worker& worker = workers_[w];
    Membership as = who(w);
    if (accepted_in_ == generation_ && generation_ > 1 && once(Wrong::old_generation, 3)) --as.generation;
    worker.staged = {worker.part, worker.inputs.back() + 1};
    const auto part = static_cast<std::uint16_t>(worker.part);
    record().offset_commit_invoke(now(), worker.process, part, worker.staged.offset, as, worker.number);
    record().offset_commit_done(now(), worker.process, part, worker.staged.offset, Type::ok);
    if (has_offsets_) accepted_in_ = generation_;  // a group without any may have been forgotten since
  }

  void end(int w, bool commit) {
    Worker& worker = workers_[w];
    const std::int64_t number = worker.number;
    record().txn_end_invoke(now(), worker.process, number, commit);
    if (commit) asked_[worker.part] = std::max(asked_[worker.part], worker.staged.offset);
    if (random_.chance(1, 8)) {  // no answer; whoever comes next ends it
      record().txn_end_done(now(), worker.process, number, commit, Type::info, &kTimeout);
      take_over(w, commit && random_.chance(1, 2));
      return rebalance();
    }
    known_[static_cast<std::size_t>(worker.txn)].answered = true;
    const int part = worker.part;
    const Offset first = worker.inputs.front();
    finish(w, commit);
    if (commit) sure_[part] = committed_[part];
    has_offsets_ = has_offsets_ || commit;
    ++worker.epoch;  // transaction version 2: an epoch a transaction
    record().txn_end_done(now(), worker.process, number, commit, Type::ok);
    if (!commit && worker.position.contains(part) && worker.position[part] >= 0) {
      worker.position[part] = first;
      record().assign(now(), worker.process, static_cast<std::uint16_t>(part), first);
    }
  }

  void finish(int w, bool commit) {
    Worker& worker = workers_[w];
    Known& known = known_[static_cast<std::size_t>(worker.txn)];
    known.committed = commit;
    for (const std::uint16_t part : known.parts)
      log_[part].push_back({commit ? Is::commit : Is::abort, 0, 100 + w, worker.epoch, worker.txn});
    if (commit && worker.staged.part >= 0) {
      replaced_[worker.staged.part] = committed_[worker.staged.part];
      committed_[worker.staged.part] = worker.staged.offset;
    }
    worker.open = false;
    worker.staged = {};
  }

  bool is_open(int txn) const {
    for (const Worker& worker : workers_)
      if (worker.open && worker.txn == txn) return true;
    return false;
  }

  void read(std::uint16_t sink) {
    record().poll_invoke(now(), kReader);
    Offset& at = read_to_[sink - 2];
    std::int64_t count = 0;
    for (; at < static_cast<Offset>(log_[sink].size()); ++at) {
      const Entry& entry = log_[sink][static_cast<std::size_t>(at)];
      if (entry.is != Is::data) continue;
      const bool open = is_open(entry.txn);
      const bool committed = !open && known_[static_cast<std::size_t>(entry.txn)].committed;
      const bool dirty = !committed && once(Wrong::dirty_read, 2);
      if (open && !dirty) break;
      if (!committed && !dirty) continue;
      record().read(now(), kReader, sink, at, entry.value);
      ++count;
    }
    record().poll_done(now(), kReader, Type::ok, count);
  }

  void ask(int part) {
    if (pending(part)) return;
    record().offset_fetch_invoke(now(), kAsker, static_cast<std::uint16_t>(part), {"g", "", "", -1}, true);
    const bool stale = committed_[part] > 0 && sure_[part] == committed_[part] && once(Wrong::stale_offset, 2);
    const Offset told = stale ? replaced_[part] : committed_[part];
    record().offset_fetch_ok(now(), kAsker, static_cast<std::uint16_t>(part), told > 0 ? told : -1);
  }

  void break_logs() {
    std::vector<std::pair<std::size_t, std::size_t>> fit;  // sink, entry
    for (std::size_t sink : {2, 3})
      for (std::size_t at = 0; at < log_[sink].size(); ++at)
        if (fits(sink, at)) fit.emplace_back(sink, at);
    if (fit.empty()) return;
    const auto [sink, at] = fit[random_.below(fit.size())];
    Entry& entry = log_[sink][at];
    did_ = true;
    if (wrong_ == Wrong::old_epoch) entry.epoch = static_cast<ProducerEpoch>(entry.epoch - 1);
    if (wrong_ == Wrong::unmarked || wrong_ == Wrong::fused) entry.is = Is::gone;
    if (wrong_ == Wrong::torn) entry.is = Is::abort;
    if (wrong_ != Wrong::lost && wrong_ != Wrong::raised) return;
    for (std::size_t each : {2, 3})
      for (Entry& other : log_[each])
        if (other.txn == entry.txn && other.is != Is::data) other.is = wrong_ == Wrong::lost ? Is::abort : Is::commit;
  }

  bool fits(std::size_t sink, std::size_t at) const {
    const Entry& entry = log_[sink][at];
    const Known& known = known_[static_cast<std::size_t>(entry.txn)];
    const auto later = [&](bool data) {
      return std::any_of(
          log_[sink].begin() + static_cast<std::ptrdiff_t>(at) + 1, log_[sink].end(),
          [&](const Entry& other) { return other.producer == entry.producer && (other.is == Is::data) == data; });
    };
    switch (wrong_) {
      case Wrong::torn:
        return entry.is == Is::commit && known.parts.size() > 1;
      case Wrong::lost:
        return entry.is == Is::commit && known.answered;
      case Wrong::raised:
        return entry.is == Is::abort && known.answered;
      case Wrong::unmarked:
        return entry.is != Is::data && !later(false);
      case Wrong::fused:
        return entry.is != Is::data && later(true);
      case Wrong::old_epoch:  // something of the epoch just before its own is there already, and nothing of its own
        return entry.is == Is::data && at > 0 && entry.epoch > 0 &&
               std::any_of(log_[sink].begin(), log_[sink].begin() + static_cast<std::ptrdiff_t>(at),
                           [&](const Entry& e) { return e.producer == entry.producer && e.epoch == entry.epoch; });
      default:
        return false;
    }
  }

  void audit() {
    script_.later(60);
    for (std::uint16_t part = 0; part < 4; ++part) {
      std::vector<std::pair<Offset, std::uint64_t>> records;
      for (std::size_t at = 0; at < log_[part].size(); ++at) {
        const Entry& entry = log_[part][at];
        const auto offset = static_cast<Offset>(at);
        if (entry.is == Is::data) records.emplace_back(offset, entry.value);
        if (entry.is == Is::data && entry.producer >= 0)
          script_.data(offset, offset, part, entry.epoch, entry.producer);
        if (entry.is == Is::commit || entry.is == Is::abort)
          script_.marker(entry.is == Is::commit, offset, part, entry.epoch, entry.producer);
      }
      script_.audit(records, static_cast<Offset>(log_[part].size()), true, part);
    }
    for (int part = 0; part < 2; ++part) {
      Offset told = committed_[part];
      if (told > 1 && once(Wrong::final_offset, 1)) --told;
      script_.committed_in_the_end(told > 0 ? told : -1, static_cast<std::uint16_t>(part));
    }
  }

  Random& random_;
  Wrong wrong_;
  bool did_ = false;
  TxnScript script_;
  std::array<std::vector<Entry>, 4> log_;
  std::array<Worker, 2> workers_;
  std::vector<Known> known_;
  std::array<Offset, 2> committed_{}, replaced_{}, read_to_{}, sure_{}, sure_at_gain_{}, asked_{};
  std::int32_t generation_ = 0, accepted_in_ = 0;
  bool has_offsets_ = false;
  std::uint64_t value_ = 0;
  std::uint16_t next_process_ = 1;
};

}  // namespace ordeal::checker::testing
