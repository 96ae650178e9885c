// The counters of a broker, and their rendering in the text format of Prometheus.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "broker/meta/image.h"

namespace ordeal::server {

struct ConsumerLag {
  std::string group;
  TopicPartition at;
  std::int64_t records = 0;
};

class Metrics {
 public:
  // What is sampled when the metrics are read.
  struct Gauges {
    meta::ImagePtr image;
    NodeId controller = kNoNode;
    std::size_t connections = 0;
    std::vector<ConsumerLag> lags;
  };

  explicit Metrics(NodeId self) : self_(self) {}

  // `api` must outlive this object.
  void count_request(std::string_view api, std::size_t request_bytes, std::size_t response_bytes, Duration took);
  void count_failed_login() { ++failed_logins_; }
  void count_denial() { ++denials_; }
  void count_throttle(Duration pause) { throttled_ += pause; }
  // Counts the elections and ISR changes since the previous image, for the partitions that this broker leads.
  void follow(meta::ImagePtr image);

  [[nodiscard]] std::string render(const Gauges& gauges) const;

 private:
  static constexpr std::array kBounds{0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 30.0};  // seconds
  struct OfApi {
    std::uint64_t requests = 0;
    std::uint64_t request_bytes = 0;
    std::uint64_t response_bytes = 0;
    double seconds = 0;
    std::array<std::uint64_t, kBounds.size()> within{};
  };
  void render_requests(std::string& out) const;

  NodeId self_;
  meta::ImagePtr image_;
  std::map<std::string_view, OfApi> apis_;
  std::uint64_t failed_logins_ = 0;
  std::uint64_t denials_ = 0;
  Duration throttled_{};
  std::int64_t elections_ = 0;
  std::int64_t isr_shrinks_ = 0;
  std::int64_t isr_expands_ = 0;
};

}  // namespace ordeal::server
