// An editable copy of a recorded run, with the edits that imitate a faulty broker.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "checker/properties/findings.h"
#include "checker/verdict/check.h"

namespace ordeal::checker::audit {

// Each file has one block, and all files share one table of partitions. An Index of history() therefore uses the same
// partition numbers as the records, and its RecordRefs address records of this draft and of its unedited copies.
class Draft {
 public:
  Draft(const history::History& history, Context context);

  // The result refers to the records of this draft. It is valid until the next edit.
  [[nodiscard]] history::History history() const;
  Context& context() { return context_; }
  [[nodiscard]] const Context& context() const { return context_; }

  history::Record& at(const RecordRef& ref) { return files_.at(ref.file).records.at(ref.index); }
  void edit(const std::function<void(history::Record&)>& change);
  void erase(const std::function<bool(const history::Record&)>& unwanted);
  void add_last(std::size_t file, const history::Record& record) { files_.at(file).records.push_back(record); }
  void edit_batch(const history::AuditBatch& batch, const std::function<void(history::AuditBatch&)>& change);
  void erase_batch(const history::AuditBatch& batch);

  // No consumer receives the value, and the final read does not find it.
  void hide(std::uint64_t value);
  // Two acknowledged values of one partition change places in the log and in every response.
  void exchange(std::uint64_t first, std::int64_t first_offset, std::uint64_t second, std::int64_t second_offset);
  // The final read, which ended with the record `end`, finds one more record behind the last one. It is in a batch
  // with the producer id, epoch and sequence of `like`. history::kForeignValue takes its `reason` from payload.h.
  void append(const RecordRef& end, std::uint64_t value, history::AuditBatch like = {}, const char* reason = "");

 private:
  struct File {
    history::FileView view;  // without blocks
    std::vector<history::Record> records;
  };
  std::vector<File> files_;
  Context context_;
};

}  // namespace ordeal::checker::audit
