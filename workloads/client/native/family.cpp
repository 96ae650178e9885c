#include "workloads/client/native/family.h"

#include "workloads/client/native/sharer.h"
#include "workloads/client/native/waiting_clients.h"

namespace ordeal::client {

ClusterOptions NativeFamily::cluster_options(const ClientSettings& settings) const {
  ClusterOptions options;
  options.bootstrap = settings.bootstrap;
  options.client_id = settings.client_id;
  options.request_timeout = std::chrono::milliseconds(settings.request_timeout_ms);
  options.switches = options_.switches;
  options.protocol = options_.protocol;
  return options;
}

std::map<std::string, std::string> NativeFamily::facts() const {
  if (options_.transaction_version == 0) return {};
  return {{"transaction.version", std::to_string(options_.transaction_version)}};
}

Result<std::unique_ptr<ProducerClient>> NativeFamily::producer(const ProducerSettings& settings,
                                                               OnDelivery on_delivery) {
  return std::make_unique<WaitingProducer>(env_, fibers_, cluster_options(settings), settings, std::move(on_delivery));
}

Result<std::unique_ptr<TransactionalClient>> NativeFamily::transactional(const TxnSettings& settings,
                                                                         OnDelivery on_delivery) {
  return std::make_unique<WaitingTransactions>(env_, fibers_, cluster_options(settings), settings,
                                               options_.transaction_version, std::move(on_delivery));
}

Result<std::unique_ptr<ConsumerClient>> NativeFamily::consumer(const ConsumerSettings& settings,
                                                               std::vector<TopicPartition> table) {
  GroupSettings alone;
  static_cast<ConsumerSettings&>(alone) = settings;
  return std::make_unique<WaitingMember>(env_, fibers_, cluster_options(settings), std::move(alone), std::move(table),
                                         nullptr);
}

Result<std::unique_ptr<GroupClient>> NativeFamily::member(const GroupSettings& settings,
                                                          std::vector<TopicPartition> table, OnRebalance on_rebalance) {
  if (!find_assignor(settings.assignor))
    return fail(Errc::invalid_argument, "the native client has no assignor '" + settings.assignor + "'");
  return std::make_unique<WaitingMember>(env_, fibers_, cluster_options(settings), settings, std::move(table),
                                         std::move(on_rebalance));
}

Result<std::unique_ptr<ShareClient>> NativeFamily::sharer(const ShareSettings& settings, std::vector<TopicPartition> table) {
  return std::make_unique<NativeSharer>(env_, fibers_, cluster_options(settings), settings, std::move(table));
}

}  // namespace ordeal::client
