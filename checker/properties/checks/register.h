// The committed offset of one group and partition as a register: what wrote it, when, and what readers were told.
#pragma once

#include <optional>

#include "checker/properties/checks/checks_groups.h"

namespace ordeal::checker {

struct Write {
  std::int64_t offset = -1;
  std::uint64_t invoke_ns = 0;
  std::uint64_t end_ns = kForever;  // whatever comes of it has come by then
  bool certain = false;             // and something did
  bool only_stable = false;         // ... for readers that wait for open transactions
  const OffsetCommit* commit = nullptr;
  const Session* taken = nullptr;  // without an answer: who took its transactional id over
};

struct Register {
  std::vector<Write> writes;  // by invocation
  std::vector<const OffsetAnswer*> answers;
  bool complete = true;  // every writer's file is whole
};

const Registers& registers_of(Scope& scope);

// Whether the client may have sent the request of this commit more than once.
bool may_have_retried(const Scope& scope, const OffsetCommit& commit);

// The first record at or after `from` that the member could have read before its first one.
std::optional<std::int64_t> first_skipped(const Scope& scope, const Gain& gain, std::int64_t from);
// Whether the member's first record is the one at the offset of this commit.
bool resumes_from(const Scope& scope, const Gain& gain, const OffsetCommit& commit);

// What may be committed when somebody asked at `at_ns` and knew the answer at `until_ns`: every write that none which
// was certainly later had replaced by then.
struct Bounds {
  const Write* latest = nullptr;  // of those certainly done before `at_ns`, the one that began last; null: none was
  std::int64_t low = INT64_MAX, high = -1;
};
class BoundsOf {
 public:
  explicit BoundsOf(const Register& reg);
  Bounds at(std::uint64_t at_ns, std::uint64_t until_ns, bool stable) const;

 private:
  const Register& register_;
  std::vector<const Write*> plain_by_end_, all_by_end_;  // certain ones
  std::vector<const Write*> plain_latest_, all_latest_;  // the last to begin among the first n of these
  std::vector<std::pair<std::int64_t, std::int64_t>>
      perhaps_;  // lowest, highest of those without an end among the first n
  std::vector<std::pair<std::int64_t, std::int64_t>> perhaps_unstable_;  // ... for who does not wait for transactions
  std::vector<std::uint64_t> latest_end_;  // of those with an end among the first n writes
};

}  // namespace ordeal::checker
