// Keeps the metadata log readable by every broker during a rolling upgrade.
//
// Level 1 is the first release. Level 2 adds reassignments and settings of resources other than topics. Level 3 adds
// the records of consumer groups (KIP-848) in __consumer_offsets, level 4 those of share groups (KIP-932), and level 5
// those of streams groups (KIP-1071). Brokers
// report their level in every registration and heartbeat, but not in a record, which the first release could not read.
// The level that all brokers support is recorded as the feature metadata.version, so a later controller also knows it
// for brokers that are down.
#include <fmt/format.h>

#include <algorithm>

#include "broker/meta/controller.h"

namespace ordeal::meta {
namespace {

constexpr std::int32_t kFirstLevel = 1;

void record_level(std::int32_t level, MetadataBatch& records) {
  FeatureRecord* feature = records.add_records()->mutable_feature();
  feature->set_name(std::string(kMetadataVersion));
  feature->set_level(level);
}

}  // namespace

MetadataBatch Controller::bootstrap() const {
  MetadataBatch records;
  if (image().features().empty()) record_level(kMetadataLevel, records);
  return records;
}

void Controller::agree_on_level(MetadataBatch& records) const {
  const std::int32_t recorded = image().level();
  std::int32_t common = kMetadataLevel;
  for (const auto& [id, session] : sessions_) common = std::min(common, session.metadata_level.value_or(recorded));
  common = std::max(common, kFirstLevel);
  if (common != recorded) record_level(common, records);
}

std::optional<std::string> Controller::why_not_moves_level() const {
  if (image().level() >= kMovesLevel) return std::nullopt;
  std::vector<NodeId> older;
  for (const auto& [id, session] : sessions_) {
    if (session.metadata_level.value_or(kFirstLevel) < kMovesLevel) older.push_back(id);
  }
  return fmt::format("not every broker is known to run a release that reads this: upgrade and start, or unregister: {}",
                     fmt::join(older, ", "));
}

bool Controller::holds_moves_level() const {
  if (!image().resource_configs().empty() || !image().security_configs()->empty()) return true;
  return std::ranges::any_of(image().topics(), [](const auto& named) {
    return std::ranges::any_of(named.second->partitions, &PartitionImage::moving);
  });
}

}  // namespace ordeal::meta
