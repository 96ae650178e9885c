// The partitions and delays that the proxy applies when there are no network namespaces, and the bytes that they hold
// back. There are no sockets here, and the caller provides the time.
#pragma once

#include <deque>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <random>
#include <set>

#include "broker/base/bytes.h"
#include "broker/base/types.h"
#include "faults/real/link_filter.h"

namespace ordeal::nemesis {

inline void to_json(nlohmann::json& out, const PortCut& cut) {
  out = nlohmann::json::array({cut.from, cut.to, cut.port});
}
inline void from_json(const nlohmann::json& in, PortCut& cut) { cut = {in.at(0), in.at(1), in.at(2)}; }

// Whether one of `links` names this direction of a connection to the listener `direction.port`.
bool covers(const std::set<PortCut>& links, const PortCut& direction);

class LinkTable {
 public:
  struct Delay {
    std::set<PortCut> links;
    Duration by{};
    Duration jitter{};
    std::uint64_t segments = 0;  // that it has delayed
  };

  void set_cuts(const std::set<PortCut>& cuts);
  [[nodiscard]] bool is_blocked(const PortCut& direction) const { return covers(cuts_, direction); }
  void count_withheld(const PortCut& direction);
  [[nodiscard]] const std::map<PortCut, std::uint64_t>& withheld() const { return withheld_; }  // segments, by cut

  void add_delay(const std::string& id, Delay delay) { delays_[id] = std::move(delay); }
  std::uint64_t remove_delay(const std::string& id);               // returns how many segments it has delayed
  Duration delay_next(const PortCut& direction, bool is_counted);  // of the next segment

 private:
  std::set<PortCut> cuts_;
  std::map<PortCut, std::uint64_t> withheld_;
  std::map<std::string, Delay> delays_;
  std::minstd_rand random_{std::random_device()()};
};

// What one end of a connection has sent, and its link has not delivered yet. As in TCP, nothing overtakes.
class Transit {
 public:
  enum class Kind : std::uint8_t { bytes, end, reset };
  struct Segment {
    Kind kind = Kind::bytes;
    Bytes bytes;
    Instant due;
  };

  void push(Segment segment);
  std::optional<Segment> pop(Instant now);
  [[nodiscard]] bool empty() const { return segments_.empty(); }
  [[nodiscard]] bool accepts() const { return size_ < kSizeMax && (empty() || segments_.back().kind == Kind::bytes); }
  [[nodiscard]] Instant next() const { return empty() ? kForever : segments_.front().due; }

 private:
  static constexpr std::size_t kSizeMax = std::size_t{4} << 20U;

  std::deque<Segment> segments_;
  std::size_t size_ = 0;
};

}  // namespace ordeal::nemesis
