// clock.jump, clock.drift and clock.strobe. A fault counts once a process of each target has read the changed clock.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class ClockFault final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    if (!targets_have(world().equipment.clocks, "has no clock of its own")) return;
    for (const std::string& host : resolution.targets) {
      const std::vector<pid_t> pids = pids_on(host);
      if (pids.empty()) return missed(host + " is not running");
      const std::string why = clock(host).why_unreached(pids);
      if (!why.empty()) return missed(fmt::format("the clock of {} cannot be changed: {}", host, why));
    }
    invoke();
    for (const std::string& host : resolution.targets) clock(host).add(step);
    when([this] { return all_read(); }, kReadTimeout,
         [this](bool read) {
           if (read) return begun(offsets(), invoked);
           remove();
           missed(fmt::format("no process read the clock within {} s", kReadTimeout / 1s));
         });
  }

  // If the host's processes are down, paused or asleep, a probe reads the healed clock in their place.
  void heal() override {
    remove();
    when([this] { return all_read(); }, kHealTimeout,
         [this](bool) {
           for (const std::string& host : resolution.targets) {
             const Status read = clock(host).was_read(false) ? Status() : clock(host).probe();
             if (!read) return healed(false, read.error().text);
           }
           healed(true, offsets());
         });
  }

 private:
  static constexpr Duration kReadTimeout = 3s;
  static constexpr Duration kHealTimeout = 500ms;

  [[nodiscard]] HostClock& clock(const std::string& host) const { return *world().equipment.clocks.at(host); }

  [[nodiscard]] bool all_read() const {
    return std::ranges::all_of(resolution.targets, [this](const std::string& host) {
      return clock(host).was_read(false) || (step.params.timers && clock(host).was_read(true));
    });
  }

  void remove() const {
    for (const std::string& host : resolution.targets) clock(host).remove(step.id);
  }

  [[nodiscard]] std::string offsets() const {
    std::string text;
    for (const std::string& host : resolution.targets) {
      add(text, fmt::format("{}: wall clock offset {:.1f} ms", host, ms(clock(host).offset())));
    }
    return text;
  }
};

}  // namespace

std::unique_ptr<Fault> make_clock_fault(Injector& injector) { return std::make_unique<ClockFault>(injector); }

}  // namespace ordeal::nemesis
