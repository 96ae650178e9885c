// One member of the `share` workload. It acquires records, accepts most, and releases or rejects some. It is
// deliberately unreliable: it processes slowly, pauses beyond its locks, leaves, and crashes with or without closing
// its connections.
#pragma once

#include "workloads/host/host_drive.h"
#include "workloads/host/lives.h"
#include "workloads/recording/group_member.h"
#include "workloads/share/config.h"

namespace ordeal::workload {

class SharerLoop {
 public:
  SharerLoop(ClientContext context, const ShareConfig& share);
  Status run(const Stage& stage);

 private:
  Status come_up();
  Status round(bool draining);
  std::vector<Taken> poll(bool draining);
  void record_passed_over(const client::SharedBatch& batch, Instant now);
  void linger(const std::vector<Taken>& taken);
  history::Outcome outcome_for(const Taken& record);
  void acknowledge(const std::vector<client::Acknowledgement>& all);
  void lower_limit();
  void end(const std::string& why);
  bool drained();

  ClientContext context_;
  const ShareConfig* share_;
  std::uint64_t run_hash_;
  Random random_;
  Lives incarnations_;
  Accidents departures_;
  std::unique_ptr<client::ShareClient> client_;
  std::unique_ptr<client::ShareClient> hanging_;  // crashed, but its connections are still open
  bool seen_record_ = false;
  Instant lower_at_;                               // Instant::max(): never, or already done
  std::vector<std::int32_t> deliveries_;           // the delivery counts of the last poll's records
  std::map<std::size_t, Instant> passed_over_at_;  // by object: when that was last recorded
  Instant quiet_since_{};
  Instant look_at_{};
  std::optional<std::int64_t> lag_;
};

}  // namespace ordeal::workload
