// Applies link faults to captured frames, and queues each frame until its time. It does no I/O.
#pragma once

#include <map>
#include <set>

#include "broker/base/random.h"
#include "faults/plan/plan.h"
#include "faults/real/links/frame.h"

namespace ordeal::nemesis {

// The payload of a probe datagram begins with this. Only the rule with that number applies to it, on any port.
struct ProbeHeader {
  static constexpr std::uint32_t kProbeMagic = 0x4f52444c;
  std::uint32_t magic = kProbeMagic;
  std::uint32_t rule = 0;  // no rule has the number 0
};

struct PacketRule {
  plan::Verb verb = plan::Verb::net_delay;
  plan::Params params;
  std::set<LinkAddresses> links;
  std::uint64_t seed = 0;
};

class Impairer {
 public:
  void add(std::uint32_t number, PacketRule rule);
  // Releases what the rule holds back, and returns how many TCP packets it has affected.
  std::uint64_t remove(std::uint32_t number, Instant now);

  void take(Frame frame, Instant now);
  std::optional<Frame> next_due(Instant now);
  [[nodiscard]] Instant next_time() const { return queue_.empty() ? kForever : queue_.begin()->first; }

 private:
  struct Active {
    PacketRule rule;
    Random random;
    std::map<LinkAddresses, Instant> last_release;
    std::uint64_t affected = 0;
  };
  struct Queued {
    Frame frame;
    std::uint32_t held_by = 0;  // the rule that delayed it most recently
  };

  std::vector<std::uint32_t> rules_for(Frame& frame) const;
  static bool change_content(Active& active, Frame& frame);
  void schedule(Frame segment, const std::vector<std::uint32_t>& rules, Instant now);
  static std::optional<Instant> release_time(Active& active, Frame& segment, Instant arrival);  // nullopt: it is lost

  std::map<std::uint32_t, Active> rules_;
  std::multimap<Instant, Queued> queue_;
  std::size_t queued_bytes_ = 0;
};

}  // namespace ordeal::nemesis
