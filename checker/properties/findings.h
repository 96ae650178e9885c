// What the checks hand on: occurrences, not yet prose. A finding is small; operations are looked up afterwards and
// only for the few that are spelled out, so a thoroughly broken run costs no more than a clean one.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <set>
#include <string>
#include <vector>

#include "checker/properties/promises.h"

namespace ordeal::checker {

// One record of the history, so that a witness can show it.
struct RecordRef {
  std::uint32_t file = 0xFFFFFFFF;
  std::uint32_t block = 0;
  std::uint32_t index = 0;
  bool valid() const { return file != 0xFFFFFFFF; }
  auto operator<=>(const RecordRef&) const = default;
};

struct Gain;
struct OffsetAnswer;
struct OffsetCommit;

// What a check saw, where a property can be violated in several ways. checker/allowances decides what follows from it.
enum class Symptom : std::uint8_t {
  plain,
  unproven,           // the final read or the final offsets do not reach far enough to show it
  bad_checksum,       // of a batch in the final read
  rejected,           // a batch that the log has was rejected as out of order
  outdated,           // the response contradicts only what a later leader or coordinator may have done
  unassigned,         // the earlier commit was in a classic generation whose assignment no member had received
  unseen_deliveries,  // the record's deliveries and the lost responses add up to its limit
  interrupted_lock,   // the leader epoch, the session or the clock that a lock rests on did not provably last
  lowered_limit,      // the delivery exceeds only a limit that was lowered while the record waited
};

struct Finding {
  Prop prop = &kLostWrite;
  Symptom symptom = Symptom::plain;
  std::uint16_t object = 0;
  std::int64_t offset = -1;
  std::int64_t other_offset = -1;
  std::uint64_t value = history::kNoValue;
  std::uint64_t other_value = history::kNoValue;
  std::array<RecordRef, 3> refs{};  // set where the check met the records anyway
  std::uint64_t from_ns = 0;        // when it can have gone wrong, if the check knows
  std::uint64_t to_ns = 0;
  std::vector<RecordRef> proof;  // of transactions, groups and pipelines: what the second opinion is shown
  std::vector<std::uint32_t> txns;       // the transactions that ended wrongly, as indexes into the journal
  const Gain* gain = nullptr;            // the assignment that began at a wrong position
  const OffsetAnswer* answer = nullptr;  // the fetch that returned a wrong offset
  const OffsetCommit* commit = nullptr;  // the commit that should have been rejected
  const Allowance* allowance = nullptr;  // set by the explainer

  // Adds to the proof. Those that are not valid are passed over when it is looked up.
  void cite(std::initializer_list<RecordRef> more) { proof.insert(proof.end(), more); }
};

// Counts everything and keeps the first few of each kind. One instance a thread; merge() joins them.
class Findings {
 public:
  using Explain = std::function<Standing(Finding&)>;  // Standing::held drops the finding
  Findings(std::size_t keep, Explain explain) : keep_(keep), explain_(std::move(explain)) {}
  Findings like() const { return {keep_, explain_}; }  // an empty one, to be merged later
  void explain_with(Explain explain) { explain_ = std::move(explain); }
  static Standing ignore(Finding& /*finding*/) { return Standing::held; }

  struct Matched {
    const Allowance* example = nullptr;
    std::uint64_t count = 0;
  };
  struct Tally {
    std::uint64_t violated = 0, allowed = 0, unknown = 0;
    std::uint64_t client = 0;                          // part of `allowed` or `violated`
    std::map<std::string_view, Matched> explained, undecided;  // parts of `allowed` and `unknown`, by kind of allowance
    std::uint64_t looked = 0;                          // how much there was to judge, where that is counted
    std::vector<Finding> kept_violated, kept_allowed;
    std::set<std::uint16_t> client_objects;  // where the findings counted in `client` are
    std::uint64_t client_value = history::kNoValue;  // the value of one of them
    std::vector<std::pair<std::uint16_t, std::uint64_t>> lost;  // of allowed lost writes: partition and acknowledgement
    std::string unchecked;                           // the result of PropertyKind::unchecked
    std::uint64_t total() const { return violated + allowed + unknown; }
    std::uint64_t with(Effect effect) const;  // how many were allowed by such a cause
  };

  const Allowance* add(Finding finding);  // returns the allowance that matched it, if any
  void merge(Findings&& other);
  void looked(Prop prop) { ++of(prop).looked; }
  Tally& of(Prop prop) { return tallies_[prop]; }

 private:
  std::size_t keep_;
  Explain explain_;
  std::map<Prop, Tally> tallies_;
};

}  // namespace ordeal::checker
