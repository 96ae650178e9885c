#include "checker/linear/log.h"

#include <algorithm>
#include <utility>

namespace ordeal::linear {
namespace {

struct Slot {  // all operations with one key
  std::uint64_t first_ret = kNever;
  std::uint64_t last_call = 0;
};

bool is_append(std::uint64_t key) { return (key & 1) != 0; }

LogFinding twice(std::span<const LogOp> ops, std::uint32_t log, std::uint64_t key) {
  LogFinding found{Answer::violated, "two appends returned the same offset"};
  for (const LogOp& op : ops)
    if (op.log == log && op.key == key && found.witness.size() < 2) found.witness.push_back(op);
  return found;
}

// Looked up again, since a history has one violation at most that is told: who ended first, and who began last before it.
LogFinding inversion(std::span<const LogOp> ops, std::uint32_t log, std::uint64_t key) {
  const LogOp* first_end = nullptr;
  const LogOp* last_begin = nullptr;
  for (const LogOp& op : ops) {
    if (op.log != log) continue;
    if (op.key == key && (first_end == nullptr || op.ret < first_end->ret)) first_end = &op;
    if (op.key < key && (last_begin == nullptr || op.call > last_begin->call)) last_begin = &op;
  }
  const char* why = "an append completed before another began, but has the higher offset";
  if (!is_append(key)) why = "a read of the end offset includes an append that had not begun";
  if (!is_append(last_begin->key)) why = is_append(key) ? "a read of the end offset misses an append that had "
                                                          "already completed" : "the end offset regressed";
  return {Answer::violated, why, {*last_begin, *first_end}};
}

class LogCheck {
 public:
  LogCheck(std::span<const LogOp> ops, std::uint32_t logs) : ops_(ops), first_(logs + 1), highest_(logs) {}

  LogFinding run() {
    if (!lay_out()) return sorted();
    std::vector<Slot> slots(first_.back());
    for (const LogOp& op : ops_) {
      Slot& slot = slots[first_[op.log] + op.key];
      if (is_append(op.key) && slot.first_ret != kNever) return twice(ops_, op.log, op.key);
      slot.first_ret = std::min(slot.first_ret, op.ret);
      slot.last_call = std::max(slot.last_call, op.call);
    }
    for (std::uint32_t log = 0; log < highest_.size(); ++log) {
      std::uint64_t last_call = 0;
      for (std::uint64_t at = first_[log]; at < first_[log + 1]; ++at) {
        if (slots[at].first_ret < last_call) return inversion(ops_, log, at - first_[log]);
        last_call = std::max(last_call, slots[at].last_call);
      }
    }
    return {};
  }

 private:
  // Where each log's slots begin; false if there would be many more slots than operations.
  bool lay_out() {
    for (const LogOp& op : ops_) highest_[op.log] = std::max(highest_[op.log], op.key + 1);
    for (std::size_t log = 0; log < highest_.size(); ++log) {
      if (highest_[log] > 8 * (ops_.size() + 1024)) return false;
      first_[log + 1] = first_[log] + highest_[log];
    }
    return first_.back() <= 4 * (ops_.size() + 1024);
  }

  LogFinding sorted() {
    std::vector<LogOp> ops(ops_.begin(), ops_.end());
    std::ranges::sort(ops, {}, [](const LogOp& op) { return std::pair(op.log, op.key); });
    std::uint64_t last_call = 0;  // of smaller keys
    for (std::size_t i = 0, end = 0; i < ops.size(); i = end) {
      if (i == 0 || ops[i].log != ops[i - 1].log) last_call = 0;
      std::uint64_t latest = last_call;
      for (end = i; end < ops.size() && ops[end].log == ops[i].log && ops[end].key == ops[i].key; ++end) {
        if (end > i && is_append(ops[i].key)) return twice(ops_, ops[i].log, ops[i].key);
        if (ops[end].ret < last_call) return inversion(ops_, ops[i].log, ops[i].key);
        latest = std::max(latest, ops[end].call);
      }
      last_call = latest;
    }
    return {};
  }

  const std::span<const LogOp> ops_;
  std::vector<std::uint64_t> first_;    // by log: its first slot; one more for the end
  std::vector<std::uint64_t> highest_;  // by log: one more than its highest key
};

}  // namespace

LogFinding check_logs(std::span<const LogOp> ops, std::uint32_t logs) { return LogCheck(ops, logs).run(); }

}  // namespace ordeal::linear
