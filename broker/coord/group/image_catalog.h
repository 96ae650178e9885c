// The catalog of consumer groups, read from the broker's image of the cluster.
#pragma once

#include "broker/coord/group/consumer/catalog.h"
#include "broker/meta/image.h"

namespace ordeal::coord::group {

class ImageCatalog final : public Catalog {
 public:
  // `broker` must outlive it. There are no topics until it is shown an image.
  explicit ImageCatalog(const BrokerConfig& broker);
  // Between the decisions of shards. An image that is not newer is passed over.
  void follow(const meta::ImagePtr& image);
  void reread_settings() { defaults_ = consumer_group_config(*broker_, {}); }

  [[nodiscard]] std::optional<Topic> topic(std::string_view name) const override;
  [[nodiscard]] std::optional<Topic> topic(const Uuid& id) const override;
  void each_topic(const std::function<void(const std::string&, const Uuid&)>& visit) const override;
  [[nodiscard]] std::uint64_t version() const override { return version_; }
  [[nodiscard]] ConsumerGroupConfig config_of(const std::string& group_id) const override;
  // Whether every broker is known to read what consumer groups write.
  [[nodiscard]] bool readable_by_all() const { return image_->level() >= meta::kConsumerGroupsLevel; }

 private:
  const BrokerConfig* broker_;
  ConsumerGroupConfig defaults_;
  meta::ImagePtr image_;
  std::uint64_t version_ = 1;
};

}  // namespace ordeal::coord::group
