#include "broker/server/metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/base/printable.h"

namespace ordeal::server {
namespace {

double seconds_of(Duration duration) { return std::chrono::duration<double>(duration).count(); }

// By convention, exactly the names of counters end in _total.
void declare(std::string& out, std::string_view name, std::string_view help, std::string_view type = "gauge") {
  fmt::format_to(std::back_inserter(out), "# HELP ordeal_{0} {1}\n# TYPE ordeal_{0} {2}\n", name, help,
                 name.ends_with("_total") ? "counter" : type);
}

void scalar(std::string& out, std::string_view name, std::string_view help, auto value) {
  declare(out, name, help);
  fmt::format_to(std::back_inserter(out), "ordeal_{} {}\n", name, value);
}

std::string label_value(std::string_view text) {
  std::string escaped;
  for (const char c : printable(text)) {
    if (c == '\\' || c == '"') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

}  // namespace

void Metrics::count_request(std::string_view api, std::size_t request_bytes, std::size_t response_bytes,
                            Duration took) {
  OfApi& counters = apis_[api];
  ++counters.requests;
  counters.request_bytes += request_bytes;
  counters.response_bytes += response_bytes;
  counters.seconds += seconds_of(took);
  for (std::size_t i = 0; i < kBounds.size(); ++i) counters.within[i] += seconds_of(took) <= kBounds[i] ? 1 : 0;
}

void Metrics::follow(meta::ImagePtr image) {
  const meta::ImagePtr before = std::exchange(image_, std::move(image));
  if (!before) return;
  for (const auto& [id, topic] : image_->topics_by_id()) {
    const meta::TopicPtr old = before->topic(id);
    if (!old || old == topic) continue;
    for (std::size_t i = 0; i < old->partitions.size(); ++i) {
      const meta::PartitionImage& then = old->partitions[i];
      const meta::PartitionImage& now = topic->partitions[i];
      if (now.leader != self_) continue;
      elections_ += now.leader_epoch != then.leader_epoch ? 1 : 0;
      isr_shrinks_ += std::ranges::count_if(then.isr, [&](NodeId node) { return !now.in_isr(node); });
      isr_expands_ += std::ranges::count_if(now.isr, [&](NodeId node) { return !then.in_isr(node); });
    }
  }
}

void Metrics::render_requests(std::string& out) const {
  const auto to = std::back_inserter(out);
  const auto counter = [&](std::string_view name, std::string_view help, std::uint64_t OfApi::* value) {
    declare(out, name, help);
    for (const auto& [api, counters] : apis_)
      fmt::format_to(to, "ordeal_{}{{api=\"{}\"}} {}\n", name, api, counters.*value);
  };
  counter("requests_total", "Handled requests.", &OfApi::requests);
  counter("request_bytes_total", "Bytes received in requests.", &OfApi::request_bytes);
  counter("response_bytes_total", "Bytes sent in responses.", &OfApi::response_bytes);
  declare(out, "request_duration_seconds", "Time until the response is ready, including waits.", "histogram");
  for (const auto& [api, counters] : apis_) {
    const auto sample = [&](std::string_view part, const std::string& bound, auto value) {
      fmt::format_to(to, "ordeal_request_duration_seconds_{}{{api=\"{}\"{}}} {}\n", part, api, bound, value);
    };
    for (std::size_t i = 0; i < kBounds.size(); ++i)
      sample("bucket", fmt::format(",le=\"{}\"", kBounds[i]), counters.within[i]);
    sample("bucket", ",le=\"+Inf\"", counters.requests);
    sample("sum", "", counters.seconds);
    sample("count", "", counters.requests);
  }
}

std::string Metrics::render(const Gauges& gauges) const {
  std::size_t led = 0;
  std::size_t under_replicated = 0;
  std::size_t offline = 0;
  for (const auto& [name, topic] : gauges.image->topics()) {
    for (const meta::PartitionImage& partition : topic->partitions) {
      led += partition.leader == self_ ? 1 : 0;
      under_replicated +=
          partition.leader == self_ &&
                  partition.isr.size() < (partition.moving() ? partition.origin : partition.replicas).size()
              ? 1
              : 0;
      offline += partition.leader == kNoNode ? 1 : 0;
    }
  }
  std::string out;
  render_requests(out);
  scalar(out, "connections", "Open connections of clients and brokers.", gauges.connections);
  scalar(out, "failed_authentications_total", "Failed TLS handshakes and logins.", failed_logins_);
  scalar(out, "denied_operations_total", "Operations that ACLs denied.", denials_);
  scalar(out, "throttle_seconds_total", "Pauses that quotas imposed.", seconds_of(throttled_));
  scalar(out, "active_controller", "1 if this node is the active controller.", gauges.controller == self_ ? 1 : 0);
  scalar(out, "leader_partitions", "Partitions that this broker leads.", led);
  scalar(out, "under_replicated_partitions", "Partitions that this broker leads with an incomplete ISR.",
         under_replicated);
  scalar(out, "offline_partitions", "Partitions of the cluster without a leader.", offline);
  scalar(out, "leader_elections_total", "Partition elections that this broker won.", elections_);
  scalar(out, "isr_shrinks_total", "Replicas that left an ISR that this broker leads.", isr_shrinks_);
  scalar(out, "isr_expands_total", "Replicas that joined an ISR that this broker leads.", isr_expands_);
  declare(out, "consumer_lag_records",
          "End offset minus committed offset, for the groups that this broker coordinates.");
  for (const auto& [group, at, records] : gauges.lags) {
    fmt::format_to(std::back_inserter(out),
                   "ordeal_consumer_lag_records{{group=\"{}\",topic=\"{}\",partition=\"{}\"}} {}\n", label_value(group),
                   at.topic, at.partition, records);
  }
  return out;
}

}  // namespace ordeal::server
