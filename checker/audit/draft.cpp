#include "checker/audit/draft.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"

namespace ordeal::checker::audit {

using history::AuditBatch;
using history::Function;
using history::Record;

namespace {

bool returns_record(const Record& record) {
  return record.function == Function::read || record.function == Function::audit;
}

}  // namespace

Draft::Draft(const history::History& history, Context context) : context_(std::move(context)) {
  std::vector<TopicPartition> table;
  for (const history::FileView& view : history.files) {
    std::vector<std::uint16_t> numbers;
    for (const TopicPartition& name : view.header.objects) {
      if (std::ranges::find(table, name) == table.end()) table.push_back(name);
      numbers.push_back(static_cast<std::uint16_t>(std::ranges::find(table, name) - table.begin()));
    }
    const auto renumber = [&numbers](std::uint16_t& object) {
      object = object < numbers.size() ? numbers[object] : history::kNoObject;
    };
    File& file = files_.emplace_back(view, std::vector<Record>{});
    for (const auto& block : view.blocks) file.records.insert(file.records.end(), block.begin(), block.end());
    file.view.blocks.clear();
    for (Record& record : file.records) renumber(record.object);
    for (AuditBatch& batch : file.view.side.batches) renumber(batch.object);
    for (history::ProducerReset& reset : file.view.side.resets) renumber(reset.cause_object);
  }
  for (File& file : files_) file.view.header.objects = table;
}

history::History Draft::history() const {
  history::History history;
  for (const File& file : files_) {
    history.files.push_back(file.view);
    history.files.back().blocks.emplace_back(file.records);
  }
  return history;
}

void Draft::edit(const std::function<void(Record&)>& change) {
  for (File& file : files_) std::ranges::for_each(file.records, change);
}

void Draft::erase(const std::function<bool(const Record&)>& unwanted) {
  for (File& file : files_) std::erase_if(file.records, unwanted);
}

void Draft::edit_batch(const AuditBatch& batch, const std::function<void(AuditBatch&)>& change) {
  for (File& file : files_)
    for (AuditBatch& own : file.view.side.batches)
      if (own == batch) change(own);
}

void Draft::erase_batch(const AuditBatch& batch) {
  for (File& file : files_) std::erase(file.view.side.batches, batch);
}

void Draft::hide(std::uint64_t value) {
  erase([value](const Record& record) { return returns_record(record) && record.value() == value; });
}

void Draft::exchange(std::uint64_t first, std::int64_t first_offset, std::uint64_t second, std::int64_t second_offset) {
  edit([&](Record& record) {
    if (record.value() != first && record.value() != second) return;
    const bool is_first = record.value() == first;
    if (returns_record(record)) record.set_value(is_first ? second : first, record.leader_epoch());
    if (record.function == Function::send && record.type == history::Type::ok)
      record.offset = is_first ? second_offset : first_offset;
  });
}

void Draft::append(const RecordRef& end, std::uint64_t value, AuditBatch like, const char* reason) {
  Record added = at(end);
  ORDEAL_CHECK(added.function == Function::audit_end);
  File& file = files_[end.file];
  history::Side& side = file.view.side;
  added.function = Function::audit;
  added.type = history::Type::ok;
  added.detail = value == history::kForeignValue ? history::kDetailOverflow - 1 : 0;
  if (added.detail != 0) side.foreign[added.detail] = {reason, 0, ""};
  like.leader_epoch = kNoEpoch;
  for (const AuditBatch& batch : side.batches)
    if (batch.object == added.object) like.leader_epoch = std::max(like.leader_epoch, batch.leader_epoch);
  added.set_value(value, like.leader_epoch);
  like.object = added.object;
  like.base_offset = like.last_offset = added.offset;
  like.record_count = 1;
  if (!side.batches.empty()) side.batches.push_back(like);
  for (Record& record : file.records) {
    const bool names_end = record.function == Function::audit_end || record.function == Function::audit_stable;
    if (names_end && record.object == added.object && record.offset == added.offset) ++record.offset;
  }
  file.records.insert(file.records.begin() + end.index, added);
}

}  // namespace ordeal::checker::audit
