// One fault on real processes. Each kind of fault is a subclass in kinds/, which injects it, verifies it and heals it.
//
// A fault whose effect cannot be observed is undone and does not count. Its events are fault.resolve, fault.invoke,
// then fault.begin, fault.missed or fault.failed, and after a begin fault.heal.invoke, fault.heal and fault.converged.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "faults/plan/targets.h"
#include "faults/real/world.h"
#include "faults/scenario/stage.h"

namespace ordeal::nemesis {

class Injector;

// The controlling program's response to the event `delegate`.
struct Report {
  std::string status;
  std::string evidence;
  std::map<std::string, std::vector<pid_t>> pids;  // by host, the processes of a broker that runs on this machine

  [[nodiscard]] bool done() const { return status == "done"; }
};

class Fault {
 public:
  enum class State : std::uint8_t { beginning, held, healing, over };
  enum class Outcome : std::uint8_t { open, verified, failed, missed, superseded };

  explicit Fault(Injector& injector) : injector_(injector) {}
  virtual ~Fault() = default;
  Fault(const Fault&) = delete;
  Fault& operator=(const Fault&) = delete;

  // Leads to begun(), missed() or failed(), now or from a callback.
  virtual void begin() = 0;
  // Leads to healed(). It is called only after begun().
  virtual void heal() = 0;
  // The heal is due before the fault has begun. A fault that waits for something gives up here.
  virtual void cancel() {}
  // Returns why other faults leave this one nothing to do on those targets, or an empty string.
  [[nodiscard]] virtual std::string why_superseded(const plan::Resolution& /*targets*/) const { return {}; }
  virtual void on_message(const nlohmann::json& /*event*/) {}  // of the message proxy

  // For a fault that the controlling program injects, at least in part (docs/internals/nemesis.md). That program acts
  // before begin() and after heal().
  void delegate();
  void on_report(const Report& report);
  [[nodiscard]] bool is_delegated() const { return delegated_; }
  [[nodiscard]] bool awaits_report() const { return on_report_ != nullptr; }

  void missed(const std::string& why, bool superseded = false);
  void journal(const std::string& event, nlohmann::json fields) const;

  plan::Step step;
  plan::Resolution resolution;
  scenario::FaultEvents events;
  State state = State::beginning;
  Outcome outcome = Outcome::open;
  bool begin_verified = false;
  bool heal_verified = false;
  bool heal_wanted = false;
  std::string evidence;  // of the latest step
  Instant invoked;
  Instant heal_invoked;
  std::int64_t affected = 0;           // messages, as far as they are reported one by one
  std::map<std::string, int> victims;  // the processes that it must bring back, with their incarnations
  std::set<PortCut> cuts;              // the links that it blocks now
  bool waits_for_other = false;
  std::vector<std::function<void(bool verified)>> inherited;  // heals of other faults that end with this one's

 protected:
  [[nodiscard]] Injector& injector() const { return injector_; }
  [[nodiscard]] World& world() const;

  void invoke(nlohmann::json fields = nlohmann::json::object());
  // `since` is when the effect began, if it took a while to observe it.
  void begun(const std::string& observed, std::optional<Instant> since = std::nullopt);
  void failed(const std::string& why);
  void discount(const std::string& why);  // it has had an effect, but not the planned one, so it does not count
  void healed(bool verified, const std::string& observed, nlohmann::json more = nlohmann::json::object());
  void healed(const Result<std::string>& observed);

  void request(const char* phase, std::function<void(const Report&)> then);  // of the controlling program
  [[nodiscard]] std::vector<pid_t> pids_on(const std::string& host) const;

  // Returns whether each target has a process and is in `equipped`. If not, the fault is missed.
  template <class Equipped>
  bool targets_have(const Equipped& equipped, std::string_view lacking) {
    for (const std::string& host : resolution.targets) {
      if (!equipped.contains(host) || (!delegated_ && world().find(host) == nullptr))
        return missed(host + " " + std::string(lacking)), false;
    }
    return true;
  }
  [[nodiscard]] bool other_is_active(plan::Verb verb, const std::function<bool(const Fault&)>& conflicts = {}) const;
  [[nodiscard]] bool other_is_active_on_targets() const;  // of the same kind

  // Timers end with the fault.
  void after(Duration delay, std::function<void()> then);
  // Calls `then` with true once the condition holds, or with false after the timeout.
  void when(std::function<bool()> condition, Duration timeout, std::function<void(bool)> then);
  [[nodiscard]] Duration planned_duration() const;  // 24 h if it lasts until the plan ends

 private:
  void record_heal(bool verified, const std::string& observed, nlohmann::json more);
  void finish(const std::function<void()>& callback, bool verified);
  [[nodiscard]] std::set<std::string>* absent_nodes() const;
  [[nodiscard]] Status set_disk_states(DiskState disks) const;

  Injector& injector_;
  bool delegated_ = false;
  std::function<void(const Report&)> on_report_;
  Report report_{.status = "done"};  // the latest one
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ordeal::nemesis
