// One worker of a pipeline: fetches from the source as a member of the group, makes one output of each input, commits.
//
// The order of these is what is tried: exactly-once puts outputs and offsets into one transaction, at-least-once
// commits what is written, at-most-once writes what is committed. Now and then a worker dies in the middle without a
// word and comes back as another process under the same transactional id (one producer a worker, KIP-447), or stands
// still so long that the group goes on without it. Neither is asked of the cluster: it has to cope.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "workloads/eos/config.h"
#include "workloads/host/host_drive.h"
#include "workloads/host/lives.h"
#include "workloads/recording/group_member.h"
#include "workloads/recording/recorded_producer.h"

namespace ordeal::workload {

class Worker {
 public:
  Worker(ClientContext context, const EosConfig& eos);
  Status run(const Stage& stage);

 private:
  enum class Point : std::uint8_t { before_work, in_work, before_commit, after_commit, kCount };
  static_assert(kCrashPoints.size() == static_cast<std::size_t>(Point::kCount));

  Status come_up();
  Status round(const Stage& stage);
  void transact(const std::vector<Taken>& inputs);
  void write_then_commit(const std::vector<Taken>& inputs);
  void commit_then_write(const std::vector<Taken>& inputs);
  void write(const std::vector<Taken>& inputs);
  void rewind(const std::vector<Taken>& inputs);

  bool dies_at(Point point);         // true: it just did
  void die(const std::string& why);  // its clients are gone; come_up() makes others
  void end(const std::string& why);  // the same, but it says so to its group, which need not wait for it
  bool alive() const { return member_ != nullptr; }
  Status health() const;

  const ClientContext context_;
  const EosConfig& eos_;
  Random random_;
  Lives lives_;
  std::vector<TopicPartition> objects_;
  std::vector<std::uint16_t> sinks_;
  std::uint64_t next_value_ = 0;
  bool had_first_crash_ = false;
  Point dies_in_ = Point::before_work;
  std::unique_ptr<GroupMember> member_;
  std::unique_ptr<RecordedProducer> producer_;
};

}  // namespace ordeal::workload
