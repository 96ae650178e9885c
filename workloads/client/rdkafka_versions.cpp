// The protocol versions that each release of librdkafka can speak, for the APIs that clients of a workload use.
//
// librdkafka does not tell them. The rows follow its sources, release by release (the highest version that each request
// asks for), up to 2.15. A newer release stands here when its requests have been looked at on the wire, not
// before: 2.16.0 and 2.17.0 send what 2.15 does.
#include <fmt/format.h>

#include <array>
#include <charconv>

#include "workloads/client/protocol.h"

namespace ordeal::client {
namespace {

struct Release {
  int major = 0;
  int minor = 0;
  int patch = 0;
  auto operator<=>(const Release&) const = default;
};

constexpr Release kOldest{2, 0, 2};
constexpr Release kNewest{2, 17, 0};

struct Row {
  const char* api;
  Release since;
  VersionRange range;
};

// Of several rows of one API the last that the release has reached counts.
constexpr std::array kRows{
    Row{"Produce", {2, 0, 0}, {0, 7}},
    Row{"Produce", {2, 4, 0}, {0, 8}},
    Row{"Produce", {2, 5, 0}, {0, 10}},
    Row{"Fetch", {2, 0, 0}, {0, 11}},
    Row{"Fetch", {2, 5, 0}, {0, 16}},
    Row{"ListOffsets", {2, 0, 0}, {0, 2}},
    Row{"ListOffsets", {2, 1, 0}, {0, 5}},
    Row{"ListOffsets", {2, 3, 0}, {0, 7}},
    Row{"Metadata", {2, 0, 0}, {0, 4}},
    Row{"Metadata", {2, 1, 0}, {0, 9}},
    Row{"Metadata", {2, 3, 0}, {0, 12}},
    Row{"Metadata", {2, 11, 0}, {0, 13}},
    Row{"ApiVersions", {2, 0, 0}, {0, 3}},
    Row{"InitProducerId", {2, 0, 0}, {0, 4}},
    Row{"OffsetForLeaderEpoch", {2, 1, 0}, {2, 2}},
    Row{"FindCoordinator", {2, 0, 0}, {0, 2}},
    Row{"JoinGroup", {2, 0, 0}, {0, 5}},
    Row{"SyncGroup", {2, 0, 0}, {0, 3}},
    Row{"Heartbeat", {2, 0, 0}, {0, 3}},
    Row{"LeaveGroup", {2, 0, 0}, {0, 1}},
    Row{"OffsetCommit", {2, 0, 0}, {0, 7}},
    Row{"OffsetCommit", {2, 4, 0}, {0, 9}},
    Row{"OffsetFetch", {2, 0, 0}, {0, 7}},
    Row{"OffsetFetch", {2, 4, 0}, {0, 9}},
    Row{"AddPartitionsToTxn", {2, 0, 0}, {0, 0}},
    Row{"AddOffsetsToTxn", {2, 0, 0}, {0, 0}},
    Row{"EndTxn", {2, 0, 0}, {0, 1}},
    Row{"TxnOffsetCommit", {2, 0, 0}, {0, 3}},
};

// "2.0.2"; whatever follows the numbers ("-RC1") makes it another release than the one that is known.
bool parse(std::string_view text, Release& into) {
  const char* at = text.data();
  const char* const end = text.data() + text.size();
  for (int* part : {&into.major, &into.minor, &into.patch}) {
    const auto [next, error] = std::from_chars(at, end, *part);
    if (error != std::errc{}) return false;
    if (next == end) return part == &into.patch;
    if (*next != '.') return false;
    at = next + 1;
  }
  return false;
}

}  // namespace

Speaks rdkafka_speaks(std::string_view text) {
  Release release;
  Speaks speaks;
  if (!parse(text, release) || release < kOldest || release > kNewest) {
    speaks.unknown = fmt::format("the protocol versions of librdkafka {} are unknown", text);
    return speaks;
  }
  for (const Row& row : kRows) {
    if (row.since <= release) speaks.apis[row.api] = row.range;
  }
  return speaks;
}

}  // namespace ordeal::client
