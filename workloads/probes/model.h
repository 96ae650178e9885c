// A model predicts the responses to a random sequence of requests, some of which a correct broker must refuse.
//
// It sends one request at a time, in short bursts, and uses groups and ids of its own. So it knows the exact state of
// the brokers as long as every request has a definite outcome. After the first one that has none, its probe replaces it
// by a new model. Between bursts it survives any fault, and that shows whether the state does.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "workloads/probes/probe_client.h"

namespace ordeal::probes {

struct ModelOptions {
  ProbeClient* client = nullptr;
  int number = 0;    // of the models of its probe
  std::string name;  // unique in the cluster
  int transaction_version = 1;
  std::set<std::string>* transactional_ids = nullptr;  // of the probe; they may have an open transaction
};

class Model {
 public:
  Model() = default;
  virtual ~Model() = default;
  Model(const Model&) = delete;
  Model& operator=(const Model&) = delete;

  virtual env::Task<> begin() = 0;
  // Begins a burst: locates the partitions and compares the state. It changes nothing, so it is repeated if
  // inconclusive.
  virtual env::Task<> observe() = 0;
  virtual env::Task<> step() = 0;
  // After this time, a broker may have ended a session or transaction by itself.
  [[nodiscard]] virtual Instant valid_until() const { return kForever; }
  [[nodiscard]] virtual std::vector<TopicPartition> partitions() const = 0;  // whose leaders hold its state
};

std::unique_ptr<Model> make_classic_group_model(const ModelOptions& options);
std::unique_ptr<Model> make_consumer_group_model(const ModelOptions& options);
std::unique_ptr<Model> make_share_group_model(const ModelOptions& options);
std::unique_ptr<Model> make_share_partition_model(const ModelOptions& options);
std::unique_ptr<Model> make_streams_group_model(const ModelOptions& options);
std::unique_ptr<Model> make_log_model(const ModelOptions& options);
std::unique_ptr<Model> make_transaction_model(const ModelOptions& options);
std::unique_ptr<Model> make_admin_model(const ModelOptions& options);
std::unique_ptr<Model> make_offset_expiry_model(const ModelOptions& options);
std::unique_ptr<Model> make_table_model(const ModelOptions& options);

}  // namespace ordeal::probes
