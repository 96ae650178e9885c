// Reads topics and group settings from a cluster image.
#include "broker/coord/group/image_catalog.h"

#include <algorithm>

namespace ordeal::coord::group {
namespace {

std::optional<Catalog::Topic> catalogued(const meta::TopicPtr& topic) {
  if (!topic) return std::nullopt;
  return Catalog::Topic{topic->name, topic->id, static_cast<std::int32_t>(topic->partitions.size())};
}

}  // namespace

ImageCatalog::ImageCatalog(const BrokerConfig& broker)
    : broker_(&broker),
      changed_here_(broker.changed_here),
      changed_for_all_(broker.changed_for_all),
      defaults_(consumer_group_config(broker, {})),
      streams_defaults_(streams_group_config(broker, {})),
      share_defaults_(share_group_config(broker, {})),
      image_(std::make_shared<meta::ClusterImage>()) {}

void ImageCatalog::reread_settings() {
  if (changed_here_ == broker_->changed_here && changed_for_all_ == broker_->changed_for_all) return;
  changed_here_ = broker_->changed_here;
  changed_for_all_ = broker_->changed_for_all;
  defaults_ = consumer_group_config(*broker_, {});
  streams_defaults_ = streams_group_config(*broker_, {});
  share_defaults_ = share_group_config(*broker_, {});
}

void ImageCatalog::follow(const meta::ImagePtr& image) {
  if (!image || image == image_ || image->offset() < image_->offset()) return;
  const auto alike = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second->partitions.size() == other.second->partitions.size();
  };
  if (!std::ranges::equal(image->topics_by_id(), image_->topics_by_id(), alike)) ++version_;
  image_ = image;
}

std::optional<Catalog::Topic> ImageCatalog::topic(std::string_view name) const {
  return catalogued(image_->topic(name));
}

std::optional<Catalog::Topic> ImageCatalog::topic(const Uuid& id) const { return catalogued(image_->topic(id)); }

void ImageCatalog::each_topic(const std::function<void(const std::string&, const Uuid&)>& visit) const {
  for (const auto& [name, topic] : image_->topics()) visit(name, topic->id);
}

ConsumerGroupConfig ImageCatalog::config_of(const std::string& group_id) const {
  const auto own = image_->resource_configs().find({meta::kGroupResource, group_id});
  return own == image_->resource_configs().end() ? defaults_ : consumer_group_config(*broker_, own->second);
}

ConsumerGroupConfig ImageCatalog::streams_config_of(const std::string& group_id) const {
  const auto own = image_->resource_configs().find({meta::kGroupResource, group_id});
  return own == image_->resource_configs().end() ? streams_defaults_ : streams_group_config(*broker_, own->second);
}

ShareGroupConfig ImageCatalog::share_config_of(const std::string& group_id) const {
  const auto own = image_->resource_configs().find({meta::kGroupResource, group_id});
  return own == image_->resource_configs().end() ? share_defaults_ : share_group_config(*broker_, own->second);
}

}  // namespace ordeal::coord::group
