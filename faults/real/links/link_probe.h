// Sends rounds of UDP datagrams over one directed link, and reports what happened to them.
#pragma once

#include <set>
#include <vector>

#include "broker/base/types.h"
#include "faults/real/switch.h"

namespace ordeal::nemesis {

struct ProbeSample {
  std::size_t sent = 0;
  std::set<std::uint32_t> arrived;
  std::size_t duplicated = 0;
  std::size_t reordered = 0;
  std::size_t changed = 0;
  std::vector<Duration> latencies;
  bool link_works = false;  // the round's last datagram, which no rule affects, has arrived
};

class LinkProbe {
 public:
  static constexpr std::size_t kDatagramBytes = 1000;

  static Result<LinkProbe> open(const Host& from, const Host& to);
  void send_round(std::uint32_t rule, std::size_t count);  // the link engine applies only that rule to them
  const ProbeSample& sample();                             // of the latest round, so far

 private:
  Fd sender_;
  Fd receiver_;
  std::uint32_t round_ = 0;
  ProbeSample sample_;
};

}  // namespace ordeal::nemesis
