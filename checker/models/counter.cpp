// A counter to which clients add positive or negative integers.
//
// A read is regular if it returns the adds that succeeded before it began, plus any of those that overlap it or have an
// unknown outcome. That is stricter than comparing it with the lowest and the highest such sum.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <numeric>

#include "checker/formats/numbering.h"
#include "checker/models/findings.h"
#include "checker/models/subset_sums.h"

namespace ordeal::models {
namespace {

class Counter {
 public:
  Counter(const Options& options, Findings& findings)
      : initial_(options.initial.is_nil() ? 0 : *options.initial.number()),
        seconds_(options.limits.seconds),
        findings_(findings) {}

  Status check(std::span<const std::uint32_t> operations) {
    for (const std::uint32_t index : operations) ORDEAL_TRY(take(index));
    if (!findings_.forbids("irregular-read")) findings_.require_final_read(operations);
    unit_ = std::max<std::int64_t>(unit_, 1);
    for (auto* adds : {&successful_, &unknown_})
      for (Timed& add : *adds) add.value /= unit_;
    if (!std::ranges::is_sorted(reads_, {}, &Timed::start)) std::ranges::sort(reads_, {}, &Timed::start);
    for (Timed& read : reads_) {
      if (out_of_time()) break;
      findings_.tested();
      check_read(read);
    }
    std::ranges::sort(reads_, {}, [](const Timed& read) { return std::pair(read.end, read.index); });
    check_irregular_reads();
    if (!decrements_) check_monotonic();
    return {};
  }

 private:
  struct Timed {
    std::uint64_t start = 0, end = 0;
    std::int64_t value = 0;  // of an add: in units
    std::uint32_t index = 0;
    bool irregular = false;
  };
  // The sums of the adds that began up to some time.
  struct Begun {
    SubsetSums sums;
    std::size_t count = 0;

    void advance(std::span<const Timed> adds, std::uint64_t time) {
      for (; count < adds.size() && adds[count].start <= time; ++count) sums.add(adds[count].value);
    }
  };

  Status take(std::uint32_t index) {
    const Operation& operation = findings_[index];
    const formats::History& history = findings_.history();
    if (operation.function == "read") {
      if (operation.outcome != Outcome::ok) return {};
      ORDEAL_TRY(formats::require_result(history, operation));
      const auto value = operation.result.is_nil() ? initial_ : whole_number(operation.result);
      if (!value)
        return formats::invalid_value(history, operation, "a read must return a 64-bit integer", operation.result);
      reads_.push_back({findings_.start_of(operation), operation.ret, *value, index});
      return {};
    }
    if (operation.function != "add") return findings_.unsupported(operation, "counter", "add, read");
    ORDEAL_TRY(formats::require_argument(history, operation));
    const auto amount = whole_number(operation.argument);
    if (!amount) return formats::invalid_value(history, operation, "an add needs an integer", operation.argument);
    if (operation.outcome == Outcome::fail) return {};
    magnitude_ += *amount < 0 ? -Wide{*amount} : Wide{*amount};
    if (magnitude_ >= Wide{1} << 62)
      return formats::invalid_value(history, operation, "the adds must sum to less than 2^62", operation.argument);
    decrements_ = decrements_ || *amount < 0;
    if (unit_ != 1) unit_ = std::gcd(unit_, *amount);
    (operation.outcome == Outcome::ok ? successful_ : unknown_)
        .push_back({operation.invoke, operation.ret, *amount, index});
    return {};
  }

  bool out_of_time() {
    if (++steps_ % 64 != 0) return false;
    const bool late = std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count() > seconds_;
    if (late) findings_.doubt("the search for sums of adds ran out of time");
    return late;
  }

  // Whether `certain` units and some of `sums` give the value that was read.
  std::optional<bool> explains(SubsetSums& sums, std::int64_t certain, const Timed& read) const {
    const Wide added = Wide{read.value} - initial_;
    if (added > magnitude_ || added < -magnitude_ || static_cast<std::int64_t>(added) % unit_ != 0) return false;
    return sums.contains(static_cast<std::int64_t>(added) / unit_ - certain);
  }

  void undecided(const Timed& read) {
    findings_.doubt(fmt::format("the adds that the read in line {} may include have too many sums to search",
                                findings_[read.index].line));
  }

  // Reads come in the order of their starts.
  void check_read(Timed& read) {
    for (; next_ < successful_.size() && successful_[next_].start < read.start; ++next_)
      running_.push_back(successful_[next_]);
    std::erase_if(running_, [&](const Timed& add) {
      if (add.end >= read.start) return false;
      certain_ += add.value;
      ++certain_count_;
      if (last_certain_.end <= add.end) last_certain_ = add;
      return true;
    });
    begun_unknown_.advance(unknown_, read.start);
    begun_unknown_.sums.settle();
    scratch_ = begun_unknown_;
    scratch_.advance(unknown_, read.end);
    for (const Timed& add : running_) scratch_.sums.add(add.value);
    for (std::size_t i = next_; i < successful_.size() && successful_[i].start <= read.end; ++i)
      scratch_.sums.add(successful_[i].value);
    const std::optional<bool> regular = explains(scratch_.sums, certain_, read);
    if (regular == true) return;
    read.irregular = true;
    const std::string anomaly = findings_[read.index].final ? "wrong-final-read" : "irregular-read";
    if (regular == false)
      findings_.add(anomaly, [&] { return irregular(read); });
    else if (findings_.forbids(anomaly))
      undecided(read);
  }

  [[nodiscard]] static std::string choices(const SubsetSums& sums, std::int64_t unit, Wide base, Wide value) {
    const Wide low = base + Wide{sums.lowest()} * unit, high = base + Wide{sums.highest()} * unit;
    if (low == high) return fmt::format("only {}", low);
    return fmt::format("{}values from {} to {}{}", value >= low && value <= high ? "some " : "only ", low, high,
                       value >= low && value <= high ? ", but not that one" : "");
  }

  [[nodiscard]] cycles::Witness irregular(const Timed& read) const {
    const Wide base = Wide{initial_} + Wide{certain_} * unit_;
    return witness_of(
        fmt::format("the read in line {} returned {}, but the counter was {} after the {} successful add{} before it; "
                    "concurrent adds and those with unknown outcome allow {}",
                    findings_[read.index].line, read.value, base, certain_count_, certain_count_ == 1 ? "" : "s",
                    choices(scratch_.sums, unit_, base, read.value)),
        {certain_count_ > 0 ? last_certain_.index : kNone, read.index});
  }

  // Even a stale read must be a sum of some adds. Reads come in the order of their ends.
  void check_irregular_reads() {
    if (std::ranges::none_of(reads_, &Timed::irregular)) return;
    std::vector<Timed> adds;
    std::ranges::merge(successful_, unknown_, std::back_inserter(adds), {}, &Timed::start, &Timed::start);
    Begun begun;
    for (const Timed& read : reads_) {
      if (!read.irregular) continue;
      if (out_of_time()) return;
      begun.advance(adds, read.end);
      const std::optional<bool> possible = explains(begun.sums, 0, read);
      if (!possible) undecided(read);
      if (possible != false) continue;
      findings_.add("garbage-read", [&] {
        return witness_of(
            fmt::format("the read in line {} returned {}, but the adds that had begun allow {}",
                        findings_[read.index].line, read.value, choices(begun.sums, unit_, initial_, read.value)),
            {read.index});
      });
    }
  }

  // Reads come in the order of their ends.
  void check_monotonic() {
    std::vector<const Timed*> highest;  // among the reads up to this one
    for (const Timed& read : reads_) {
      const auto before = std::ranges::lower_bound(reads_, read.start, {}, &Timed::end) - reads_.begin();
      const Timed* const earlier = before == 0 ? nullptr : highest[static_cast<std::size_t>(before - 1)];
      highest.push_back(highest.empty() || read.value >= highest.back()->value ? &read : highest.back());
      if (earlier == nullptr || earlier->value <= read.value) continue;
      findings_.add("nonmonotonic-read", [&] {
        return witness_of(
            fmt::format(
                "the read in line {} returned {} after the read in line {} had returned {}, but no add is negative",
                findings_[read.index].line, read.value, findings_[earlier->index].line, earlier->value),
            {earlier->index, read.index});
      });
    }
  }

  const std::int64_t initial_;
  const double seconds_;
  Findings& findings_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::vector<Timed> reads_, successful_, unknown_;  // the adds are sorted by their starts
  Wide magnitude_ = 0;                               // of all adds together
  std::int64_t unit_ = 0;                            // the greatest common divisor of the adds
  bool decrements_ = false;
  std::uint64_t steps_ = 0;

  // The state at the start of the read that was checked last.
  std::size_t next_ = 0;  // the first successful add that had not begun
  std::vector<Timed> running_;
  std::int64_t certain_ = 0;
  std::size_t certain_count_ = 0;
  Timed last_certain_;
  Begun begun_unknown_, scratch_;
};

}  // namespace

Result<Checked> check_counter(const formats::History& history, const Options& options) {
  static const std::vector<cycles::Profile> profiles{
      {.name = "eventual",
       .title = "each read is a sum of some adds, and final reads include all successful ones",
       .anomalies = {"garbage-read", "wrong-final-read"}},
      {.name = "regular",
       .title = "each read includes the adds that succeeded before it, and any of the concurrent or unknown ones",
       .anomalies = {"garbage-read", "wrong-final-read", "irregular-read"}},
      {.name = "monotonic",
       .title = "reads are regular, and do not decrease unless an add is negative",
       .anomalies = {"garbage-read", "wrong-final-read", "irregular-read", "nonmonotonic-read"}}};
  // Maelstrom marks final reads because only those have to be current.
  const char* const usual = std::ranges::any_of(history.operations, &Operation::final) ? "eventual" : "regular";
  const auto profile = cycles::choose_profile(profiles, options.profile.empty() ? usual : options.profile, "counter");
  if (!profile) return fail(profile.error());
  if (!options.initial.is_nil() && options.initial.number() == nullptr)
    return fail(Errc::invalid_argument,
                "--initial: the model counter needs an integer, not " + brief_edn(options.initial));
  Findings findings(history, **profile, options);
  for (const auto& operations : formats::operations_by_key(history))
    ORDEAL_TRY(Counter(options, findings).check(operations));
  const bool real_time = findings.forbids("irregular-read");
  return std::move(findings).finish("counter", "no read succeeded", real_time);
}

}  // namespace ordeal::models
