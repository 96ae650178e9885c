#include "broker/replica/fetcher_session.h"

#include <limits>
#include <tuple>

#include "broker/base/mark.h"

namespace ordeal::replica {
namespace {

using wire::ErrorCode;

auto said(const wire::FetchRequest::FetchPartition& part) {
  return std::tuple(part.current_leader_epoch, part.fetch_offset, part.last_fetched_epoch, part.log_start_offset,
                    part.partition_max_bytes);
}

template <class Topics>
auto& partitions_in(Topics& topics, const std::string& name, const Uuid& id) {
  if (topics.empty() || topics.back().topic_id != id) {
    topics.emplace_back();
    topics.back().topic = name;
    topics.back().topic_id = id;
  }
  return topics.back().partitions;
}

}  // namespace

void FetcherSession::want(Wanted wanted) {
  const Key key{wanted.topic_id, wanted.part.partition};
  const auto [entry, added] = wanted_.try_emplace(key);
  if (!added && said(entry->second.part) == said(wanted.part)) return;
  entry->second = std::move(wanted);
  changed_.insert(key);
  forgotten_.erase(key);
}

void FetcherSession::drop(const Key& key) {
  auto entry = wanted_.extract(key);
  if (!entry) return;
  changed_.erase(key);
  forgotten_[key] = std::move(entry.mapped().topic);
}

void FetcherSession::fill(wire::FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  const auto name = [&](const Wanted& one) { partitions_in(request.topics, one.topic, one.topic_id).push_back(one.part); };
  if (epoch_ == 0) {
    for (const auto& [key, one] : wanted_) name(one);
  } else {
    for (const Key& key : changed_) name(wanted_.at(key));
    for (const auto& [key, topic] : forgotten_)
      partitions_in(request.forgotten_topics_data, topic, key.first).push_back(key.second);
  }
  changed_.clear();
  forgotten_.clear();
}

bool FetcherSession::on_answer(const wire::FetchResponse& response) {
  if (response.error_code != ErrorCode::none) {
    if (response.error_code == ErrorCode::fetch_session_id_not_found) id_ = 0;
    restart();
    const bool refused = response.error_code == ErrorCode::fetch_session_id_not_found ||
                         response.error_code == ErrorCode::invalid_fetch_session_epoch ||
                         response.error_code == ErrorCode::fetch_session_topic_id_error;
    if (refused) ORDEAL_MARK("fetcher.session_refused");
    return !refused;
  }
  if (response.session_id == 0) {  // none was opened, or this one has ended
    id_ = 0;
    restart();
    return true;
  }
  id_ = response.session_id;
  epoch_ = epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
  return true;
}

}  // namespace ordeal::replica
