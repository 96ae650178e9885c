// The native client behind the face that workloads know: each call waits on a fiber (fibers.h) for what the coroutines
// beneath it do. So pipelines, memberships and transactions run in simulated worlds as they do on threads.
//
// Heartbeats, fetches and sends go on while nobody calls, as in any Kafka client. Deliveries and rebalances are told as
// they happen, which may be while the body waits for something else; nothing runs beside it otherwise.
#pragma once

#include "workloads/client/client.h"
#include "workloads/client/fibers.h"
#include "workloads/client/native/cluster.h"

namespace ordeal::client {

struct NativeFamilyOptions {
  const mutation::Switches* switches = nullptr;  // what is wrong with these clients; outlives them
  std::int16_t transaction_version = 0;          // 1 or 2, whatever the brokers have agreed on; 0: as they have
  ProtocolOptions protocol;
};

// Its clients may be used within bodies of `fibers` only, on whose Env they are.
class NativeFamily final : public ClientFamily {
 public:
  NativeFamily(env::Env& env, Fibers& fibers, NativeFamilyOptions options = {})
      : env_(env), fibers_(fibers), options_(std::move(options)) {}

  std::string kind() const override { return "native"; }
  std::string version() const override { return ORDEAL_VERSION; }
  std::map<std::string, std::string> facts() const override;
  Time& time() override { return fibers_; }
  Duration tick() const override { return 5ms; }
  Result<std::unique_ptr<ProducerClient>> producer(const ProducerSettings& settings, OnDelivery on_delivery) override;
  Result<std::unique_ptr<ConsumerClient>> consumer(const ConsumerSettings& settings,
                                                   std::vector<TopicPartition> table) override;
  Result<std::unique_ptr<GroupClient>> member(const GroupSettings& settings, std::vector<TopicPartition> table,
                                              OnRebalance on_rebalance) override;
  Result<std::unique_ptr<ShareClient>> sharer(const ShareSettings& settings, std::vector<TopicPartition> table) override;
  Result<std::unique_ptr<TransactionalClient>> transactional(const TxnSettings& settings,
                                                             OnDelivery on_delivery) override;

 private:
  ClusterOptions cluster_options(const ClientSettings& settings) const;

  env::Env& env_;
  Fibers& fibers_;
  NativeFamilyOptions options_;
};

}  // namespace ordeal::client
