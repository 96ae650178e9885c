#include "broker/server/metrics_endpoint.h"

#include <fmt/format.h>

#include <array>

#include "broker/base/config_text.h"
#include "broker/coord/group/group_coordinator.h"
#include "broker/security/handshake.h"
#include "broker/server/end_offsets.h"

namespace ordeal::server {
namespace {

constexpr std::size_t kScrapesMax = 32;
constexpr std::size_t kHttpHeadMax = 8 << 10;
constexpr Duration kScrapeTimeout = 15s;

// Returns the first line of the request, once its headers have arrived.
env::Task<Result<std::string>> read_request_line(env::Stream* stream) {
  std::string head;
  while (!head.contains("\r\n\r\n") && !head.contains("\n\n")) {
    if (head.size() > kHttpHeadMax) co_return "";
    std::array<std::uint8_t, 1024> chunk{};
    const Result<std::size_t> count = co_await stream->read_some(chunk);
    if (!count) co_return fail(count.error());
    head += as_text(ByteView(chunk).first(*count));
  }
  co_return head.substr(0, head.find('\n'));
}

}  // namespace

MetricsEndpoint::MetricsEndpoint(Services& services, const Server& server, std::function<bool()> serving)
    : services_(&services), server_(&server), serving_(std::move(serving)), gate_(services.env.scheduler) {}

Status MetricsEndpoint::listen(const Endpoint& at) {
  auto listener = services_->env.network.listen(at);
  if (!listener) return fail(listener.error().at("ordeal.metrics.listener"));
  listener_ = std::move(*listener);
  gate_.spawn(accept_loop(), "metrics.accept");
  return {};
}

env::Task<> MetricsEndpoint::close() {
  gate_.begin_close();
  if (listener_) listener_->close();
  for (const auto& stream : streams_) stream->close();
  co_await gate_.close();
}

env::Task<> MetricsEndpoint::accept_loop() {
  while (!gate_.closing()) {
    auto stream = co_await listener_->accept();
    if (gate_.closing()) co_return;
    if (!stream) {
      services_->env.trace.warn("connection.accept_failed", {{"error", stream.error().text}});
      co_await gate_.sleep_for(100ms);
    } else if (streams_.size() < kScrapesMax) {
      gate_.spawn(serve(streams_.insert(streams_.end(), std::move(*stream))), "metrics.serve");
    }
  }
}

env::Task<> MetricsEndpoint::serve(Streams::iterator stream) {
  const Status served = co_await security::finish_by(&services_->env.scheduler, services_->in(kScrapeTimeout), &*stream,
                                                     respond(stream->get()));
  if (!served) services_->env.trace.debug("metrics.request_failed", {{"error", served.error().text}});
  streams_.erase(stream);
}

std::string MetricsEndpoint::why_unhealthy() const {
  const meta::ImagePtr image = services_->metadata.image();
  const meta::BrokerImage* self = image->broker(services_->config.node_id);
  if (!serving_()) return "the broker is starting or stopping";
  if (self == nullptr || self->fenced) return "the broker is fenced";
  return services_->metadata.controller_id() == kNoNode ? "there is no active controller" : "";
}

env::Task<Status> MetricsEndpoint::respond(env::Stream* stream) {
  const Result<std::string> line = co_await read_request_line(stream);
  if (!line) co_return fail(line.error());
  const std::vector<std::string> words = config_text::split(*line, ' ');
  const std::string path = words.size() == 3 ? words[1].substr(0, words[1].find('?')) : "";
  std::string_view status = "200 OK";
  std::string body;
  if (path.empty()) {
    status = "400 Bad Request";
  } else if (words[0] != "GET" && words[0] != "HEAD") {
    status = "405 Method Not Allowed";
  } else if (path == "/metrics") {
    std::vector<ConsumerLag> lags = co_await consumer_lags();
    body = services_->metrics->render(
        {services_->metadata.image(), services_->metadata.controller_id(), server_->connections(), std::move(lags)});
  } else if (path == "/health") {
    const std::string problem = why_unhealthy();
    if (!problem.empty()) status = "503 Service Unavailable";
    body = (problem.empty() ? "ok" : problem) + "\n";
  } else {
    status = "404 Not Found";
    body = "the paths are /metrics and /health\n";
  }
  const std::string response = fmt::format(
      "HTTP/1.1 {}\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\nContent-Length: {}\r\nConnection: "
      "close\r\n\r\n{}",
      status, body.size(), line->starts_with("HEAD ") ? "" : body);
  co_return co_await stream->write_all(as_bytes(response));
}

// A partition whose leader does not respond is left out.
env::Task<std::vector<ConsumerLag>> MetricsEndpoint::consumer_lags() {
  constexpr std::int16_t kManyGroupsByName = 8;
  std::vector<ConsumerLag> lags;
  if (!serving_()) co_return lags;
  const wire::ListGroupsResponse listed = co_await services_->groups->list({});
  wire::OffsetFetchRequest request;
  for (const auto& group : listed.groups) request.groups.push_back({.group_id = group.group_id});
  const wire::OffsetFetchResponse committed = co_await services_->groups->fetch(std::move(request), kManyGroupsByName);
  std::set<TopicPartition> partitions;
  for (const auto& group : committed.groups) {
    for (const auto& topic : group.topics) {
      for (const auto& partition : topic.partitions) {
        lags.push_back({group.group_id, {topic.name, partition.partition_index}, partition.committed_offset});
        partitions.insert(lags.back().at);
      }
    }
  }
  const EndOffsets ends = co_await end_offsets(services_, std::move(partitions));
  std::erase_if(lags, [&](const ConsumerLag& lag) { return lag.records < 0 || !ends.at(lag.at); });
  for (ConsumerLag& lag : lags) lag.records = std::max<Offset>(*ends.at(lag.at) - lag.records, 0);
  co_return lags;
}

}  // namespace ordeal::server
