// Findings in words: who did what when, what stands there now, and which faults were active. The reader has two
// minutes and did not write the trial.
#pragma once

#include <utility>

#include "checker/evidence/evidence.h"
#include "checker/properties/witness.h"
#include "checker/properties/words.h"

namespace ordeal::checker {

struct StoryTeller {
  const Index& index;
  const Journal& journal;
  const Locator& locator;
  const Evidence& evidence;
  const Context& context;

  // False if the second opinion disagrees: then nothing may be said.
  bool tell(const Finding& finding, Standing status, const std::string& promise, Violation& out) const;
};

// What a property writes the title and lines of one violation with.
class Story {
 public:
  Story(const StoryTeller& with, const Finding& finding, const Ops& everything, Violation& out);

  std::string& title() { return out_.title; }
  // An event of the witness. Steps may be added in any order: finish() sorts them and prefixes each with its time.
  void step(std::uint64_t t_ns, std::string text) { steps_.emplace_back(t_ns, std::move(text)); }
  // A remark that has no time. Remarks follow the steps, in the order in which they were added.
  void line(std::string text) { out_.story.push_back(std::move(text)); }
  void send_line(std::uint64_t value);
  void seen_lines(std::uint64_t value, std::size_t most);
  void audit_line();
  void ref_lines();  // of the records that the check named
  void batches_at(std::int64_t offset);
  void course();  // of transactions and groups: what was asked and answered in order, and what the markers say
  // When it happened, and what was going on then: late messages, faults, the cluster's own trace (story_surroundings.cpp).
  void surroundings();
  void finish();  // puts the steps, in time order, before the remarks

  const Index& index() const { return with_.index; }
  const Evidence& evidence() const { return with_.evidence; }
  const Ops& operations() const { return everything_; }
  const std::vector<LogRecord>& records() const { return out_.records; }  // found at the offsets in question
  std::string where() const { return name_.to_string(); }
  std::string at(std::uint64_t t_ns) const { return clock_text(t_ns, with_.index.t0_ns); }
  std::string txn_name(std::uint64_t value) const;

 private:
  bool beside_the_point(const Operation& op) const;
  std::string sentence(const Operation& op) const;
  void window();
  void late_messages();
  void faults();
  void traces();

  const StoryTeller& with_;
  const Finding& finding_;
  const Ops& everything_;
  Violation& out_;
  const TopicPartition name_;
  std::vector<std::pair<std::uint64_t, std::string>> steps_;
};

std::string epoch_text(LeaderEpoch epoch);
std::string value_text(std::uint64_t value);
std::string offset_text(std::int64_t offset);  // "offset 1,234"
std::string number_text(std::int64_t offset);  // "1,234", or "nothing"
std::string batch_text(const history::AuditBatch& batch);

}  // namespace ordeal::checker
