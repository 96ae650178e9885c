// Builds the response with which a broker reports an error.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "faults/requests/values.h"

namespace ordeal::requests {

// Takes the name or the id of a topic, and a partition unless the API reports its errors per topic.
using Selection = std::function<bool(const std::string& topic, std::optional<std::int64_t> partition)>;

struct Layout;

// The other topics and partitions are spared, unless the API can fail only as a whole.
class Refusal {
 public:
  // `request` must outlive this object.
  Refusal(const Request& request, std::string error, Selection selection);

  // Returns the request for what is not refused, if the broker has to get one.
  [[nodiscard]] std::optional<Values> remainder() const;
  [[nodiscard]] Values added_to(Values of_remainder) const;
  [[nodiscard]] Values in_place_of(Values response) const;

 private:
  [[nodiscard]] bool affects(const Values& topic, const Values& partition) const;
  [[nodiscard]] std::optional<Values> part_of(const Values& topic, bool is_refused) const;
  [[nodiscard]] Values of_partition(const Layout& layout, const Values& partition) const;
  [[nodiscard]] Values of_topic(const Layout& layout, const Values& topic) const;
  [[nodiscard]] Values of_fetched_offsets(const Values& group) const;
  [[nodiscard]] Values of_whole_request() const;

  const Request& request_;
  std::string error_;
  std::int16_t code_;
  Selection selection_;
  const Layout* layout_;  // null if the error concerns the whole request
};

}  // namespace ordeal::requests
