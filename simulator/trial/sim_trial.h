// One trial in a simulated world: a cluster, a workload with native clients, faults, heal, audit, verdict.
//
// The same steps as a trial on real processes, and the same judge. A world is good only if the checker passes the
// clients' history, no invariant broke, no broker ended itself, and the cluster became whole again after the heal.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "checker/verdict/check.h"
#include "faults/scenario/player.h"
#include "simulator/trial/liveness.h"
#include "simulator/trial/sim_cluster.h"
#include "workloads/program/modest.h"
#include "workloads/recording/progress.h"

namespace ordeal::history {
class Recorder;
}
namespace ordeal::workload {
class Auditor;
class EnvDriver;
class ScriptedClient;
struct Chosen;
}  // namespace ordeal::workload

namespace ordeal::probes {
class Probe;
}

namespace ordeal::sim {

class AclProbe;
class SimWorkers;
class TopicProbe;

struct TrialOptions {
  ClusterOptions cluster;
  std::optional<workload::LogConfig>
      workload;  // workload::default_workload() if none; bootstrap and seed are filled in
  std::function<void(const TraceEvent&)> on_trace;     // each event as it is emitted, for people
  std::function<void(const MessageSeen&)> on_message;  // each message once it arrived or was lost
  bool keep_evidence = false;                          // also of a world that passed
  bool keep_messages = false;
  bool recreate_topic = false;                        // topic_probe.h
  std::vector<std::string> probes;                    // workloads/probes/kinds.h
  std::function<void(std::string_view)> on_phase;  // before each phase begins
};

// What a world leaves behind: everything that a run's folder holds (docs/formats/sim.md).
struct Evidence {
  history::History history;
  checker::Context context;
  std::vector<TraceEvent> traces;
  std::optional<plan::Plan> plan;                       // drawn, with what its roles resolved to
  std::map<std::string, std::string> effective;         // settings under Kafka's names
  std::vector<std::pair<std::string, Instant>> phases;  // when each began
  workload::LogConfig workload;
  std::vector<MessageSeen> messages;  // with TrialOptions::keep_messages
  DrawLog draws;                      // with ClusterOptions::log_draws
};

struct TrialResult {
  std::uint64_t seed = 0;
  std::uint64_t digest = 0;
  std::uint64_t last_draw = 0;
  Duration simulated{};
  std::int64_t faults = 0;  // verified
  std::vector<FaultEvent> events;
  // Of invariants. "Fatal" is this file's, and what NodeEnded names; liveness.h has the rest.
  std::vector<Violation> violations;
  std::string trouble;                // why the harness could not judge; empty: it could
  bool unmet = false;                 // the trouble is that a script's situation did not come about
  checker::Verdict verdict;
  std::map<std::string, std::uint64_t> mutations_ran;  // by name, those switched on
  std::vector<BranchRun> branch_runs;                  // those told, while the world was driven; from its begin on
  std::map<std::string, std::int64_t> fault_kinds;     // verified, by verb
  std::set<std::string, std::less<>> event_kinds;      // of the traces about the workload's topics
  std::map<std::string, std::uint64_t> probe_bursts;   // by kind; only of probes whose findings count
  std::uint64_t steps = 0;                             // tasks and deliveries that the world executed
  std::shared_ptr<const Evidence> evidence;            // null for a world that passed, unless it was asked for

  checker::Outcome outcome() const;  // the checker's and the invariants' together; unknown with trouble
  std::string sentence() const;      // one line for people
};

class Trial {
 public:
  explicit Trial(TrialOptions options);
  ~Trial();
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;

  SimCluster& cluster() { return *cluster_; }
  World& world() { return cluster_->world(); }
  const workload::LogConfig& workload() const { return workload_; }
  workload::Progress& progress() { return progress_; }
  workload::EnvDriver& clients() { return *driver_; }  // after prepare()
  // A client beside the workload's own: it ends before those, and its history counts.
  void welcome(std::shared_ptr<workload::ScriptedClient> guest) { guests_.push_back(std::move(guest)); }
  void pause_clients(bool paused);                     // nothing new is sent or begun meanwhile

  // In this order; a script does what it likes in between.
  Status prepare();                             // nodes serve, topics exist with full ISRs
  void start_clients();                         // records flow from now on
  void drive(plan::Plan drawn, Duration time);  // under a drawn plan
  Status play(const scenario::Scenario& scenario);  // its script, instead
  TrialResult finish();  // heal, converge, outcomes, audit, verdict

  TrialResult give_up(std::string why);  // instead of finish(): a situation did not come about
  // What `course` comes to, which calls the above; or that a broker is done for (NodeEnded), and what was seen up to then.
  TrialResult to_the_end(const std::function<TrialResult()>& course);

  // All of it with one plan.
  static TrialResult run(TrialOptions options, plan::Plan drawn, Duration time);

 private:
  ClusterHooks hooks();
  void set_stage(const std::vector<std::string>& client_hosts, std::optional<mutation::Bug> bug, std::function<void(NodeId)> stop);
  const plan::Plan* plan() const { return player_ ? player_->plan() : nullptr; }
  std::vector<FaultEvent> fault_events() const;
  void watch_files();
  void count_operations(std::int64_t tick = 1);
  void end_faults();
  void demand_of_core();
  bool any_wiped() const;
  bool any_disk_damaged() const;
  bool any_disk_corrupted() const;
  bool has_had(std::string_view fault) const;
  void compare_derived_state();
  void compare_tables();
  std::map<std::string, std::int64_t> progress_counts(Duration bound);  // by the description of a stall
  void demand_progress_between_faults(Duration elapsed);
  Status start_probes();
  bool probes_apply() const;
  void end_probes();
  void compare_coordinators();
  bool coordinators_kept() const;  // no fault was allowed to cost them what they had committed
  void demand_served_workers();
  void demand_stable_ends();
  void demand_liveness();
  void demand_progress();
  void demand_replicas_current();
  bool end_guests();
  Status prepare_workers();
  void choose_workloads();
  void end_clients();
  bool end_workers();
  void let_retention_rest();
  void audit();
  void audit_offsets();
  checker::Context context() const;
  void judge();
  void close_books();
  void begin_phase(std::string name);
  void keep_evidence();

  TrialOptions options_;
  workload::LogConfig workload_;
  std::vector<std::unique_ptr<workload::Chosen>> chosen_;  // the workloads that have workers; those that send come first
  workload::Progress progress_;
  TrialResult result_;
  Evidence evidence_;
  std::unique_ptr<FaultStage> stage_;
  std::unique_ptr<scenario::Player> player_;
  std::unique_ptr<SimCluster> cluster_;
  env::Env* client_ = nullptr;
  std::unique_ptr<workload::EnvDriver> driver_;
  std::vector<std::shared_ptr<workload::ScriptedClient>> guests_;
  std::vector<std::unique_ptr<SimWorkers>> workers_;  // one per chosen workload
  std::vector<std::unique_ptr<probes::Probe>> probes_;
  struct Stall {
    std::int64_t count = -1;
    Duration length{};
  };
  std::map<std::string, Stall> stalls_;  // of the progress counts, since the last fault
  std::unique_ptr<TopicProbe> topic_probe_;
  std::unique_ptr<AclProbe> acl_probe_;  // null without an authorizer
  std::unique_ptr<history::Recorder> audit_recorder_;
  std::unique_ptr<workload::Auditor> auditor_;
  std::uint64_t counted_ = 0;
  Instant driven_{};
  bool watching_ = false;
};

// The plan of a seed when none is given: kills, power cuts, crashes inside file calls, pauses, cuts, clean restarts.
plan::Plan default_plan();

}  // namespace ordeal::sim
