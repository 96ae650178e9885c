#include "checker/live/live.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

namespace ordeal::checker {

using history::Function;
using history::Record;
using history::Type;

LiveCheck::LiveCheck(LiveOptions options) : options_(std::move(options)) {
  options_.offsets = std::bit_ceil(std::max<std::size_t>(options_.offsets, 1));
  sends_.resize(std::bit_ceil(std::max<std::size_t>(options_.values, 1)));
}

std::size_t LiveCheck::open(const history::Header& header) {
  Writer writer;
  for (const TopicPartition& where : header.objects) {
    auto found = std::ranges::find(partitions_, where, &Partition::where);
    if (found == partitions_.end()) {
      partitions_.push_back({where, std::vector<Slot>(options_.offsets)});
      found = partitions_.end() - 1;
    }
    writer.objects.push_back(static_cast<std::uint16_t>(found - partitions_.begin()));
  }
  writers_.push_back(std::move(writer));
  return writers_.size() - 1;
}

void LiveCheck::feed(std::size_t of, std::span<const Record> records) {
  Writer& writer = writers_[of];
  if (records.empty() || alarm_) return;
  writer.waiting.erase(writer.waiting.begin(), writer.waiting.begin() + static_cast<std::ptrdiff_t>(writer.next));
  writer.next = 0;
  writer.waiting.insert(writer.waiting.end(), records.begin(), records.end());
  writer.passed_ns = std::max(writer.passed_ns, records.back().time_ns);
  writer.closed = false;
}

void LiveCheck::close(std::size_t writer) { writers_[writer].closed = true; }

std::uint64_t LiveCheck::bytes() const {
  std::uint64_t total = sends_.size() * sizeof(Sent);
  for (const Partition& partition : partitions_) total += partition.slots.size() * sizeof(Slot);
  for (const Writer& writer : writers_) total += writer.waiting.capacity() * sizeof(Record);
  return total;
}

std::uint64_t LiveCheck::bound() const {
  return sends_.size() * sizeof(Sent) + partitions_.size() * options_.offsets * sizeof(Slot) +
         (2 * options_.pending + writers_.size() * kKeep) * sizeof(Record);
}

bool LiveCheck::advance() {
  judge_waiting();
  tidy();
  return alarm_.has_value();
}

// Room follows what waits now, not the most that ever waited: with many writers that would add up.
void LiveCheck::tidy() {
  for (Writer& writer : writers_) {
    const std::size_t left = alarm_ ? 0 : writer.waiting.size() - writer.next;
    if (writer.waiting.capacity() <= std::max(kKeep, 2 * left)) continue;
    writer.waiting = std::vector<Record>(writer.waiting.end() - static_cast<std::ptrdiff_t>(left), writer.waiting.end());
    writer.next = 0;
  }
}

// Writers in turn, each as far as it is the earliest.
void LiveCheck::judge_waiting() {
  std::uint64_t watermark = UINT64_MAX;
  std::size_t waiting = 0;
  for (const Writer& writer : writers_) {
    if (!writer.closed) watermark = std::min(watermark, writer.passed_ns);
    waiting += writer.waiting.size() - writer.next;
  }
  if (waiting > options_.pending) watermark = UINT64_MAX;
  while (!alarm_) {
    Writer* first = nullptr;
    std::uint64_t earliest = UINT64_MAX, then = UINT64_MAX;
    for (Writer& writer : writers_) {
      if (writer.next == writer.waiting.size()) continue;
      const std::uint64_t at = writer.waiting[writer.next].time_ns;
      if (first == nullptr || at < earliest) {
        then = earliest;
        earliest = at;
        first = &writer;
      } else {
        then = std::min(then, at);
      }
    }
    if (first == nullptr || earliest >= watermark) break;
    run(*first, std::min(then, watermark), then < watermark);
  }
}

void LiveCheck::run(Writer& writer, std::uint64_t until_ns, bool included) {
  do {
    Record& record = writer.waiting[writer.next++];
    // A transactional producer that gives a batch up may use its sequence numbers again, and gets its offsets. Only the
    // full check can tell that from a lost write.
    writer.is_transactional |= record.function == Function::txn_begin;
    if (record.function == Function::send) {
      writer.may_reuse_sequences |= writer.is_transactional && record.type == Type::info;
      if (writer.may_reuse_sequences) record.offset = -1;
    }
    ++judged_;
    if (record.object < writer.objects.size()) judge(record, writer.objects[record.object]);
    if (alarm_ || writer.next == writer.waiting.size()) return;
  } while (writer.waiting[writer.next].time_ns < until_ns ||
           (included && writer.waiting[writer.next].time_ns == until_ns));
}

void LiveCheck::judge(const Record& record, std::uint16_t object) {
  if (record.function == Function::send) return sent(record, object);
  const bool served = record.function == Function::read || record.function == Function::audit;
  if (!served || record.type != Type::ok || record.offset < 0 || record.value() >= history::kForeignValue) return;
  const Sent& send = sends_[record.value() & (sends_.size() - 1)];
  if (send.value == record.value() && send.state == State::failed)
    return raise("aborted-read", object, record.offset, record.time_ns,
                 fmt::format("value {} was read although its send had definitely failed", record.value()));
  stands(record.value(), record.offset, object, record.time_ns);
}

void LiveCheck::sent(const Record& record, std::uint16_t object) {
  Partition& partition = partitions_[object];
  Sent& send = sends_[record.value() & (sends_.size() - 1)];
  if (record.type == Type::invoke) {
    // Only what had returned by then, whatever order records came in.
    const bool before = partition.highest_ns < record.time_ns;
    send = {record.value(), record.time_ns, before ? partition.highest : -1, partition.highest_value, -1,
            object,         State::open};
    return;
  }
  if (send.value != record.value()) return;  // forgotten
  if (record.type == Type::fail) {
    send.state = State::failed;
    if (send.offset >= 0)
      raise("aborted-read", object, send.offset, record.time_ns,
            fmt::format("value {} was read, and then its send definitely failed", record.value()));
    return;
  }
  if (record.type != Type::ok) return;
  send.state = State::ok;
  if (record.offset < 0) return;
  if (send.floor > record.offset)
    return raise("real-time-order", object, record.offset, record.time_ns,
                 fmt::format("value {} was acknowledged at offset {} before value {} was sent, which is at offset {}",
                             send.floor_value, send.floor, record.value(), record.offset));
  if (record.offset > partition.highest) {
    partition.highest = record.offset;
    partition.highest_value = record.value();
    partition.highest_ns = record.time_ns;
  }
  stands(record.value(), record.offset, object, record.time_ns);
}

// Somebody says that this value is at this offset.
void LiveCheck::stands(std::uint64_t value, std::int64_t offset, std::uint16_t object, std::uint64_t time_ns) {
  Slot& slot = partitions_[object].slots[static_cast<std::size_t>(offset) & (options_.offsets - 1)];
  if (slot.offset == offset && slot.value != value)
    return raise("inconsistent-offsets", object, offset, time_ns,
                 fmt::format("offset {} contained value {}, and later value {}", offset, slot.value, value));
  if (slot.offset < offset) slot = {offset, value};
  Sent& send = sends_[value & (sends_.size() - 1)];
  if (send.value != value) return;
  if (send.offset >= 0 && send.offset != offset && send.object == object)
    return raise("duplicate", object, offset, time_ns,
                 fmt::format("value {} appears at offsets {} and {}", value, send.offset, offset));
  send.offset = offset;
}

void LiveCheck::raise(const char* property, std::uint16_t object, std::int64_t offset, std::uint64_t time_ns,
                      std::string text) {
  if (alarm_ || !options_.promised.contains(property)) return;
  alarm_ = Alarm{property, partitions_[object].where, offset, time_ns, std::move(text)};
}

}  // namespace ordeal::checker
