// One client of the `txn` workload: transactions of sends and polls over partitions drawn at will, as Jepsen's workload
// for Kafka has them. It commits most, aborts some by choice, crashes now and then and comes back under its id.
//
// In one of its lives it is a member of the group, then what it polled is committed within the transaction; in another
// it chooses partitions itself and reads on from where it chose to, or from the start. After a transaction that was not
// committed it goes back to where its polls began, visibly.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "workloads/host/host_drive.h"
#include "workloads/host/lives.h"
#include "workloads/recording/group_member.h"
#include "workloads/recording/recorded_producer.h"
#include "workloads/txn/config.h"

namespace ordeal::workload {

class TxnClient {
 public:
  TxnClient(ClientContext context, const TxnConfig& txn);
  Status run(const Stage& stage);

 private:
  Status come_up();
  Status round();
  void transact();
  void await_outcomes();
  std::vector<Taken> steps();
  Status choose_partitions();
  void crash();
  void end(const std::string& why);
  void vanish();  // its clients are gone; come_up() makes others
  void calm_down();
  bool chance(double share);

  const ClientContext context_;
  const TxnConfig& txn_;
  Random random_;
  Lives lives_;
  std::vector<TopicPartition> objects_;
  std::map<std::size_t, Offset> read_to_;  // of partitions it chose itself
  std::uint64_t next_value_ = 0;
  bool subscribed_ = false;
  bool calm_ = false;  // the end has come: nothing befalls it any more
  Instant choose_at_{};
  std::unique_ptr<GroupMember> member_;
  std::unique_ptr<RecordedProducer> producer_;
};

}  // namespace ordeal::workload
