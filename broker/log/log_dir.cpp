// Directory-level files and the life of partition directories; log_dir.h shows the layout.
#include "broker/log/log_dir.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/mark.h"
#include "broker/log/checkpoint_file.h"
#include "broker/log/log_files.h"

namespace ordeal::log {
namespace {

constexpr const char* kMetaFile = "meta.properties";
constexpr const char* kNewMarker = ".ordeal_new_log_directory";
constexpr const char* kCleanMarker = ".kafka_cleanshutdown";
constexpr const char* kRecoveryPoints = "recovery-point-offset-checkpoint";
constexpr const char* kLogStarts = "log-start-offset-checkpoint";
constexpr const char* kHighWatermarks = "replication-offset-checkpoint";
constexpr const char* kCleanedEnds = "cleaner-offset-checkpoint";
constexpr std::string_view kDeleteSuffix = "-delete";
constexpr std::size_t kNameMax = 255;  // bytes of one name, on every file system of note
constexpr std::string_view kChecksum = "\ncrc32c";  // begins the last line

// "key<separator>value" lines; '#' begins a comment.
std::map<std::string, std::string> parse_lines(std::string_view text, std::string_view separator) {
  std::map<std::string, std::string> values;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const std::size_t at = line.find(separator);
    if (line.starts_with('#') || at == std::string_view::npos) continue;
    values.emplace(line.substr(0, at), line.substr(at + separator.size()));
  }
  return values;
}

// Adds a line that guards what stands before it. Kafka and earlier releases look past it.
std::string with_checksum(std::string_view lines, std::string_view separator) {
  return fmt::format("{}{}{}{:08x}\n", lines, kChecksum.substr(1), separator, crc32c(as_bytes(lines)));
}

// Lines of an earlier release have no checksum: they are taken as they are.
Result<std::map<std::string, std::string>> parse_checked(const std::string& file, ByteView text,
                                                         std::string_view separator) {
  const std::string_view lines = as_text(text);
  const std::size_t at = lines.rfind(kChecksum);
  if (at != std::string_view::npos && lines != with_checksum(lines.substr(0, at + 1), separator)) {
    return fail(Errc::corrupt, file + ": checksum mismatch; restore the file from a backup");
  }
  return parse_lines(lines, separator);
}

// "<topic>-<partition>"; nullopt for anything else (-delete, -stray, -future, foreign directories).
std::optional<TopicPartition> parse_directory(const std::string& name) {
  const std::size_t dash = name.rfind('-');
  if (dash == std::string::npos || dash == 0) return std::nullopt;
  const auto partition = parse_number(std::string_view(name).substr(dash + 1));
  if (!partition || *partition < 0 || *partition > INT32_MAX) return std::nullopt;
  return TopicPartition{name.substr(0, dash), static_cast<PartitionId>(*partition)};
}

// "<topic>-<partition>.<32 or more hex digits>-delete", as move_aside() and Kafka name a deleted partition.
bool is_deleted_partition(std::string_view name) {
  if (!name.ends_with(kDeleteSuffix)) return false;
  name.remove_suffix(kDeleteSuffix.size());
  const std::size_t dot = name.find_last_not_of("0123456789abcdef");
  return dot != std::string_view::npos && name[dot] == '.' && name.size() - dot > 32 &&
         parse_directory(std::string(name.substr(0, dot))).has_value();
}

// A directory such as "photos-2024" has the name of a partition. If it were loaded, it would be deleted as a stray.
Status refuse_foreign_directory(env::Disk& disk, const std::string& dir) {
  const auto entries = disk.list(dir);
  if (!entries) return fail(entries.error());
  const auto of_a_log = [](const env::DirectoryEntry& entry) {
    constexpr std::size_t kOffsetDigits = 20;
    return entry.name.starts_with(kMetadataFile) || entry.name.find_first_not_of("0123456789") == kOffsetDigits;
  };
  if (entries->empty() || std::ranges::any_of(*entries, of_a_log)) return {};
  return fail(Errc::invalid_argument,
              dir + " is named like a partition but holds other files; move it, or use another directory as log.dirs");
}

std::string hex(const Uuid& id) {
  std::string text;
  for (const std::uint8_t byte : id.bytes) text += fmt::format("{:02x}", byte);
  return text;
}

Result<std::map<TopicPartition, Offset>> read_offsets(env::Disk& disk, const std::string& path) {
  const auto text = read_if_there(disk, path);
  if (!text) return fail(text.error().at(path));
  if (!*text) return std::map<TopicPartition, Offset>{};
  auto offsets = decode_offsets(**text);
  if (!offsets)
    return fail(Errc::corrupt, fmt::format("{}: {}; restore the file from a backup", path, offsets.error().text));
  return offsets;
}

LogDirectory::Job offsets_job(env::Disk& disk, std::string path, const std::map<TopicPartition, Offset>& offsets) {
  return [&disk, file = std::move(path), text = encode_offsets(offsets)] { return disk.replace_file(file, text); };
}

// What the text of a clean-shutdown marker says of the broker epoch; -1 if nothing.
BrokerEpoch epoch_in_marker(ByteView text) {
  constexpr std::string_view kField = "\"brokerEpoch\":";
  const std::string_view json = as_text(text);
  const std::size_t at = json.find(kField);
  if (at == std::string_view::npos) return -1;
  const std::string_view rest = json.substr(at + kField.size());
  return parse_number(rest.substr(0, rest.find_first_not_of("-0123456789"))).value_or(-1);
}

}  // namespace

Result<BrokerEpoch> clean_shutdown_epoch(env::Disk& disk, const std::string& path) {
  const std::string file = path + "/" + kCleanMarker;
  const auto text = read_if_there(disk, file);
  if (!text) return fail(text.error().at(file));
  return *text ? epoch_in_marker(**text) : BrokerEpoch{-1};
}

bool has_kept_log(env::Disk& disk, const std::string& path) {
  if (!disk.exists(path + "/" + kMetaFile)) return false;
  const auto marker = read_if_there(disk, path + "/" + kNewMarker);
  return marker && !*marker;  // what cannot be read may say that all is lost
}

Status begin_new_log(env::Disk& disk, const std::string& path) {
  ORDEAL_TRY(create_durably(disk, path));
  return disk.replace_file(path + "/" + kNewMarker, {});
}

Status new_log_is_known(env::Disk& disk, const std::string& path) {
  ORDEAL_TRY(remove_if_there(disk, path + "/" + kNewMarker));
  return disk.sync_directory(path);
}

Status create_durably(env::Disk& disk, const std::string& path) {
  ORDEAL_TRY(disk.create_directories(path));
  std::string at = path;
  for (auto slash = at.rfind('/'); slash != std::string::npos; slash = at.rfind('/')) {
    const std::string parent = slash == 0 ? "/" : at.substr(0, slash);
    if (auto synced = disk.sync_directory(parent); !synced) {
      if (at == path) return synced;
      break;
    }
    if (slash == 0) break;
    at = parent;
  }
  return {};
}

LogDirectory::LogDirectory(env::Disk& disk, std::string path, LogDirIdentity identity,
                           const mutation::Switches& switches, TraceSink& trace, env::Buggify* buggify)
    : disk_(disk),
      path_(std::move(path)),
      identity_(std::move(identity)),
      switches_(switches),
      trace_(trace),
      buggify_(buggify) {}

Result<std::unique_ptr<LogDirectory>> LogDirectory::open(env::Disk& disk, std::string path, LogDirIdentity identity,
                                                         const mutation::Switches& switches, TraceSink& trace,
                                                         env::Buggify* buggify) {
  std::unique_ptr<LogDirectory> directory(
      new LogDirectory(disk, std::move(path), std::move(identity), switches, trace, buggify));
  ORDEAL_TRY(create_durably(disk, directory->path_));
  ORDEAL_TRY(directory->load_identity());
  // Before anything is loaded: a crash while loading must find no marker (KAFKA-10471).
  ORDEAL_TRY(directory->take_clean_marker());
  struct File {
    const char* name;
    std::map<TopicPartition, Offset>& into;
  };
  for (const File& file :
       {File{kRecoveryPoints, directory->recovery_points_}, File{kLogStarts, directory->log_starts_},
        File{kHighWatermarks, directory->high_watermarks_}, File{kCleanedEnds, directory->cleaned_ends_}}) {
    auto offsets = read_offsets(disk, directory->path_ + "/" + file.name);
    if (!offsets) return fail(offsets.error());
    file.into = std::move(*offsets);
  }
  ORDEAL_TRY(directory->sweep());
  ORDEAL_TRY(directory->list_partitions());
  directory->forget_absent();
  return directory;
}

Status LogDirectory::load_identity() {
  const std::string file = path_ + "/" + kMetaFile;
  const auto found = read_if_there(disk_, file);
  if (!found) return fail(found.error().at(file));
  const auto write = [&] {
    const std::string text = fmt::format("version=1\ncluster.id={}\nnode.id={}\ndirectory.id={}\n",
                                         identity_.cluster_id, identity_.node_id, identity_.directory_id.to_string());
    return disk_.replace_file(file, as_bytes(with_checksum(text, "=")));
  };
  if (!*found) return write();
  auto read = parse_checked(file, **found, "=");
  if (!read) return fail(read.error());
  auto& values = *read;
  if (values["cluster.id"] != identity_.cluster_id || values["node.id"] != std::to_string(identity_.node_id)) {
    return fail(Errc::invalid_argument,
                fmt::format("{} belongs to node {} of cluster {}, not to node {} of cluster {}", path_,
                            values["node.id"], values["cluster.id"], identity_.node_id, identity_.cluster_id));
  }
  if (!values.contains("directory.id")) return {};
  // Earlier releases wrote zeros, with which Kafka's tools cannot add the node as a voter.
  if (values["directory.id"] == Uuid{}.to_string() && !identity_.directory_id.is_zero()) return write();
  if (!Uuid::parse(values["directory.id"], identity_.directory_id)) {
    return fail(Errc::corrupt, fmt::format("{}: directory.id \"{}\"", file, values["directory.id"]));
  }
  return {};
}

Status LogDirectory::take_clean_marker() {
  const std::string file = path_ + "/" + kCleanMarker;
  const auto text = read_if_there(disk_, file);
  if (!text) return fail(text.error().at(file));
  if (!*text) {
    ORDEAL_MARK("log_dir.unclean_start");
    return {};
  }
  clean_ = true;
  previous_broker_epoch_ = epoch_in_marker(**text);
  // Gone for good before anything is loaded, or the next start after a crash would believe it (E2).
  if (switches_.active(mutation::Bug::disk_keep_clean_marker)) {
    marker_left_ = true;
    return {};
  }
  ORDEAL_TRY(disk_.remove(file));
  return disk_.sync_directory(path_);
}

// As the bug has it: the marker goes when all that was found is loaded, by a plain unlink that a power cut may undo.
Status LogDirectory::drop_left_marker() {
  if (!marker_left_ || logs_.size() < found_.size()) return {};
  marker_left_ = false;
  return remove_if_there(disk_, path_ + "/" + kCleanMarker);
}

Status LogDirectory::sweep() {
  const auto entries = disk_.list(path_);
  if (!entries) return fail(entries.error());
  for (const env::DirectoryEntry& entry : *entries) {
    if (entry.is_directory && is_deleted_partition(entry.name)) {
      ORDEAL_TRY(disk_.remove_tree(path_ + "/" + entry.name));
    }
  }
  return {};
}

Status LogDirectory::list_partitions() {
  const auto entries = disk_.list(path_);
  if (!entries) return fail(entries.error());
  for (const env::DirectoryEntry& entry : *entries) {
    if (entry.is_directory) note_if_quarantined(entry.name);
    const auto partition = entry.is_directory ? parse_directory(entry.name) : std::nullopt;
    if (!partition) continue;
    Found found{*partition, {}};
    const std::string file = path_ + "/" + entry.name + "/" + kMetadataFile;
    // No metadata: the node died while it created the partition, so there is nothing in it yet.
    const auto text = read_if_there(disk_, file);
    if (!text) return fail(text.error().at(file));
    if (!*text) ORDEAL_TRY(refuse_foreign_directory(disk_, path_ + "/" + entry.name));
    if (*text) {
      // Another id would mean another topic, and that what stands here is to be deleted.
      auto values = parse_checked(file, **text, ": ");
      if (!values) return fail(values.error());
      const std::string id = (*values)["topic_id"];
      if (!Uuid::parse(id, found.topic_id)) return fail(Errc::corrupt, fmt::format("{}: topic id \"{}\"", file, id));
    }
    ids_[found.partition] = found.topic_id;
    found_.push_back(found);
  }
  std::ranges::sort(found_, {}, &Found::partition);
  return {};
}

// The topic's name loses its end if the whole would be too long for a file system, as at Kafka: what is unique comes
// after it.
Status LogDirectory::move_aside(const TopicPartition& partition) {
  const std::string id = hex(ids_.at(partition));
  std::string target;
  do {
    const std::string rest = fmt::format("-{}.{}{}{}", partition.partition, id, ++removals_, kDeleteSuffix);
    target = fmt::format("{}/{}{}", path_, partition.topic.substr(0, kNameMax - rest.size()), rest);
  } while (disk_.exists(target));
  return disk_.rename(path_ + "/" + partition.to_string(), target);
}

// The name is durable before the log has files: a flushed record must never stand in a directory that a crash forgets.
CreateDirectory LogDirectory::directory_job(const TopicPartition& partition, const Uuid& topic_id) const {
  return [disk = &disk_, parent = path_, dir = path_ + "/" + partition.to_string(), topic_id]() -> Status {
    const std::string text = fmt::format("version: 0\ntopic_id: {}\n", topic_id.to_string());
    ORDEAL_TRY(disk->create_directories(dir));
    ORDEAL_TRY(disk->replace_file(dir + "/" + kMetadataFile, as_bytes(with_checksum(text, ": "))));
    return disk->sync_directory(parent);
  };
}

Result<PartitionLog*> LogDirectory::open_log(const TopicPartition& partition, const Uuid& topic_id, LogConfig config,
                                             WallMs now, OnCorruption on_corruption, bool fsync) {
  const auto known = ids_.find(partition);
  if (known != ids_.end() && known->second != topic_id && !known->second.is_zero()) {
    ORDEAL_TRY(remove(partition));
  } else if (PartitionLog* open = find(partition)) {
    return open;
  }
  const auto job = prepare_open(partition, topic_id, std::move(config), now, on_corruption, fsync);
  if (!job) return fail(job.error());
  auto log = (*job)();
  if (!log) return fail(log.error());
  return adopt(partition, std::move(*log));
}

Result<PartitionLog*> LogDirectory::open_lazily(const TopicPartition& partition, const Uuid& topic_id, LogConfig config,
                                                WallMs now) {
  if (ids_.contains(partition)) return open_log(partition, topic_id, std::move(config), now);
  if (checkpoints_name_absent_) ORDEAL_TRY(rewrite_checkpoints());
  ids_[partition] = topic_id;
  return adopt(partition,
               PartitionLog::create_in_memory(disk_, path_ + "/" + partition.to_string(), partition, std::move(config),
                                              directory_job(partition, topic_id), switches_, trace_, now, buggify_));
}

Result<LogDirectory::OpenJob> LogDirectory::prepare_open(const TopicPartition& partition, const Uuid& topic_id,
                                                         LogConfig config, WallMs now, OnCorruption on_corruption,
                                                         bool fsync) {
  const bool existed = ids_.contains(partition);
  if (!existed && checkpoints_name_absent_) ORDEAL_TRY(rewrite_checkpoints());
  if (!existed || ids_.at(partition).is_zero()) {
    ORDEAL_TRY(directory_job(partition, topic_id)());
    ids_[partition] = topic_id;
  }
  OpenHints hints;
  hints.clean_shutdown = clean_ || !existed;
  if (const auto at = recovery_points_.find(partition); at != recovery_points_.end()) hints.recovery_point = at->second;
  if (const auto at = log_starts_.find(partition); at != log_starts_.end()) hints.log_start = at->second;
  if (const auto at = cleaned_ends_.find(partition); at != cleaned_ends_.end()) hints.cleaned = at->second;
  // That mutation appends after torn batches, which a later recovery truncates as Kafka's does.
  if (!switches_.is_on(mutation::Bug::disk_keep_clean_marker)) hints.on_corruption = on_corruption;
  // After a crash the recovery point alone proves nothing, because earlier releases did not lower it for a truncation.
  hints.committed = hints.clean_shutdown ? hints.recovery_point : checkpointed_high_watermark(partition);
  if (!fsync) hints.committed = std::min(hints.committed, hints.recovery_point);
  return [this, partition, config = std::move(config), hints, now] {
    return PartitionLog::open(disk_, path_ + "/" + partition.to_string(), partition, config, hints, switches_, trace_,
                              now, buggify_);
  };
}

Result<PartitionLog*> LogDirectory::adopt(const TopicPartition& partition, std::unique_ptr<PartitionLog> log) {
  PartitionLog* opened = logs_.emplace(partition, std::move(log)).first->second.get();
  ORDEAL_TRY(drop_left_marker());
  return opened;
}

PartitionLog* LogDirectory::find(const TopicPartition& partition) {
  const auto found = logs_.find(partition);
  return found == logs_.end() ? nullptr : found->second.get();
}

std::optional<Uuid> LogDirectory::topic_id(const TopicPartition& partition) const {
  const auto found = ids_.find(partition);
  if (found == ids_.end()) return std::nullopt;
  return found->second;
}

Status LogDirectory::remove_all(const std::vector<TopicPartition>& partitions) {
  for (const TopicPartition& partition : partitions) {
    if (!ids_.contains(partition)) return fail(Errc::not_found, partition.to_string() + " is not in " + path_);
    const bool in_memory = find(partition) != nullptr && !find(partition)->has_directory();
    logs_.erase(partition);
    if (!in_memory) ORDEAL_TRY(move_aside(partition));
    forget(partition);
  }
  return disk_.sync_directory(path_);
}

void LogDirectory::forget(const TopicPartition& partition) {
  ids_.erase(partition);
  for (auto* offsets : {&recovery_points_, &log_starts_, &high_watermarks_, &cleaned_ends_})
    checkpoints_name_absent_ = offsets->erase(partition) > 0 || checkpoints_name_absent_;
}

void LogDirectory::forget_absent() {
  const auto absent = [this](const auto& entry) { return !ids_.contains(entry.first); };
  for (auto* offsets : {&recovery_points_, &log_starts_, &high_watermarks_, &cleaned_ends_})
    checkpoints_name_absent_ = std::erase_if(*offsets, absent) > 0 || checkpoints_name_absent_;
}

// Before a log is made: after a crash it must not be opened by what was true of an earlier one of its name.
Status LogDirectory::rewrite_checkpoints() {
  ORDEAL_TRY(offsets_job(disk_, path_ + "/" + kRecoveryPoints, recovery_points_)());
  ORDEAL_TRY(offsets_job(disk_, path_ + "/" + kLogStarts, log_starts_)());
  ORDEAL_TRY(offsets_job(disk_, path_ + "/" + kHighWatermarks, high_watermarks_)());
  ORDEAL_TRY(offsets_job(disk_, path_ + "/" + kCleanedEnds, cleaned_ends_)());
  checkpoints_name_absent_ = false;
  return {};
}

Offset LogDirectory::checkpointed_high_watermark(const TopicPartition& partition) const {
  const auto found = high_watermarks_.find(partition);
  return found == high_watermarks_.end() ? 0 : found->second;
}

LogDirectory::Job LogDirectory::prepare_recovery_points() {
  for (const auto& [partition, log] : logs_) recovery_points_[partition] = log->flushed_end();
  return offsets_job(disk_, path_ + "/" + kRecoveryPoints, recovery_points_);
}

LogDirectory::Job LogDirectory::prepare_log_starts() {
  for (const auto& [partition, log] : logs_) log_starts_[partition] = log->log_start();
  return offsets_job(disk_, path_ + "/" + kLogStarts, log_starts_);
}

LogDirectory::Job LogDirectory::prepare_changed_log_starts(const std::map<TopicPartition, Offset>& starts) {
  bool changed = false;
  for (const auto& [partition, offset] : starts)
    if (ids_.contains(partition) && std::exchange(log_starts_[partition], offset) != offset) changed = true;
  return changed ? offsets_job(disk_, path_ + "/" + kLogStarts, log_starts_) : Job{};
}

LogDirectory::Job LogDirectory::prepare_cleaned_ends() {
  for (const auto& [partition, log] : logs_) {
    if (log->cleaned_end() > 0) cleaned_ends_[partition] = log->cleaned_end();
  }
  return offsets_job(disk_, path_ + "/" + kCleanedEnds, cleaned_ends_);
}

LogDirectory::Job LogDirectory::prepare_high_watermarks(const std::map<TopicPartition, Offset>& high_watermarks) {
  for (const auto& [partition, offset] : high_watermarks) {
    if (ids_.contains(partition)) high_watermarks_[partition] = offset;
  }
  return offsets_job(disk_, path_ + "/" + kHighWatermarks, high_watermarks_);
}

std::vector<LogDirectory::Job> LogDirectory::prepare_truncation(const TopicPartition& partition, Offset end) {
  std::vector<Job> jobs;
  for (const auto& [name, offsets] : {std::pair{kRecoveryPoints, &recovery_points_}, {kHighWatermarks, &high_watermarks_}}) {
    const auto found = offsets->find(partition);
    if (found == offsets->end() || found->second <= end) continue;
    found->second = end;
    jobs.push_back(offsets_job(disk_, path_ + "/" + name, *offsets));
  }
  return jobs;
}

Status LogDirectory::close_clean(const std::map<TopicPartition, Offset>& high_watermarks, BrokerEpoch broker_epoch) {
  Status result;
  for (const auto& [partition, log] : logs_) {
    if (auto closed = log->close_clean(); !closed && result) result = fail(closed.error());
  }
  ORDEAL_TRY(result);
  ORDEAL_TRY(prepare_recovery_points()());
  ORDEAL_TRY(prepare_log_starts()());
  ORDEAL_TRY(prepare_high_watermarks(high_watermarks)());
  // A partition that was found after an unclean stop and never opened still needs its recovery at the next start.
  const bool unrecovered = !clean_ && std::ranges::any_of(found_, [this](const Found& found) {
    return ids_.contains(found.partition) && !logs_.contains(found.partition);
  });
  if (unrecovered) {
    ORDEAL_MARK("log_dir.stopped_unrecovered");
    return {};
  }
  // An incarnation that never registered has lost nothing, so the controller must still find the epoch that it knows.
  const BrokerEpoch known = broker_epoch < 0 ? previous_broker_epoch_ : broker_epoch;
  const std::string marker = fmt::format("{{\"version\":0,\"brokerEpoch\":{}}}", known);
  return disk_.replace_file(path_ + "/" + kCleanMarker, as_bytes(marker));
}

}  // namespace ordeal::log
