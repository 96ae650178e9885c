#include "checker/cycles/builder.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/base/printable.h"

namespace ordeal::cycles {

using Places = std::unordered_map<std::int64_t, std::uint32_t>;

std::uint32_t Builder::key(const std::string& name) {
  const auto [found, fresh] = key_ids_.emplace(name, static_cast<std::uint32_t>(keys_.size()));
  if (fresh) {
    keys_.emplace_back();
    out_.key_names.push_back(printable(name));
  }
  return found->second;
}

std::int64_t Builder::element(const std::string& text) {
  const auto [found, fresh] = texts_.emplace(text, INT64_MIN + static_cast<std::int64_t>(texts_.size()));
  if (fresh) out_.spelled.emplace(found->second, printable(text));
  return found->second;
}

void Builder::begin(std::int64_t process, std::uint64_t invoked, std::uint64_t returned, Outcome outcome) {
  const auto [found, fresh] = processes_.emplace(process, static_cast<std::uint32_t>(processes_.size()));
  if (fresh) out_.process_names.push_back(process);
  if (outcome != Outcome::info && returned < invoked && !error_)
    error_ = Error{Errc::invalid_argument, fmt::format("transaction {} (process {}) returned at {} ns, before it was "
                                                       "invoked at {} ns",
                                                       out_.size() + 1, process, returned, invoked)};
  out_.invoked.push_back(invoked);
  out_.returned.push_back(outcome == Outcome::info ? kNever : returned);
  out_.process.push_back(found->second);
  out_.outcome.push_back(outcome);
  out_.first.push_back(out_.first.back());
}

void Builder::add(std::uint32_t key, Did did, std::uint32_t at, Pending pending) {
  out_.mops.emplace_back(key, did, at);
  pending_.push_back(pending);
  ++out_.first.back();
}

void Builder::flaw(std::string name, std::string text, std::vector<std::uint32_t> txns) {
  out_.flaws.push_back({std::move(name), std::move(text), std::move(txns)});
}

void Builder::observes() {
  out_.observes.resize(out_.size());
  out_.observes.back() = true;
}

void Builder::append(std::uint32_t key, std::int64_t element) { add(key, Did::append, kUnplaced, {element}); }

void Builder::read(std::uint32_t key, std::span<const std::int64_t> list) {
  if (out_.outcome.back() != Outcome::ok) return;
  Key& of = keys_[key];
  if (of.longest.empty()) {
    of.longest.emplace_back();
    of.by.push_back(kNone);
  }
  auto& longest = of.longest.back();
  const std::size_t common = std::min(list.size(), longest.size());
  const bool fits = std::equal(list.begin(), list.begin() + static_cast<std::ptrdiff_t>(common), longest.begin());
  std::int64_t branch = fits ? static_cast<std::int64_t>(of.longest.size()) - 1 : -1;
  if (!fits && of.longest.size() == 1)
    flaw("incompatible-order",
         fmt::format("T{} read {} from key {}, and T{} read {}: neither list is a prefix of the other, so the key "
                     "has no version order",
                     of.by.back() + 1, out_.spell(longest), out_.key_name(key), now() + 1,
                     out_.spell(std::vector(list.begin(), list.end()))),
         {of.by.back(), now()});
  if (list.size() > longest.size()) {
    if (fits) {
      longest.insert(longest.end(), list.begin() + static_cast<std::ptrdiff_t>(common), list.end());
      of.by.back() = now();
    } else {
      branch = static_cast<std::int64_t>(of.longest.size());
      of.longest.emplace_back(list.begin(), list.end());
      of.by.push_back(now());
    }
  }
  if (branch < 0) out_.odd.emplace(static_cast<std::uint32_t>(out_.mops.size()), std::vector(list.begin(), list.end()));
  add(key, Did::read, static_cast<std::uint32_t>(list.size()), {list.empty() ? 0 : list.back(), branch});
}

void Builder::send(std::uint32_t key, std::int64_t offset, std::int64_t value) {
  if (offset >= 0) keys_[key].records.push_back({offset, value, now()});
  add(key, Did::append, kUnplaced, {value, offset});
}

void Builder::saw(std::uint32_t key, std::int64_t offset, std::int64_t value) {
  if (out_.outcome.back() != Outcome::ok) return;
  keys_[key].records.push_back({offset, value, now()});
  add(key, Did::saw, 0, {value, offset});
}

void Builder::reached(std::uint32_t key, std::int64_t end) {
  if (out_.outcome.back() == Outcome::ok) add(key, Did::reached, 0, {0, end});
}

Result<Transactions> Builder::finish() && {
  if (error_) return fail(*error_);
  if (!out_.observes.empty()) out_.observes.resize(out_.size());
  ORDEAL_TRY(out_.model == Model::log ? place_log() : place_lists());
  return std::move(out_);
}

Status Builder::place_lists() {
  std::vector<Places> places(keys_.size());
  for (std::uint32_t k = 0; k < keys_.size(); ++k) {
    Key& key = keys_[k];
    out_.longest.push_back(key.by.empty() ? kNone : key.by.back());
    if (!key.longest.empty()) {
      const auto& order = key.longest.back();
      for (std::uint32_t i = 0; i < order.size(); ++i)
        if (!places[k].emplace(order[i], i + 1).second && places[k].size() == i)  // the first repetition only
          flaw("duplicate-elements",
               fmt::format("T{} read {} twice in key {}, although it was appended only once", key.by.back() + 1,
                           out_.spell(order[i]), out_.key_name(k)),
               {key.by.back()});
      out_.elements.insert(out_.elements.end(), order.begin(), order.end());
    }
    out_.key_first.push_back(static_cast<std::uint32_t>(out_.elements.size()));
  }
  ORDEAL_TRY(place_appends(places));
  settle_reads(places);
  return {};
}

Status Builder::place_appends(const std::vector<Places>& places) {
  std::vector<std::uint32_t> owner(out_.elements.size(), kNone);
  std::set<std::pair<std::uint32_t, std::int64_t>> unread;
  for (std::uint32_t t = 0; t < out_.size(); ++t) {
    for (std::uint32_t m = out_.first[t]; m < out_.first[t + 1]; ++m) {
      Mop& mop = out_.mops[m];
      if (mop.did() != Did::append) continue;
      const auto twice = [&](std::string who) {
        return fail(Errc::invalid_argument,
                    fmt::format("{} was appended to key {} twice ({}transaction {}): elements must be unique",
                                out_.spell(pending_[m].element), out_.key_name(mop.key), who, t + 1));
      };
      const auto found = places[mop.key].find(pending_[m].element);
      if (found == places[mop.key].end()) {
        if (!unread.emplace(mop.key, pending_[m].element).second) return twice("");
        out_.unplaced.emplace(m, pending_[m].element);
        continue;
      }
      std::uint32_t& of = owner[out_.slot(mop.key, found->second)];
      if (of != kNone) return twice(fmt::format("transaction {} and ", of + 1));
      of = t;
      mop = Mop(mop.key, Did::append, found->second);
    }
  }
  for (std::uint32_t k = 0; k < out_.keys(); ++k)
    for (std::uint32_t s = out_.key_first[k]; s < out_.key_first[k + 1]; ++s)
      if (owner[s] == kNone && places[k].at(out_.elements[s]) == s - out_.key_first[k] + 1) {
        flaw("garbage-read",
             fmt::format("T{} read {} in key {}, which no transaction appended", out_.longest[k] + 1,
                         out_.spell(out_.elements[s]), out_.key_name(k)),
             {out_.longest[k]});
        break;
      }
  return {};
}

// Reads that were a prefix of a list that something longer contradicts, or of none.
void Builder::settle_reads(const std::vector<Places>& places) {
  for (std::uint32_t m = 0; m < out_.mops.size(); ++m) {
    Mop& mop = out_.mops[m];
    if (mop.did() != Did::read) continue;
    const auto& longest = keys_[mop.key].longest;
    const std::int64_t branch = pending_[m].offset;
    if (branch == static_cast<std::int64_t>(longest.size()) - 1) continue;
    std::vector<std::int64_t> list;
    if (branch < 0) {
      list = out_.odd.at(m);
    } else {
      const auto& from = longest[static_cast<std::size_t>(branch)];
      list.assign(from.begin(), from.begin() + mop.at());
    }
    const auto& order = longest.back();
    const auto differs = std::mismatch(list.begin(), list.end(), order.begin(), order.end()).first;
    if (differs == list.end()) continue;
    const auto last = places[mop.key].find(list.back());
    // It proves what it shows, and nothing about what it does not.
    mop = Mop(mop.key, Did::saw, last == places[mop.key].end() ? 0 : last->second);
    out_.odd[m] = std::move(list);
  }
}

void Builder::order_records(std::uint32_t k, Places& by_value) {
  auto& records = keys_[k].records;
  std::ranges::sort(records, {}, [](const Seen& r) { return std::tuple(r.offset, r.value, r.txn); });
  bool told_offset = false, told_value = false;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const Seen& now = records[i];
    if (i > 0 && records[i - 1].offset == now.offset) {
      if (records[i - 1].value != now.value && !std::exchange(told_offset, true))
        flaw("inconsistent-offsets",
             fmt::format("offset {} of {} contains {} for T{} but {} for T{}", now.offset, out_.key_name(k),
                         out_.spell(records[i - 1].value), records[i - 1].txn + 1, out_.spell(now.value), now.txn + 1),
             {records[i - 1].txn, now.txn});
      continue;
    }
    out_.elements.push_back(now.value);
    out_.offsets.push_back(now.offset);
    const auto place = static_cast<std::uint32_t>(out_.elements.size() - out_.key_first.back());
    const auto [first, fresh] = by_value.emplace(now.value, place);
    if (!fresh && !std::exchange(told_value, true))
      flaw("duplicate",
           fmt::format("{} appears at offsets {} and {} of {}", out_.spell(now.value),
                       out_.offsets[out_.key_first.back() + first->second - 1], now.offset, out_.key_name(k)),
           {now.txn});
  }
  out_.key_first.push_back(static_cast<std::uint32_t>(out_.elements.size()));
}

Status Builder::place_log() {
  std::vector<Places> by_value(keys_.size());
  for (std::uint32_t k = 0; k < keys_.size(); ++k) order_records(k, by_value[k]);
  std::set<std::pair<std::uint32_t, std::int64_t>> sent;
  for (std::uint32_t m = 0; m < out_.mops.size(); ++m)
    if (const Mop mop = out_.mops[m]; mop.did() == Did::append && !sent.emplace(mop.key, pending_[m].element).second)
      return fail(Errc::invalid_argument, fmt::format("{} was sent to {} twice: values must be unique",
                                                      out_.spell(pending_[m].element), out_.key_name(mop.key)));
  for (std::uint32_t t = 0; t < out_.size(); ++t)
    for (std::uint32_t m = out_.first[t]; m < out_.first[t + 1]; ++m) {
      Mop& mop = out_.mops[m];
      const auto [element, offset] = pending_[m];
      if (mop.did() == Did::saw && sent.emplace(mop.key, element).second)
        flaw("garbage-read",
             fmt::format("T{} read {} at offset {} of {}, which no transaction sent", t + 1, out_.spell(element), offset,
                         out_.key_name(mop.key)),
             {t});
      std::uint32_t at = place_of(mop, element, offset, by_value[mop.key]);
      if (mop.did() == Did::saw && out_.elements[out_.slot(mop.key, at)] != element) {
        // Another reader found another record there. This one saw what it says, wherever that stands.
        const auto elsewhere = by_value[mop.key].find(element);
        at = elsewhere == by_value[mop.key].end() ? 0 : elsewhere->second;
        out_.unplaced.emplace(m, element);
        out_.polled_at.emplace(m, offset);
      }
      mop = Mop(mop.key, mop.did(), at);
      if (mop.at() == kUnplaced) out_.unplaced.emplace(m, element);
    }
  return {};
}

// By its offset. A send that was told none stands where its value was read; one whose offset holds another value stands
// nowhere (inconsistent-offsets has told that).
std::uint32_t Builder::place_of(Mop mop, std::int64_t element, std::int64_t offset, const Places& by_value) const {
  const auto begin = out_.offsets.begin() + out_.key_first[mop.key];
  const auto end = out_.offsets.begin() + out_.key_first[mop.key + 1];
  const auto before = static_cast<std::uint32_t>(std::lower_bound(begin, end, offset) - begin);
  if (mop.did() == Did::reached) return before;
  if (mop.did() == Did::saw) return before + 1;
  const auto found = by_value.find(element);
  if (offset < 0) return found == by_value.end() ? kUnplaced : found->second;
  return out_.elements[out_.slot(mop.key, before + 1)] == element ? before + 1 : kUnplaced;
}

}  // namespace ordeal::cycles
