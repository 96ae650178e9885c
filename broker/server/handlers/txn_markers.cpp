// WriteTxnMarkers: a transaction coordinator, or an administrator's tool, ends transactions in partitions led here.
//
// Every partition is answered by itself, once its marker is committed (acks=all); whoever asked tries the others again.
// Markers of __consumer_offsets go through the runtime of the groups, whose shard has to see them.
#include <map>
#include <memory>

#include "broker/base/mark.h"
#include "broker/coord/group/group_coordinator.h"
#include "broker/coord/placement.h"
#include "broker/coord/runtime.h"
#include "broker/server/handlers/handlers.h"
#include "broker/server/handlers/repeats.h"
#include "broker/server/internal_topics.h"
#include "broker/wire/record_batch.h"

namespace ordeal::server {

using wire::ErrorCode;
using Marker = wire::WriteTxnMarkersRequest::WritableTxnMarker;

namespace {

// The request has no patience of its own; Kafka's brokers give one another this long.
constexpr Duration kMarkerWait = 30s;

// One partition of one marker, in the order of the request.
struct Written {
  std::size_t marker = 0;
  std::size_t topic = 0;
  TopicPartition at;
  ErrorCode error = ErrorCode::unknown_server_error;
};

struct Round {
  explicit Round(env::Scheduler& scheduler) : done(scheduler) {}
  std::vector<Written> all;
  std::size_t waiting = 0;
  env::Signal done;
};

env::Task<> write_offsets_marker(coord::Runtime* runtime, std::shared_ptr<Round> round, std::size_t index,
                                 coord::Marker marker, coord::Runtime::MarkerOrigin origin, Instant deadline) {
  const ErrorCode error = co_await runtime->append_marker(round->all[index].at.partition, marker, origin, deadline);
  round->all[index].error = error;
  if (--round->waiting == 0) round->done.notify_all();
}

replica::AppendRequest control_batch(const Marker& marker, const TopicPartition& at, WallMs now) {
  replica::AppendRequest append;
  append.at = {at.topic, {}, at.partition};
  append.records = Slice::own(
      wire::build_control_batch(marker.transaction_result ? wire::ControlType::commit : wire::ControlType::abort,
                                marker.producer_id, marker.producer_epoch, marker.coordinator_epoch, now));
  append.proof.transaction_version = marker.transaction_version;
  return append;
}

// Of values that no coordinator sends: -1 stands for none, and what is below it is older than anything.
ErrorCode fault_of_marker(const Marker& marker) {
  if (marker.producer_id == kNoProducerId || marker.producer_epoch == -1 || marker.transaction_version == -1)
    return ErrorCode::unknown_server_error;
  if (marker.producer_epoch < -1) return ErrorCode::invalid_producer_epoch;
  return marker.coordinator_epoch < -1 ? ErrorCode::transaction_coordinator_fenced : ErrorCode::none;
}

// Markers for no partition are not answered, and copies are answered once.
void drop_idle_markers(std::vector<Marker>& markers) {
  for (Marker& marker : markers) std::erase_if(marker.topics, [](const auto& topic) { return topic.partition_indexes.empty(); });
  std::erase_if(markers, [](const Marker& marker) { return marker.topics.empty(); });
  drop_repeated(markers, [](const Marker& marker) {
    std::vector<std::pair<std::string, std::vector<std::int32_t>>> places;
    for (const auto& topic : marker.topics) places.emplace_back(topic.name, topic.partition_indexes);
    return std::tuple(marker.producer_id, marker.producer_epoch, marker.coordinator_epoch, marker.transaction_result, places);
  });
}

wire::WriteTxnMarkersResponse answer_of(const wire::WriteTxnMarkersRequest& request, const Round& round) {
  wire::WriteTxnMarkersResponse response;
  for (const Marker& marker : request.markers) {
    response.markers.push_back({marker.producer_id, {}});
    for (const auto& topic : marker.topics) response.markers.back().topics.push_back({topic.name, {}});
  }
  for (const Written& written : round.all) {
    response.markers[written.marker].topics[written.topic].partitions.push_back({written.at.partition, written.error});
  }
  return response;
}

}  // namespace

env::Task<wire::WriteTxnMarkersResponse> write_txn_markers(Services& services, const Call&,
                                                           wire::WriteTxnMarkersRequest request) {
  env::Scheduler& scheduler = services.env.scheduler;
  const Instant deadline = services.in(kMarkerWait);
  drop_idle_markers(request.markers);
  auto round = std::make_shared<Round>(scheduler);
  for (std::size_t m = 0; m < request.markers.size(); ++m) {
    for (std::size_t t = 0; t < request.markers[m].topics.size(); ++t) {
      const auto& topic = request.markers[m].topics[t];
      for (const std::int32_t partition : topic.partition_indexes)
        round->all.push_back({m, t, {topic.name, partition}});
    }
  }
  replica::AppendParams params;
  params.deadline = deadline;
  params.origin = replica::AppendOrigin::coordinator;
  std::vector<std::size_t> appended;
  for (std::size_t i = 0; i < round->all.size(); ++i) {
    const Written& written = round->all[i];
    const Marker& marker = request.markers[written.marker];
    if (const ErrorCode fault = fault_of_marker(marker); fault != ErrorCode::none) {
      round->all[i].error = fault;
    } else if (services.groups != nullptr && written.at.topic == coord::kOffsetsTopic) {
      const coord::Marker ended{marker.producer_id, marker.producer_epoch, marker.transaction_result};
      coord::Runtime::MarkerOrigin origin;
      origin.coordinator_epoch = marker.coordinator_epoch;
      origin.transaction_version = marker.transaction_version;
      ++round->waiting;
      scheduler.spawn(write_offsets_marker(&services.groups->runtime(), round, i, ended, origin, deadline),
                      "server.offsets_marker");
    } else {
      params.requests.push_back(control_batch(marker, written.at, scheduler.wall_ms()));
      appended.push_back(i);
    }
  }
  std::vector<replica::AppendResult> results = co_await services.partitions.append(std::move(params));
  for (std::size_t i = 0; i < appended.size(); ++i) round->all[appended[i]].error = results[i].error;
  while (round->waiting > 0) {
    co_await round->done.wait();
  }
  for (const Written& written : round->all) {
    if (written.error != ErrorCode::none) ORDEAL_MARK("server.marker_refused");
  }
  co_return answer_of(request, *round);
}

}  // namespace ordeal::server
