// One client of the `register` workload: the committed offset of a group and partition is a register that it writes and
// reads, with others who do the same.
//
// It is no member: nobody owns anything, the group has no generation, and the coordinator takes whatever comes last. No
// two commits of a run write the same value, so that an answer tells which of them it saw. The offsets mean no records.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "workloads/host/host_drive.h"
#include "workloads/host/lives.h"
#include "workloads/register/config.h"

namespace ordeal::workload {

class RegisterClient {
 public:
  RegisterClient(ClientContext context, const RegisterConfig& reg);
  Status run(const Stage& stage);

 private:
  Status come_up();
  Status round();
  void commit(std::uint16_t object);
  void fetch(std::uint16_t object);

  const ClientContext context_;
  const RegisterConfig& reg_;
  Random random_;
  Lives lives_;
  std::vector<TopicPartition> objects_;
  const history::Membership nobody_;  // of the group, and no member
  Offset next_;                       // the value of its next commit
  Offset stride_;
  bool answered_ = false;
  std::unique_ptr<client::GroupClient> client_;
};

}  // namespace ordeal::workload
