// What a replica says of itself in the trace: roles, ISR, high watermark, truncations.
#include <fmt/format.h>

#include "broker/replica/replica.h"

namespace ordeal::replica {

void Replica::trace_role() {
  TraceSink& trace = context_.env.trace;
  if (partition_.leading()) {
    const std::string isr = fmt::format("{}", fmt::join(partition_.isr(), ","));
    const std::string replicas = fmt::format("{}", fmt::join(partition_.replicas(), ","));
    trace.info("partition.leader", {{"topic", at_.topic},
                                    {"partition", at_.partition},
                                    {"leader_epoch", partition_.leader_epoch()},
                                    {"partition_epoch", partition_.partition_epoch()},
                                    {"isr", isr},
                                    {"replicas", replicas},
                                    {"min_isr", partition_.min_isr()},
                                    {"start_offset", partition_.epoch_start()}});
    hw_traced_ = kNoOffset;
    trace_high_watermark(true);
  } else {
    trace.info("partition.follower", {{"topic", at_.topic},
                                      {"partition", at_.partition},
                                      {"leader_epoch", partition_.leader_epoch()},
                                      {"leader", partition_.leader()}});
  }
}

void Replica::trace_isr() {
  const std::string isr = fmt::format("{}", fmt::join(partition_.isr(), ","));
  const std::string replicas = fmt::format("{}", fmt::join(partition_.replicas(), ","));
  context_.env.trace.info("partition.isr", {{"topic", at_.topic},
                                            {"partition", at_.partition},
                                            {"leader_epoch", partition_.leader_epoch()},
                                            {"partition_epoch", partition_.partition_epoch()},
                                            {"isr", isr},
                                            {"replicas", replicas}});
}

void Replica::trace_high_watermark(bool force) {
  const Offset hw = partition_.high_watermark();
  const Instant now = context_.env.scheduler.now();
  if (!partition_.leading() || hw == hw_traced_) return;
  if (!force && now - hw_traced_at_ < context_.options.hw_trace_interval) return;
  hw_traced_ = hw;
  hw_traced_at_ = now;
  context_.env.trace.info("partition.hw", {{"topic", at_.topic},
                                           {"partition", at_.partition},
                                           {"leader_epoch", partition_.leader_epoch()},
                                           {"hw", hw},
                                           {"min_isr", partition_.min_isr()},
                                           {"log_start", ends_.start},
                                           {"end", ends_.end}});
}

void Replica::trace_truncate(Offset from, Offset to, std::string_view kind) {
  context_.env.trace.info(kind, {{"topic", at_.topic},
                                 {"partition", at_.partition},
                                 {"leader_epoch", partition_.leader_epoch()},
                                 {"from", from},
                                 {"to", to}});
}

}  // namespace ordeal::replica
