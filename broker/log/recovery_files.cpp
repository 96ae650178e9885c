// Recovery: the files of a log's directory, and what was half done among them.
#include <fmt/format.h>

#include "broker/base/mark.h"
#include "broker/log/log_files.h"
#include "broker/log/recovery.h"

namespace ordeal::log {

Status PartitionLog::Recovery::list_files() {
  const auto entries = log_.disk_.list(log_.dir_);
  if (!entries) return fail(entries.error());
  for (const env::DirectoryEntry& entry : *entries) ORDEAL_TRY(sort_out(entry));
  for (const Offset base : swaps_) ORDEAL_TRY(finish_swap(base));
  return remove_orphan_indexes();
}

Status PartitionLog::Recovery::sort_out(const env::DirectoryEntry& entry) {
  const std::string& name = entry.name;
  if (entry.is_directory) return {};
  if (name == kGapsFile) log_.gaps_permitted_ = true;
  log_.purged_end_ = std::max(log_.purged_end_, parse_segment_name(name, kPurgedSuffix).value_or(0));
  if (const auto base = parse_segment_name(name, kSwapLog)) {
    swaps_.insert(*base);
    return {};
  }
  if (name.ends_with(".swap")) {  // of an index, which is made again with its rows
    if (const auto base = parse_segment_name(name, ".txnindex.swap")) rows_from_ = std::min(rows_from_, *base);
    return log_.disk_.remove(log_.dir_ + "/" + name);
  }
  if (name.ends_with(".tmp") || name.ends_with(".deleted") || name.ends_with(".cleaned")) {
    ORDEAL_MARK("log.unfinished_file_removed");
    return log_.disk_.remove(log_.dir_ + "/" + name);
  }
  if (const auto base = parse_segment_name(name, ".log")) bases_.insert(*base);
  if (const auto base = parse_segment_name(name, ".snapshot")) log_.snapshots_.insert(*base);
  for (const char* suffix : kIndexSuffixes) {
    if (const auto base = parse_segment_name(name, suffix)) indexes_.insert(*base);
  }
  return {};
}

// A compaction was cut off after its result was whole: the segments that it stands for go, it takes their place.
Status PartitionLog::Recovery::finish_swap(Offset base) {
  ORDEAL_MARK("log.swap_finished");
  const std::string path = log_.path_of(base, kSwapLog);
  auto file = log_.disk_.open(path, env::OpenMode::read_write);
  if (!file) return fail(file.error());
  const auto size = (*file)->size();
  if (!size) return fail(size.error());
  Offset end = base;
  const auto scanned = Segment::scan_file(
      **file, path, 0, *size, [&](const wire::BatchView& batch, std::uint64_t) -> std::optional<std::string> {
        if (batch.base_offset() < end || !checksum_good(batch, log_.switches_)) return std::string("a bad batch");
        end = batch.next_offset();
        return std::nullopt;
      });
  if (!scanned) return fail(scanned.error());
  if (!scanned->bad.empty()) return fail(Errc::corrupt, fmt::format("{}: {}", path, scanned->bad));
  const std::set<Offset> all = bases_;
  for (auto it = all.rbegin(); it != all.rend() && *it > base; ++it) {
    if (*it >= end) continue;
    ORDEAL_TRY(log_.remove_segment(*it));
    bases_.erase(*it);
  }
  for (const char* suffix : kIndexSuffixes) ORDEAL_TRY(remove_if_there(log_.disk_, log_.path_of(base, suffix)));
  ORDEAL_TRY(log_.disk_.sync_directory(log_.dir_));
  ORDEAL_TRY(log_.disk_.rename(path, log_.path_of(base, ".log")));
  bases_.insert(base);
  rows_from_ = std::min(rows_from_, base);
  bad_rows_.insert(base);
  return log_.disk_.sync_directory(log_.dir_);
}

Status PartitionLog::Recovery::remove_orphan_indexes() {
  for (const Offset base : indexes_) {
    if (bases_.contains(base)) continue;
    for (const char* suffix : kIndexSuffixes) ORDEAL_TRY(remove_if_there(log_.disk_, log_.path_of(base, suffix)));
  }
  return {};
}

// Without a readable checkpoint the epochs are taken from the batches (check_epochs, walk).
Status PartitionLog::Recovery::load_epochs() {
  const std::string path = log_.dir_ + "/" + kEpochFile;
  const auto text = read_if_there(log_.disk_, path);
  if (!text) return fail(text.error().at(path));
  if (!*text) return {};
  auto history = EpochHistory::decode(**text);
  if (history) {
    log_.epochs_ = std::move(*history);
    return {};
  }
  ORDEAL_MARK("log.epochs_bad");
  log_.trace_.warn("log.epochs_bad", {{"topic", log_.partition_.topic},
                                      {"partition", log_.partition_.partition},
                                      {"error", std::string_view(history.error().text)}});
  return {};
}

}  // namespace ordeal::log
