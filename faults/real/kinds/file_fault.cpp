// The faults of single file operations. Each begins with the first operation that it affects, and counts if
// it has affected one on every target.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/outage.h"

namespace ordeal::nemesis {
namespace {

class FileFault final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (!choose_volumes()) return;
    invoke();
    tolerate_exits();
    for (const std::string& host : resolution.targets) {
      if (const Status armed = calls(host).arm(step); !armed) return give_up(armed.error().text);
    }
    await_operation(now() + planned_duration());
  }

  void heal() override {
    const auto operations = disarm();
    if (!operations) return healed(false, operations.error().text);
    observed = fmt::format("{} file operations affected", *operations);
    for (const std::string& host : resolution.targets) {
      if (hits_[host] == 0) discount("no matching file operation was seen on " + host);
    }
    heal_after_exits();
  }

 private:
  [[nodiscard]] const FaultFs& calls(const std::string& host) const {
    return *world().equipment.volumes.at(host)->calls();
  }

  // Disarms every target, even after an error. Returns the number of operations that were affected.
  Result<std::uint64_t> disarm() {
    Result<std::uint64_t> operations = 0;
    for (const std::string& host : resolution.targets) {
      const auto hits = calls(host).disarm(step.id);
      hits_[host] = std::max(hits_[host], hits.value_or(0));
      if (operations) operations = hits ? *operations + hits_[host] : hits;
    }
    return operations;
  }

  void give_up(std::string why) {
    if (const auto undone = disarm(); !undone) add(why, "the rollback failed too: " + undone.error().text);
    withdraw_tolerance();
    failed(why);
  }

  void await_operation(Instant deadline) {
    for (const std::string& host : resolution.targets) {
      const auto hits = calls(host).hits(step.id);
      if (!hits) return give_up(hits.error().text);
      if (*hits > 0) return begun(host + ": a file operation was affected");
    }
    if (!heal_wanted && now() < deadline) return after(2ms, [this, deadline] { await_operation(deadline); });
    const auto operations = disarm();
    if (!operations) return give_up(operations.error().text);
    if (*operations > 0) return begun("a file operation was affected");
    withdraw_tolerance();
    missed("no matching file operation was seen");
  }

  std::map<std::string, std::uint64_t> hits_;  // by host
};

}  // namespace

std::unique_ptr<Fault> make_file_fault(Injector& injector) { return std::make_unique<FileFault>(injector); }

}  // namespace ordeal::nemesis
