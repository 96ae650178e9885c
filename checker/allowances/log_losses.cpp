#include "checker/allowances/log_losses.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/evidence/power_loss.h"
#include "checker/properties/words.h"

namespace ordeal::checker {
namespace {

bool was_unclean(const PartitionStory& story, const Reign& reign) {
  const auto own = std::ranges::lower_bound(story.isr, reign.epoch, {}, &IsrState::epoch);
  return story.unclean.contains(reign.epoch) ||
         (own != story.isr.begin() && !std::prev(own)->isr.contains(reign.leader));
}

class LossFinder {
 public:
  LossFinder(const TopicPartition& partition, const Settings& settings, const Evidence& evidence, std::uint64_t t0_ns)
      : partition_(partition),
        settings_(settings),
        evidence_(evidence),
        story_(evidence.story(partition)),
        t0_ns_(t0_ns),
        leader_acks_(settings.acks == Acks::leader && !has_internal_prefix(partition.topic)) {
    for (const FaultSpan& fault : evidence.faults()) {
      if (!fault.acted() || !(replaces_disk(fault) || is_latent_corruption(fault))) continue;
      for (const NodeId node : fault.nodes)
        corruptions_.push_back(
            {node, fault.begin_ns, replaces_disk(fault) ? caught_up_ns(story_.isr, node, fault.begin_ns) : UINT64_MAX});
    }
  }

  std::vector<LogLoss> find() {
    if (settings_.unclean || leader_acks_) add_elections();
    if (!settings_.fsync) add_power_losses();
    // The set of corrupt disks only grows until one of them is repaired.
    std::set<std::uint64_t> repairs;
    for (const Corruption& corruption : corruptions_) repairs.insert(corruption.to_ns);
    for (const std::uint64_t to_ns : repairs) add_corruption(to_ns);
    for (LogLoss& loss : losses_) loss.allowance.where = partition_;
    std::ranges::sort(losses_, {},
                      [](const LogLoss& loss) { return std::pair(!loss.allowance.observed, loss.allowance.from_ns); });
    return std::move(losses_);
  }

 private:
  struct Corruption {
    NodeId node = kNoNode;
    std::uint64_t from_ns = 0, to_ns = 0;
  };

  static bool replaces_disk(const FaultSpan& fault) {
    return std::ranges::count(std::array{"node.amnesia", "node.rollback", "disk.wipe"}, fault.kind) > 0;
  }
  // A replica can rejoin the ISR without having detected it.
  static bool is_latent_corruption(const FaultSpan& fault) {
    return std::ranges::count(std::array{"disk.bitflip", "disk.torn", "disk.fsync_lie", "disk.truncate"}, fault.kind) >
           0;
  }

  [[nodiscard]] std::set<NodeId> corrupt_between(std::uint64_t from_ns, std::uint64_t to_ns) const {
    std::set<NodeId> nodes;
    for (const Corruption& corruption : corruptions_)
      if (corruption.from_ns <= to_ns && from_ns <= corruption.to_ns) nodes.insert(corruption.node);
    return nodes;
  }

  [[nodiscard]] std::string clock(std::uint64_t t_ns) const { return clock_text(std::max(t_ns, t0_ns_), t0_ns_); }

  // The minimum of an internal topic is not known.
  [[nodiscard]] std::size_t min_isr() const {
    return has_internal_prefix(partition_.topic)
               ? 1
               : static_cast<std::size_t>(std::max(1, std::min(settings_.min_isr, settings_.replication)));
  }

  void add_elections() {
    const std::vector<DeposedLeader> deposed = evidence_.deposed_leaders(partition_);
    for (std::size_t i = 1; i < story_.reigns.size(); ++i) {
      const Reign& reign = story_.reigns[i];
      const bool unclean = settings_.unclean && was_unclean(story_, reign);
      const bool flushed = settings_.fsync && reign.leader == story_.reigns[i - 1].leader;
      std::uint64_t end_ns = reign.from_ns;
      for (const DeposedLeader& leader : deposed)
        if (leader.epoch < reign.epoch) end_ns = std::max(end_ns, leader.to_ns);
      if (!unclean && (!leader_acks_ || flushed)) continue;
      const std::string cause =
          fmt::format("n{} became leader in epoch {} at {}{}", reign.leader, reign.epoch, clock(reign.from_ns),
                      unclean ? " by an unclean election, which unclean.leader.election.enable=true permits"
                              : ", and acks=1 waits for the leader only");
      losses_.push_back({{.kind = unclean ? &kUncleanElection : &kUnreplicatedWrite,
                          .cause = cause,
                          .from_ns = reign.not_before_ns,
                          .to_ns = end_ns},
                         unclean});
    }
    if (evidence_.is_fully_traced(partition_) || !evidence_.troubled_between(0, UINT64_MAX)) return;
    losses_.push_back({{.kind = settings_.unclean ? &kUncleanElection : &kUnreplicatedWrite,
                        .cause = "not all elections were recorded",
                        .observed = false},
                       settings_.unclean});
  }

  // A replica with a corrupt disk does not count towards the minimum.
  void add_power_losses() {
    const auto& faults = evidence_.faults();
    std::vector<std::uint64_t> shown;
    if (!story_.isr.empty())
      shown =
          total_power_losses(&story_, faults, min_isr() - std::min(min_isr(), corrupt_between(0, UINT64_MAX).size()));
    for (const std::uint64_t t_ns :
         evidence_.is_fully_traced(partition_) ? shown : total_power_losses(nullptr, faults, 1)) {
      std::set<std::int32_t> down;
      for (const FaultSpan& fault : faults)
        if (is_power_failure(fault) && fault.overlaps(t_ns, t_ns)) down.insert(fault.nodes.begin(), fault.nodes.end());
      const bool observed = std::ranges::binary_search(shown, t_ns) || evidence_.are_all_brokers(down);
      const std::string cause =
          observed ? fmt::format("every in-sync replica lost power with page-cache durability at {}", clock(t_ns))
                   : fmt::format("a broker lost power at {}, and the in-sync replicas were not recorded", clock(t_ns));
      losses_.push_back({{.kind = &kPowerLoss,
                          .cause = cause,
                          .observed = observed,
                          .from_ns = t_ns,
                          .to_ns = power_restored_ns(t_ns, faults)}});
    }
  }

  // A committed record is on min.insync.replicas disks, however far the ISR shrinks afterwards. But without fsync, a
  // broker that may have shut down uncleanly is not eligible to lead (KIP-966).
  [[nodiscard]] bool intact_copy_remains(std::set<NodeId> unreliable) const {
    for (const FaultSpan& fault : evidence_.faults()) {
      const bool stops =
          std::ranges::any_of(std::array{"proc.kill", "proc.restart", "node.", "disk.", "memory.", "broker."},
                              [&](const char* prefix) { return fault.kind.starts_with(prefix); });
      if (stops && fault.acted() && !settings_.fsync) unreliable.insert(fault.nodes.begin(), fault.nodes.end());
    }
    return settings_.acks == Acks::all && unreliable.size() < min_isr();
  }

  // Whether the ISR had only these replicas at some time since the first of their disks was corrupted.
  [[nodiscard]] bool was_whole_isr(const std::set<NodeId>& corrupt, std::uint64_t to_ns) const {
    std::uint64_t from_ns = to_ns;
    for (const Corruption& corruption : corruptions_)
      if (corruption.to_ns >= to_ns) from_ns = std::min(from_ns, corruption.from_ns);
    for (std::size_t i = 0; i < story_.isr.size(); ++i) {
      const bool replaced = i + 1 < story_.isr.size() && story_.isr[i + 1].t_ns < from_ns;
      if (!replaced && story_.isr[i].t_ns <= to_ns && std::ranges::includes(corrupt, story_.isr[i].isr)) return true;
    }
    return false;
  }

  void add_corruption(std::uint64_t to_ns) {
    const std::set<NodeId> corrupt = corrupt_between(to_ns, to_ns);
    const auto because = [&](const char* reason, bool observed = true) {
      return Allowance{
          .kind = &kDiskCorruption,
          .cause = fmt::format("the disks of n{} were corrupted or wiped, {}", fmt::join(corrupt, ", n"), reason),
          .observed = observed,
          .to_ns = to_ns};
    };
    if (leader_acks_) losses_.push_back({because("and acks=1 waits for one disk"), false});
    if (intact_copy_remains(corrupt)) return;
    if (was_whole_isr(corrupt, to_ns) || evidence_.are_all_brokers(corrupt))
      losses_.push_back({because("which includes every in-sync replica")});
    else if (!evidence_.is_fully_traced(partition_))
      losses_.push_back({because("and the in-sync replicas were not recorded", false)});
  }

  const TopicPartition& partition_;
  const Settings& settings_;
  const Evidence& evidence_;
  const PartitionStory& story_;
  std::uint64_t t0_ns_;
  bool leader_acks_;
  std::vector<Corruption> corruptions_;
  std::vector<LogLoss> losses_;
};

}  // namespace

std::vector<LogLoss> log_losses(const TopicPartition& partition, const Settings& settings, const Evidence& evidence,
                                std::uint64_t t0_ns) {
  return LossFinder(partition, settings, evidence, t0_ns).find();
}

}  // namespace ordeal::checker
