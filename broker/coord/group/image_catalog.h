// The catalog of groups, read from the broker's image of the cluster.
#pragma once

#include "broker/coord/group/consumer/catalog.h"
#include "broker/meta/image.h"

namespace ordeal::coord::group {

class ImageCatalog final : public Catalog {
 public:
  // `broker` must outlive this object. The catalog is empty until follow() is called.
  explicit ImageCatalog(const BrokerConfig& broker);
  // Call this between shard decisions. An image that is not newer is ignored.
  void follow(const meta::ImagePtr& image);
  void reread_settings();  // applies changed broker settings

  [[nodiscard]] std::optional<Topic> topic(std::string_view name) const override;
  [[nodiscard]] std::optional<Topic> topic(const Uuid& id) const override;
  void each_topic(const std::function<void(const std::string&, const Uuid&)>& visit) const override;
  [[nodiscard]] std::uint64_t version() const override { return version_; }
  [[nodiscard]] ConsumerGroupConfig config_of(const std::string& group_id) const override;
  [[nodiscard]] ConsumerGroupConfig streams_config_of(const std::string& group_id) const override;
  [[nodiscard]] ShareGroupConfig share_config_of(const std::string& group_id) const override;
  // Whether every broker is known to support that metadata level.
  [[nodiscard]] bool readable_by_all(std::int32_t level) const { return image_->level() >= level; }

 private:
  const BrokerConfig* broker_;
  ConfigMap changed_here_, changed_for_all_;  // as last applied to the defaults
  ConsumerGroupConfig defaults_, streams_defaults_;
  ShareGroupConfig share_defaults_;
  meta::ImagePtr image_;
  std::uint64_t version_ = 1;
};

}  // namespace ordeal::coord::group
