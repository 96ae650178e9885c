#include "broker/meta/control_answers.h"

#include <algorithm>

#include "broker/base/bytes.h"
#include "broker/base/check.h"

namespace ordeal::meta {
namespace {

// Retries arrive within a client's timeout, about 30 seconds.
constexpr std::size_t kResponsesMax = 1000;

}  // namespace

void identify(ControllerRequest& request, Random& random) {
  const bool changes = request.has_create_topics() || request.has_delete_topics() || request.has_create_partitions() ||
                       request.has_alter_topic_configs() || request.has_elect_leaders() ||
                       request.has_move_partitions();
  if (!changes) return;
  std::array<std::uint8_t, 16> id{};
  store_be<std::uint64_t>(id.data(), random.next());
  store_be<std::uint64_t>(id.data() + 8, random.next());
  request.set_id(id.data(), id.size());
}

ResponseCache::ResponseCache(const raft::Raft& log) : switches_(&log.switches()) {
  const raft::Index last = log.last_index();
  const raft::Index first = std::max(log.first_index(), last - static_cast<raft::Index>(kResponsesMax) + 1);
  for (raft::Index index = first; index <= last; ++index) {
    const raft::Entry& entry = log.entry(index);
    if (entry.kind != raft::EntryKind::records) continue;
    AnsweredRequest logged;
    ORDEAL_CHECK(logged.ParseFromString(entry.data), "metadata entry {} does not parse", index);
    insert(logged.request_id(), logged.answer(), index);
  }
}

void ResponseCache::attach(const ControllerRequest& request, const ControllerResponse& response, MetadataBatch& entry) {
  if (request.id().empty() || entry.records().empty()) return;
  entry.set_request_id(request.id());
  entry.set_answer(response.SerializeAsString());
}

void ResponseCache::note(const MetadataBatch& entry, Offset index) {
  insert(entry.request_id(), entry.answer(), index);
}

void ResponseCache::insert(const std::string& request_id, const std::string& serialized, Offset index) {
  if (request_id.empty()) return;
  CachedResponse& cached = responses_.emplace_back();
  cached.request_id = request_id;
  cached.index = index;
  ORDEAL_CHECK(cached.response.ParseFromString(serialized), "the answer in metadata entry {} does not parse", index);
  if (responses_.size() > kResponsesMax) responses_.pop_front();
}

const ResponseCache::CachedResponse* ResponseCache::find(const std::string& request_id) const {
  if (request_id.empty()) return nullptr;
  const auto found = std::ranges::find(responses_, request_id, &CachedResponse::request_id);
  if (found == responses_.end() || switches_->active(mutation::Bug::ctl_repeat_acts_again)) return nullptr;
  return &*found;
}

}  // namespace ordeal::meta
