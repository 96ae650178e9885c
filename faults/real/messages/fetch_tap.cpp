#include "faults/real/messages/fetch_tap.h"

#include <algorithm>

#include "broker/wire/api.h"
#include "broker/wire/record_batch.h"

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kFrameMax = 128U << 20U;

LeaderEpoch newest_epoch(const std::optional<Slice>& records) {
  LeaderEpoch newest = kNoEpoch;
  for (wire::BatchIterator batches(records ? records->view : ByteView()); const auto batch = batches.next();) {
    newest = std::max(newest, batch->partition_leader_epoch());
  }
  return newest;
}

}  // namespace

void FetchTap::received(Side from, ByteView bytes, Instant now) {
  if (!has_frames_) return;
  if (positions_of_ != topic_->name) {
    positions_of_ = topic_->name;
    session_.clear();
    for (auto& [correlation, request] : pending_) request.positions.clear();
  }
  route_["t"] = now.time_since_epoch().count();
  Bytes& buffer = incomplete_.at(static_cast<std::size_t>(from));
  std::size_t& unwanted = unwanted_.at(static_cast<std::size_t>(from));
  const auto take = [&bytes](std::size_t most) {
    const ByteView taken = bytes.first(std::min(most, bytes.size()));
    bytes = bytes.subspan(taken.size());
    return taken;
  };
  const auto fill = [&](std::size_t size) {
    const ByteView taken = take(size - std::min(size, buffer.size()));
    buffer.insert(buffer.end(), taken.begin(), taken.end());
    return buffer.size() >= size;
  };
  for (;; buffer.clear()) {
    unwanted -= take(unwanted).size();
    if (!fill(kLengthBytes)) return;
    const std::size_t size = load_be<std::uint32_t>(buffer.data());
    has_frames_ = size <= kFrameMax;
    if (!has_frames_) return record({{"event", "undecoded"}, {"error", "the bytes are not Kafka frames"}});
    if (topic_->name.empty()) {
      unwanted = size;
      continue;
    }
    if (!fill(kLengthBytes + size)) return;
    const Slice frame(nullptr, ByteView(buffer).subspan(kLengthBytes));
    const Status decoded = from == Side::client ? on_request(frame) : on_response(frame);
    if (!decoded) record({{"event", "undecoded"}, {"error", decoded.error().text}});
  }
}

Status FetchTap::on_request(const Slice& frame) {
  const auto key = std::to_underlying(wire::ApiKey::fetch);
  if (frame.size() < sizeof key || load_be<std::int16_t>(frame.view.data()) != key) return {};
  const auto head = wire::decode_request_header(frame);
  if (!head) return fail(head.error());
  const auto request = wire::decode<wire::FetchRequest>(head->body, head->header.api_version);
  if (!request) return fail(request.error());
  if (request->replica().replica_id < 0) return {};
  for (const auto& topic : request->topics) {
    if (!is_tapped(topic.topic, topic.topic_id)) continue;
    for (const auto& position : topic.partitions) {
      session_[position.partition] = position;
      record({{"event", "fetch"},
              {"partition", position.partition},
              {"epoch", position.current_leader_epoch},
              {"offset", position.fetch_offset},
              {"last_epoch", position.last_fetched_epoch}});
    }
  }
  pending_[head->header.correlation_id] = {head->header.api_version, session_};
  return {};
}

Status FetchTap::on_response(const Slice& frame) {
  const auto correlation = wire::peek_correlation_id(frame.view);
  if (!correlation) return fail(correlation.error());
  const auto request = pending_.extract(*correlation);
  if (request.empty()) return {};
  const auto response = wire::decode_response<wire::FetchResponse>(frame, request.mapped().version);
  if (!response) return fail(response.error());
  for (const auto& topic : response->body.responses) {
    if (!is_tapped(topic.topic, topic.topic_id)) continue;
    for (const auto& data : topic.partitions) {
      if (data.error_code != wire::ErrorCode::none) continue;
      const auto& position = request.mapped().positions[data.partition_index];
      record({{"event", "response"},
              {"partition", data.partition_index},
              {"epoch", position.current_leader_epoch},
              {"offset", data.diverging_epoch.end_offset < 0 ? position.fetch_offset : 0},
              {"last_epoch", newest_epoch(data.records)},
              {"high_watermark", data.high_watermark}});
    }
  }
  return {};
}

bool FetchTap::is_tapped(const std::string& name, const Uuid& id) const {
  return name.empty() ? id == topic_->id : name == topic_->name;
}

void FetchTap::record(nlohmann::json row) const {
  if (topic_->name.empty()) return;
  row.update(route_);
  topic_->record(row);
}

}  // namespace ordeal::nemesis
