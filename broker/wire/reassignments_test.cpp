// Golden bytes of the reassignment requests, derived from the specification.
#include "broker/wire/messages/reassignments.h"

#include <doctest/doctest.h>

#include "broker/wire/api.h"
#include "broker/wire/test_body.h"

using namespace ordeal;
using namespace ordeal::wire;

TEST_CASE("golden bytes: reassignments") {
  SUBCASE("AlterPartitionReassignments: null cancels, and version 1 can hold the number of replicas") {
    AlterPartitionReassignmentsRequest request{.timeout_ms = 9, .allow_replication_factor_change = false};
    request.topics.push_back({"t", {{5, std::nullopt}}});
    CHECK(body_of(request, 0) == Bytes{0, 0, 0, 9, 2, 2, 't', 2, 0, 0, 0, 5, 0, 0, 0, 0});
    request.topics[0].partitions[0].replicas = std::vector<std::int32_t>{7};
    CHECK(body_of(request, 1) == Bytes{0, 0, 0, 9, 0, 2, 2, 't', 2, 0, 0, 0, 5, 2, 0, 0, 0, 7, 0, 0, 0});
  }
  SUBCASE("ListPartitionReassignments response: replicas, those that come, those that go") {
    ListPartitionReassignmentsResponse response;
    response.topics.push_back({"t", {{5, {7}, {7}, {}}}});
    CHECK(body_of(response, 0) ==
          Bytes{0, 0, 0, 0, 0, 0, 0, 2, 2, 't', 2, 0, 0, 0, 5, 2, 0, 0, 0, 7, 2, 0, 0, 0, 7, 1, 0, 0, 0});
  }
  SUBCASE("AlterReplicaLogDirs: flexible from version 2") {
    AlterReplicaLogDirsRequest request;
    request.dirs.push_back({"d", {{"t", {5}}}});
    CHECK(body_of(request, 1) == Bytes{0, 0, 0, 1, 0, 1, 'd', 0, 0, 0, 1, 0, 1, 't', 0, 0, 0, 1, 0, 0, 0, 5});
    CHECK(body_of(request, 2) == Bytes{2, 2, 'd', 2, 2, 't', 2, 0, 0, 0, 5, 0, 0, 0});
  }
}
