// Sets the directory of a corrupt log aside until the replica has copied the log again. If the leader's log turns out
// to be corrupt too, an operator can still recover records from it.
#include <fmt/format.h>

#include "broker/log/checkpoint_file.h"
#include "broker/log/log_dir.h"

namespace ordeal::log {
namespace {

constexpr std::string_view kQuarantinePrefix = "corrupt.";

}  // namespace

// The name has the topic ID because a topic's name may already have the maximum length.
std::string LogDirectory::quarantine_path(const Quarantined& log) const {
  return fmt::format("{}/{}{}.{}", path_, kQuarantinePrefix, log.first.to_string(), log.second);
}

void LogDirectory::note_if_quarantined(std::string_view name) {
  if (!name.starts_with(kQuarantinePrefix)) return;
  name.remove_prefix(kQuarantinePrefix.size());
  const std::size_t dot = name.find('.');
  Uuid topic_id;
  if (dot == std::string_view::npos || !Uuid::parse(name.substr(0, dot), topic_id)) return;
  if (const auto partition = parse_number(name.substr(dot + 1))) {
    quarantined_.emplace(topic_id, static_cast<PartitionId>(*partition));
  }
}

Status LogDirectory::quarantine(const TopicPartition& partition) {
  const Quarantined log{ids_.at(partition), partition.partition};
  if (!quarantined_.insert(log).second) return remove(partition);  // this is only an incomplete second copy
  logs_.erase(partition);
  ORDEAL_TRY(disk_.rename(path_ + "/" + partition.to_string(), quarantine_path(log)));
  forget(partition);
  return disk_.sync_directory(path_);
}

Status LogDirectory::delete_quarantined(const Quarantined& log) {
  ORDEAL_TRY(disk_.remove_tree(quarantine_path(log)));
  quarantined_.erase(log);
  return disk_.sync_directory(path_);
}

}  // namespace ordeal::log
