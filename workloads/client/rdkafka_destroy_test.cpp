// Triggers the race in the real library against its mock broker. About one destruction in fifty hits it.
#include <doctest/doctest.h>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include <atomic>
#include <memory>
#include <thread>
#include <vector>

#include "workloads/client/rdkafka.h"

namespace ordeal::client {
namespace {

// Returns whether the producer got as far as the send. The library registers a partition a millisecond after its first
// record.
bool dies_after_a_send(const std::string& bootstrap, int number, std::atomic<int>& deliveries) {
  constexpr int kLongMs = 60'000;
  auto made = RdProducer::create(
      {{"bootstrap.servers", bootstrap}, {"transactional.id", std::to_string(number)}, {"log_level", "0"}},
      [&deliveries](const Delivery&) { ++deliveries; });
  if (!made) return false;
  RdProducer& producer = **made;
  const auto sends = [&producer] { return producer.begin().ok() && !producer.produce({"t", 0}, std::nullopt, {}, 0); };
  if (!producer.init(kLongMs).ok() || !sends() || !producer.commit(kLongMs).ok() || !sends()) return false;
  std::this_thread::sleep_for(std::chrono::microseconds(number * 37 % 1200));
  return true;
}

}  // namespace

TEST_CASE("destroying producers while they register a partition does not abort the process") {
  constexpr int kThreads = 60;
  constexpr int kRounds = 4;
  const std::unique_ptr<rd_kafka_t, decltype(&rd_kafka_destroy)> owner(
      rd_kafka_new(RD_KAFKA_PRODUCER, nullptr, nullptr, 0), rd_kafka_destroy);
  const std::unique_ptr<rd_kafka_mock_cluster_t, decltype(&rd_kafka_mock_cluster_destroy)> cluster(
      rd_kafka_mock_cluster_new(owner.get(), 1), rd_kafka_mock_cluster_destroy);
  REQUIRE(rd_kafka_mock_topic_create(cluster.get(), "t", 1, 1) == RD_KAFKA_RESP_ERR_NO_ERROR);
  const std::string bootstrap = rd_kafka_mock_cluster_bootstraps(cluster.get());
  std::atomic<int> died = 0;
  std::atomic<int> deliveries = 0;
  {
    std::vector<std::jthread> threads;
    threads.reserve(kThreads);
    for (int n = 0; n < kThreads; ++n) {
      threads.emplace_back([&, n] {
        for (int round = 0; round < kRounds; ++round)
          died += dies_after_a_send(bootstrap, n * kRounds + round, deliveries) ? 1 : 0;
      });
    }
  }
  CHECK(died > kThreads);  // the mock occasionally rejects one
  CHECK(deliveries >= died);
}

}  // namespace ordeal::client
