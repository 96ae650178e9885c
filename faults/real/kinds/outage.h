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
  void choose_hosts();    // the broker or application instance of each target, running or not
  bool choose_volumes();  // the same, provided that each uses its data directory
  [[nodiscard]] std::vector<Managed*> victim_processes() const;

  Status kill_victims();
  [[nodiscard]] const Fault* killer_of(const Managed& victim) const;  // of the incarnation that this fault chose
  void stop_victims(const std::function<void(const Status&)>& done);  // fails unless each shuts down cleanly
  void restart_victims();                                             // and reports the heal when they serve again
  void await_victims(const std::function<void(Managed&)>& each);      // each leads to one call of victim_done()
  void victim_done(const Result<std::string>& result);
  virtual void victims_done(const Result<std::string>& result) { healed(result); }

  // Between these calls, a process may exit because of the fault, and then stays down. One that the fault has affected
  // may also exit later, and is then restarted.
  void tolerate_exits();
  void heal_after_exits();  // restarts those that have exited
  // For a fault that had no effect. Restarts the brokers that an earlier fault has made exit meanwhile.
  void withdraw_tolerance();

  std::string observed;  // the evidence so far

 private:
  void stop_tolerating_exits();
  void restart(Managed& managed);
  [[nodiscard]] Fault* holder_of(const std::string& process) const;

  std::set<std::pair<std::string, int>> killed_;  // processes and their incarnations
  std::string trouble_;
  std::size_t pending_ = 0;
};

}  // namespace ordeal::nemesis
