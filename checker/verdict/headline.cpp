#include "checker/verdict/headline.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "checker/allowances/log_losses.h"

namespace ordeal::checker {
namespace {

bool has_held(const Verdict& verdict, Prop prop) {
  const Property* found = verdict.find(prop->name);
  return found != nullptr && found->status == Standing::held;
}

std::string pipeline_claim(Delivery delivery, const Verdict& verdict) {
  const bool none_skipped = has_held(verdict, &kInputSkipped);
  const bool none_repeated = has_held(verdict, &kInputProcessedTwice);
  const std::map<Delivery, std::pair<bool, const char*>> claims{
      {Delivery::at_most_once, {none_repeated, "at most once"}},
      {Delivery::at_least_once, {none_skipped, "at least once"}},
      {Delivery::exactly_once, {none_skipped && none_repeated, "exactly once"}},
      {Delivery::effectively_once, {none_skipped && none_repeated, "effectively once"}}};
  const auto claim = claims.find(delivery);
  if (claim == claims.end() || !claim->second.first) return {};
  return fmt::format("the pipeline processed its {} inputs {}", grouped(verdict.counts.inputs), claim->second.second);
}

// The claim about what the workload does beyond plain writes; empty if there is none.
std::string workload_claim(const Judged& of, const Verdict& verdict) {
  const Counts& counts = verdict.counts;
  if (counts.has_pipeline) return pipeline_claim(of.context.settings.delivery, verdict);
  if (has_held(verdict, &kTornTransaction)) return fmt::format("{} transactions were atomic", grouped(counts.txns));
  if (has_held(verdict, &kCommittedOffsetRegression)) {
    return fmt::format("the group coordinator lost none of {} offset commits", grouped(counts.offset_commits));
  }
  if (has_held(verdict, &kForgottenRecord)) return "the share group skipped no record";
  return {};
}

std::string library_that_sent(const history::History& history, std::uint64_t value) {
  for (const history::FileView& file : history.files) {
    const history::Header& header = file.header;
    if (value == history::kNoValue || header.value_stride == 0 || value < header.value_first) continue;
    if ((value - header.value_first) % header.value_stride != 0 || header.client_kind.empty()) continue;
    return fmt::format("the client library ({}{}{})", header.client_kind, header.client_version.empty() ? "" : " ",
                       header.client_version);
  }
  return "the client library";
}

// What the power failures cost with these settings, or an empty string.
std::string power_failure_losses(const Judged& of) {
  constexpr std::uint64_t kRecordedLate =
      200'000'000;  // a client may record an acknowledgement shortly after the failure
  std::map<std::uint16_t, std::vector<LogLoss>> by_partition;
  std::uint64_t count = 0;
  std::uint64_t window_ns = 0;
  for (const auto& [object, acknowledged_ns] : of.findings.of(&kLostWrite).lost) {
    if (!by_partition.contains(object))
      by_partition[object] =
          log_losses(of.index.partitions[object].name, of.context.settings, of.evidence, of.index.t0_ns);
    for (const LogLoss& loss : by_partition[object]) {
      const Allowance& event = loss.allowance;
      if (event.kind != &kPowerLoss || !event.observed || event.from_ns + kRecordedLate < acknowledged_ns) continue;
      ++count;
      window_ns = std::max(window_ns, event.from_ns - std::min(event.from_ns, acknowledged_ns));
      break;
    }
  }
  if (count == 0) return {};
  return fmt::format(
      "{} acknowledged write{} lost when every in-sync replica lost power, the oldest acknowledged {:.1f} s before a "
      "power failure; {}log.flush.interval.messages=1 would prevent this, or flush.messages=1 where a topic overrides "
      "it",
      grouped(count), count == 1 ? " was" : "s were", static_cast<double>(window_ns) / 1e9,
      of.context.settings.acks == Acks::all ? "" : "acks=all with ");
}

}  // namespace

std::string client_anomaly(const Judged& of, Prop prop) {
  const Findings::Tally& tally = of.findings.of(prop);
  const std::string library =
      library_that_sent(*of.index.history, prop->needs == nullptr ? tally.client_value : history::kNoValue);
  const char* plural = tally.client == 1 ? "" : "s";
  if (prop == &kFusedTransactions || prop == &kTornTransaction || prop == &kLostCommit) {
    return fmt::format("{} caused {} case{} of {} by ending a transaction before it had sent all of its records",
                       library, grouped(tally.client), plural, prop->name);
  }
  if (prop != &kDuplicate) {
    return fmt::format("{} caused {} case{} of {} by reusing sequence numbers", library, grouped(tally.client), plural,
                       prop->name);
  }
  std::set<std::string> topics;
  for (const std::uint16_t object : tally.client_objects) topics.insert(of.index.partitions.at(object).name.topic);
  const bool are_inputs = of.journal.has_pipeline && topics.contains(of.context.settings.pipeline_source);
  return fmt::format("{} wrote {} duplicate{} to topic {}{}{}", library, grouped(tally.client), plural,
                     fmt::join(topics, ", "), of.context.settings.idempotence ? " although idempotence was on" : "",
                     are_inputs ? " (the pipeline reads each copy as a separate input)" : "");
}

std::string protection_text(const Protection& protection) {
  const auto percent = [](const Protection::Share& share) { return share.covered * 100 / share.total; };
  if (protection.writes.total == 0) return {};
  std::string text =
      fmt::format("a loss would have failed this run for {}% of the acknowledged writes", percent(protection.writes));
  if (protection.transactions.total == 0) return text;
  return fmt::format("{} and {}% of the committed transactions", text, percent(protection.transactions));
}

std::string pass_headline(const Judged& of, const Verdict& verdict) {
  const std::string faults = faults_in_words(of.evidence.faults());
  const std::string claim = workload_claim(of, verdict);
  const bool survived = has_held(verdict, &kLostWrite);
  // Stale responses and anomalies that a client caused do not indicate weak settings.
  const bool weak_settings = std::ranges::any_of(of.properties, [&](Prop prop) {
    const Findings::Tally& tally = of.findings.of(prop);
    return tally.allowed > tally.client + tally.with(Effect::stale);
  });
  std::string text;
  if (const std::string losses = power_failure_losses(of); !losses.empty()) {
    text = fmt::format("no guarantee was violated under {}, but {}", faults, losses);
  } else if (weak_settings) {
    text = fmt::format(
        "no guarantee was violated under {}; anomalies that these settings permit were seen and are shown as allowed",
        faults);
  } else if (of.evidence.acted() == 0) {
    text = "no guarantee was violated; no fault was injected";
  } else if (claim.empty()) {
    text = (survived ? "acknowledged writes survived " : "no guarantee was violated under ") + faults;
  } else {
    text = fmt::format("{}{} under {}", survived ? "acknowledged writes survived and " : "", claim, faults);
  }
  for (const Property& property : verdict.properties) {
    if (property.by_client > 0) text += "; but " + client_anomaly(of, property.kind);
  }
  return text;
}

}  // namespace ordeal::checker
