#include "faults/real/disks/file_rules.h"

#include <cerrno>

namespace ordeal::nemesis {

void FileRules::add(const std::string& id, plan::Verb verb, plan::Params params) {
  using enum plan::Verb;
  const bool once = verb == disk_eio || verb == disk_short_write || verb == disk_bitflip;
  if (!params.count) params.count = once ? 1 : UINT64_MAX;
  if (params.op.empty()) params.op = verb == disk_slow || verb == disk_stall ? "sync" : "write";
  const std::lock_guard lock(mutex_);
  rules_[id] = {verb, std::move(params), 0};
}

void FileRules::remove(const std::string& id) {
  const std::lock_guard lock(mutex_);
  rules_.erase(id);
  changed_.notify_all();
}

std::uint64_t FileRules::hits(const std::string& id) {
  const std::lock_guard lock(mutex_);
  return rules_.contains(id) ? rules_[id].hits : 0;
}

void FileRules::set_state(DiskState state) {
  const std::lock_guard lock(mutex_);
  if (state_ != DiskState::off || state == DiskState::on) state_ = state;
  changed_.notify_all();
}

bool FileRules::matches(const Rule& rule, const FileCall& call) {
  if (rule.verb == plan::Verb::node_crash && rule.hits > 0) return true;  // the machine has stopped
  if (!call.path.contains(rule.params.path)) return false;
  switch (rule.verb) {
    case plan::Verb::node_crash:
      return call.changes;
    case plan::Verb::disk_full:
      return call.growth > 0;
    case plan::Verb::disk_fsync_lie:
      return call.op.starts_with("sync");
    case plan::Verb::disk_bitflip:
      return call.op == "read";
    default:
      return call.op == rule.params.op || (rule.params.op == "any" && call.op != "exists");
  }
}

bool FileRules::strikes(Rule& rule, const FileCall& call) {
  plan::Params& params = rule.params;
  if (!matches(rule, call) || rule.hits >= params.count) return false;
  if (rule.verb == plan::Verb::disk_full && call.growth <= params.room) {
    params.room -= call.growth;
  } else if (params.skip > 0) {
    --params.skip;
  } else if (params.call > 1) {
    --params.call;
  } else {
    ++rule.hits;
    return true;
  }
  return false;
}

FileOutcome FileRules::apply(std::unique_lock<std::mutex>& lock, const std::string& id, const Rule& rule) {
  const auto over = [&] { return !rules_.contains(id) || state_ != DiskState::on; };
  const int error = rule.params.no_space || rule.verb == plan::Verb::disk_full ? ENOSPC : EIO;
  switch (rule.verb) {
    case plan::Verb::disk_slow:
      changed_.wait_for(lock, rule.params.by, over);
      return {};
    case plan::Verb::disk_stall:
      changed_.wait(lock, over);
      return {};
    case plan::Verb::node_crash:
      changed_.wait(lock, over);
      return rule.hits == 1 ? FileOutcome{.error = EIO, .partial = true} : FileOutcome{};
    case plan::Verb::disk_fsync_lie:
      return {.pretend = true};
    case plan::Verb::disk_bitflip:
      return {.corrupt = true};
    default:
      return {.error = error, .partial = rule.verb == plan::Verb::disk_short_write};
  }
}

FileOutcome FileRules::before(const FileCall& call) {
  std::unique_lock lock(mutex_);
  FileOutcome outcome;
  for (auto& [id, rule] : rules_) {
    if (state_ == DiskState::off || !strikes(rule, call)) continue;
    outcome = apply(lock, std::string(id), Rule(rule));  // copies, because the rule may be removed during a wait
    break;
  }
  if (state_ == DiskState::off) return {.error = EIO};
  if (call.op == "exists" && outcome.error != 0) return {.error = ENOENT};
  return outcome;
}

void FileRules::freed(std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  for (auto& [id, rule] : rules_) rule.params.room += bytes;
}

std::optional<std::uint64_t> FileRules::free_bytes() {
  const std::lock_guard lock(mutex_);
  for (auto& [id, rule] : rules_) {
    if (rule.verb != plan::Verb::disk_full) continue;
    ++rule.hits;
    return rule.params.room;
  }
  return std::nullopt;
}

}  // namespace ordeal::nemesis
