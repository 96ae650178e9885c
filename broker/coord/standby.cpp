#include "broker/coord/standby.h"

#include <algorithm>
#include <utility>

#include "broker/base/mark.h"
#include "broker/env/buggify.h"

namespace ordeal::coord {
namespace {

constexpr Duration kLook = 250ms;  // between two looks at what was committed meanwhile

}  // namespace

Standbys::Standbys(env::Env& env, replica::LocalLog& log, View& view, const Runtime::Options& options)
    : env_(env), log_(log), view_(view), options_(options), made_(env.scheduler) {}

void Standbys::follow(const Uuid& topic_id, std::int32_t partitions) {
  if (std::exchange(topic_id_, topic_id) != topic_id) copies_.clear();
  partitions_ = partitions;
}

bool Standbys::fits(const TopicPartition& at, const View::Position& position, const replica::Purges& purges) const {
  const auto ends = log_.copy_ends(at);
  if (!ends || position.next > ends->end || ends->purges.overtook(position.next, purges)) return false;
  return position.next <= ends->start || log_.copy_epoch_of(at, position.next - 1) == position.epoch;
}

env::Task<std::optional<Standbys::Ready>> Standbys::take(PartitionId partition) {
  while (making_.contains(partition)) {
    co_await made_.wait();
  }
  const auto found = copies_.find(partition);
  if (found == copies_.end()) co_return std::nullopt;
  const CopyPtr copy = std::move(found->second);
  copies_.erase(found);
  if (copy->damaged) co_return std::nullopt;
  if (!fits({options_.topic, partition}, copy->at, copy->purges)) {
    ORDEAL_MARK("coord.standby_does_not_fit");
    co_return std::nullopt;
  }
  co_return Ready{std::move(copy->shard), copy->at.next, copy->view, "standby", copy->purges};
}

env::Task<Standbys::Ready> Standbys::make(PartitionId partition) {
  const TopicPartition at{options_.topic, partition};
  Ready made{options_.make_shard(partition), 0, view_.claim(topic_id_, partition)};
  if (const auto ends = log_.copy_ends(at)) made.purges = ends->purges;
  if (!view_.kept()) co_return made;
  std::optional<View::Position> position;
  if (!env::buggify(env_, "coord.ignore_view")) position = co_await view_.load(&made.view, made.shard.get());
  const auto ends = log_.copy_ends(at);
  // Where the log begins there is nothing to compare with, and little to replay.
  if (position && ends && position->next > ends->start && fits(at, *position, {})) {
    ORDEAL_MARK("coord.made_from_view");
    made.next = position->next;
    made.source = "view";
  } else {
    if (position) ORDEAL_MARK("coord.view_does_not_fit");
    made.shard = options_.make_shard(partition);
    made.view.anew = true;
  }
  made.shard->follow_changes();
  co_return made;
}

env::Task<> Standbys::run(Standbys* self, env::Gate* gate) {
  while (true) {
    bool more = false;
    for (PartitionId partition = 0; partition < self->partitions_; ++partition) {
      const bool left = co_await self->catch_up(partition);
      more = more || left;
      if (!left) continue;
      const bool go_on = co_await gate->sleep_for(0ns);  // others have a turn
      if (!go_on) co_return;
    }
    const bool go_on = co_await gate->sleep_for(more ? Duration{0} : kLook);
    if (!go_on) co_return;
  }
}

env::Task<bool> Standbys::catch_up(PartitionId partition) {
  const TopicPartition at{options_.topic, partition};
  if (log_.busy(at)) co_return false;  // another time
  const CopyPtr copy = co_await copy_of(partition);
  if (!copy) co_return false;
  const bool more = co_await replay_some(at, copy);
  co_await save(copy);
  co_return more;
}

env::Task<Standbys::CopyPtr> Standbys::copy_of(PartitionId partition) {
  const TopicPartition at{options_.topic, partition};
  if (!log_.copy_ends(at)) {
    copies_.erase(partition);  // not hosted (any more)
    co_return nullptr;
  }
  if (log_.leading(at)) co_return nullptr;  // about to be taken, or the leader's own shard is there
  if (const auto found = copies_.find(partition); found != copies_.end()) {
    if (fits(at, found->second->at, found->second->purges)) co_return found->second;
    ORDEAL_MARK("coord.standby_cut");
    copies_.erase(found);
  }
  making_.insert(partition);
  Ready made = co_await make(partition);
  making_.erase(partition);
  made_.notify_all();  // this node may lead by now: take() goes on once this step is over
  const auto ends = log_.copy_ends(at);
  if (!ends || made.view.topic_id != topic_id_) co_return nullptr;
  auto copy = std::make_shared<Copy>();
  copy->shard = std::move(made.shard);
  copy->view = made.view;
  copy->purges = made.purges;
  copy->at.next = std::max(made.next, ends->start);
  copy->at.epoch = log_.copy_epoch_of(at, copy->at.next - 1);
  copies_[partition] = copy;
  co_return log_.leading(at) ? nullptr : copy;
}

env::Task<bool> Standbys::replay_some(TopicPartition at, CopyPtr copy) {
  const auto ends = log_.copy_ends(at);
  const Offset limit = ends ? std::min(ends->high_watermark, ends->end) : 0;
  if (copy->damaged || copy->at.next >= limit) co_return false;
  const Offset from = copy->at.next;
  const auto chunk = co_await log_.read_copy(at, from, limit, options_.load_bytes);
  if (!chunk || !copy->shard || copy->at.next != from) co_return false;  // taken meanwhile
  const Result<Replayed> part = replay_batches(*copy->shard, chunk->view, from);
  if (!part) {
    copy->damaged = true;
    co_return false;
  }
  copy->at.next = part->next > copy->at.next ? part->next : limit;
  copy->at.epoch = log_.copy_epoch_of(at, copy->at.next - 1);
  co_return copy->at.next < limit;
}

env::Task<> Standbys::save(CopyPtr copy) {
  if (copy->damaged || !copy->shard || !view_.due(copy->view, *copy->shard)) co_return;
  View::Update update{copy->shard->take_changes(copy->shard->changes()), copy->at};
  co_await view_.save(&copy->view, std::move(update));
}

}  // namespace ordeal::coord
