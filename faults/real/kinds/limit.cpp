// cpu.limit and memory.limit. A fault begins when the kernel first enforces the limit, and counts if
// the kernel has enforced it on every target.
#include <fmt/format.h>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/outage.h"

namespace ordeal::nemesis {
namespace {

class Limit : public Outage {
 public:
  using Outage::Outage;

  void begin() final {
    if (other_is_active_on_targets()) return missed("another fault limits the same resource", true);
    if (!targets_have(world().equipment.cgroups, "has no cgroup")) return;
    choose_hosts();
    invoke();
    for (const std::string& host : resolution.targets) {
      before_[host] = enforced(group(host));
      const Result<std::string> set = limit(group(host));
      if (!set) return failed(set.error().text + (lift_all() ? "" : "; the rollback failed too"));
      add(observed, host + ": " + *set);
    }
    if (may_kill()) tolerate_exits();
    when([this] { return heal_wanted || total_enforced() > 0; }, planned_duration(),
         [this](bool) {
           if (total_enforced() > 0) return begun(observed, invoked);
           if (may_kill()) withdraw_tolerance();
           const Status lifted = lift_all();
           lifted ? missed("the process stayed below the limit") : failed(lifted.error().text);
         });
  }

  void heal() final {
    if (const Status lifted = lift_all(); !lifted) return healed(false, lifted.error().text);
    observed = fmt::format("the limit is lifted; the kernel has enforced it {} times", total_enforced());
    for (const auto& [host, before] : before_) {
      if (enforced(group(host)) == before) discount(host + " stayed below the limit");
    }
    may_kill() ? heal_after_exits() : healed(true, observed);
  }

 private:
  [[nodiscard]] virtual Result<std::string> limit(const Cgroup& group) const = 0;
  [[nodiscard]] virtual Status lift(const Cgroup& group) const = 0;
  [[nodiscard]] virtual std::uint64_t enforced(const Cgroup& group) const = 0;

  [[nodiscard]] bool may_kill() const { return step.verb == plan::Verb::memory_limit; }
  [[nodiscard]] const Cgroup& group(const std::string& host) const { return world().equipment.cgroups.at(host); }

  [[nodiscard]] std::uint64_t total_enforced() const {
    std::uint64_t total = 0;
    for (const auto& [host, before] : before_) total += enforced(group(host)) - before;
    return total;
  }

  [[nodiscard]] Status lift_all() const {
    for (const std::string& host : resolution.targets) ORDEAL_TRY(lift(group(host)));
    return {};
  }

  std::map<std::string, std::uint64_t> before_;  // by host: how often earlier limits were enforced
};

class CpuLimit final : public Limit {
 public:
  using Limit::Limit;

 private:
  [[nodiscard]] Result<std::string> limit(const Cgroup& group) const override {
    const std::uint64_t share = step.params.per_million > 0 ? step.params.per_million : plan::kMillion / 10;
    ORDEAL_TRY(group.limit_cpu(share));
    return fmt::format("throttled to {:g} % of a core", static_cast<double>(share) / 1e4);
  }
  [[nodiscard]] Status lift(const Cgroup& group) const override { return group.limit_cpu(std::nullopt); }
  [[nodiscard]] std::uint64_t enforced(const Cgroup& group) const override { return group.times_throttled(); }
};

class MemoryLimit final : public Limit {
 public:
  using Limit::Limit;

 private:
  [[nodiscard]] Result<std::string> limit(const Cgroup& group) const override {
    return described(group.limit_memory(step.params.room),
                     [](std::uint64_t bytes) { return fmt::format("reached its limit of {} MiB", bytes >> 20U); });
  }
  [[nodiscard]] Status lift(const Cgroup& group) const override { return group.lift_memory_limit(); }
  [[nodiscard]] std::uint64_t enforced(const Cgroup& group) const override { return group.times_at_memory_limit(); }
};

}  // namespace

std::unique_ptr<Fault> make_cpu_limit(Injector& injector) { return std::make_unique<CpuLimit>(injector); }
std::unique_ptr<Fault> make_memory_limit(Injector& injector) { return std::make_unique<MemoryLimit>(injector); }

}  // namespace ordeal::nemesis
