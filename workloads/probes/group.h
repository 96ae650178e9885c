// What every kind of group has: a coordinator, committed offsets, and the requests of tools.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "workloads/probes/probe_client.h"

namespace ordeal::probes {

struct Committer {  // by default, a client that is no member
  std::string member_id;
  std::optional<std::string> instance_id;
  std::int32_t generation = -1;
};

class ProbeGroup {
 public:
  ProbeGroup(ProbeClient& client, std::string group) : client_(&client), group_(std::move(group)) {}

  env::Task<> find_coordinator();
  [[nodiscard]] const TopicPartition& coordinator() const { return coordinator_; }

  env::Task<ErrorCode> commit(Committer committer, TopicPartition at);
  env::Task<> delete_offset(TopicPartition at, bool is_subscribed);
  env::Task<> delete_group(bool has_members);  // a successful deletion ends the model
  env::Task<> expect_listed(std::string type);
  env::Task<> compare();

  // For commits in transactions.
  Offset next_offset() { return ++last_offset_; }
  void stage(const TopicPartition& at, Offset offset) { staged_[at] = offset; }
  void end_transaction(const TopicPartition& at, bool is_commit);

 private:
  ProbeClient* client_;
  std::string group_;
  TopicPartition coordinator_;
  std::map<TopicPartition, Offset> committed_;
  std::map<TopicPartition, Offset> staged_;
  Offset last_offset_ = 0;
};

}  // namespace ordeal::probes
