// What the faults of processes have in common. They are verified by what the kernel reports of each process, never by a
// signal that was accepted.
#pragma once

#include "faults/real/fault.h"

namespace ordeal::nemesis {

inline constexpr Duration kProcessTimeout = 5s;  // SIGKILL takes 0.1 s for a process with a gigabyte to free

class Outage : public Fault {
 public:
  using Fault::Fault;
  void heal() override { restart_victims(); }

 protected:
  // Chooses the processes that run on the targets. If there is none, the fault is missed and the result is false.
  bool choose_victims(bool may_be_paused);
  // Chooses the broker or application instance of each target, running or not. Each must be in `equipped`.
  template <class Equipped>
  bool choose_hosts(const Equipped& equipped, std::string_view lacking) {
    for (const std::string& host : resolution.targets) {
      if (!equipped.contains(host) || world().find(host) == nullptr)
        return missed(host + " " + std::string(lacking)), false;
      victims[host] = world().find(host)->incarnation;
    }
    return true;
  }
  bool choose_volumes();
  [[nodiscard]] std::vector<Managed*> victim_processes() const;

  Status kill_victims();
  void restart_victims();                                         // and reports the heal when they serve again
  void await_victims(const std::function<void(Managed&)>& each);  // each leads to one call of victim_done()
  void victim_done(const Result<std::string>& result);

  // Between these calls, a process may exit because of the fault, and then stays down. One that the fault has affected
  // may also exit later, and is then restarted.
  void tolerate_exits();
  void stop_tolerating_exits();
  void heal_after_exits();  // restarts those that have exited

  std::string observed;  // the evidence so far

 private:
  void restart(Managed& managed);
  [[nodiscard]] Fault* holder_of(const std::string& process) const;

  std::string trouble_;
  std::size_t pending_ = 0;
};

}  // namespace ordeal::nemesis
