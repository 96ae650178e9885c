// What a fetch, process, commit loop made of each of its inputs.
//
// An input is a record of the source that is there for good; an output counts if the audit found it and no marker took
// it back. In the end the group has committed up to some offset, which the auditor asked for after everything had
// settled: below it the pipeline says that it is done, above it nothing is decided (late is not lost).
// - input-skipped: below it, and no output.
// - commit-without-output: the same, but a transaction that the client was told is committed holds both an output of
//   that input and the commit beyond it.
// - output-without-commit: exactly once only; the output is there, and what the group has committed does not cover it.
// - input-processed-twice: two outputs of one input. Where the sink recognises repetitions, what it kept is judged.
// An output that the history does not tell the origin of, or that the audit does not decide, decides nothing.
#include <algorithm>
#include <utility>

#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {
namespace {

enum class State : std::uint8_t { absent, there, undecided };

struct Done {                     // one input
  std::uint32_t first = kNone;    // the first output that is there, as an index into made
  std::uint32_t attempt = kNone;  // the last one tried
  bool undecided = false, twice = false;
};

class Pipeline {
 public:
  explicit Pipeline(Scope& scope) : scope_(scope), journal_(scope.journal) {}

  void run() {
    sources();
    earlier_attempt_.assign(journal_.made.size(), kNone);
    final_offsets();
    for (std::uint32_t at = 0; at < journal_.made.size(); ++at) attempt(at);
    if (scope_.settings.delivery == Delivery::effectively_once) sink();
    for (std::size_t p = 0; p < done_.size(); ++p)
      if (source_[p]) partition(static_cast<std::uint16_t>(p));
    commits();
    for (auto& [key, share] : shares_) scope_.workers.push_back(share);
  }

 private:
  const Index& index() const { return scope_.index; }

  void sources() {
    source_.resize(index().partitions.size());
    done_.resize(index().partitions.size());
    for (std::size_t p = 0; p < source_.size(); ++p)
      source_[p] = index().partitions[p].name.topic == scope_.settings.pipeline_source;
    if (scope_.settings.pipeline_source.empty())
      for (const Made& made : journal_.made) source_[made.from.object] = true;
    for (std::size_t p = 0; p < source_.size(); ++p)
      if (source_[p]) done_[p].resize(index().partitions[p].slot.size());
  }

  void final_offsets() {
    committed_.assign(source_.size(), -2);
    final_.resize(source_.size());
    for (const OffsetAnswer& answer : journal_.answers) {
      if (!answer.final) continue;
      if (!is_ours(journal_.groups[answer.group])) continue;
      committed_[answer.object] = std::max(committed_[answer.object], answer.committed);
      final_[answer.object] = answer.ok;
    }
  }

  // Other groups may be at work beside it.
  bool is_ours(const std::string& group) const {
    return scope_.settings.pipeline_group.empty() || group == scope_.settings.pipeline_group;
  }

  State state_of(std::uint64_t value) const {
    if (value >= index().sends.size() || index().sends[value].state == Sent::never) return State::undecided;
    const Send& send = index().sends[value];
    const Partition& partition = index().partitions[send.object];
    const std::int64_t at = journal_.audited_at[value];
    if (at < 0) {
      // Retention may have taken it: only what has an offset that the log still covers is known to be missing.
      const bool covered = partition.log_start == 0 || (send.offset >= 0 && !partition.removed(send.offset));
      return send.state == Sent::fail || (partition.drained && covered) ? State::absent : State::undecided;
    }
    switch (journal_.fate_at(index(), send.object, at)) {
      case Fate::plain:
      case Fate::committed:
        return State::there;
      case Fate::aborted:
        return State::absent;
      case Fate::open:
        break;
    }
    return State::undecided;
  }

  Done* done_at(const Input& input) {
    if (!source_[input.object]) return nullptr;
    const std::size_t at = index().partitions[input.object].map.find(input.offset);
    return at < done_[input.object].size() ? &done_[input.object][at] : nullptr;
  }

  void attempt(std::uint32_t number) {
    const Made& made = journal_.made[number];
    WorkerShare& share = share_of(made.ref, made.output);
    ++share.attempts;
    Done* done = done_at(made.from);
    const State state = state_of(made.output);
    if (state == State::there) ++share.outputs, ++scope_.index.counts.outputs;
    if (done == nullptr) return;
    earlier_attempt_[number] = std::exchange(done->attempt, number);
    done->undecided |= state == State::undecided;
    if (state != State::there) return;
    if (done->first == kNone) {
      done->first = number;
      return;
    }
    if (journal_.made[done->first].output == made.output) return;  // one output of several inputs, told twice
    ++share.repeated;
    if (scope_.settings.delivery != Delivery::effectively_once && !done->twice) twice(*done, number);
  }

  void twice(Done& done, std::uint32_t number) {
    done.twice = true;
    const Made& first = journal_.made[done.first];
    const Made& second = journal_.made[number];
    Finding finding = about(&kInputProcessedTwice, Symptom::plain, first.from, second.output);
    finding.other_value = first.output;
    finding.proof = {first.ref, second.ref};
    involve(second.output, finding);
    involve(first.output, finding);
    add(finding);
  }

  void involve(std::uint64_t output, Finding& finding) const {
    if (const std::uint32_t txn = journal_.txn_of_value(output); txn != kNone) finding.txns.push_back(txn);
  }

  Finding about(Prop prop, Symptom symptom, const Input& input, std::uint64_t output) const {
    return {prop, symptom, input.object, input.offset, -1, output, history::kNoValue};
  }

  // Findings of a pipeline span the time between the input's arrival and what went wrong.
  void add(Finding& finding) {
    for (const RecordRef& ref : finding.proof) {
      if (!ref.valid()) continue;
      const std::uint64_t at = index().record(ref).time_ns;
      finding.from_ns = finding.from_ns == 0 ? at : std::min(finding.from_ns, at);
      finding.to_ns = std::max(finding.to_ns, at);
    }
    scope_.findings.add(finding);
  }

  // What the sink kept, joined with what it was made of.
  void sink() {
    std::map<std::uint64_t, std::vector<const Made*>> origins;
    for (const Made& made : journal_.made) origins[made.output].push_back(&made);
    std::map<Input, const Accepted*> kept;
    std::set<Input> told;
    for (const Accepted& accepted : journal_.accepted) {
      scope_.findings.looked(&kInputProcessedTwice);
      const auto origin = origins.find(accepted.value);
      if (origin == origins.end()) continue;
      for (const Made* made : origin->second) {
        const auto [first, fresh] = kept.emplace(made->from, &accepted);
        if (fresh || !told.insert(made->from).second) continue;
        Finding finding = about(&kInputProcessedTwice, Symptom::plain, made->from, accepted.value);
        finding.other_value = first->second->value;
        finding.proof = {first->second->ref, accepted.ref, made->ref};
        for (const Made* other : origins[first->second->value]) finding.proof.push_back(other->ref);
        add(finding);
      }
    }
  }

  void partition(std::uint16_t object) {
    const Partition& partition = index().partitions[object];
    for (std::size_t at = 0; at < partition.slot.size(); ++at) {
      const std::int64_t offset = partition.map.offset_at(at);
      if (partition.removed(offset)) {  // its batch may still be there
        if (partition.ack[at] != kEmptySlot && done_[object][at].first == kNone && !done_[object][at].undecided)
          scope_.findings.add(about(&kInputSkipped, Symptom::unproven, {object, offset}, history::kNoValue));
        continue;
      }
      if ((partition.seen[at] & kSlotAudited) == 0) continue;
      if ((partition.slot[at] & history::kNoValue) >= history::kForeignValue) continue;  // phantom-value has it
      const Fate fate = journal_.fate[object].empty() ? Fate::plain : journal_.fate[object][at];
      if (fate == Fate::aborted || fate == Fate::open) continue;
      ++scope_.index.counts.inputs;
      for (const Prop prop : {&kInputSkipped, &kCommitWithoutOutput, &kOutputWithoutCommit})
        scope_.findings.looked(prop);
      if (scope_.settings.delivery != Delivery::effectively_once) scope_.findings.looked(&kInputProcessedTwice);
      const Done& done = done_[object][at];
      if (done.first == kNone)
        missing({object, offset}, done);
      else
        present({object, offset}, done);
    }
  }

  void missing(const Input& input, const Done& done) {
    const std::int64_t committed = committed_[input.object];
    const bool tail_lost = index().unrecorded > 0;
    const bool may_have_been_deleted = input.offset < index().partitions[input.object].highest_start;
    Finding finding = about(&kInputSkipped, Symptom::plain, input, history::kNoValue);
    if (done.attempt != kNone) finding.other_value = journal_.made[done.attempt].output;
    if (committed <= input.offset || done.undecided || tail_lost || may_have_been_deleted)
      finding.symptom = Symptom::unproven;
    finding.other_offset = committed < 0 ? -1 : committed;
    finding.proof = {final_[input.object], index().partitions[input.object].audit_end};
    if (done.attempt != kNone) {
      finding.proof.push_back(journal_.made[done.attempt].ref);
      for (auto at = done.attempt; at != kNone && finding.symptom == Symptom::plain; at = earlier_attempt_[at])
        if (torn(input, journal_.made[at], finding)) break;
    }
    add(finding);
  }

  // Adds the transaction of the attempt if it staged an offset beyond the input. Returns whether it was also acknowledged.
  bool torn(const Input& input, const Made& attempt, Finding& finding) const {
    const std::uint32_t number = journal_.txn_of_value(attempt.output);
    if (number == kNone || scope_.settings.delivery != Delivery::exactly_once) return false;
    const Txn& txn = journal_.txns[number];
    const bool committed = txn.ended == Ended::committed;
    for (const std::uint32_t at : txn.stagings) {
      const OffsetCommit& commit = journal_.commits[at];
      if (commit.object != input.object || commit.offset <= input.offset || commit.state == Sent::fail) continue;
      if (committed) finding.txns.clear();
      finding.txns.push_back(number);
      if (!committed) return false;
      finding.prop = &kCommitWithoutOutput;
      if (attempt.output != std::exchange(finding.other_value, attempt.output)) finding.cite({attempt.ref});
      finding.cite({commit.invoke, commit.done, txn.commit, txn.end});
      return true;
    }
    return false;
  }

  void present(const Input& input, const Done& done) {
    ++scope_.index.counts.inputs_done;
    if (scope_.settings.delivery != Delivery::exactly_once) return;
    const Made& made = journal_.made[done.first];
    const std::int64_t committed = committed_[input.object];
    if (committed > input.offset) return;
    Finding finding = about(&kOutputWithoutCommit, Symptom::plain, input, made.output);
    finding.other_offset = committed < 0 ? -1 : committed;
    finding.proof = {made.ref, final_[input.object]};
    involve(made.output, finding);
    if (committed == -2) finding.symptom = Symptom::unproven;
    if (const std::uint32_t number = journal_.txn_of_value(made.output); number != kNone)
      finding.cite({journal_.txns[number].commit, journal_.txns[number].end});
    add(finding);
  }

  // Generation: of the offsets committed with the output, else of the last partition that the process was given.
  WorkerShare& share_of(const RecordRef& ref, std::uint64_t output) {
    const history::Record& record = index().record(ref);
    std::int32_t generation = -1;
    if (const std::uint32_t txn = journal_.txn_of_value(output); txn != kNone && !journal_.txns[txn].stagings.empty())
      if (const auto* who = journal_.commits[journal_.txns[txn].stagings.back()].who) generation = who->generation;
    if (generation < 0) generation = given(ref.file, record.process, record.time_ns);
    return share(ref.file, generation);
  }

  WorkerShare& share(std::uint32_t file, std::int32_t generation) {
    WorkerShare& share = shares_[{file, generation}];
    share.worker = index().history->files[file].header.writer;
    share.generation = generation;
    return share;
  }

  std::int32_t given(std::uint32_t file, std::uint16_t process, std::uint64_t at_ns) {
    if (given_.empty())
      for (const Gain& gain : journal_.gains)
        if (gain.who != nullptr) given_[{gain.file, gain.process}][gain.at_ns] = gain.who->generation;
    const auto own = given_.find({file, process});
    if (own == given_.end()) return -1;
    const auto after = own->second.upper_bound(at_ns);
    return after == own->second.begin() ? -1 : std::prev(after)->second;
  }

  void commits() {
    for (const OffsetCommit& commit : journal_.commits)
      if (commit.state == Sent::ok && commit.who != nullptr && is_ours(commit.who->group))
        ++share(commit.file, commit.who->generation).commits;
  }

  Scope& scope_;
  const Journal& journal_;
  std::vector<bool> source_;             // by partition
  std::vector<std::vector<Done>> done_;  // by source partition and slot
  std::vector<std::int64_t> committed_;  // by partition; -2: nobody asked
  std::vector<RecordRef> final_;
  std::vector<std::uint32_t> earlier_attempt_;  // at the same input, by index into made
  std::map<std::pair<std::uint32_t, std::int32_t>, WorkerShare> shares_;
  std::map<std::pair<std::uint32_t, std::uint16_t>, std::map<std::uint64_t, std::int32_t>> given_;
};

}  // namespace

void check_pipeline(Scope& scope) { Pipeline(scope).run(); }

}  // namespace ordeal::checker
