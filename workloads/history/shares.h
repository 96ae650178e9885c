// The history records of share groups (KIP-932): the meaning of their fields, and functions that build them.
//
//   acquire      invoke  a poll begins. offset: its records were acquired at most this many nanoseconds earlier
//                ok      object, offset, the delivery count as the epoch, and the broker (if known) as the value.
//                        Without an offset: the leader had no records to deliver, or with the count kPassedOver, it
//                        returned none of this object
//                info    the response was lost: records of `object` may have been acquired unseen
//   acknowledge  invoke, ok, fail, info: object, offset, the Outcome as the epoch
//   lower_limit  invoke, ok, info: the group's new delivery limit as the offset
#pragma once

#include <array>
#include <string_view>

#include "workloads/history/codec.h"

namespace ordeal::history {

inline constexpr std::array<std::string_view, 5> kOutcomeNames{"", "accept", "release", "reject", "renew"};

// Keys of a header's config. A file has them if it has such records.
inline constexpr const char* kShareGroup = "share.group";
inline constexpr const char* kShareLock = "share.record.lock.duration.ms";
inline constexpr const char* kShareLimit = "share.delivery.count.limit";
inline constexpr const char* kShareSession = "share.session.timeout.ms";         // optional
inline constexpr const char* kShareReportsLosses = "share.client.tells.losses";  // lost responses are `acquire` info

// While the group's lag does not fall, the drain keeps polling this long after all sessions and locks have expired.
inline constexpr Duration kShareDrainWait = std::chrono::seconds(25);

inline constexpr std::int32_t kPassedOver = 0;

inline std::int32_t deliveries_of(const Record& acquire) { return acquire.leader_epoch(); }
inline NodeId node_of(const Record& acquire) {
  return acquire.value() == kNoValue ? kNoNode : static_cast<NodeId>(acquire.value());
}
inline Outcome outcome_of(const Record& acknowledge) { return static_cast<Outcome>(acknowledge.leader_epoch()); }
inline std::string_view outcome_name(Outcome outcome) { return kOutcomeNames.at(static_cast<std::size_t>(outcome)); }

inline Record acquire_begins(Instant now, std::uint16_t process, Duration at_most_earlier) {
  return codec::make(now, Function::acquire, Type::invoke, process, kNoObject, {.offset = at_most_earlier.count()});
}

inline Record acquired(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, std::int32_t deliveries,
                       NodeId node) {
  return codec::make(
      now, Function::acquire, Type::ok, process, object,
      {.offset = offset, .value = node < 0 ? kNoValue : static_cast<std::uint64_t>(node), .epoch = deliveries});
}

// `error` is an error id from the recorder, or 0.
inline Record acknowledgement(Instant now, Type type, std::uint16_t process, std::uint16_t object, Offset offset,
                              Outcome outcome, std::uint16_t error = 0) {
  return codec::make(now, Function::acknowledge, type, process, object,
                     {.offset = offset, .epoch = static_cast<LeaderEpoch>(outcome), .detail = error});
}

inline Record limit_lowered(Instant now, Type type, std::uint16_t process, std::int32_t limit,
                            std::uint16_t error = 0) {
  return codec::make(now, Function::lower_limit, type, process, kNoObject, {.offset = limit, .detail = error});
}

}  // namespace ordeal::history
