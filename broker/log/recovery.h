// The inside of opening a log, shared by recovery.cpp (what is trusted, what goes), recovery_files.cpp (which files
// there are) and recovery_walk.cpp (which batches hold). The contract is at the top of recovery.cpp.
#pragma once

#include <array>
#include <limits>
#include <optional>
#include <set>
#include <string>

#include "broker/log/partition_log.h"
#include "broker/log/segment.h"

namespace ordeal::log {

inline constexpr Offset kEveryRow = std::numeric_limits<Offset>::max();  // all rows are known from their files
inline constexpr std::array<const char*, 3> kIndexSuffixes{".index", ".timeindex", ".txnindex"};

class PartitionLog::Recovery {
 public:
  Recovery(PartitionLog& log, OpenHints hints, WallMs now) : log_(log), hints_(hints), now_(now) {}
  Status run();

 private:
  Status list_files();
  Status sort_out(const env::DirectoryEntry& entry);
  Status finish_swap(Offset base);
  Status remove_orphan_indexes();
  Status load_epochs();
  Status open_segments();
  Status load_trusted(Segment& segment);
  Status load_aborted(Segment& segment);
  Status check_epochs(const Segment& segment);
  Result<bool> epochs_fit() const;
  Status walk(Segment& segment, Offset expected);
  std::optional<std::string> why_not_next(const wire::BatchView& batch, const Segment& segment, Offset expected) const;
  Status write_again(const Segment& segment);
  bool epochs_doubted() const;
  Status count_tail(const Segment& segment, std::uint64_t file_size);
  Status drop_from(Offset base, const std::string& reason);
  Status start_afresh(Offset offset);
  Status complete_epochs();
  Status collect_aborted();
  Status settle();

  // recovery_corruption.cpp
  Status suspect(std::string reason) const;  // fails only under OnCorruption::refuse
  Status compare_epoch(Offset offset, LeaderEpoch epoch) const;
  Status check_torn(const Segment& segment, std::uint64_t file_size) const;
  Status check_end() const;

  PartitionLog& log_;
  const OpenHints hints_;
  const WallMs now_;
  RecoveryReport report_;
  EpochHistory stored_epochs_;   // as the checkpoint has them
  bool ends_after_gap_ = false;  // the last batch does not continue its predecessor
  std::set<Offset> bases_;
  std::set<Offset> swaps_;        // bases of .log.swap files
  std::set<Offset> indexes_;      // bases of .index, .timeindex and .txnindex files
  Offset floor_ = 0;              // segments from this base on are walked
  bool damaged_ = false;          // a trusted segment has bytes that make no sense
  std::set<Offset> bad_rows_;     // segments whose .txnindex makes no sense
  Offset rows_from_ = kEveryRow;  // aborted transactions from this segment on are collected anew
};

}  // namespace ordeal::log
