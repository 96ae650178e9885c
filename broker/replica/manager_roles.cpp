// From image to roles: what to create, remove, lead, follow; and how a request finds its partition.
#include <algorithm>
#include <utility>

#include "broker/base/config_text.h"
#include "broker/env/buggify.h"
#include "broker/replica/manager_impl.h"

namespace ordeal::replica {
namespace {

// Creating a directory takes several syncs. If more logs than this are new at once, each gets it with its first record.
constexpr std::size_t kEagerLogsMax = 64;
constexpr std::size_t kRolesPerStep = 256;
constexpr std::int64_t kDeleteDelayMaxMs = 365LL * 24 * 3600 * 1000;

Assignment assignment_of(const meta::PartitionImage& partition, std::int32_t min_isr) {
  Assignment to;
  to.leader = partition.leader;
  to.leader_epoch = partition.leader_epoch;
  to.partition_epoch = partition.partition_epoch;
  to.replicas = partition.replicas;
  to.isr = partition.isr;
  to.elr = partition.elr;
  to.min_isr = partition.moving() ? partition.min_isr(min_isr) : min_isr;
  to.recovering = partition.recovering;
  return to;
}

Standing standing_of(const meta::TopicImage& topic, PartitionId number, NodeId self) {
  const auto named_in = [&](std::string_view key) {
    const std::string* list = topic.config(key);
    return list != nullptr && names_replica(*list, number, self);
  };
  return {.newcomer = topic.partition(number)->is_newcomer(self),
          .throttled_as_leader = named_in("leader.replication.throttled.replicas"),
          .throttled_as_follower = named_in("follower.replication.throttled.replicas")};
}

}  // namespace

bool ReplicaManager::Impl::stays(const Replica& replica) const {
  if (assigned_here(*image, replica.at(), replica.topic_id())) return true;
  return replica.standing().newcomer && image->topic(replica.topic_id()) &&
         switches.active(mutation::Bug::move_cancel_leaves_replica);
}

void ReplicaManager::Impl::refresh_throttles() {
  const auto rate = [this](std::string_view key) {
    const std::string* value = image->changed_broker_config(options.node_id, key);
    return value == nullptr ? std::nullopt : config_text::to_integer(*value);
  };
  context.leader_throttle.set_rate(rate("leader.replication.throttled.rate"));
  context.follower_throttle.set_rate(rate("follower.replication.throttled.rate"));
}

bool ReplicaManager::Impl::assigned_here(const meta::ClusterImage& in, const TopicPartition& at, const Uuid& id) const {
  const meta::PartitionImage* partition = in.partition(id, at.partition);
  return partition != nullptr && partition->has_replica(options.node_id);
}

TopicSettings ReplicaManager::Impl::settings_for(const TopicPartition& at) const {
  const meta::TopicPtr topic = image->topic(at.topic);
  return topic ? settings_of(*topic, default_settings()) : default_settings();
}

std::vector<ReplicaPtr> ReplicaManager::Impl::replicas_gone(const meta::ClusterImage& before) const {
  std::vector<ReplicaPtr> gone;
  for (const auto& [id, topic] : before.topics_by_id()) {
    if (image->topic(id) == topic) continue;
    for (auto it = by_id.lower_bound({id, 0}); it != by_id.end() && it->first.first == id; ++it) {
      if (!stays(*it->second)) gone.push_back(it->second);
    }
  }
  return gone;
}

// Order: known partitions first, since a fail-over must not wait for files being created or deleted.
env::Task<> ReplicaManager::Impl::apply(meta::ImagePtr next, bool first) {
  co_await roles_lock.lock();
  if (context.stopping || (!first && next->offset() <= image->offset())) {
    roles_lock.unlock();
    co_return;
  }
  const meta::ImagePtr before = std::exchange(image, std::move(next));
  std::vector<ReplicaPtr> gone = replicas_gone(*before);
  std::vector<ReplicaPtr> known;
  std::vector<std::pair<TopicPartition, Uuid>> missing;
  refresh_throttles();
  const bool same_defaults = !first && before->resource_configs() == image->resource_configs();
  for (const auto& [name, topic] : image->topics()) {
    const meta::TopicPtr old = same_defaults ? before->topic(topic->id) : nullptr;
    if (old == topic) continue;
    const bool same_settings = old && old->configs == topic->configs;
    for (PartitionId number = 0; number < static_cast<PartitionId>(topic->partitions.size()); ++number) {
      const meta::PartitionImage& partition = *topic->partition(number);
      if (!partition.has_replica(options.node_id)) continue;
      const auto found = by_id.find({topic->id, number});
      if (found == by_id.end()) {
        missing.emplace_back(TopicPartition{name, number}, topic->id);
      } else if (!same_settings || old->partition(number) == nullptr || *old->partition(number) != partition) {
        known.push_back(found->second);
      }
    }
  }
  co_await assign_all(std::move(known));
  co_await remove_all(std::move(gone));
  if (first) co_await remove_strays();
  if (!corrupt_logs.empty()) co_await review_corrupt_logs();
  std::erase_if(missing, [this](const auto& log) { return corrupt_logs.contains(log.first); });
  if (!missing.empty()) {
    co_await create_all(missing);
    std::vector<ReplicaPtr> created;
    for (const auto& [at, id] : missing) {
      const auto found = by_id.find({id, at.partition});
      if (found == by_id.end()) continue;
      const meta::PartitionImage* partition = image->partition(id, at.partition);
      // An epoch given to this node before it was unfenced was given to an earlier incarnation of it.
      if (first && partition != nullptr && partition->leader == options.node_id) {
        found->second->partition().refuse_to_lead(partition->leader_epoch);
      }
      if (first && partition != nullptr && found->second->log().latest_epoch() > partition->leader_epoch) {
        found->second->log().mark_corrupt("the log has a leader epoch that the controller has not assigned");
      }
      created.push_back(found->second);
    }
    co_await assign_all(std::move(created));
  }
  applied_offset = image->offset();
  roles_applied.notify_all();
  roles_lock.unlock();
}

// Whoever is in the middle of a truncation comes last and keeps nobody else waiting.
env::Task<> ReplicaManager::Impl::assign_all(std::vector<ReplicaPtr> some) {
  std::sort(some.begin(), some.end(), [](const ReplicaPtr& a, const ReplicaPtr& b) {
    return a->busy() != b->busy() ? b->busy() : a->at() < b->at();
  });
  std::map<Uuid, TopicSettings> by_topic;
  std::size_t assigned = 0;
  for (const ReplicaPtr& replica : some) {
    if (++assigned % kRolesPerStep == 0) co_await env.scheduler.sleep_for(0ns);
    const meta::PartitionImage* partition = image->partition(replica->topic_id(), replica->at().partition);
    if (partition == nullptr) continue;
    replica->set_standing(standing_of(*image->topic(replica->topic_id()), replica->at().partition, options.node_id));
    const auto [settings, first] = by_topic.try_emplace(replica->topic_id());
    if (first) settings->second = settings_for(replica->at());
    Assignment to = assignment_of(*partition, settings->second.min_isr);
    co_await replica->assign(std::move(to), settings->second.log, image->next_producer_id());
  }
  refresh_fetchers(some);
}

env::Task<> ReplicaManager::Impl::retire(ReplicaPtr replica) {
  co_await replica->retire();
  replicas.erase(replica->at());
  by_id.erase({replica->topic_id(), replica->at().partition});
  proposals.erase(replica->at());
}

env::Task<> ReplicaManager::Impl::remove_all(std::vector<ReplicaPtr> some) {
  if (some.empty()) co_return;
  for (const ReplicaPtr& replica : some) co_await retire(replica);
  refresh_fetchers(some);
  std::vector<TopicPartition> names;
  for (const ReplicaPtr& replica : some) names.push_back(replica->at());
  co_await remove_logs(std::move(names));
}

env::Task<> ReplicaManager::Impl::remove_logs(std::vector<TopicPartition> names) {
  for (const TopicPartition& at : names) {
    const meta::PartitionImage* elsewhere = image->partition(at.topic, at.partition);
    if (elsewhere == nullptr || elsewhere->has_replica(options.node_id)) continue;
    env.trace.info("partition.left",
                   {{"topic", at.topic}, {"partition", at.partition}, {"leader_epoch", elsewhere->leader_epoch}});
  }
  std::int64_t delay_ms = kDeleteDelayMaxMs;
  for (const TopicPartition& at : names) {
    const log::PartitionLog* log = directory->find(at);
    delay_ms = std::min(delay_ms, (log != nullptr ? log->config() : options.log).file_delete_delay_ms);
  }
  std::function<Status()> work = [this, names] { return directory->remove_all(names); };
  const Status removed = co_await change_directory(std::move(work));
  if (!removed) co_return fatal(removed.error());
  context.gate.spawn(delete_removed_logs(1ms * delay_ms), "replica.delete_logs");
}

// Partitions in the log directory that the image no longer has here: deleted, or moved away, while this node was down.
env::Task<> ReplicaManager::Impl::remove_strays() {
  std::vector<TopicPartition> strays;
  for (const auto& found : directory->found()) {
    if (!assigned_here(*image, found.partition, found.topic_id) && !replicas.contains(found.partition)) {
      strays.push_back(found.partition);
    }
  }
  if (strays.empty()) co_return;
  co_await remove_logs(std::move(strays));
}

env::Task<> ReplicaManager::Impl::create_all(std::vector<std::pair<TopicPartition, Uuid>> some) {
  using Opened = Result<std::vector<log::PartitionLog*>>;
  std::vector<log::LogConfig> configs;
  for (std::size_t i = 0; i < some.size(); ++i) {
    const bool same_topic = i > 0 && some[i - 1].second == some[i].second;
    configs.push_back(same_topic ? configs.back() : settings_for(some[i].first).log);
  }
  const bool lazily = some.size() > kEagerLogsMax || env::buggify(env, "replica.lazy_directories");
  co_await directory_lock.lock();
  const WallMs now = env.scheduler.wall_ms();
  std::function<Opened()> work = [this, &some, &configs, now, lazily]() -> Opened {
    std::vector<log::PartitionLog*> logs;
    for (std::size_t i = 0; i < some.size(); ++i) {
      const auto& [at, id] = some[i];
      const auto log =
          lazily ? directory->open_lazily(at, id, configs[i], now) : directory->open_log(at, id, configs[i], now);
      if (!log) return ordeal::fail(log.error().at(at.to_string()));
      logs.push_back(*log);
    }
    return logs;
  };
  Opened opened = co_await env::blocking(env.scheduler, std::move(work));
  if (opened) {
    for (std::size_t i = 0; i < some.size(); ++i) {
      if ((i + 1) % kRolesPerStep == 0) co_await env.scheduler.sleep_for(0ns);
      const auto& [at, id] = some[i];
      const Offset hw = directory->checkpointed_high_watermark(at);
      auto replica = std::make_shared<Replica>(context, at, id, *(*opened)[i], hw, image->next_producer_id());
      replicas[at] = replica;
      by_id[{id, at.partition}] = std::move(replica);
    }
  }
  directory_lock.unlock();
  if (!opened) fatal(opened.error());
}

ReplicaFetcher& ReplicaManager::Impl::fetcher_from(NodeId leader) {
  std::shared_ptr<ReplicaFetcher>& fetcher = fetchers[leader];
  if (fetcher) return *fetcher;
  ReplicaFetcher::Wiring wiring;
  wiring.broker_epoch = controller.broker_epoch;
  wiring.leader_endpoint = [this, leader]() -> std::optional<Endpoint> {
    const meta::BrokerImage* broker = image->broker(leader);
    const Endpoint* endpoint = broker != nullptr ? broker->endpoint(meta::kReplicationListener) : nullptr;
    if (endpoint == nullptr) return std::nullopt;
    return *endpoint;
  };
  fetcher = std::make_shared<ReplicaFetcher>(context, std::move(wiring));
  fetcher->start();
  return *fetcher;
}

void ReplicaManager::Impl::refresh_fetchers(const std::vector<ReplicaPtr>& changed) {
  for (const ReplicaPtr& replica : changed) {
    const NodeId leader = replica->partition().following() ? replica->partition().leader() : kNoNode;
    for (const auto& [from, fetcher] : fetchers) {
      if (from != leader) fetcher->forget(*replica);
    }
    if (leader != kNoNode) fetcher_from(leader).follow(replica);
  }
  for (const auto& [from, fetcher] : fetchers) fetcher->empty() ? fetcher->stop() : fetcher->apply_changes();
  std::erase_if(fetchers, [](const auto& entry) { return entry.second->empty(); });
}

// ---- Addressing

CurrentLeader ReplicaManager::Impl::current_leader(const PartitionRef& ref) const {
  const meta::PartitionImage* partition = ref.topic_id.is_zero() ? image->partition(ref.topic, ref.partition)
                                                                 : image->partition(ref.topic_id, ref.partition);
  if (partition == nullptr) return {};
  return {partition->leader, partition->leader_epoch};
}

Resolved ReplicaManager::Impl::resolve(const PartitionRef& ref) const {
  Resolved out;
  meta::TopicPtr topic;
  if (ref.topic_id.is_zero()) {
    topic = image->topic(ref.topic);
    if (!topic) out.error = ErrorCode::unknown_topic_or_partition;
  } else {
    topic = image->topic(ref.topic_id);
    if (!topic) out.error = ErrorCode::unknown_topic_id;
    if (topic && !ref.topic.empty() && ref.topic != topic->name) out.error = ErrorCode::inconsistent_topic_id;
  }
  if (out.error != ErrorCode::none) return out;
  const meta::PartitionImage* partition = topic->partition(ref.partition);
  if (partition == nullptr) {
    out.error = ErrorCode::unknown_topic_or_partition;
    return out;
  }
  out.leader = {partition->leader, partition->leader_epoch};
  const auto found = by_id.find({topic->id, ref.partition});
  if (found == by_id.end() || found->second->retired()) {
    out.error = ErrorCode::not_leader_or_follower;
    return out;
  }
  out.replica = found->second;
  return out;
}

}  // namespace ordeal::replica
