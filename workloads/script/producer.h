// A transactional producer that a script tells what to do (the verb `txn`).
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "workloads/recording/recorded_producer.h"
#include "workloads/script/client.h"

namespace ordeal::workload {

class ScriptedProducer final : public ScriptedClient {
 public:
  struct Habits {
    std::int16_t version = 2;  // of the transaction protocol that it speaks
    Duration timeout = 10s;    // of its transactions
  };
  ScriptedProducer(Place place, Habits habits);

  Status obey(const nlohmann::json& order) override;

 private:
  std::string run_send(std::map<std::uint16_t, std::int64_t> counts, Duration within);
  std::string run_offsets(std::map<std::uint16_t, Offset> next, client::GroupIdentity who, Duration within);
  std::string run_end(bool commit, Duration within);
  Status close() override;
  bool begin_life(std::string id, Duration within);
  bool in_transaction();  // begins one if there is none; false: this producer is finished
  std::string outcome(bool good) const;

  const Habits habits_;
  bool named_ = false;
  bool owed_ = false;  // when all is healed, the cluster has to let it write to each of its partitions again
  bool alone_ = false;  // nobody else takes its id: in the end it must not have been told that it is finished
  std::set<std::string> ids_;
  std::map<std::uint16_t, std::int64_t> written_;  // one for each partition it has written to
  std::unique_ptr<RecordedProducer> life_;
};

}  // namespace ordeal::workload
