// The families of causes. Each derives its allowances from the run, and matches anomalies against their bounds.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <memory>

#include "checker/allowances/allowance.h"
#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/words.h"

namespace ordeal::checker {

class Causes {
 public:
  explicit Causes(Scope& run)
      : scope(run), index(run.index), journal(run.journal), settings(run.settings), evidence(run.evidence) {}
  virtual ~Causes() = default;

  // Returns the allowance whose bounds contain the anomaly, preferring an observed one. It may add to the anomaly's
  // proof.
  virtual Allowance* match(Finding& anomaly) = 0;
  // Counts a matched anomaly towards the allowance's limit.
  virtual void consume(const Allowance& /*allowance*/, const Finding& /*anomaly*/) {}
  // Whether the loss of any write to this partition might match.
  [[nodiscard]] virtual bool exposes_writes(std::uint16_t /*object*/) const { return false; }

 protected:
  [[nodiscard]] std::uint64_t end_of(const Send& send) const { return send.end_ns == 0 ? index.t1_ns : send.end_ns; }
  [[nodiscard]] const Partition& partition_of(const Finding& anomaly) const { return index.partitions[anomaly.object]; }
  [[nodiscard]] std::string clock(std::uint64_t t_ns) const {
    return clock_text(std::max(t_ns, index.t0_ns), index.t0_ns);
  }

  // Returns the stored allowance with this kind, cause and place, which is added if it is new.
  Allowance* stored(Allowance allowance);
  // When the producer sent the last record to this partition that was acknowledged before it sent this one.
  std::uint64_t last_written_ns(const Send& send);
  const std::vector<DeposedLeader>& deposed_leaders(const TopicPartition& partition);

  Scope& scope;
  const Index& index;
  const Journal& journal;
  const Settings& settings;
  const Evidence& evidence;

 private:
  std::map<std::string, Allowance> allowances_;
  std::map<TopicPartition, std::vector<DeposedLeader>> deposed_;
  std::map<std::pair<std::uint32_t, std::uint16_t>, std::vector<const Send*>>
      acknowledged_;  // by process and partition
};

inline bool is_one_of(Prop prop, std::initializer_list<Prop> props) { return std::ranges::count(props, prop) > 0; }
inline bool is_send_order(Prop prop) { return prop == &kNonmonotonicSend || prop == &kIntNonmonotonicSend; }

// Returns the number that follows `label` in the evidence of a fault, but at least 0.
std::int64_t number_after(std::string_view label, std::string_view evidence, std::int64_t otherwise);

// Whether the final read lacks a copy of the duplicate, although neither retention nor compaction can have removed it.
bool has_lost_copy(const Index& index, const Finding& duplicate);

std::unique_ptr<Causes> deletions(Scope& scope);
std::unique_ptr<Causes> producer_restarts(Scope& scope);
std::unique_ptr<Causes> early_ends(Scope& scope);
std::unique_ptr<Causes> late_requests(Scope& scope);
std::unique_ptr<Causes> stale_responses(Scope& scope);
std::unique_ptr<Causes> share_deliveries(Scope& scope);
std::unique_ptr<Causes> expired_groups(Scope& scope);
std::unique_ptr<Causes> lost_logs(Scope& scope);

}  // namespace ordeal::checker
