#include "checker/properties/witness.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "checker/evidence/sort.h"
#include "workloads/history/shares.h"

namespace ordeal::checker {

using history::Function;
using history::Record;
using history::Type;

namespace {
// Of one value or place: enough to show it, few enough to search naively. What was sent and what the audit found always
// counts, however often it was read.
constexpr std::size_t kRefsEach = 24;
bool always_told(Function function) { return function == Function::send || function == Function::audit; }
}

Locator::Locator(const Index& index, const std::vector<Finding>& findings) : index_(index) {
  std::vector<bool> values(index.sends.size() + 1);
  std::set<std::uint64_t> strangers;  // values without a send
  for (const Finding& finding : findings) {
    for (const std::uint64_t value : {finding.value, finding.other_value}) {
      if (value >= history::kForeignValue) continue;
      by_value_[value];
      if (value < index.sends.size())
        values[value] = true;
      else
        strangers.insert(value);
    }
    for (const std::int64_t offset : {finding.offset, finding.other_offset})
      if (offset >= 0) by_place_[{finding.object, offset}];
  }
  if (findings.empty()) return;
  for (std::uint32_t f = 0; f < index.history->files.size(); ++f) {
    const auto& blocks = index.history->files[f].blocks;
    for (std::uint32_t b = 0; b < blocks.size(); ++b) {
      for (std::uint32_t i = 0; i < blocks[b].size(); ++i) {
        const Record& r = blocks[b][i];
        const std::uint64_t value = r.value();
        const bool wanted = value < index.sends.size() ? values[value] : strangers.contains(value);
        if (wanted && history::value_is_sent(r.function)) {
          Refs& refs = by_value_[value];
          if (refs.size() < kRefsEach || always_told(r.function)) refs.push_back({f, b, i});
        }
        if ((r.function != Function::read && r.function != Function::audit) || r.object == history::kNoObject) continue;
        const auto place = by_place_.find({index.object_map[f][r.object], r.offset});
        if (place == by_place_.end()) continue;
        if (place->second.size() < kRefsEach || always_told(r.function)) place->second.push_back({f, b, i});
      }
    }
  }
}

std::vector<RecordRef> Locator::about(const Finding& finding) const {
  std::set<RecordRef> refs;
  const auto take = [&](const Refs& more) { refs.insert(more.begin(), more.end()); };
  for (const std::uint64_t value : {finding.value, finding.other_value})
    if (const auto found = by_value_.find(value); found != by_value_.end()) take(found->second);
  for (const std::int64_t offset : {finding.offset, finding.other_offset})
    if (const auto found = by_place_.find({finding.object, offset}); found != by_place_.end()) take(found->second);
  for (const RecordRef& ref : finding.refs)
    if (ref.valid()) refs.insert(ref);
  for (const RecordRef& ref : finding.proof)
    if (ref.valid()) refs.insert(ref);
  if (const RecordRef& end = index_.partitions[finding.object].audit_end; end.valid()) refs.insert(end);
  std::vector<RecordRef> sorted(refs.begin(), refs.end());
  sort_stably(sorted, [&](const RecordRef& ref) { return index_.record(ref).time_ns; });
  return sorted;
}

namespace {
void more_of(const Record& r, const history::FileView& file, Operation& op) {
  op.txn = r.txn();
  if (!history::value_is_sent(r.function)) op.value = history::kNoValue;
  if (r.function == Function::txn_init && r.type == Type::ok) op.producer_id = r.offset;
  const bool in_offset =
      r.function == Function::offset_fetch || r.function == Function::send || r.function == Function::poll;
  if ((in_offset && r.type == Type::invoke) || r.function == Function::txn_init) op.offset = kNoOffset;
  if (r.function == Function::acquire || r.function == Function::acknowledge) op.leader_epoch = kNoEpoch;
  if (r.function == Function::acknowledge) op.outcome = history::outcome_name(history::outcome_of(r));
  if (r.function == Function::acquire) {
    op.deliveries = history::deliveries_of(r);
    op.node = history::node_of(r);
    if (r.type == Type::invoke) {  // the earliest moment at which it can have acquired
      op.time_ns -= std::min(op.time_ns, static_cast<std::uint64_t>(std::max<std::int64_t>(r.offset, 0)));
      op.offset = kNoOffset;
    }
  }
  if (const auto who = file.side.memberships.find(r.detail); who != file.side.memberships.end()) {
    op.group = who->second.group;
    op.member = who->second.instance.empty() ? who->second.member : who->second.instance;
    op.generation = who->second.generation;
  }
  if (const auto name = file.side.txn_ids.find(r.detail); name != file.side.txn_ids.end())
    op.transactional_id = name->second;
}
}  // namespace

std::vector<Operation> with_markers(const Index& index, const std::vector<RecordRef>& about, const Finding& finding) {
  std::vector<Operation> operations;
  std::set<std::pair<std::uint16_t, std::int64_t>> markers;
  const auto add = [&](std::uint16_t object, const history::AuditBatch& batch) {
    if (!markers.emplace(object, batch.base_offset).second) return;
    Operation op;
    op.writer = "audit";
    op.function = Function::audit;
    op.where = index.partitions[object].name;
    op.offset = batch.base_offset;
    op.leader_epoch = batch.leader_epoch;
    op.producer_id = batch.producer_id;
    op.producer_epoch = batch.producer_epoch;
    op.marker = batch.control == history::ControlType::commit ? "commit" : "abort";
    operations.push_back(std::move(op));
  };
  for (const RecordRef& ref : about) {
    Operation op = operation_at(index, ref);
    const std::uint16_t local = index.record(ref).object;
    if (op.function == Function::audit && local != history::kNoObject) {
      const std::uint16_t object = index.object_map[ref.file][local];
      const Partition& partition = index.partitions[object];
      if (const history::AuditBatch* batch = batch_at(partition, op.offset)) {
        op.producer_id = batch->producer_id;
        op.producer_epoch = batch->producer_epoch;
        op.transactional = is_transactional(*batch);
        const history::AuditBatch* marker =
            op.transactional ? marker_behind(partition, batch->producer_id, op.offset) : nullptr;
        if (marker != nullptr) add(object, *marker);
      }
    }
    operations.push_back(std::move(op));
  }
  if (finding.prop != &kZombieWrite) return operations;
  for (const std::int64_t offset :
       {finding.offset, finding.other_offset})  // a marker may be the newer or the older one
    if (const history::AuditBatch* batch = offset < 0 ? nullptr : batch_at(index.partitions[finding.object], offset))
      if (batch->control != history::ControlType::data) add(finding.object, *batch);
  return operations;
}

std::set<std::string> staged_by(const Index& index, const Journal& journal, const std::vector<RecordRef>& records) {
  std::set<std::string> ids;
  for (const RecordRef& ref : records) {
    const Record& commit = index.record(ref);
    if (commit.function != Function::offset_commit || commit.txn() == history::kNoTxn) continue;
    for (const Session& session : journal.sessions)
      if (const RecordRef& init = session.init_invoke;
          !session.transactional_id.empty() && init.file == ref.file && index.record(init).process == commit.process)
        ids.insert(session.transactional_id);
  }
  return ids;
}

Operation operation_at(const Index& index, const RecordRef& ref) {
  const Record& r = index.record(ref);
  const history::FileView& file = index.history->files[ref.file];
  Operation op;
  op.writer = file.header.writer;
  op.process = r.process;
  op.function = r.function;
  op.type = r.type;
  op.time_ns = r.time_ns;
  if (r.object != history::kNoObject) op.where = file.header.objects[r.object];
  op.offset = r.offset;
  op.value = r.value();
  op.leader_epoch = r.leader_epoch();
  more_of(r, file, op);
  if (r.detail == 0) return op;
  if (const auto error = file.side.errors.find(r.detail); error != file.side.errors.end()) {
    op.error = error->second.class_name;
    op.error_code = error->second.code;
    if (!error->second.text.empty()) op.error += ": " + error->second.text;
  } else if (const auto foreign = file.side.foreign.find(r.detail); foreign != file.side.foreign.end()) {
    op.error = fmt::format("{} ({} bytes)", foreign->second.reason, foreign->second.size);
  }
  return op;
}

}  // namespace ordeal::checker
