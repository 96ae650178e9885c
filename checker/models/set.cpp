// A set that only grows.
//
// An element is known from the first completion of an add of it or of a read that contains it. The history is
// linearizable exactly if the reads form a chain by inclusion, and each read contains only elements whose add had
// begun, and every element that was known before the read or the add of one of its elements began.
#include <fmt/format.h>

#include <algorithm>

#include "checker/formats/numbering.h"
#include "checker/models/findings.h"

namespace ordeal::models {
namespace {

class GrowingSet {
 public:
  explicit GrowingSet(Findings& findings) : findings_(findings) {}

  Status check(std::span<const std::uint32_t> operations) {
    for (const std::uint32_t index : operations) ORDEAL_TRY(take(index));
    for (std::uint32_t id = 0; id < elements_.size(); ++id)
      if (elements_[id].is_known()) by_known_.emplace_back(elements_[id].known, id);
    std::ranges::sort(by_known_);
    const bool marked = std::ranges::any_of(operations, [&](std::uint32_t index) { return findings_[index].final; });
    if (marked && !findings_.forbids("stale-read")) findings_.require_final_read(operations);
    std::uint64_t last_start = 0;
    for (Read& read : reads_) {
      check_read(read, marked ? findings_[read.index].final : &read == &reads_.back());
      last_start = std::max(last_start, findings_.start_of(findings_[read.index]));
    }
    for (const Element& element : elements_)
      if (element.is_known() && element.stamp == 0 && element.known >= last_start)
        findings_.skip("successful adds that no read follows", findings_[element.known_by]);
    check_chain();
    return {};
  }

 private:
  struct Element {
    const Value* value = nullptr;
    std::uint64_t begun = kNever, known = kNever;  // the invocation of `add`, and the completion of `known_by`
    std::uint32_t add = kNone;                     // the first add that did not fail
    std::uint32_t failed_add = kNone, known_by = kNone;
    std::uint32_t adds = 0;   // that did not fail
    std::uint32_t stamp = 0;  // equals `stamp_` if the element is in the read that was last marked

    [[nodiscard]] bool is_known() const { return add != kNone && known != kNever; }
  };
  struct Read {
    std::uint32_t index = 0;
    std::vector<std::uint32_t> ids;  // distinct after check_read()
  };

  std::uint32_t id_of(const Value& value, std::uint32_t by) {
    const std::uint32_t id = numbering_.of(value);
    if (id == elements_.size()) elements_.push_back({&value});
    const Operation& operation = findings_[by];
    if (operation.outcome == Outcome::ok && operation.ret < elements_[id].known) {
      elements_[id].known = operation.ret;
      elements_[id].known_by = by;
    }
    return id;
  }

  Status take(std::uint32_t index) {
    const Operation& operation = findings_[index];
    const std::string& function = operation.function;
    if (function == "add" || function == "broadcast" || function == "write") {
      ORDEAL_TRY(formats::require_argument(findings_.history(), operation));
      Element& element = elements_[id_of(operation.argument, index)];
      if (operation.outcome == Outcome::fail) {
        element.failed_add = index;
      } else if (element.adds++ == 0) {
        element.add = index;
        element.begun = operation.invoke;
      }
      return {};
    }
    if (function != "read") return findings_.unsupported(operation, "set", "add, read");
    if (operation.outcome != Outcome::ok) return {};
    ORDEAL_TRY(formats::require_result(findings_.history(), operation));
    const Value& result = operation.result;
    if (!result.is_nil() && result.kind != Value::Kind::list && result.kind != Value::Kind::set)
      return formats::invalid_value(findings_.history(), operation, "a read must return a set or a list", result);
    Read& read = reads_.emplace_back(Read{index, {}});
    if (result.is_nil()) return {};
    read.ids.reserve(result.items()->size());
    for (const Value& value : *result.items()) read.ids.push_back(id_of(value, index));
    return {};
  }

  [[nodiscard]] std::uint32_t line(std::uint32_t index) const { return findings_[index].line; }

  void report_element(const std::string& anomaly, const Read& read, const Element& element, std::string_view why,
                      std::uint32_t other) {
    findings_.add(anomaly, [&] {
      return witness_of(
          fmt::format("the read in line {} returned {}{}", line(read.index), brief_edn(*element.value), why),
          {read.index, other});
    });
  }

  // Marks the elements of the read, and returns the one whose add began last, or null.
  const Element* check_elements(const Read& read) {
    const std::uint64_t completed = findings_[read.index].ret;
    const Element* newest = nullptr;
    ++stamp_;
    for (const std::uint32_t id : read.ids) {
      Element& element = elements_[id];
      if (std::exchange(element.stamp, stamp_) == stamp_) {
        if (element.adds == 1)
          report_element("duplicate-elements", read, element, " twice, but it was added once", element.add);
      } else if (element.add == kNone && element.failed_add != kNone) {
        report_element("aborted-read", read, element, ", but its add failed", element.failed_add);
      } else if (element.add == kNone) {
        report_element("garbage-read", read, element, ", which no operation added", kNone);
      } else if (element.begun > completed) {
        report_element("future-read", read, element, " before its add was invoked", element.add);
      } else if (newest == nullptr || element.begun > newest->begun) {
        newest = &element;
      }
    }
    return newest;
  }

  void check_read(Read& read, bool final) {
    const Element* const newest = check_elements(read);
    ++stamp_;
    std::erase_if(read.ids, [&](std::uint32_t id) { return std::exchange(elements_[id].stamp, stamp_) == stamp_; });
    const std::uint64_t start = findings_.start_of(findings_[read.index]);
    if (!read.ids.empty() || known_before(start) > 0) findings_.tested();
    if (const std::size_t count = missing(read, start); count > 0) {
      findings_.add(final ? "lost-write" : "stale-read", [&] {
        const Element& element = first_missing();
        return witness_of(fmt::format("the {}read in line {} lacks {}{}, but {} before that read began",
                                      final ? "final " : "", line(read.index), brief_edn(*element.value),
                                      count > 1 ? fmt::format(" and {} more", count - 1) : "", evidence(element)),
                          {element.known_by, read.index});
      });
    } else if (newest != nullptr && missing(read, newest->begun) > 0) {
      findings_.add("causal-reverse", [&] {
        const Element& element = first_missing();
        return witness_of(fmt::format("the read in line {} has {} and lacks {}, but {} before the add of {} began",
                                      line(read.index), brief_edn(*newest->value), brief_edn(*element.value),
                                      evidence(element), brief_edn(*newest->value)),
                          {element.known_by, newest->add, read.index});
      });
    }
  }

  [[nodiscard]] std::string evidence(const Element& element) const {
    const Operation& operation = findings_[element.known_by];
    return fmt::format("the {} in line {} had {} {}", operation.function, operation.line,
                       operation.function == "read" ? "returned" : "acknowledged", brief_edn(*element.value));
  }

  [[nodiscard]] std::size_t known_before(std::uint64_t time) const {
    return static_cast<std::size_t>(std::ranges::lower_bound(by_known_, std::pair(time, 0U)) - by_known_.begin());
  }

  // Counts the elements that were known before `time` and are not in the read, in time linear in the read.
  [[nodiscard]] std::size_t missing(const Read& read, std::uint64_t time) const {
    const auto due = [&](std::uint32_t id) { return elements_[id].is_known() && elements_[id].known < time; };
    return known_before(time) - static_cast<std::size_t>(std::ranges::count_if(read.ids, due));
  }

  [[nodiscard]] const Element& first_missing() const {
    const auto unmarked = [&](const auto& entry) { return elements_[entry.second].stamp != stamp_; };
    return elements_[std::ranges::find_if(by_known_, unmarked)->second];
  }

  // Returns an element of `read` that `other` lacks, or null.
  const Element* only_in(const Read& read, const Read& other) {
    ++stamp_;
    for (const std::uint32_t id : other.ids) elements_[id].stamp = stamp_;
    const auto found = std::ranges::find_if(read.ids, [&](std::uint32_t id) { return elements_[id].stamp != stamp_; });
    return found == read.ids.end() ? nullptr : &elements_[*found];
  }

  void check_chain() {
    std::ranges::sort(reads_, {}, [](const Read& read) { return std::pair(read.ids.size(), read.index); });
    for (std::size_t i = 1; i < reads_.size(); ++i) {
      const Read &smaller = reads_[i - 1], &larger = reads_[i];
      const Element* const element = only_in(smaller, larger);
      if (element == nullptr) continue;
      findings_.add("incompatible-reads", [&] {
        return witness_of(
            fmt::format("only the read in line {} has {}, and only the read in line {} has {}, so neither came first",
                        line(smaller.index), brief_edn(*element->value), line(larger.index),
                        brief_edn(*only_in(larger, smaller)->value)),
            {smaller.index, larger.index});
      });
    }
  }

  Findings& findings_;
  formats::Numbering numbering_;
  std::vector<Element> elements_;
  std::vector<Read> reads_;  // by invocation, until check_chain() sorts them
  std::vector<std::pair<std::uint64_t, std::uint32_t>> by_known_;
  std::uint32_t stamp_ = 0;
};

}  // namespace

Result<Checked> check_set(const formats::History& history, const Options& options) {
  static const std::vector<cycles::Profile> profiles{
      {.name = "eventual",
       .title = "reads return only added elements, and the final read lacks none",
       .anomalies = {"lost-write", "garbage-read", "aborted-read", "future-read", "duplicate-elements"}},
      {.name = "linearizable",
       .title = "one order of all operations explains every read",
       .anomalies = {"lost-write", "garbage-read", "aborted-read", "future-read", "duplicate-elements", "stale-read",
                     "causal-reverse", "incompatible-reads"}}};
  const auto profile = cycles::choose_profile(profiles, options.profile.empty() ? "eventual" : options.profile, "set");
  if (!profile) return fail(profile.error());
  if (!options.initial.is_nil()) return fail(Errc::invalid_argument, "--initial: a set always begins empty");
  Findings findings(history, **profile, options);
  for (const auto& operations : formats::operations_by_key(history)) ORDEAL_TRY(GrowingSet(findings).check(operations));
  const bool real_time = findings.forbids("stale-read") || std::ranges::none_of(history.operations, &Operation::final);
  return std::move(findings).finish("set", "no read returned an element or followed a successful add", real_time);
}

}  // namespace ordeal::models
