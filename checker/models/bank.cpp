// Transfers move money between accounts, so every read of all balances must have the same total.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "checker/formats/numbering.h"
#include "checker/models/findings.h"

namespace ordeal::models {
namespace {

// Calls `visit(account, balance)`. The accounts of a list are its positions, and nil has none.
template <class Visit>
void each_account(const Value& balances, const Visit& visit) {
  if (balances.is_nil()) return;
  const auto& items = *balances.items();
  if (balances.kind == Value::Kind::map)
    for (std::size_t i = 0; i < items.size(); i += 2) visit(items[i], items[i + 1]);
  else
    for (std::size_t i = 0; i < items.size(); ++i) visit(Value::integer(static_cast<std::int64_t>(i)), items[i]);
}

// Returns nothing unless `balances` is a map or a list of integers and nils, or nil.
std::optional<Wide> total_of(const Value& balances) {
  if (!balances.is_nil() && balances.kind != Value::Kind::map && balances.kind != Value::Kind::list) return {};
  Wide total = 0;
  bool valid = true;
  each_account(balances, [&](const Value&, const Value& balance) {
    const auto amount = whole_number(balance);
    total += amount.value_or(0);
    valid = valid && (amount || balance.is_nil());
  });
  return valid ? std::optional(total) : std::nullopt;
}

class Bank {
 public:
  Bank(const Value& initial, Findings& findings) : initial_(initial), findings_(findings) {}

  Status check(std::span<const std::uint32_t> operations) {
    for (const std::uint32_t index : operations) ORDEAL_TRY(take(index));
    if (reads_.empty()) return {};
    if (reads_.size() > 1 || !initial_.is_nil() || findings_.forbids("negative-balance")) findings_.tested();
    const Read reference = usual_read();
    Wide total = initial_.number() != nullptr ? *initial_.number() : reference.total;
    if (initial_.items() != nullptr) total = total_of(initial_).value_or(total);
    each_account(initial_.items() != nullptr ? initial_ : findings_[reference.index].result,
                 [&](const Value& account, const Value&) { accounts_.of_key(account); });
    known_accounts_ = accounts_.size();
    for (const Read& read : reads_) {
      check_balances(read.index, initial_.items() != nullptr ? kNone : reference.index);
      if (read.total == total) continue;
      findings_.add("wrong-total", [&] {
        const bool given = !initial_.is_nil();
        return witness_of(fmt::format("the balances of the read in line {} sum to {}, but {} {}",
                                      findings_[read.index].line, read.total,
                                      given ? "the initial total is"
                                            : fmt::format("those in line {} sum to", findings_[reference.index].line),
                                      total),
                          {read.index, given ? kNone : reference.index});
      });
    }
    return {};
  }

 private:
  struct Read {
    std::uint32_t index = 0;
    Wide total = 0;
  };

  Status take(std::uint32_t index) {
    const Operation& operation = findings_[index];
    if (operation.function == "transfer") {
      if (operation.argument.kind != Value::Kind::map) return {};
      each_account(operation.argument, [&](const Value& field, const Value& account) {
        if (field.is_named("from") || field.is_named("to")) accounts_.of_key(account);
      });
      return {};
    }
    if (operation.function != "read") return findings_.unsupported(operation, "bank", "read, transfer");
    if (operation.outcome != Outcome::ok) return {};
    ORDEAL_TRY(formats::require_result(findings_.history(), operation));
    const auto total = total_of(operation.result);
    if (!total)
      return formats::invalid_value(findings_.history(), operation, "a read must return a map of integer balances",
                                    operation.result);
    reads_.push_back({index, *total});
    return {};
  }

  // Returns the first read with the most frequent total, so that one wrong read does not put the others in the wrong.
  [[nodiscard]] Read usual_read() const {
    std::map<Wide, std::size_t> frequency;
    for (const Read& read : reads_) ++frequency[read.total];
    return *std::ranges::max_element(reads_, {}, [&](const Read& read) { return frequency[read.total]; });
  }

  void check_balances(std::uint32_t index, std::uint32_t reference) {
    each_account(findings_[index].result, [&](const Value& account, const Value& balance) {
      const auto report = [&](const std::string& anomaly, std::string_view rest, std::uint32_t other) {
        findings_.add(anomaly, [&] {
          return witness_of(fmt::format("the read in line {} returned the balance {} for account {}{}",
                                        findings_[index].line, to_edn(balance), brief_edn(account), rest),
                            {index, other});
        });
      };
      if (balance.is_nil())
        report("nil-balance", "", kNone);
      else if (whole_number(balance) < 0)
        report("negative-balance", "", kNone);
      if (accounts_.of_key(account) >= known_accounts_)
        report("unexpected-account", ", which did not exist before and which no transfer names", reference);
    });
  }

  const Value& initial_;
  Findings& findings_;
  formats::Numbering accounts_;
  std::uint32_t known_accounts_ = 0;
  std::vector<Read> reads_;
};

}  // namespace

Result<Checked> check_bank(const formats::History& history, const Options& options) {
  static const std::vector<cycles::Profile> profiles{
      {.name = "balanced",
       .title = "every read has the same total and no negative balance",
       .anomalies = {"wrong-total", "nil-balance", "unexpected-account", "negative-balance"}},
      {.name = "negative-balances",
       .title = "every read has the same total",
       .anomalies = {"wrong-total", "nil-balance", "unexpected-account"}}};
  const auto profile = cycles::choose_profile(profiles, options.profile.empty() ? "balanced" : options.profile, "bank");
  if (!profile) return fail(profile.error());
  if (options.initial.number() == nullptr && !total_of(options.initial))
    return fail(Errc::invalid_argument,
                "--initial: the model bank needs a total or a map of balances, not " + brief_edn(options.initial));
  Findings findings(history, **profile, options);
  for (const auto& operations : formats::operations_by_key(history))
    ORDEAL_TRY(Bank(options.initial, findings).check(operations));
  return std::move(findings).finish("bank", "no read could be compared with a total", false);
}

}  // namespace ordeal::models
