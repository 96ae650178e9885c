// What a workload asks for, in librdkafka's properties.
#include <algorithm>

#include "workloads/client/rdkafka.h"

namespace ordeal::client {

Properties rdkafka_properties(const ClientSettings& settings) {
  std::string bootstrap;
  for (const Endpoint& endpoint : settings.bootstrap)
    bootstrap += (bootstrap.empty() ? "" : ",") + endpoint.to_string();
  return {{"bootstrap.servers", bootstrap},
          {"client.id", settings.client_id},
          // Short reconnects and fresh metadata: a trial asks what the cluster does, not how long a client sulks.
          {"reconnect.backoff.ms", "50"},
          {"reconnect.backoff.max.ms", "500"},
          {"topic.metadata.refresh.interval.ms", "2000"},
          {"topic.metadata.refresh.fast.interval.ms", "100"},
          {"topic.metadata.propagation.max.ms", "60000"},
          {"socket.timeout.ms", std::to_string(settings.request_timeout_ms)},
          {"socket.nagle.disable", "true"},
          {"log_level", "0"}};
}

namespace {

Properties producer_properties(const ProducerSettings& settings) {
  Properties all = rdkafka_properties(settings);
  all.emplace_back("acks", std::to_string(settings.acks));
  all.emplace_back("enable.idempotence", settings.idempotence ? "true" : "false");
  all.emplace_back("compression.codec", settings.compression);
  all.emplace_back("linger.ms", std::to_string(settings.linger_ms));
  all.emplace_back("max.in.flight.requests.per.connection",
                   std::to_string(settings.idempotence ? std::min(settings.max_in_flight, 5) : settings.max_in_flight));
  all.emplace_back("request.timeout.ms", std::to_string(settings.request_timeout_ms));
  all.emplace_back("delivery.timeout.ms", std::to_string(settings.delivery_timeout_ms));
  all.emplace_back("retry.backoff.ms", "50");
  if (settings.retries >= 0) all.emplace_back("message.send.max.retries", std::to_string(settings.retries));
  return all;
}

Properties consumer_properties(const ConsumerSettings& settings) {
  Properties all = rdkafka_properties(settings);
  all.emplace_back("enable.auto.commit", "false");
  all.emplace_back("isolation.level", settings.isolation);
  if (!settings.rack.empty()) all.emplace_back("client.rack", settings.rack);
  all.emplace_back("check.crcs", "true");
  all.emplace_back("fetch.wait.max.ms", std::to_string(settings.poll_interval_ms));
  all.emplace_back("fetch.error.backoff.ms", "100");
  return all;
}

}  // namespace

Result<std::unique_ptr<ProducerClient>> RdFamily::producer(const ProducerSettings& settings, OnDelivery on_delivery) {
  Properties all = producer_properties(settings);
  all.insert(all.end(), extra_.begin(), extra_.end());
  const bool user_logs = std::ranges::any_of(extra_, [](const auto& entry) { return entry.first == "debug" || entry.first == "log_level"; });
  return RdProducer::create(all, std::move(on_delivery), settings.idempotence && !user_logs);
}

Result<std::unique_ptr<TransactionalClient>> RdFamily::transactional(const TxnSettings& settings,
                                                                     OnDelivery on_delivery) {
  Properties all = producer_properties(settings);
  all.emplace_back("transactional.id", settings.transactional_id);
  all.emplace_back("transaction.timeout.ms", std::to_string(settings.transaction_timeout_ms));
  // A record may not outlive its transaction.
  all.emplace_back("delivery.timeout.ms",
                   std::to_string(std::min(settings.delivery_timeout_ms, settings.transaction_timeout_ms)));
  all.insert(all.end(), extra_.begin(), extra_.end());
  return RdProducer::create(all, std::move(on_delivery));
}

Result<std::unique_ptr<ConsumerClient>> RdFamily::consumer(const ConsumerSettings& settings,
                                                           std::vector<TopicPartition> table) {
  Properties all = consumer_properties(settings);
  all.emplace_back("group.id", settings.client_id);  // librdkafka wants one; nothing is committed or joined
  // A position the log no longer has is an error to be seen, not a silent jump.
  all.emplace_back("auto.offset.reset", "error");
  all.insert(all.end(), extra_.begin(), extra_.end());
  return RdConsumer::create(all, std::move(table));
}

Result<std::unique_ptr<GroupClient>> RdFamily::member(const GroupSettings& settings, std::vector<TopicPartition> table,
                                                      OnRebalance on_rebalance) {
  Properties all = consumer_properties(settings);
  all.emplace_back("group.id", settings.group);
  if (!settings.instance.empty()) all.emplace_back("group.instance.id", settings.instance);
  if (settings.consumer_protocol) {
    all.emplace_back("group.protocol", "consumer");
    all.emplace_back("group.remote.assignor", settings.remote_assignor());
  } else {
    all.emplace_back("partition.assignment.strategy", settings.assignor);
    all.emplace_back("session.timeout.ms", std::to_string(settings.session_timeout_ms));
    all.emplace_back("heartbeat.interval.ms", std::to_string(std::max(300, settings.session_timeout_ms / 10)));
  }
  all.emplace_back("max.poll.interval.ms",
                   std::to_string(std::max(settings.max_poll_interval_ms, settings.session_timeout_ms)));
  all.emplace_back("enable.auto.offset.store", "false");
  all.emplace_back("auto.offset.reset", "error");  // the member decides where to go on
  all.insert(all.end(), extra_.begin(), extra_.end());
  return RdConsumer::create(all, std::move(table), std::move(on_rebalance));
}

}  // namespace ordeal::client
