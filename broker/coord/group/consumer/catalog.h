// The cluster metadata that consumer, share and streams groups need: topics and group settings.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/config_groups.h"
#include "broker/base/types.h"

namespace ordeal::coord::group {

class TopicPattern;

class Catalog {
 public:
  struct Topic {
    std::string name;
    Uuid id;
    std::int32_t partitions = 0;
  };

  virtual ~Catalog() = default;
  [[nodiscard]] virtual std::optional<Topic> topic(std::string_view name) const = 0;
  [[nodiscard]] virtual std::optional<Topic> topic(const Uuid& id) const = 0;
  virtual void each_topic(const std::function<void(const std::string& name, const Uuid& id)>& visit) const = 0;
  // A positive number that changes whenever a topic is created, deleted or expanded.
  [[nodiscard]] virtual std::uint64_t version() const = 0;
  [[nodiscard]] virtual ConsumerGroupConfig config_of(const std::string& group_id) const = 0;
  [[nodiscard]] virtual ConsumerGroupConfig streams_config_of(const std::string& group_id) const = 0;
  [[nodiscard]] virtual ShareGroupConfig share_config_of(const std::string& group_id) const = 0;

  // A pattern is shared for as long as it has an owner. A new one is `prepared`, or else compiled now.
  std::shared_ptr<TopicPattern> pattern(const std::string& text, std::shared_ptr<TopicPattern> prepared = {}) const;
  [[nodiscard]] std::shared_ptr<TopicPattern> find_pattern(const std::string& text) const;  // null if it has no owner

 private:
  mutable std::map<std::string, std::weak_ptr<TopicPattern>> patterns_;
};

}  // namespace ordeal::coord::group
