#include "workloads/audit/current_brokers.h"

#include <doctest/doctest.h>

namespace ordeal::workload {
namespace {

Endpoint broker(std::uint16_t id) { return {"127.0.0.1", id}; }

LeaderView view(NodeId leader, std::int64_t epoch_sum) { return {{{{"t", 0}, leader}}, epoch_sum}; }

TEST_CASE("the final read starts from the broker with the latest leader epochs, even if it is alone") {
  const auto found = most_current({{broker(1), view(1, 0)}, {broker(2), view(1, 0)}, {broker(3), view(3, 1)}});
  CHECK(found == std::vector{broker(3)});
}

TEST_CASE("without leader epochs, the final read starts from the brokers that agree") {
  const auto found = most_current({{broker(1), view(1, 0)}, {broker(2), view(2, 0)}, {broker(3), view(2, 0)}});
  CHECK(found == std::vector{broker(2), broker(3)});
}

TEST_CASE("brokers that each lead every partition are equally current") {
  CHECK(most_current({{broker(1), view(1, 0)}, {broker(2), view(2, 0)}}).size() == 2);
}

}  // namespace
}  // namespace ordeal::workload
