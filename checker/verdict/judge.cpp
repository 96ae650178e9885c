#include "checker/verdict/judge.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/verdict/headline.h"

namespace ordeal::checker {
namespace {

class Judge {
 public:
  Judge(const Judged& of, Verdict begun, std::vector<std::string> notes)
      : of_(of),
        index_(of.index),
        journal_(of.journal),
        context_(of.context),
        evidence_(of.evidence),
        findings_(of.findings),
        properties_(of.properties),
        verdict_(std::move(begun)),
        notes_(std::move(notes)) {}

  Verdict judge() {
    verdict_.run_id = context_.run_id.empty() ? run_id() : context_.run_id;
    verdict_.promise_set = context_.promise_set;
    verdict_.counts = index_.counts;
    more_counts();
    verdict_.counts.partitions = index_.partitions.size();
    verdict_.counts.partitions_drained =
        static_cast<std::uint64_t>(std::ranges::count_if(index_.partitions, &Partition::drained));
    verdict_.counts.faults_acted = evidence_.counted();
    weak_settings();
    properties();
    missing_evidence();
    outcome();
    return std::move(verdict_);
  }

 private:
  std::string run_id() const {
    return index_.history->files.empty() ? std::string() : index_.history->files.front().header.run_id;
  }
  void unknown(std::string reason) { unknowns_.push_back(std::move(reason)); }

  void weak_settings() {
    const Facts facts = setting_facts(context_.settings);
    for (const Weakness& weak : Promises::standard().weaknesses(context_.promise_set, facts))
      failures_.push_back(fmt::format("the guarantee set \"{}\" needs {}={}, but the trial ran with {}={}: {}",
                                      context_.promise_set, weak.fact, weak.needs, weak.fact, weak.has, weak.because));
    Property property;
    property.name = "settings";
    property.title = fmt::format("the settings are strong enough for the guarantee set \"{}\"", context_.promise_set);
    property.count = property.violated = failures_.size();
    property.status = failures_.empty() ? Standing::held : Standing::violated;
    property.why = failures_.empty() ? "the effective settings were read back" : failures_.front();
    if (context_.promise_set != "declared") verdict_.properties.push_back(std::move(property));
  }

  void properties() {
    std::vector<Finding> kept;
    for (const Prop prop : properties_) {
      const Findings::Tally& tally = findings_.of(prop);
      kept.insert(kept.end(), tally.kept_violated.begin(), tally.kept_violated.end());
      kept.insert(kept.end(), tally.kept_allowed.begin(), tally.kept_allowed.end());
    }
    const Locator locator(index_, kept);
    for (const Prop prop : properties_)
      if (applies(prop, journal_) || of_workload(prop) || named(prop)) one_property(prop, locator);
  }

  // A workload's own properties stay in the table when it recorded none of their operations.
  bool of_workload(Prop prop) const {
    static const std::multimap<std::string, bool Journal::*> kPurpose{
        {"txn", &Journal::has_txns},        {"group", &Journal::has_members}, {"group", &Journal::has_groups},
        {"register", &Journal::has_groups}, {"share", &Journal::has_queues}};  // a pipeline declares itself in the settings
    const auto [first, last] = kPurpose.equal_range(context_.workload);
    return std::any_of(first, last, [prop](const auto& entry) { return entry.second == prop->needs; });
  }

  bool named(Prop prop) const { return Promises::standard().names(context_.promise_set, prop); }

  // Whether a pass needs this property to be checked.
  bool requested(const Property& property) const {
    return named(property.kind) || (property.promised == Promise::promised && !optional(property.kind));
  }

  // A secondary property is not optional if the run had its subject, and the check still examined nothing.
  bool optional(Prop prop) const {
    if (prop == &kLostWrite) return index_.counts.sends_ok == 0;
    // A forgotten record that cannot be proven still shows as an undecided one, so without those there is none.
    if (prop == &kForgottenRecord) return findings_.of(prop).unknown == 0;
    const bool coordinated = prop->needs == &Journal::has_txns || prop->needs == &Journal::has_members;
    return prop->secondary && (!coordinated || findings_.of(prop).looked > 0);
  }

  // The rule for every property: it has held only if the run could have shown it violated. Empty if it could.
  std::string why_unchecked(const Property& property) const {
    const Findings::Tally& tally = findings_.of(property.kind);
    // Allowances can hide every violation, so a reason counts beside allowed anomalies too, unless they show a loss.
    const bool excepted = property.status == Standing::allowed && property.promised == Promise::promised && tally.with(Effect::loss) == 0;
    const bool undecidable = property.status == Standing::unknown && !property.kind->secondary;
    if (property.status != Standing::held) return excepted || undecidable ? tally.unchecked : std::string();
    if (property.promised == Promise::not_judged) return property.why;
    if (!tally.unchecked.empty()) return tally.unchecked;
    if (index_.counts.operations == 0) return "the history is empty";
    if (property.kind->needs != nullptr && tally.looked == 0) return "the history has no operation that could violate it";
    return {};
  }

  void more_counts() {
    Counts& counts = verdict_.counts;
    counts.has_txns = journal_.has_txns;
    counts.has_groups = journal_.has_groups;
    counts.has_pipeline = journal_.has_pipeline;
    counts.gains = journal_.gains.size();
    counts.offset_answers = journal_.answers.size();
    counts.offset_commits =
        static_cast<std::uint64_t>(std::ranges::count(journal_.commits, Sent::ok, &OffsetCommit::state));
  }

  void one_property(Prop prop, const Locator& locator) {
    const Findings::Tally& tally = findings_.of(prop);
    Property property;
    property.kind = prop;
    property.name = prop->name;
    property.title = prop->title;
    property.count = tally.total();
    property.violated = tally.violated;
    property.promised = of_.guarantees.at(prop).promise;
    property.why = of_.guarantees.at(prop).because;
    property.status = tally.violated > 0  ? Standing::violated
                      : undecided(prop)   ? Standing::unknown
                      : tally.allowed > 0 ? Standing::allowed
                                          : Standing::held;
    const StoryTeller teller{index_, journal_, locator, evidence_, context_};
    const std::size_t first = verdict_.violations.size();
    bool doubted = false;
    for (const Finding& finding : tally.kept_violated) doubted |= !tell(teller, finding, Standing::violated);
    if (verdict_.violations.size() > first) property.first_violation = first;
    for (const Finding& finding : tally.kept_allowed) doubted |= !tell(teller, finding, Standing::allowed);
    property.required = requested(property);
    if (std::string reason = why_unchecked(property); !reason.empty()) {
      property.status = Standing::unknown;
      property.checked = false;
      property.why = std::move(reason);
    }
    if (doubted) {
      unknown(fmt::format("the checker's cross-check does not confirm a violation of {}; this is a bug in the "
                          "checker, please report it",
                          property.name));
      if (!property.first_violation && property.status == Standing::violated) property.status = Standing::unknown;
    }
    property.by_client = tally.client;
    if (tally.client > 0)
      property.why += fmt::format("; {} attributed to the client: {}", grouped(tally.client), client_anomaly(of_, prop));
    if (property.checked) add_causes(tally, property);
    if (property.status == Standing::violated) failures_.push_back(headline(prop, tally));
    verdict_.properties.push_back(std::move(property));
  }

  static void add_causes(const Findings::Tally& tally, Property& property) {
    std::uint64_t unproven = tally.unknown;
    for (const auto& [kind, matched] : tally.explained) {
      if (matched.example->kind->effect == Effect::loss && property.status == Standing::allowed) property.promised = Promise::allowed;
      if (matched.example->kind->effect != Effect::client)
        property.why += fmt::format("; {} allowed as {}, first because {}", grouped(matched.count), kind, matched.example->cause);
    }
    for (const auto& [kind, matched] : tally.undecided) {
      unproven -= matched.count;
      property.why += fmt::format("; {} could not be decided, because {}", grouped(matched.count), matched.example->cause);
    }
    if (unproven > 0 && property.kind->needs != nullptr)
      property.why += fmt::format("; {} could not be decided from the final read or the final committed offsets", grouped(unproven));
  }

  std::string reason_for(const Finding& finding) const {
    if (finding.allowance == nullptr) return of_.guarantees.at(finding.prop).because;
    return fmt::format("the guarantee set \"{}\" requires it whatever the cause; {}", context_.promise_set, finding.allowance->cause);
  }

  bool tell(const StoryTeller& teller, const Finding& finding, Standing status) {
    Violation violation;
    const bool explained = status == Standing::allowed && finding.allowance != nullptr;
    const std::string promise = (status == Standing::violated ? "guaranteed: " : "allowed: ") + (explained ? finding.allowance->cause : reason_for(finding));
    if (!teller.tell(finding, status, promise, violation)) return false;
    verdict_.violations.push_back(std::move(violation));
    return true;
  }

  bool undecided(Prop prop) const {
    const Findings::Tally& tally = findings_.of(prop);
    if (of_.guarantees.at(prop).promise != Promise::promised) return false;
    if (tally.unknown > 0) return true;
    return prop == &kLostWrite && findings_.of(&kUnseen).unknown > 0;
  }

  std::string headline(Prop prop, const Findings::Tally& tally) const {
    const Finding& first = tally.kept_violated.front();
    const std::string where = index_.partitions[first.object].name.to_string();
    const std::string because = reason_for(first);
    return fmt::format("{}: {}, {} time{}, first in {} (guaranteed: {})", prop->name, prop->broken,
                       grouped(tally.violated), tally.violated == 1 ? "" : "s", where, because);
  }

  void missing_evidence() {
    const Counts& counts = verdict_.counts;
    for (const std::string& gap : context_.harness_gaps) unknown(gap);  // first: they are the cause of what follows
    if (counts.operations == 0) {
      unknown("the history is empty");
    } else if (counts.sends_ok == 0 && counts.reads + counts.audited == 0) {
      unknown("no operation succeeded");
    } else if (counts.sends_ok == 0 && counts.sends_fail + counts.sends_info > 0) {
      unknown("no send was acknowledged");
    }
    if (counts.polls > 0 && counts.reads == 0 && counts.sends_ok > 0) unknown("the consumers received no records");
    drains();
    malformed_batches();
    required_faults();
    if (const std::uint64_t dropped = evidence_.dropped_trace_events(); dropped > 0) {
      const std::string text = fmt::format("the brokers' traces lack {} events", grouped(dropped));
      const bool matters = context_.settings.acks != Acks::all || context_.settings.unclean;
      if (matters)
        unknown(text + ", which are needed to determine what these settings guarantee");
      else
        notes_.push_back(text + "; no check depends on them");
    }
    if (index_.unrecorded > 0)
      notes_.push_back(
          fmt::format("{} reads returned values whose sends were not recorded, because the producer's history file "
                      "is incomplete",
                      grouped(index_.unrecorded)));
    for (const std::string& note : index_.history->notes) notes_.push_back(note);
  }

  void malformed_batches() {
    constexpr std::string_view kPrefix = "malformed batch: ";
    std::uint64_t count = 0;
    std::string first;
    for (const history::FileView& file : index_.history->files)
      for (const std::string& note : file.side.notes)
        if (note.starts_with(kPrefix) && count++ == 0) first = note.substr(kPrefix.size());
    if (count > 0) notes_.push_back(fmt::format("the final read found {} malformed batch{}, first at {}", grouped(count), count == 1 ? "" : "es", first));
  }

  void drains() {
    std::vector<bool> sent(index_.partitions.size());
    for (const Send& send : index_.sends)
      if (send.state != Sent::never) sent[send.object] = true;
    std::string names;
    std::size_t missing = 0;
    for (std::size_t p = 0; p < sent.size(); ++p) {
      if (!sent[p] || index_.partitions[p].drained) continue;
      if (missing++ < 4) names += (names.empty() ? "" : ", ") + index_.partitions[p].name.to_string();
    }
    if (missing > 0)
      unknown(fmt::format("{} of {} partitions were not read to a verified end ({}{})", missing, index_.partitions.size(),
                          names, missing > 4 ? ", ..." : ""));
  }

  void required_faults() {
    for (const std::string& id : context_.required_faults) {
      const auto fault = std::ranges::find(evidence_.faults(), id, &FaultSpan::id);
      if (fault != evidence_.faults().end() && fault->counts()) continue;
      unknown(
          fmt::format("the required fault {} {}", id,
                      fault == evidence_.faults().end() ? "was never attempted" : "did not take effect (" + fault->status + ")"));
    }
    if (evidence_.counted() < context_.min_faults)
      unknown(fmt::format("{} faults took effect, but the plan requires at least {}", evidence_.counted(), context_.min_faults));
  }

  void outcome() {
    if (failures_.empty() && !context_.live_alarm.empty())
      unknown("the live check reported a violation that the full check does not confirm: " + context_.live_alarm);
    // A gap above usually explains what is undecided or not checked; name the properties if nothing else does.
    const bool explained = !unknowns_.empty();
    for (const Property& property : verdict_.properties) {
      if (explained || property.status != Standing::unknown) continue;
      if (property.checked)
        unknown(property.name + " could not be decided: " + property.why);
      else if (property.required)
        unknown(property.name + " was not checked: " + property.why);
    }
    const auto tested = [](const Property& property) { return property.kind != nullptr && property.checked; };
    if (unknowns_.empty() && std::ranges::none_of(verdict_.properties, tested)) unknown("no property was checked");
    verdict_.outcome = !failures_.empty() ? Outcome::fail : !unknowns_.empty() ? Outcome::unknown : Outcome::pass;
    verdict_.sentence = verdict_.outcome == Outcome::fail      ? failures_.front()
                        : verdict_.outcome == Outcome::unknown ? "inconclusive: " + unknowns_.front()
                                                               : pass_headline(of_, verdict_);
    verdict_.missing_evidence = unknowns_;
    verdict_.reasons = failures_;
    verdict_.reasons.insert(verdict_.reasons.end(), unknowns_.begin(), unknowns_.end());
    verdict_.reasons.insert(verdict_.reasons.end(), notes_.begin(), notes_.end());
  }

  const Judged& of_;
  Index& index_;
  const Journal& journal_;
  const Context& context_;
  const Evidence& evidence_;
  Findings& findings_;
  std::span<const Prop> properties_;
  Verdict verdict_;
  std::vector<std::string> failures_, unknowns_, notes_;
};

}  // namespace

Verdict judge(const Judged& of, Verdict begun, std::vector<std::string> notes) {
  return Judge(of, std::move(begun), std::move(notes)).judge();
}

}  // namespace ordeal::checker
