// Discovers the cluster's partitions, reads them and converts their batches to JSON.
#include "workloads/app/transcript.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "broker/base/base64.h"
#include "broker/wire/messages/metadata.h"
#include "workloads/client/native/marker.h"
#include "workloads/recording/native.h"

namespace ordeal::app {

using env::Task;
using nlohmann::json;

namespace {

constexpr Duration kRequestTimeout = 2s;
constexpr Duration kNewTopicsEvery = 500ms;

json base64_or_null(const std::optional<ByteView>& bytes) {
  if (!bytes) return nullptr;
  std::string text;
  append_base64(text, *bytes);
  return text;
}

json record_line(const wire::Record& record) {
  json headers = json::array();
  for (const wire::RecordHeader& header : record.headers) {
    headers.push_back(json::array({header.key, base64_or_null(header.value)}));
  }
  return {{"offset", record.offset},
          {"key", base64_or_null(record.key)},
          {"value", base64_or_null(record.value)},
          {"headers", std::move(headers)}};
}

}  // namespace

json batch_line(const TopicPartition& tp, const wire::BatchView& batch, bool with_records) {
  json line = {{"topic", tp.topic},
               {"partition", tp.partition},
               {"offset", batch.base_offset()},
               {"count", batch.record_count()},
               {"time_ms", batch.max_timestamp()},
               {"append_time", batch.is_log_append_time()},
               {"producer", batch.producer_id()},
               {"epoch", batch.producer_epoch()},
               {"transactional", batch.is_transactional()},
               {"records", json::array()}};
  if (!with_records && !batch.is_control()) return line;
  auto reader = wire::RecordReader::open(batch);
  wire::Record record;
  Result<bool> more = reader ? reader->next(record) : fail(reader.error());
  for (; more && *more; more = reader->next(record)) {
    if (!batch.is_control()) {
      line["records"].push_back(record_line(record));
    } else if (const auto marker = client::marker_type(record)) {
      line["marker"] = marker == wire::ControlType::commit ? "commit" : "abort";
    }
  }
  if (!more) line["unreadable"] = more.error().text;
  return line;
}

Transcript::Transcript(env::Env& env, const workload::LogConfig& config, Write write)
    : env_(env),
      write_(std::move(write)),
      recorded_topics_{"__consumer_offsets", "__transaction_state"},
      cluster_(env, workload::native_cluster_options(config, "ordeal-transcript")),
      offsets_(env, workload::native_cluster_options(config, "ordeal-transcript")),
      consumer_(cluster_, {.read_committed = false, .max_wait = 100ms, .min_bytes = 1 << 16}) {
  for (const workload::TopicSpec& topic : config.topics) recorded_topics_.insert(topic.name);
}

Task<Status> Transcript::find_partitions() {
  const auto reply = co_await cluster_.call_any(wire::MetadataRequest{}, now() + kRequestTimeout);
  if (!reply) co_return fail(reply.error());
  for (const auto& topic : reply->topics) {
    for (const auto& partition : topic.partitions) {
      const TopicPartition tp{topic.name.value_or(""), partition.partition_index};
      if (readings_.try_emplace(tp).second) consumer_.assign(tp, 0);
    }
  }
  co_return Status{};
}

Task<> Transcript::read_a_while() {
  const client::Polled polled = co_await consumer_.poll(now() + 100ms);
  for (const client::Fetched& chunk : polled.chunks) {
    const auto batches = client::unpack(chunk);
    if (!batches) {
      write_({{"topic", chunk.tp.topic}, {"partition", chunk.tp.partition}, {"unreadable", batches.error().text}});
    } else {
      for (const auto& batch : *batches) {
        json line = batch_line(chunk.tp, batch.view, recorded_topics_.contains(chunk.tp.topic));
        line["read_ms"] = env_.scheduler.wall_ms();
        write_(line);
      }
    }
    readings_[chunk.tp].position = chunk.next;
  }
  for (const client::ConsumerEvent& event : polled.events) {
    if (event.kind == client::ConsumerEvent::Kind::error) continue;  // fetching continues
    readings_[event.tp].position = event.offset;
    write_({{"topic", event.tp.topic},
            {"partition", event.tp.partition},
            {"moved_from", event.position},
            {"moved_to", event.offset}});
  }
}

Task<Status> Transcript::follow(const std::atomic<bool>* stop) {
  for (Instant due = now(); !*stop;) {
    if (now() >= due) {
      (void)co_await find_partitions();  // this may fail under faults, and is retried
      due = now() + kNewTopicsEvery;
    }
    co_await read_a_while();
  }
  cluster_.close();
  co_await consumer_.close();
  co_return Status{};
}

Task<Status> Transcript::fetch_end_offsets() {
  const Status found = co_await find_partitions();
  if (!found) co_return found;
  for (auto& [tp, reading] : readings_) {
    if (!recorded_topics_.contains(tp.topic)) continue;  // others may still be written to
    const auto listed = co_await offsets_.list_offset(tp, wire::kLatestTimestamp, now() + kRequestTimeout);
    if (!listed) co_return fail(listed.error().at(tp.to_string()));
    reading.end = listed->offset;
  }
  co_return Status{};
}

Status Transcript::reached() const {
  for (const auto& [tp, reading] : readings_) {
    if (reading.position >= reading.end) continue;
    return fail(Errc::timed_out,
                fmt::format("{} was read only up to offset {} of {}", tp.to_string(), reading.position, reading.end));
  }
  return {};
}

Task<Status> Transcript::read_to_end(Instant deadline) {
  Status verified;
  while (true) {
    verified = co_await fetch_end_offsets();
    if (verified) verified = reached();
    if (verified || now() >= deadline) break;
    co_await read_a_while();
    while (!reached() && now() < deadline) co_await read_a_while();
  }
  offsets_.close();
  cluster_.close();
  co_await consumer_.close();
  co_return verified;
}

}  // namespace ordeal::app
