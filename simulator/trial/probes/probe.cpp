#include "simulator/trial/probes/probe.h"

#include <algorithm>

#include "broker/base/check.h"
#include "simulator/trial/probes/admin.h"
#include "simulator/trial/probes/kinds.h"

namespace ordeal::sim {
namespace {

constexpr int kFirstProbeHost = 80;
constexpr int kBurstsPerModel = 50;
constexpr Duration kObserveTimeout = 1s;  // short, so that a new leader is found soon
constexpr Duration kStepTimeout = 6s;     // a write waits until a failed follower has left the ISR
constexpr Duration kRetryAfter = 150ms;

constexpr std::array kFactories{
    make_classic_group_model, make_consumer_group_model, make_share_group_model, make_share_partition_model,
    make_log_model,           make_transaction_model,    make_admin_model,       make_offset_expiry_model,
    make_table_model};
static_assert(kFactories.size() == kProbeKinds.size());

int index_of(std::string_view kind) {
  const auto* const found = std::ranges::find(kProbeKinds, kind);
  ORDEAL_CHECK(found != kProbeKinds.end(), "there is no probe {}", kind);
  return static_cast<int>(found - kProbeKinds.begin());
}

}  // namespace

bool may_lose_records(const ConfigMap& settings) {
  const auto differs = [&](const char* key, const char* safe) {
    return settings.contains(key) && settings.at(key) != safe;
  };
  return differs("log.flush.interval.messages", "1") || differs("unclean.leader.election.enable", "false");
}

ConfigMap probe_settings() {
  ConfigMap settings{
      {"group.share.min.record.lock.duration.ms", "1000"}, {"group.share.record.lock.duration.ms", "1500"},
      {"group.share.partition.max.record.locks", "100"},   {"group.share.delivery.count.limit", "4"},
      {"offsets.retention.check.interval.ms", "500"},      {"log.cleaner.backoff.ms", "1000"}};
  for (const std::string prefix : {"group.consumer.", "group.share."}) {
    settings.insert({{prefix + "min.session.timeout.ms", "1000"},
                     {prefix + "session.timeout.ms", "4000"},
                     {prefix + "min.heartbeat.interval.ms", "100"},
                     {prefix + "heartbeat.interval.ms", "300"},
                     {prefix + "assignment.interval.ms", "100"}});
  }
  return settings;
}

Probe::Probe(SimCluster& cluster, std::string kind, int transaction_version)
    : client_(cluster, kFirstProbeHost + index_of(kind)),
      kind_(std::move(kind)),
      transaction_version_(transaction_version) {}

void Probe::start() { client_.env().scheduler.spawn(run(), "probe"); }

env::Task<> Probe::run() {
  for (int number = 1; is_running_; ++number) {
    const ModelOptions options{&client_, number, fmt::format("probe-{}-{}", kind_, number), transaction_version_,
                               &transactional_ids_};
    const std::unique_ptr<Model> model = kFactories.at(static_cast<std::size_t>(index_of(kind_)))(options);
    try {
      co_await run(model.get());
    } catch (const Inconclusive&) {  // NOLINT(bugprone-empty-catch): the next model takes over
    } catch (const Violation& violation) {
      violation_ = {violation.invariant, fmt::format("{}: {}", options.name, violation.text), client_.now()};
      is_running_ = false;
    }
    client_.disconnect();
    co_await client_.sleep(kRetryAfter);
  }
}

env::Task<> Probe::run(Model* model) {
  const auto valid_until = [model] { return model->valid_until(); };
  client_.limit(kObserveTimeout, valid_until);
  co_await model->begin();
  for (int burst = 0; burst < kBurstsPerModel && is_running_; ++burst) {
    client_.limit(kObserveTimeout, valid_until);
    co_await observe(model);
    client_.limit(kStepTimeout, valid_until);
    const Instant until = client_.now() + 100ms;
    for (std::int64_t left = client_.random().between(2, 12); left > 0 && client_.now() < until; --left)
      co_await model->step();
    ++bursts_;
    if (is_reconfiguring_ && client_.one_in(10)) {
      const std::vector<TopicPartition> partitions = model->partitions();
      co_await reconfigure(&client_, client_.pick(partitions));
    }
    co_await client_.sleep(1ms * client_.random().between(100, 500));
  }
}

env::Task<> Probe::observe(Model* model) {
  while (true) {
    try {
      co_return co_await model->observe();
    } catch (const Inconclusive&) {
      if (!is_running_ || client_.now() > model->valid_until()) throw;
    }
    co_await client_.sleep(kRetryAfter);
  }
}

}  // namespace ordeal::sim
