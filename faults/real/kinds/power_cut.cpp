// node.power_cut, and its variants node.amnesia, node.crash and node.rollback.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/random.h"
#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/outage.h"
#include "faults/real/socket_purge.h"

namespace ordeal::nemesis {
namespace {

class PowerCut : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (!choose_volumes()) return;
    invoke();
    cut_power();
  }

  void heal() override {
    cuts.clear();
    const Status opened = injector().apply_cuts();
    opened ? restart_victims() : healed(false, opened.error().text);
  }

 protected:
  [[nodiscard]] Volume& volume(const std::string& host) const { return *world().equipment.volumes.at(host); }

  // Runs while the host is down, after its file system has recovered.
  virtual Status change_disk(const std::string& host) {
    if (step.verb != plan::Verb::node_amnesia) return {};
    add(observed, host + ": the data directory is empty");
    return volume(host).wipe();
  }

  // The links of an external broker may be open, so it must be dead before its disk stops. A kill flushes nothing.
  void cut_power() {
    const Instant since = now();
    Status ready = isolate();
    if (ready && !is_delegated()) ready = stop_disks();
    if (!ready) return give_up(ready.error().text);
    kill_then([this, since](Status done) {
      if (done && is_delegated()) done = stop_disks();
      if (done) done = recover_disks();
      done ? begun(observed, since) : give_up(done.error().text);
    });
  }

  void kill_then(const std::function<void(const Status&)>& then) {
    if (!is_delegated()) return then(kill_victims());
    request("kill", [then](const Report& report) { then(report.done() ? Status() : fail(Errc::io, report.evidence)); });
  }

 private:
  void give_up(std::string why) {
    cuts.clear();
    if (const Status opened = injector().apply_cuts(); !opened) add(why, opened.error().text);
    for (Managed* managed : victim_processes()) {
      if (managed->running()) continue;
      if (const Status started = world().start_serving(*managed); !started) add(why, started.error().text);
    }
    failed(why);
  }

  // The network goes first. An fsync that races with the shutdown of a file system can succeed for data that is lost,
  // and its acknowledgement must not get out. The links stay blocked until the heal, as a machine without power is
  // silent.
  Status isolate() {
    for (const Host& other : world().network().hosts()) {
      for (const std::string& id : resolution.targets) {
        const Host& host = *world().network().find(id);
        if (id != other.id) cuts.insert({{host.port, other.port, 0}, {other.port, host.port, 0}});
      }
    }
    ORDEAL_TRY(injector().apply_cuts());
    if (const ProbeReport report = world().probe(); !report.as_expected) return fail(Errc::io, report.evidence);
    for (Managed* managed : victim_processes()) managed->expecting_exit = true;
    return {};
  }

  [[nodiscard]] Status stop_disks() const {
    for (const std::string& host : resolution.targets) ORDEAL_TRY(volume(host).cut_power());
    return {};
  }

  Status recover_disks() {
    std::set<std::uint32_t> everyone;
    for (const Host& other : world().network().hosts()) everyone.insert(other.address);
    for (const std::string& host : resolution.targets) {
      // Otherwise the kernel would close the dead process's connections after the heal.
      const auto forgotten = destroy_connections(*world().network().find(host), everyone, {});
      if (!forgotten) add(observed, host + " will close its old connections: " + forgotten.error().text);
      const auto lost = volume(host).restore_power();
      if (!lost) return fail(lost.error());
      add(observed, fmt::format("{}: {} unsynced bytes dropped ({})", host, *lost, volume(host).technique()));
      ORDEAL_TRY(change_disk(host));
    }
    return {};
  }
};

// The file system stops in the chosen operation, and then the power goes.
class Crash final : public PowerCut {
 public:
  using PowerCut::PowerCut;

  void begin() override {
    if (!choose_volumes()) return;
    invoke();
    plan::Step armed = step;
    if (armed.params.call == 0) armed.params.call = 1 + Random(step.seed.value_or(0)).fork("call").below(kCallsMax);
    for (const std::string& host : resolution.targets) {
      if (const Status done = volume(host).calls()->arm(armed); !done) return failed(done.error().text);
    }
    const auto stopped = [this](const std::string& host) {
      return volume(host).calls()->hits(step.id).value_or(1) > 0;
    };
    when([this, stopped] { return heal_wanted || std::ranges::all_of(resolution.targets, stopped); },
         injector().scripted ? planned_duration() : 1s,
         [this, stopped](bool) { crash(std::ranges::count_if(resolution.targets, stopped)); });
  }

 private:
  static constexpr std::uint64_t kCallsMax = 20;

  void crash(std::ptrdiff_t stopped) {
    if (stopped == 0 && heal_wanted) {
      const Status undone = disarm();
      return undone ? missed("no matching file operation was seen") : failed(undone.error().text);
    }
    add(observed, fmt::format("{} of {} nodes crashed during a file operation", stopped, resolution.targets.size()));
    if (!step.params.process) return cut_power();
    kill_then([this](Status killed) {
      if (killed) killed = disarm();
      killed ? begun(observed) : failed(killed.error().text);
    });
  }

  [[nodiscard]] Status disarm() const {
    for (const std::string& host : resolution.targets) ORDEAL_TRY(volume(host).calls()->disarm(step.id));
    return {};
  }

  Status change_disk(const std::string& /*host*/) override { return disarm(); }
};

class Rollback final : public PowerCut {
 public:
  using PowerCut::PowerCut;

  void begin() override {
    if (!choose_volumes()) return;
    for (const std::string& host : resolution.targets) {
      if (const Status copied = copy_disk(host); !copied) return failed(copied.error().text);
    }
    when([this] { return heal_wanted; }, plan::rollback_age(step.params),
         [this](bool) {
           invoke();
           age_ = now() - copied_;
           cut_power();
         });
  }

 private:
  [[nodiscard]] std::filesystem::path copy_of(const std::string& host) const {
    return fmt::format("{}.copy-{}", volume(host).directory().string(), copied_.time_since_epoch().count());
  }

  // The process is stopped meanwhile, so that the copy is a state that the disk really had.
  [[nodiscard]] Status copy_disk(const std::string& host) const {
    const TreeScan scan = [pids = pids_on(host)] { return trees_of(pids); };
    const bool runs = scan().can_run();
    Status copied = runs ? stop_tree(scan, kProcessTimeout) : Status();
    if (copied) copied = copy_contents(volume(host).backing(), copy_of(host));
    if (runs) ORDEAL_TRY(resume_tree(scan, kProcessTimeout));
    return copied;
  }

  Status change_disk(const std::string& host) override {
    add(observed, fmt::format("{}: the disk is a copy from {:.1f} s ago", host, ms(age_) / 1000));
    ORDEAL_TRY(volume(host).replace_with(copy_of(host)));
    return run_tool({"rm", "-r", copy_of(host)});
  }

  Instant copied_ = now();
  Duration age_{};
};

}  // namespace

std::unique_ptr<Fault> make_power_cut(Injector& injector) { return std::make_unique<PowerCut>(injector); }
std::unique_ptr<Fault> make_crash(Injector& injector) { return std::make_unique<Crash>(injector); }
std::unique_ptr<Fault> make_rollback(Injector& injector) { return std::make_unique<Rollback>(injector); }

}  // namespace ordeal::nemesis
