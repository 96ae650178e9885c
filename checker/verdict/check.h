// The judge's front door: a history and what is known about the trial go in, a verdict comes out.
//
// Pure: no clock, no file, no global; the simulator calls it on in-memory histories, ordeal-check on run folders.
// Soundness rules: docs/internals/checker.md. It never looks at broker code, only at what clients saw and what the log holds.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <span>
#include <set>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "checker/allowances/allowance.h"
#include "checker/properties/list.h"
#include "workloads/history/history.h"

namespace ordeal::checker {

enum class Acks : std::uint8_t { none, leader, all };

// What a fetch, process, commit pipeline declares to be.
enum class Delivery : std::uint8_t { none, at_most_once, at_least_once, exactly_once, effectively_once };

// Which key a record has: as its value tells (workloads/history/payload.h), or nobody knows.
enum class Keys : std::uint8_t { unknown, none, unique, hot };

// What the clients and brokers really ran with. Defaults are Kafka's.
struct Settings {
  Acks acks = Acks::all;
  bool idempotence = true;
  bool retries = true;         // attempts may be repeated
  bool one_in_flight = false;  // max.in.flight.requests.per.connection == 1
  bool fsync = false;          // log.flush.interval.messages == 1
  bool unclean = false;        // unclean.leader.election.enable
  bool read_committed = true;
  bool subscribe = false;     // consumers use groups
  bool reset_latest = false;  // auto.offset.reset=latest
  bool compaction = false;
  Keys keys = Keys::unknown;
  std::int32_t transaction_version = 0;         // 0: nobody said, so the weaker one is assumed
  std::int32_t transaction_timeout_ms = 0;      // the longest of any producer; 0: nobody said, 60000
  std::int32_t transaction_scan_ms = 10000;     // how often the coordinator looks for timed out ones
  std::int32_t offsets_partitions = 0;          // of __consumer_offsets; 0: not known
  Delivery delivery = Delivery::none;           // pipeline.order
  std::string pipeline_source, pipeline_group;  // pipeline.source (topic), pipeline.group
  std::int64_t producer_expiry_ms = 86'400'000;
  std::optional<std::int64_t> request_timeout_ms;             // the shortest of any client
  std::optional<std::int64_t> retention_ms, retention_bytes;  // the lowest at any time; negative for no limit
  std::int64_t value_size = 100;                              // the largest of any producer
  std::int32_t min_isr = 1;
  std::int32_t replication = 3;
};

// From a map under Kafka's names (docs/formats/trial.md). invalid_argument names the key and the value.
Result<Settings> parse_settings(const std::map<std::string, std::string>& config);

// One line of faults.jsonl, or the simulator's equal. `body` holds all fields.
struct FaultEvent {
  std::uint64_t t_ns = 0;
  std::string event;  // "fault.begin", "fault.heal", "node.exit", ...
  std::string id;     // "f3"; empty for events that are no fault's
  nlohmann::json body;
};

// One line of a broker's trace.jsonl. `body` holds all fields ("topic", "partition", "leader_epoch", "isr", ...).
struct TraceEvent {
  std::uint64_t t_ns = 0;
  std::int32_t node = -1;
  std::string kind;  // "partition.leader"
  nlohmann::json body;
};

struct Context {
  std::string run_id;
  std::string promise_set = "declared";
  Settings settings;
  std::vector<FaultEvent> faults;  // any order
  bool faults_known = true;        // false: nobody recorded faults, so anything may have happened
  std::vector<TraceEvent> traces;  // any order
  std::uint64_t min_faults = 0;
  std::vector<std::string> required_faults;
  std::vector<std::int32_t> nodes;  // broker ids, if known beyond the traces
  // Why the harness' own records are incomplete ("faults.jsonl ends before nemesis.stop"); each makes the verdict
  // unknown at best.
  std::vector<std::string> harness_gaps;
  std::string workload;    // its name, if known: the properties that it exists for must be checked
  std::string live_alarm;  // what the live check reported; without a violation to confirm it the verdict is unknown
  // The first invariant that a simulation saw broken. Later violations name it, and only the faults shortly before it.
  struct Cause {
    std::uint64_t t_ns = 0;
    std::string text;
  };
  std::optional<Cause> first_cause;
};

enum class Promise : std::uint8_t { promised, allowed, not_judged };
enum class Standing : std::uint8_t { held, violated, allowed, unknown };
enum class Outcome : std::uint8_t { pass, fail, unknown };

// One operation of a witness, whole: what a reader of the report needs to see.
struct Operation {
  std::string writer;  // the history file's writer
  std::uint16_t process = 0;
  history::Function function = history::Function::send;
  history::Type type = history::Type::ok;
  std::uint64_t time_ns = 0;
  TopicPartition where;
  Offset offset = kNoOffset;
  std::uint64_t value = history::kNoValue;
  LeaderEpoch leader_epoch = kNoEpoch;
  std::int32_t error_code = 0;
  std::string error;  // "REQUEST_TIMED_OUT: ..." for fail and info; a foreign payload's reason for reads
  // Only for transactions and groups.
  std::int64_t txn = history::kNoTxn;
  std::string group, member, transactional_id;
  std::int32_t generation = -1;
  ProducerId producer_id = kNoProducerId;  // of audited records and of markers
  ProducerEpoch producer_epoch = -1;
  std::string marker;  // "commit", "abort": no operation but a marker that the auditor found
  bool transactional = false;
  // Only for share groups.
  std::int32_t deliveries = -1;
  NodeId node = kNoNode;
  std::string outcome;
};

struct LogRecord {  // one side of "what stands there now"
  Offset offset = kNoOffset;
  std::uint64_t value = history::kNoValue;
  LeaderEpoch leader_epoch = kNoEpoch;
  std::string where;  // "audit of t-0", "read by consumer-1"
};

struct Violation {
  std::string property;
  Standing status = Standing::violated;  // violated, or allowed (shown, not red)
  std::string title;
  std::vector<std::string> story;
  std::vector<Operation> operations;
  std::set<std::string> staged_by;  // the transactional ids that staged the offset commits which it concerns
  std::vector<LogRecord> records;
  std::vector<std::string> faults;    // ids active between from_ns and to_ns
  std::vector<nlohmann::json> trace;  // raw events around it
  std::uint64_t from_ns = 0;
  std::uint64_t to_ns = 0;
};

struct Property {
  Prop kind = nullptr;  // null: the row about the settings
  std::string name;   // "lost-write"
  std::string title;  // "no acknowledged write is lost"
  Promise promised = Promise::promised;
  Standing status = Standing::held;
  std::uint64_t count = 0;     // occurrences found, allowed ones included
  std::uint64_t violated = 0;  // of these, how many break a promise
  std::string why;
  std::optional<std::size_t> first_violation;  // index into Verdict::violations
  bool checked = true;          // false: the run could not have shown a violation; `status` is unknown, `why` the reason
  std::uint64_t by_client = 0;  // of `count`, how many the client library caused
  bool required = false;        // a pass needs it to be checked
};

struct Counts {
  std::uint64_t operations = 0;  // sends, polls, reads, list_ends, audited records: completed or not
  std::uint64_t sends_ok = 0, sends_fail = 0, sends_info = 0;
  std::uint64_t info_landed = 0, info_absent = 0;
  std::uint64_t reads = 0, polls = 0, audited = 0;
  std::uint64_t partitions = 0, partitions_drained = 0;
  std::uint64_t faults_acted = 0;
  // Only where the workload has them (`has_*`): transactions by what became of them, groups, pipelines.
  bool has_txns = false, has_groups = false, has_pipeline = false;
  std::uint64_t txns = 0, txns_committed = 0, txns_aborted = 0, txns_unknown = 0;
  std::uint64_t unknown_committed = 0, unknown_aborted = 0;  // of the unknown ones, what their markers say
  std::uint64_t offset_commits = 0, offset_answers = 0, gains = 0;
  std::uint64_t inputs = 0, inputs_done = 0, outputs = 0;
};

// What one worker of a pipeline did in one generation of its group.
struct WorkerShare {
  std::string worker;
  std::int32_t generation = -1;  // -1: not known
  std::uint64_t attempts = 0;    // outputs sent
  std::uint64_t outputs = 0;     // of these, there for good
  std::uint64_t commits = 0;     // offset commits accepted
  std::uint64_t repeated = 0;    // outputs of an input that another output had been made of
};

// Of the acknowledged writes and commits, how many could not have been lost without failing the run.
struct Protection {
  struct Share {
    std::uint64_t covered = 0, total = 0;
  };
  Share writes, transactions;
};

struct Verdict {
  Outcome outcome = Outcome::unknown;
  std::string run_id;
  std::string sentence;              // one line for people
  std::vector<std::string> reasons;  // why fail or unknown, one each; notes about the evidence
  std::vector<std::string> missing_evidence;  // the reasons that would prevent a pass if there were no failure
  std::string promise_set;
  std::vector<Property> properties;   // in the order of the guarantee table
  std::vector<Violation> violations;  // at most a few per property; Property::count has the truth
  Counts counts;
  std::vector<WorkerShare> workers;  // of a pipeline, by worker and generation
  std::vector<Allowance> allowances;  // those that matched an anomaly
  Protection protection;
  std::uint64_t t0_ns = 0;  // when the history begins

  const Property* find(std::string_view property) const;  // nullptr if it was not judged at all
};

struct Options {
  std::size_t max_witnesses = 8;  // violations spelled out per property
  unsigned threads = 2;
  std::span<const Prop> properties = kProperties;  // these, and maybe more
};

// Errors are the harness': value ids that are not dense, objects out of range. invalid_argument for an unknown set.
Result<Verdict> check(const history::History& history, const Context& context, const Options& options = {});

nlohmann::json to_json(const Verdict& verdict);  // verdict.json
nlohmann::json aggregates(const history::History& history, const Context& context,
                          std::size_t buckets = 240);  // aggregates.json
std::string summary(const Verdict& verdict);           // the PASS/FAIL block
std::string property_table(std::span<const Prop> properties);  // Markdown, by area
int exit_code(Outcome outcome);                        // 0, 1, 2

}  // namespace ordeal::checker
