// The faults of single file operations. Each begins with the first operation that it affects.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/clock.h"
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
      if (const Status armed = calls(host).arm(step); !armed) return failed(armed.error().text);
    }
    await_operation(now() + planned_duration());
  }

  void heal() override {
    const auto operations = disarm();
    if (!operations) return healed(false, operations.error().text);
    observed = fmt::format("{} file operations affected", *operations);
    heal_after_exits();
  }

 private:
  [[nodiscard]] const FaultFs& calls(const std::string& host) const {
    return *world().equipment.volumes.at(host)->calls();
  }

  [[nodiscard]] Result<std::uint64_t> disarm() const {
    std::uint64_t operations = 0;
    for (const std::string& host : resolution.targets) {
      const auto hits = calls(host).disarm(step.id);
      if (!hits) return hits;
      operations += *hits;
    }
    return operations;
  }

  void await_operation(Instant deadline) {
    for (const std::string& host : resolution.targets) {
      const auto hits = calls(host).hits(step.id);
      if (!hits) return failed(hits.error().text);
      if (*hits > 0) return begun(host + ": a file operation was affected");
    }
    if (!heal_wanted && now() < deadline) return after(2ms, [this, deadline] { await_operation(deadline); });
    const auto operations = disarm();
    if (!operations) return failed(operations.error().text);
    if (*operations > 0) return begun("a file operation was affected");
    stop_tolerating_exits();
    missed("no matching file operation was seen");
  }
};

}  // namespace

std::unique_ptr<Fault> make_file_fault(Injector& injector) { return std::make_unique<FileFault>(injector); }

}  // namespace ordeal::nemesis
