#include "workloads/recording/header.h"

#include <doctest/doctest.h>

#include <set>

using namespace ordeal;

TEST_CASE("value ids are dense over hosts, and no two senders share one however many each host has") {
  std::set<std::uint64_t> ids;
  std::size_t given = 0;
  constexpr std::int32_t kSenders[] = {2, 1, 5};
  for (std::uint32_t host = 0; host < 3; ++host) {
    workload::LogConfig config;
    config.value_stride = 3;
    config.value_offset = host;
    for (std::int32_t sender = 0; sender < kSenders[host]; ++sender) {
      history::Header header;
      workload::give_values(header, config, sender, kSenders[host]);
      const auto rounds = static_cast<std::uint64_t>(20 / kSenders[host]);  // every host sends 20 values
      for (std::uint64_t n = 0; n < rounds; ++n, ++given) ids.insert(header.value_first + n * header.value_stride);
    }
  }
  CHECK(ids.size() == given);
  CHECK(*ids.rbegin() == given - 1);
}
