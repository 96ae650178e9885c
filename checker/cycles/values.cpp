#include "checker/cycles/values.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "checker/cycles/verify.h"

namespace ordeal::cycles {
namespace {

class Values {
 public:
  Values(const Order& order, std::size_t max_witnesses)
      : order_(order), txns_(order.transactions()), list_(txns_.model == Model::list_append), max_(max_witnesses) {}

  Sightings run() {
    for (const Flaw& flaw : txns_.flaws) {
      add(flaw.name, flaw.txns, flaw.text);
      Sighting& sighting = found_[flaw.name];
      sighting.count += flaw.count - 1;
      sighting.undecided += flaw.undecided ? flaw.count : 0;
      sighting.excused += flaw.excused ? flaw.count : 0;
    }
    failures();
    if (list_)
      intermediates();
    else
      consumer_.assign(txns_.key_first.back(), kNone);
    for (std::uint32_t place = 0; place < order_.size(); ++place) {
      const std::uint32_t t = order_.txn(place);
      if (txns_.outcome[t] != Outcome::ok) continue;
      const auto mops = order_.mops(place);
      for (std::size_t i = 0; i < mops.size(); ++i) {
        if (mops[i].did() == Did::read)
          read(place, txns_.first[t] + static_cast<std::uint32_t>(i), mops[i]);
        else if (mops[i].did() == Did::saw && list_)
          odd_read(place, txns_.first[t] + static_cast<std::uint32_t>(i), mops[i]);
        else if (mops[i].did() == Did::saw)
          saw(place, mops[i]);
      }
      if (list_ && repeats(mops)) own(place, t);
    }
    lost_updates();
    return std::move(found_);
  }

 private:
  void add(const std::string& name, std::vector<std::uint32_t> txns, std::string text) {
    Sighting& sighting = found_[name];
    ++sighting.count;
    if (sighting.witnesses.size() >= max_) return;
    std::erase(txns, kNone);
    sighting.witnesses.push_back({std::move(txns), {}, {std::move(text)}});
  }
  bool spelled_out(const std::string& name) { return found_[name].witnesses.size() >= max_; }

  // What failed transactions wrote and somebody read; few, so a sorted list of slots.
  void failures() {
    for (std::uint32_t t = 0; t < txns_.size(); ++t) {
      if (txns_.outcome[t] != Outcome::fail) continue;
      for (std::uint32_t m = txns_.first[t]; m < txns_.first[t + 1]; ++m)
        if (const Mop mop = txns_.mops[m]; mop.did() == Did::append && mop.at() != kUnplaced)
          failed_.push_back({txns_.slot(mop.key, mop.at()), m, t});
    }
    std::ranges::sort(failed_, {}, &Failed::slot);
    for (const Failed& failed : failed_) {
      const Mop mop = txns_.mops[failed.mop];
      const std::uint32_t next = list_ ? order_.writer_after(mop.key, mop.at()) : kNone;
      if (next != kNone)
        add("dirty-update", {failed.txn, order_.txn(next)},
            fmt::format("{} failed, but its append of {} to key {} persisted, and {} committed an append on top of it",
                        txn_name(failed.txn), txns_.spell(txns_.element_of(failed.mop)), txns_.key_name(mop.key),
                        txn_name(order_.txn(next))));
    }
  }

  void aborted_read(std::uint32_t place, std::uint32_t from, std::uint32_t to) {
    auto failed = std::ranges::lower_bound(failed_, from, {}, &Failed::slot);
    for (; failed != failed_.end() && failed->slot <= to; ++failed) {
      if (std::exchange(failed->told, true)) continue;
      const Mop mop = txns_.mops[failed->mop];
      add("G1a", {order_.txn(place), failed->txn},
          fmt::format("{} read {} from {}{}, which {} wrote, but {} failed", txn_name(order_.txn(place)),
                      txns_.spell(txns_.element_of(failed->mop)), list_ ? "key " : "", txns_.key_name(mop.key),
                      txn_name(failed->txn), txn_name(failed->txn)));
    }
  }

  // Versions that their own writer changed again.
  void intermediates() {
    passing_.assign(txns_.key_first.back(), false);
    for (std::uint32_t place = 0; place < order_.size(); ++place) {
      const auto mops = order_.mops(place);
      for (std::size_t i = 0; i + 1 < mops.size(); ++i) {
        if (mops[i].did() != Did::append || mops[i].at() == kUnplaced) continue;
        const bool again = std::any_of(mops.begin() + static_cast<std::ptrdiff_t>(i) + 1, mops.end(), [&](Mop later) {
          return later.key == mops[i].key && later.did() == Did::append;
        });
        if (again) passing_[txns_.slot(mops[i].key, mops[i].at())] = true;
      }
    }
  }

  void read(std::uint32_t place, std::uint32_t m, Mop mop) {
    if (mop.at() == 0) return;
    const std::uint32_t slot = txns_.slot(mop.key, mop.at());
    if (!failed_.empty()) aborted_read(place, txns_.key_first[mop.key], slot);
    if (!passing_[slot]) return;
    const std::uint32_t writer = order_.writer(mop.key, mop.at());
    if (writer == place || writer == kNone) return;
    const std::uint32_t t = order_.txn(place), by = order_.txn(writer);
    if (spelled_out("G1b")) return add("G1b", {}, "");
    add("G1b", {t, by},
        fmt::format("{} read {} from key {}, which includes only some of {}'s appends", txn_name(t),
                    txns_.spell(txns_.list_of(m)), txns_.key_name(mop.key), txn_name(by)));
  }

  // One that fits no order of versions: by its elements, one by one.
  void odd_read(std::uint32_t place, std::uint32_t m, Mop mop) {
    const std::vector<std::int64_t> list = txns_.list_of(m);
    for (const Failed& failed : failed_)
      if (txns_.mops[failed.mop].key == mop.key && std::ranges::find(list, txns_.element_of(failed.mop)) != list.end())
        aborted_read(place, failed.slot, failed.slot);
  }

  void saw(std::uint32_t place, Mop mop) {
    if (mop.at() == 0) return;
    const std::uint32_t slot = txns_.slot(mop.key, mop.at());
    if (!failed_.empty()) aborted_read(place, slot, slot);
    const std::uint32_t writer = order_.writer(mop.key, mop.at()), t = order_.txn(place);
    const auto where = [&] { return fmt::format("offset {} of {}", txns_.offsets[slot], txns_.key_name(mop.key)); };
    if (writer == place)
      add("precommitted-read", {t}, fmt::format("{} polled {}, which it had sent itself", txn_name(t), where()));
    else if (writer != kNone && order_.returned(place) < order_.invoked(writer))
      add("read-before-write", {t, order_.txn(writer)},
          fmt::format("{} polled {} and completed before {}, which sent that record, was invoked", txn_name(t), where(),
                      txn_name(order_.txn(writer))));
    if (!txns_.observes.empty() && txns_.observes[t]) return;
    const auto writes = [](Mop other) { return other.did() == Did::append; };
    if (!std::ranges::any_of(order_.mops(place), writes)) return;
    if (consumer_[slot] != kNone && consumer_[slot] != t)
      add("input-processed-twice", {consumer_[slot], t},
          fmt::format("{} and {} both consumed {} and both committed", txn_name(consumer_[slot]), txn_name(t),
                      where()));
    consumer_[slot] = t;
  }

  static bool repeats(std::span<const Mop> mops) {
    if (mops.size() > 32) return true;  // looked at whole
    for (std::size_t i = 1; i < mops.size(); ++i)
      for (std::size_t j = 0; j < i; ++j)
        if (mops[i].key == mops[j].key) return true;
    return false;
  }

  // A transaction that touches a key more than once: against itself, and whether it went on from what it read.
  void own(std::uint32_t place, std::uint32_t t) {
    if (contradicts(t))
      for (Inward& wrong : inward(txns_, t)) add(wrong.future ? "future-read" : "internal", {t}, std::move(wrong.text));
    const auto mops = order_.mops(place);
    for (std::size_t i = 0; i < mops.size(); ++i) {
      if (mops[i].did() != Did::append) continue;
      const auto first = std::ranges::find(mops, mops[i].key, &Mop::key);
      // Right behind what it read: nobody else can have gone on from there and stand first.
      if (first->did() == Did::read && mops[i].at() != first->at() + 1)
        updates_.emplace_back(mops[i].key, first->at(), t);
      if (first->did() == Did::read && first->at() < txns_.versions(mops[i].key))
        if (const std::uint32_t next = order_.writer(mops[i].key, first->at() + 1); next != kNone && next != place)
          if (went_on(next, mops[i].key, first->at()))
            updates_.emplace_back(mops[i].key, first->at(), order_.txn(next));
    }
  }
  bool went_on(std::uint32_t place, std::uint32_t key, std::uint32_t from) const {
    const auto mops = order_.mops(place);
    const auto first = std::ranges::find(mops, key, &Mop::key);
    return txns_.outcome[order_.txn(place)] == Outcome::ok && first->did() == Did::read && first->at() == from;
  }

  // By places alone, as most transactions that touch a key twice are fine: each read has to end where the one before
  // and the appends since leave it. In doubt true: the lists decide.
  bool contradicts(std::uint32_t t) const {
    const std::uint32_t begin = txns_.first[t], end = txns_.first[t + 1];
    if (end - begin > 32) return true;
    for (std::uint32_t m = begin; m < end; ++m) {
      const Mop mop = txns_.mops[m];
      if (!txns_.odd.empty() && txns_.odd.contains(m)) return true;
      std::uint32_t expected = mop.at();  // going back: where the state stood before
      for (std::uint32_t earlier = m; earlier-- > begin;) {
        const Mop before = txns_.mops[earlier];
        if (before.key != mop.key) continue;
        if (mop.did() == Did::append) {
          if (before.did() == Did::read && before.at() >= mop.at()) return true;  // read before it was appended
          continue;
        }
        if (before.at() != expected) return true;
        if (before.did() == Did::read) break;
        --expected;
      }
    }
    return false;
  }

  void lost_updates() {
    std::ranges::sort(updates_);
    updates_.erase(std::unique(updates_.begin(), updates_.end()), updates_.end());
    for (std::size_t begin = 0, end = 0; begin < updates_.size(); begin = end) {
      const auto [key, at, t] = updates_[begin];
      std::vector<std::uint32_t> who;
      while (end < updates_.size() && std::get<0>(updates_[end]) == key && std::get<1>(updates_[end]) == at)
        who.push_back(std::get<2>(updates_[end++]));
      if (who.size() < 2) continue;
      add("lost-update", {who[0], who[1]},
          fmt::format("{} and {} both read version {} of key {} and both appended to it: one did not see the other",
                      txn_name(who[0]), txn_name(who[1]), at, txns_.key_name(key)));
    }
  }

  struct Failed {
    std::uint32_t slot, mop, txn;
    bool told = false;
  };
  const Order& order_;
  const Transactions& txns_;
  bool list_;
  std::size_t max_;
  Sightings found_;
  std::vector<Failed> failed_;
  std::vector<bool> passing_;
  std::vector<std::uint32_t> consumer_;  // by slot of a log: a committed transaction that writes and polled it
  std::vector<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>> updates_;  // key, version read, transaction
};

}  // namespace

Sightings look_at_values(const Order& order, std::size_t max_witnesses) { return Values(order, max_witnesses).run(); }

}  // namespace ordeal::cycles
