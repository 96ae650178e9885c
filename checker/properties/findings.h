// What the checks hand on: occurrences, not yet prose. A finding is small; operations are looked up afterwards and
// only for the few that are spelled out, so a thoroughly broken run costs no more than a clean one.
#pragma once

#include <array>
#include <cstdint>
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

// What the check itself knows beyond the promise matrix.
enum class Cause : std::uint8_t {
  matrix,             // the matrix decides
  client_epoch,       // copies carry different producer ids or epochs: the client sent it again
  client_sequence,    // copies carry different sequences of one epoch: the client numbered it again
  deposed_leader,     // a leader that did not know of its successor may have delivered it: legal
  unseen_deliveries,  // its deliveries may have been used up in answers that were lost: legal
  unknown_losses,     // the same, but the history does not show that enough responses were lost: unknown
  lowered_limit,      // it had reached the delivery limit before that was lowered to it: legal
  no_batch_evidence,  // the auditor saw no batch for a copy, so nobody can be charged: unknown
  refused_held,       // the broker refused as out of order a batch that the log holds: the broker's doing
  stale_refusal,      // the same, but a deposed leader may have said so: legal
  stale_answer,       // an end offset from an older or unknown leader epoch: legal
  not_drained,        // the drain did not come this far: unknown
  crc,                // the auditor found a batch whose checksum is wrong
  protocol_v1,        // transaction version 1, and a late request of an earlier transaction of that epoch: legal
  late_commit,        // an offset commit request without a response may have arrived after newer ones: legal
  not_settled,        // the drain ended before the coordinator had to have acted: unknown
  after_power_loss,   // only power failures weaken the guarantee, and the write was sent after the last: violated
  no_final_offset,    // nobody asked what the group has committed in the end: unknown
};

struct Finding {
  Prop prop = &kLostWrite;
  Cause because = Cause::matrix;
  std::uint16_t object = 0;
  std::int64_t offset = -1;
  std::int64_t other_offset = -1;
  std::uint64_t value = history::kNoValue;
  std::uint64_t other_value = history::kNoValue;
  std::array<RecordRef, 3> refs{};  // set where the check met the records anyway
  std::uint64_t from_ns = 0;        // when it can have gone wrong, if the check knows
  std::uint64_t to_ns = 0;
  std::vector<RecordRef> proof;  // of transactions, groups and pipelines: what the second opinion is shown

  // Adds to the proof. Those that are not valid are passed over when it is looked up.
  void cite(std::initializer_list<RecordRef> more) { proof.insert(proof.end(), more); }
};

// Counts everything and keeps the first few of each kind. One instance a thread; merge() joins them.
class Findings {
 public:
  // promise[prop][object]: decided before the checks run. Empty: everything is promised.
  using PromiseTable = std::map<Prop, std::vector<Promise>>;
  // `charge_clients`: what a client did wrong is judged like what a broker did, instead of allowed.
  Findings(const PromiseTable& promises, std::size_t keep, bool charge_clients)
      : promises_(&promises), keep_(keep), charge_clients_(charge_clients) {}
  Findings like() const { return {*promises_, keep_, charge_clients_}; }  // an empty one, to be merged later

  struct Tally {
    std::uint64_t violated = 0, allowed = 0, unknown = 0;
    std::uint64_t client = 0, stale = 0, version = 0;  // parts of `allowed`; `client` may be of `violated`
    std::uint64_t looked = 0;                          // how much there was to judge, where that is counted
    std::vector<Finding> kept_violated, kept_allowed;
    std::set<std::uint16_t> client_objects;  // where the findings counted in `client` are
    std::uint64_t client_value = history::kNoValue;  // the value of one of them
    std::vector<std::pair<std::uint16_t, std::uint64_t>> lost;  // of allowed lost writes: partition and acknowledgement
    std::string unchecked;                           // the result of PropertyKind::unchecked
    std::uint64_t total() const { return violated + allowed + unknown; }
  };

  void add(const Finding& finding);
  void merge(Findings&& other);
  void looked(Prop prop) { ++of(prop).looked; }
  Tally& of(Prop prop) { return tallies_[prop]; }
  Standing status_of(const Finding& finding) const;
  Promise promise_of(Prop prop, std::uint16_t object) const {
    return promises_->empty() ? Promise::promised : promises_->at(prop)[object];
  }

 private:
  const PromiseTable* promises_;
  std::size_t keep_;
  bool charge_clients_;
  std::map<Prop, Tally> tallies_;
};

}  // namespace ordeal::checker
