// Serializes and parses the record keys and values of share groups, and merges share-partition states.
#include "broker/coord/group/share/share_records.h"

#include <limits>

#include "broker/coord/group/stored_value.h"

namespace ordeal::coord::group {
namespace {

using wire::DeliveryState;
using StateBatches = std::vector<wire::ShareStateBatch>;

constexpr Offset kBeyondAll = std::numeric_limits<Offset>::max();

struct StoredAssignment {
  std::int32_t epoch = 0;
  std::int32_t previous_epoch = 0;
  std::int8_t state = 0;  // always stable, because nothing is revoked first
  std::vector<wire::PartitionsOfTopic> assigned;
  template <class V>
  void visit(V& v) {
    v("epoch", epoch);
    v("previous_epoch", previous_epoch);
    v("state", state);
    v("assigned", assigned);
  }
};

// The full state is written on every acknowledgement, so each batch is packed into four varints.
struct StoredState {
  std::string topic;
  std::int32_t state_epoch = 0;
  LeaderEpoch leader_epoch = 0;
  Offset start = 0;
  Slice batches;
  template <class V>
  void visit(V& v) {
    v("topic", topic);
    v("state_epoch", state_epoch);
    v("leader_epoch", leader_epoch);
    v("start", start);
    v("batches", batches);
  }
};

bool is_settled(const wire::ShareStateBatch& batch) { return batch.delivery_state != DeliveryState::available; }

// Iterates over batches, treating the gaps between them as never delivered.
class BatchWalk {
 public:
  explicit BatchWalk(const StateBatches& batches) : at_(batches.begin()), end_(batches.end()) {}
  wire::ShareStateBatch from(Offset offset) {
    while (at_ != end_ && at_->last_offset < offset) ++at_;
    if (at_ == end_) return {offset, kBeyondAll};
    if (at_->first_offset > offset) return {offset, at_->first_offset - 1};
    return {offset, at_->last_offset, at_->delivery_state, at_->delivery_count};
  }

 private:
  StateBatches::const_iterator at_, end_;
};

}  // namespace

Result<std::optional<ShareKey>> ShareKey::read(ByteView bytes) {
  wire::Reader reader(bytes);
  ShareKey key{static_cast<Kind>(reader.integer<std::int16_t>())};
  const bool names_member = key.kind == Kind::member || key.kind == Kind::assignment;
  if (!names_member && key.kind != Kind::group_epoch && key.kind != Kind::state) return std::nullopt;
  key.group = reader.string(wire::Style::old).value_or("");
  if (names_member) key.member = reader.string(wire::Style::old).value_or("");
  if (key.kind == Kind::state) key.at = {reader.uuid(), reader.integer<PartitionId>()};
  if (!reader.ok() || reader.remaining() > 0) return fail(Errc::corrupt, "share group key: of the wrong length");
  return key;
}

Bytes ShareKey::bytes() const {
  Bytes out;
  wire::Writer writer(out);
  writer.integer(std::to_underlying(kind));
  writer.string(group, wire::Style::old);
  if (kind == Kind::state) {
    writer.uuid(at.topic);
    writer.integer(at.partition);
  } else if (kind != Kind::group_epoch) {
    writer.string(member, wire::Style::old);
  }
  return out;
}

void ShareState::join(Offset other_start, const StateBatches& other_batches) {
  start = std::max(start, other_start);
  StateBatches joined;
  BatchWalk mine(batches);
  BatchWalk others(other_batches);
  for (Offset next = start;;) {
    const wire::ShareStateBatch one = mine.from(next);
    const wire::ShareStateBatch other = others.from(next);
    const bool wins = is_settled(one) || (!is_settled(other) && one.delivery_count >= other.delivery_count);
    wire::ShareStateBatch both = wins ? one : other;
    both.last_offset = std::min(one.last_offset, other.last_offset);
    if (both.last_offset == kBeyondAll) break;
    next = both.last_offset + 1;
    if (is_settled(both) && both.first_offset == start) {
      start = next;
    } else if (!joined.empty() && joined.back().last_offset + 1 == both.first_offset &&
               joined.back().delivery_state == both.delivery_state &&
               joined.back().delivery_count == both.delivery_count) {
      joined.back().last_offset = both.last_offset;
    } else if (is_settled(both) || both.delivery_count > 0) {
      joined.push_back(both);
    }
  }
  batches = std::move(joined);
}

std::int64_t ShareState::settled() const {
  std::int64_t records = 0;
  for (const wire::ShareStateBatch& batch : batches)
    if (is_settled(batch)) records += batch.last_offset - batch.first_offset + 1;
  return records;
}

bool well_formed(Offset start, const StateBatches& batches) {
  for (const wire::ShareStateBatch& batch : batches) {
    const DeliveryState state = batch.delivery_state;
    const bool persistable =
        state == DeliveryState::available || state == DeliveryState::acknowledged || state == DeliveryState::archived;
    if (!persistable || batch.delivery_count < 0 || start < 0 || batch.first_offset < start ||
        batch.last_offset < batch.first_offset || batch.last_offset == kBeyondAll)
      return false;
    start = batch.last_offset + 1;
  }
  return true;
}

Bytes value_bytes(const ShareEpoch& value) { return stored::write(value); }
Bytes value_bytes(const ShareMember& value) { return stored::write(value); }

Bytes value_bytes(const ShareAssignment& value) {
  return stored::write(StoredAssignment{value.epoch, value.previous_epoch, 0, by_topic(value.assigned)});
}

Bytes value_bytes(const ShareState& value) {
  Bytes packed;
  wire::Writer writer(packed);
  Offset before = value.start;
  for (const wire::ShareStateBatch& batch : value.batches) {
    writer.varlong(batch.first_offset - before);
    writer.varlong(batch.last_offset - batch.first_offset);
    writer.integer(std::to_underlying(batch.delivery_state));
    writer.varint(batch.delivery_count);
    before = batch.last_offset;
  }
  return stored::write(
      StoredState{value.topic, value.state_epoch, value.leader_epoch, value.start, Slice::own(std::move(packed))});
}

Status read_value(ByteView bytes, ShareEpoch& value) { return stored::read(bytes, value, "share group epoch"); }
Status read_value(ByteView bytes, ShareMember& value) { return stored::read(bytes, value, "share group member"); }

Status read_value(ByteView bytes, ShareAssignment& value) {
  StoredAssignment read;
  ORDEAL_TRY(stored::read(bytes, read, "share group assignment"));
  value = {read.epoch, read.previous_epoch, partitions_of(read.assigned)};
  return {};
}

Status read_value(ByteView bytes, ShareState& value) {
  StoredState read;
  ORDEAL_TRY(stored::read(bytes, read, "share state"));
  value = {std::move(read.topic), read.state_epoch, read.leader_epoch, read.start, {}};
  wire::Reader reader(read.batches.view);
  auto offset = static_cast<std::uint64_t>(value.start);  // sums of corrupt numbers may wrap
  const auto next = [&] { return static_cast<Offset>(offset += static_cast<std::uint64_t>(reader.varlong())); };
  while (reader.ok() && reader.remaining() > 0) {
    value.batches.push_back({next(), next(), static_cast<DeliveryState>(reader.integer<std::int8_t>()),
                             static_cast<std::int16_t>(reader.varint())});
  }
  if (!reader.ok() || !well_formed(value.start, value.batches))
    return fail(Errc::corrupt, "share state: its batches make no sense");
  return {};
}

}  // namespace ordeal::coord::group
