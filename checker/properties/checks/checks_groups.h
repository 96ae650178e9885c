// The checks of transactions, groups and pipelines. The header of each .cpp says what it claims and why that is sound.
#pragma once

#include <map>
#include <memory>

#include "checker/evidence/evidence.h"
#include "checker/evidence/journal.h"

namespace ordeal::checker {

struct Register;
using Registers = std::map<std::pair<std::uint32_t, std::uint16_t>, Register>;  // by group and object

struct Scope {
  Index& index;
  const Journal& journal;
  const Settings& settings;
  const Evidence& evidence;
  Findings& findings;
  std::vector<WorkerShare>& workers;  // of a pipeline
  std::shared_ptr<const Registers> registers{};  // cached by registers_of()
  std::function<bool(const Txn&, Prop)> protects{};  // whether no allowance could explain that violation there

  // The drain of this partition ended so late that every open transaction had to be ended before it, and nobody found
  // that they were ended behind what the auditor read.
  bool settled(std::uint16_t object, const Txn* txn) const;
};

void check_txn_reads(Scope& scope);                   // aborted-transaction-read, intermediate-read
void check_txn_parts(Scope& scope);                   // lost-commit, torn-transaction; what became of unknown commits
void check_fused(Scope& scope);                       // fused-transactions
void check_hanging(Scope& scope);                     // hanging-transaction
void check_zombies(Scope& scope);                     // zombie-write
void check_ownership(Scope& scope);                   // double-ownership, fenced-commit
void check_offsets(Scope& scope);                     // committed-offset-regression
void check_rebalances(Scope& scope);                  // poll-skip and nonmonotonic-poll where a group gave the position
void check_queues(Scope& scope, std::uint16_t object);  // all of share groups
void check_pipeline(Scope& scope);                    // input-skipped and its like

// Whether a producer requested a commit after another one had taken over its transactional id.
bool any_zombie_request(const Scope& scope);

}  // namespace ordeal::checker
