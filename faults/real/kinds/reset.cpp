// net.reset and net.half_open: the kernel destroys the sockets at both ends of each connection, or at one.
// If such a fault begins with evidence, the controlling program has already destroyed connections between brokers.
#include <fmt/format.h>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/link_fault.h"

namespace ordeal::nemesis {
namespace {

class Reset final : public LinkFault {
 public:
  using LinkFault::LinkFault;

  void heal() override {
    if (rule_ == 0) return healed(true, "over");
    healed(described(world().equipment.links->repair(rule_),
                     [](std::uint64_t resets) { return fmt::format("{} packets were replaced by resets", resets); }));
  }

 private:
  void begin_on_links() override {
    if (step.params.one_in > 0 && !world().equipment.links) return missed("`one_in` needs network namespaces");
    invoke();
    const Result<int> destroyed = destroy_sockets(true);
    if (!destroyed) return failed(destroyed.error().text);
    if (*destroyed == 0 && evidence.empty()) return missed("there was no connection");
    if (step.params.one_in > 0) {
      const auto rule = world().equipment.links->impair(step, resolution.cuts);
      if (!rule) return failed(rule.error().text);
      rule_ = *rule;
    }
    begun(fmt::format("{} connections destroyed", *destroyed));
  }

  std::uint32_t rule_ = 0;
};

class HalfOpen final : public LinkFault {
 public:
  using LinkFault::LinkFault;

  void heal() override { healed(true, "over"); }

 private:
  // The links are blocked meanwhile, so that the resets do not reach the other ends.
  void begin_on_links() override {
    invoke();
    if (resolution.from.empty()) {
      std::erase_if(resolution.cuts, [this](const plan::Cut& link) {
        return std::ranges::count(resolution.targets, link.from) == 0;  // the targets forget, not their peers
      });
    }
    cuts = cuts_of(resolution);
    if (const Status set = injector().apply_cuts(); !set) return failed(set.error().text);
    const Result<int> destroyed = destroy_sockets(false);
    const ProbeReport blocked = world().probe();  // this also lets the resets reach the firewall
    cuts.clear();
    if (const Status opened = injector().apply_cuts(); !opened) return failed(opened.error().text);
    if (!destroyed) return failed(destroyed.error().text);
    if (!blocked.as_expected) return failed(blocked.evidence);
    if (*destroyed == 0 && evidence.empty()) return missed("there was no connection");
    begun(fmt::format("{} connections destroyed at one end, while the resets were blocked", *destroyed));
  }
};

}  // namespace

std::unique_ptr<Fault> make_reset(Injector& injector) { return std::make_unique<Reset>(injector); }
std::unique_ptr<Fault> make_half_open(Injector& injector) { return std::make_unique<HalfOpen>(injector); }

}  // namespace ordeal::nemesis
