// net.partition and net.simplex: one change of the firewall, verified by probing every link against the sum of all
// cuts.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/link_fault.h"

namespace ordeal::nemesis {
namespace {

class Partition final : public LinkFault {
 public:
  using LinkFault::LinkFault;

  [[nodiscard]] std::string why_superseded(const plan::Resolution& targets) const override {
    const std::set<PortCut> wanted = cuts_of(targets);
    const bool all = !wanted.empty() && std::ranges::includes(injector().sum_of_cuts(), wanted);
    return all && !injector().scripted ? "other faults already block all of its links" : "";
  }

  void heal() override {
    std::uint64_t dropped = 0;
    for (const auto& [cut, packets] : world().firewall().dropped().value_or(std::map<PortCut, std::uint64_t>())) {
      if (cuts.contains(cut)) dropped += packets;
    }
    // Before the links open, so that no reset and no old segment crosses them.
    const Result<int> purged = step.params.purge ? destroy_sockets(true) : 0;
    cuts.clear();
    if (const Status set = injector().apply_cuts(); !set) return healed(false, set.error().text);
    const Duration applied = now() - heal_invoked;
    const ProbeReport report = world().probe(2s);
    std::string observed =
        fmt::format("links open after {:.2f} ms; {}; {} frames dropped", ms(applied), report.evidence, dropped);
    if (step.params.purge) add(observed, fmt::format("{} connections destroyed", purged.value_or(0)));
    if (!purged) add(observed, "old connections were not destroyed: " + purged.error().text);
    healed(report.as_expected, observed, {{"dropped", dropped}, {"purged", purged.value_or(0)}});
  }

 private:
  void begin_on_links() override {
    if (const std::string why = why_superseded(resolution); !why.empty()) return missed(why, true);
    // Without this, a link that was already broken would pass as blocked by this fault.
    if (const ProbeReport before = world().probe(); !before.as_expected) {
      return failed("before the network partition: " + before.evidence);
    }
    nlohmann::json listeners = nlohmann::json::array();
    for (const auto listener : step.params.listeners) listeners.push_back(plan::listener_name(listener));
    invoke({{"listeners", listeners}});
    cuts = cuts_of(resolution);
    if (const Status set = injector().apply_cuts(); !set) return failed(set.error().text);
    const Duration applied = now() - invoked;
    const ProbeReport report = world().probe();
    if (report.as_expected) {
      return begun(
          fmt::format("{} directed links blocked in {:.2f} ms; {}", cuts.size(), ms(applied), report.evidence));
    }
    cuts.clear();
    const Status undone = injector().apply_cuts();
    failed(report.evidence + (undone ? "" : "; the rollback failed too: " + undone.error().text));
  }
};

}  // namespace

std::unique_ptr<Fault> make_partition(Injector& injector) { return std::make_unique<Partition>(injector); }

}  // namespace ordeal::nemesis
