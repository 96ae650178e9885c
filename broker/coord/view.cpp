// Rows of the view
//   <topic id, 16 bytes><partition, 4>               the position: version of these rows, next offset, leader epoch
//   <topic id, 16 bytes><partition, 4><record's key>  one record after the other: flags, producer, value
// So the position comes first in a scan of the partition.
#include "broker/coord/view.h"

#include "broker/base/mark.h"
#include "broker/wire/codec.h"

namespace ordeal::coord {
namespace {

constexpr std::int8_t kVersion = 4;  // 1 had offsets of transactions in the order of their markers, 2 and 3 lacked kinds of groups
constexpr std::size_t kRowsAtOnce = 10'000;
constexpr Duration kBehind = 1s;  // so much, but for no more changes than these
constexpr std::size_t kChangesMost = 10'000;
constexpr std::int8_t kTransactional = 1;

using Row = std::pair<std::string, std::string>;

std::string text(const Bytes& bytes) { return std::string(as_text(bytes)); }

std::string prefix_of(const Uuid& topic_id, PartitionId partition) {
  Bytes out;
  wire::Writer writer(out);
  writer.uuid(topic_id);
  writer.integer(partition);
  return text(out);
}

std::string encode(const View::Position& position) {
  Bytes out;
  wire::Writer writer(out);
  writer.integer(kVersion);
  writer.integer(position.next);
  writer.integer(position.epoch);
  return text(out);
}

std::optional<View::Position> decode_position(std::string_view value) {
  wire::Reader reader(as_bytes(value));
  if (reader.integer<std::int8_t>() != kVersion) return std::nullopt;
  View::Position position;
  position.next = reader.integer<Offset>();
  position.epoch = reader.integer<LeaderEpoch>();
  if (!reader.ok() || reader.remaining() != 0) return std::nullopt;
  return position;
}

std::string encode(const std::vector<KeyState::Kept>& records) {
  Bytes out;
  wire::Writer writer(out);
  for (const auto& [value, at] : records) {
    const bool transactional = at.producer_id != kNoProducerId;
    writer.integer<std::int8_t>(transactional ? kTransactional : 0);
    if (transactional) {
      writer.integer(at.producer_id);
      writer.integer(at.producer_epoch);
    }
    if (value) {
      writer.bytes(*value, wire::Style::old);
    } else {
      writer.null_bytes(wire::Style::old);
    }
  }
  return text(out);
}

Status replay(const Row& row, std::size_t prefix, Shard& shard) {
  const ByteView key = as_bytes(row.first).subspan(prefix);
  Record record{Bytes(key.begin(), key.end()), std::nullopt};
  wire::Reader reader(as_bytes(row.second));
  while (reader.remaining() > 0) {
    At at;
    const auto flags = reader.integer<std::int8_t>();
    if ((flags & kTransactional) != 0) {
      at.producer_id = reader.integer<ProducerId>();
      at.producer_epoch = reader.integer<ProducerEpoch>();
    }
    const std::optional<Slice> value = reader.bytes(wire::Style::old);
    if (!reader.ok()) return fail(Errc::corrupt, reader.failure());
    record.value.reset();
    if (value) record.value.emplace(value->view.begin(), value->view.end());
    ORDEAL_TRY(shard.replay(record, at));
  }
  return {};
}

kv::WriteBatch batch_of(const View::Claim& claim, const View::Update& update) {
  const std::string prefix = prefix_of(claim.topic_id, claim.partition);
  kv::WriteBatch batch;
  if (claim.anew) batch.remove_range(prefix, prefix_of(claim.topic_id, claim.partition + 1));
  for (const KeyState& change : update.changes) {
    std::string key = prefix + text(change.key);
    if (change.records.empty()) {
      batch.remove(std::move(key));
    } else {
      batch.put(std::move(key), encode(change.records));
    }
  }
  if (update.position) {
    batch.put(prefix, encode(*update.position));
  } else {
    batch.remove(prefix);
  }
  return batch;
}

// The next rows from `from` on, in order; fewer than kRowsAtOnce: those are the last.
Result<std::vector<Row>> read_rows(const kv::KvReader& reader, const std::string& from, const std::string& to) {
  std::vector<Row> rows;
  const Status scanned = reader.scan(from, to, [&](std::string_view key, std::string_view value) {
    rows.emplace_back(key, value);
    return rows.size() < kRowsAtOnce;
  });
  if (!scanned) return fail(scanned.error());
  return rows;
}

}  // namespace

Result<std::unique_ptr<kv::KvStore>> open_view_store(const kv::KvFactory& open, env::Disk& disk,
                                                     const std::string& path) {
  Result<std::unique_ptr<kv::KvStore>> store = open(path);
  // Looked for here, since a compaction that came upon damage would end the broker, again and again.
  const Status whole = store ? (*store)->verify() : Status(fail(store.error()));
  if (whole) return store;
  if (whole.error().code != Errc::corrupt) return fail(whole.error());
  ORDEAL_MARK("coord.view_damaged");
  store = fail(whole.error());  // closes it
  ORDEAL_TRY(disk.remove_tree(path));
  return open(path);
}

View::View(env::Env& env, Storage storage) : env_(env), storage_(std::move(storage)), saved_(env.scheduler) {}

View::Claim View::claim(const Uuid& topic_id, PartitionId partition) {
  claimed_[{topic_id, partition}] = ++claims_;
  return {topic_id, partition, claims_, true, {}};
}

bool View::due(const Claim& claim, const Shard& shard) const {
  if (!kept() || shard.changes() == 0) return false;
  return shard.changes() >= kChangesMost || env_.scheduler.now() >= claim.saved + kBehind;
}

env::Task<> View::until_free(Place place) {
  while (saving_.contains(place)) {
    co_await saved_.wait();
  }
}

env::Task<std::optional<View::Position>> View::load(Claim* claim, Shard* shard) {
  if (!kept()) co_return std::nullopt;
  co_await until_free({claim->topic_id, claim->partition});
  const std::shared_ptr<const kv::KvReader> snapshot = storage_.store->snapshot();
  const std::string prefix = prefix_of(claim->topic_id, claim->partition);
  const std::string end = prefix_of(claim->topic_id, claim->partition + 1);
  std::string from = prefix;
  std::optional<Position> position;
  while (true) {
    const auto rows = co_await env::blocking(env_.scheduler, [&] { return read_rows(*snapshot, from, end); });
    if (!rows) {
      storage_.failed(rows.error());
      co_return std::nullopt;
    }
    for (const Row& row : *rows) {
      if (row.first == prefix) {
        position = decode_position(row.second);
        continue;
      }
      if (!position) co_return std::nullopt;  // of another version, or not complete
      const Status replayed = replay(row, prefix.size(), *shard);
      if (replayed) continue;
      env_.trace.warn("coord.view_unreadable", {{"partition", claim->partition}, {"error", replayed.error().text}});
      co_return std::nullopt;
    }
    if (rows->size() < kRowsAtOnce) break;
    from = rows->back().first + '\0';
  }
  claim->anew = !position;
  co_return position;
}

env::Task<> View::save(Claim* claim, Update update) {
  const Claim mine = *claim;
  const Place place{mine.topic_id, mine.partition};
  claim->anew = false;
  claim->saved = env_.scheduler.now();
  while (!saving_.empty()) {  // a view occupies one thread; unsynced writes of other views may overlap
    co_await saved_.wait();
  }
  if (claimed_.at(place) != mine.number) {
    ORDEAL_MARK("coord.view_claimed_by_another");
    co_return;
  }
  saving_.insert(place);
  const Status written = co_await env::blocking(
      env_.scheduler, [&] { return storage_.store->write(batch_of(mine, update), kv::Sync::no); });
  saving_.erase(place);
  saved_.notify_all();
  if (!written) storage_.failed(written.error());
}

}  // namespace ordeal::coord
