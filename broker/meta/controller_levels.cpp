// Keeps the metadata log readable for every broker of a cluster that is rolled from one release to another.
//
// Level 1 is the first release. Level 2 adds moves of replicas, and settings of what is no topic; level 3 the records
// of consumer groups (KIP-848) in __consumer_offsets, level 4 those of share groups (KIP-932). Brokers tell their level
// with every registration and heartbeat, but not in a record: the first release could not read that. The level that all
// have is recorded as the feature metadata.version, so a later controller knows it of brokers that are down.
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
  return !image().resource_configs().empty() || std::ranges::any_of(image().topics(), [](const auto& named) {
    return std::ranges::any_of(named.second->partitions, &PartitionImage::moving);
  });
}

}  // namespace ordeal::meta
