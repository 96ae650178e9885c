#include "workloads/adapter/family.h"

#include <fmt/format.h>

#include <algorithm>

#include "workloads/adapter/clients.h"
#include "workloads/adapter/sharer.h"
#include "workloads/client/security_properties.h"

namespace ordeal::adapter {
namespace {

client::Properties common(const client::ClientSettings& settings) {
  std::string bootstrap;
  for (const Endpoint& endpoint : settings.bootstrap)
    bootstrap += (bootstrap.empty() ? "" : ",") + endpoint.to_string();
  client::Properties all{
          {"bootstrap.servers", bootstrap},
          {"client.id", settings.client_id},
          {"request.timeout.ms", std::to_string(settings.request_timeout_ms)},
          // Short reconnects and fresh metadata: a trial asks what the cluster does, not how long a client sulks.
          {"reconnect.backoff.ms", "50"},
          {"reconnect.backoff.max.ms", "500"},
          {"retry.backoff.ms", "50"},
          {"retry.backoff.max.ms", "500"},
          {"socket.connection.setup.timeout.ms", "2000"},
          {"socket.connection.setup.timeout.max.ms", "5000"},
          {"metadata.max.age.ms", "2000"},
          {"enable.metrics.push", "false"}};
  std::ranges::copy(client::java_security_properties(), std::back_inserter(all));
  return all;
}

client::Properties followed_by(client::Properties all, const client::Properties& more) {
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

}  // namespace

client::Properties kafka_properties(const client::ProducerSettings& settings) {
  client::Properties all = common(settings);
  all.emplace_back("acks", settings.acks == -1 ? "all" : std::to_string(settings.acks));
  all.emplace_back("enable.idempotence", settings.idempotence ? "true" : "false");
  all.emplace_back("compression.type", settings.compression);
  all.emplace_back("linger.ms", std::to_string(settings.linger_ms));
  all.emplace_back("max.in.flight.requests.per.connection",
                   std::to_string(settings.idempotence ? std::min(settings.max_in_flight, 5) : settings.max_in_flight));
  all.emplace_back("delivery.timeout.ms", std::to_string(settings.delivery_timeout_ms));
  // How long send() itself may wait for metadata or memory: the records behind it wait too.
  all.emplace_back("max.block.ms", "1000");
  if (settings.retries >= 0) all.emplace_back("retries", std::to_string(settings.retries));
  return all;
}

client::Properties kafka_properties(const client::ConsumerSettings& settings) {
  client::Properties all = common(settings);
  all.emplace_back("enable.auto.commit", "false");
  // A position the log no longer has is an error to be seen, not a silent jump.
  all.emplace_back("auto.offset.reset", "none");
  all.emplace_back("isolation.level", settings.isolation);
  if (!settings.rack.empty()) all.emplace_back("client.rack", settings.rack);
  all.emplace_back("check.crcs", "true");
  all.emplace_back("allow.auto.create.topics", "false");
  all.emplace_back("fetch.max.wait.ms", std::to_string(settings.poll_interval_ms));
  all.emplace_back("max.poll.records", std::to_string(settings.poll_max));
  return all;
}

client::Properties kafka_properties(const client::GroupSettings& settings) {
  client::Properties all = kafka_properties(static_cast<const client::ConsumerSettings&>(settings));
  all.emplace_back("group.id", settings.group);
  all.emplace_back("group.protocol", settings.consumer_protocol ? "consumer" : "classic");
  if (!settings.instance.empty()) all.emplace_back("group.instance.id", settings.instance);
  if (settings.consumer_protocol) {
    all.emplace_back("group.remote.assignor", settings.remote_assignor());
  } else {
    const std::string assignors = "org.apache.kafka.clients.consumer.";
    all.emplace_back("partition.assignment.strategy",
                     assignors + (settings.assignor == "cooperative-sticky" ? "CooperativeStickyAssignor"
                                  : settings.assignor == "roundrobin"       ? "RoundRobinAssignor"
                                                                            : "RangeAssignor"));
    all.emplace_back("session.timeout.ms", std::to_string(settings.session_timeout_ms));
    all.emplace_back("heartbeat.interval.ms", std::to_string(std::max(300, settings.session_timeout_ms / 10)));
  }
  all.emplace_back("max.poll.interval.ms", std::to_string(settings.max_poll_interval_ms));
  all.emplace_back("default.api.timeout.ms", std::to_string(settings.request_timeout_ms));
  return all;
}

client::Properties kafka_properties(const client::TxnSettings& settings) {
  client::Properties all = kafka_properties(static_cast<const client::ProducerSettings&>(settings));
  all.emplace_back("transactional.id", settings.transactional_id);
  all.emplace_back("transaction.timeout.ms", std::to_string(settings.transaction_timeout_ms));
  // A record may not outlive its transaction.
  all.emplace_back("delivery.timeout.ms",
                   std::to_string(std::min(settings.delivery_timeout_ms, settings.transaction_timeout_ms)));
  return all;
}

Result<std::unique_ptr<AdapterFamily>> AdapterFamily::start(const std::vector<std::string>& argv,
                                                            client::Properties extra, Limits limits) {
  auto process = Process::start(argv, limits);
  if (!process) return fail(process.error());
  return std::unique_ptr<AdapterFamily>(new AdapterFamily(std::move(*process), std::move(extra)));
}

std::map<std::string, std::string> AdapterFamily::facts() const {
  const Hello& hello = process_->hello();
  std::map<std::string, std::string> facts{{"adapter.protocol", std::to_string(kProtocol)},
                                           {"client.library", hello.library}};
  if (!hello.runtime.empty()) facts["client.runtime"] = hello.runtime;
  return facts;
}

client::Speaks AdapterFamily::speaks() const {
  constexpr std::string_view kRdkafka = "librdkafka ";
  const Hello& hello = process_->hello();
  if (!hello.versions.empty()) return {hello.versions, {}};
  if (hello.core.starts_with(kRdkafka)) return client::rdkafka_speaks(hello.core.substr(kRdkafka.size()));
  return {{}, fmt::format("{} does not report which protocol versions it supports", hello.library)};
}

Result<std::unique_ptr<client::ProducerClient>> AdapterFamily::producer(const client::ProducerSettings& settings,
                                                                        client::OnDelivery on_delivery) {
  const client::Properties all = followed_by(kafka_properties(settings), extra_);
  return AdapterProducer::create(process_, all, std::move(on_delivery));
}

Result<std::unique_ptr<client::ConsumerClient>> AdapterFamily::consumer(const client::ConsumerSettings& settings,
                                                                        std::vector<TopicPartition> table) {
  const client::Properties all = followed_by(kafka_properties(settings), extra_);
  return AdapterConsumer::create(process_, all, std::move(table));
}

Status AdapterFamily::need(const std::string& feature) const {
  const auto& features = process_->hello().features;
  if (std::ranges::find(features, feature) != features.end()) return {};
  return fail(Errc::unsupported, fmt::format("the adapter '{}' does not support {}", kind(), feature));
}

Result<std::unique_ptr<client::GroupClient>> AdapterFamily::member(const client::GroupSettings& settings,
                                                                   std::vector<TopicPartition> table,
                                                                   client::OnRebalance on_rebalance) {
  ORDEAL_TRY(need("groups"));
  const client::Properties all = followed_by(kafka_properties(settings), extra_);
  return AdapterConsumer::create(process_, all, std::move(table), std::move(on_rebalance));
}

Result<std::unique_ptr<client::ShareClient>> AdapterFamily::sharer(const client::ShareSettings& settings,
                                                                   std::vector<TopicPartition> table) {
  ORDEAL_TRY(need("shares"));
  const client::Properties own{{"group.id", settings.group},
                               {"share.acknowledgement.mode", "explicit"},
                               {"share.acquire.mode", settings.exact ? "record_limit" : "batch_optimized"},
                               {"fetch.max.wait.ms", std::to_string(settings.poll_interval_ms)},
                               {"max.poll.records", std::to_string(settings.poll_max)},
                               {"max.poll.interval.ms", std::to_string(settings.max_poll_interval_ms)}};
  return make_sharer(process_, followed_by(followed_by(common(settings), own), extra_), settings, std::move(table));
}

Result<std::unique_ptr<client::TransactionalClient>> AdapterFamily::transactional(const client::TxnSettings& settings,
                                                                                  client::OnDelivery on_delivery) {
  ORDEAL_TRY(need("transactions"));
  const client::Properties all = followed_by(kafka_properties(settings), extra_);
  return AdapterProducer::create(process_, all, std::move(on_delivery));
}

}  // namespace ordeal::adapter
