#include "workloads/client/native/fetch_session.h"

#include <utility>

namespace ordeal::client {

void FetchSession::reduce(wire::FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  std::map<Key, Position> before = std::exchange(sent_, {});
  if (epoch_ == 0) before.clear();
  for (wire::FetchRequest::FetchTopic& topic : request.topics) {
    std::erase_if(topic.partitions, [&](const wire::FetchRequest::FetchPartition& partition) {
      const Key key{topic.topic, topic.topic_id, partition.partition};
      sent_[key] = {partition.current_leader_epoch, partition.fetch_offset, partition.last_fetched_epoch};
      const auto known = before.extract(key);
      return known && known.mapped() == sent_[key];
    });
  }
  std::erase_if(request.topics, [](const auto& topic) { return topic.partitions.empty(); });
  for (const auto& [key, position] : before) {
    const auto& [name, id, partition] = key;
    request.forgotten_topics_data.push_back({name, id, {partition}});
  }
}

void FetchSession::complete(const wire::FetchResponse* response) {
  const bool succeeded = response != nullptr && response->error_code == wire::ErrorCode::none;
  if (succeeded) id_ = response->session_id;
  epoch_ = succeeded && id_ != 0 ? epoch_ + 1 : 0;
}

}  // namespace ordeal::client
