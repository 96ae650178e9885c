// Clients behind an adapter, by what a workload asks of them: said in Kafka's own property names.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "workloads/adapter/process.h"
#include "workloads/client/client.h"

namespace ordeal::adapter {

class AdapterFamily final : public client::ClientFamily {
 public:
  // Starts the program. `extra` properties come last, so they win.
  static Result<std::unique_ptr<AdapterFamily>> start(const std::vector<std::string>& argv, client::Properties extra,
                                                      Limits limits = {});

  std::string kind() const override { return process_->hello().client; }
  std::string version() const override { return process_->hello().version; }
  std::map<std::string, std::string> facts() const override;
  client::Speaks speaks() const;  // by the adapter's word, or by the release of the library under it
  Result<std::unique_ptr<client::ProducerClient>> producer(const client::ProducerSettings& settings,
                                                           client::OnDelivery on_delivery) override;
  Result<std::unique_ptr<client::ConsumerClient>> consumer(const client::ConsumerSettings& settings,
                                                           std::vector<TopicPartition> table) override;
  Result<std::unique_ptr<client::GroupClient>> member(const client::GroupSettings& settings,
                                                      std::vector<TopicPartition> table,
                                                      client::OnRebalance on_rebalance) override;
  Result<std::unique_ptr<client::ShareClient>> sharer(const client::ShareSettings& settings,
                                                      std::vector<TopicPartition> table) override;
  Result<std::unique_ptr<client::TransactionalClient>> transactional(const client::TxnSettings& settings,
                                                                     client::OnDelivery on_delivery) override;

 private:
  Status need(const std::string& feature) const;

  AdapterFamily(std::shared_ptr<Process> process, client::Properties extra)
      : process_(std::move(process)), extra_(std::move(extra)) {}

  std::shared_ptr<Process> process_;
  client::Properties extra_;
};

client::Properties kafka_properties(const client::ProducerSettings& settings);
client::Properties kafka_properties(const client::ConsumerSettings& settings);
client::Properties kafka_properties(const client::GroupSettings& settings);
client::Properties kafka_properties(const client::TxnSettings& settings);

}  // namespace ordeal::adapter
