#include "workloads/probes/probe.h"

#include <algorithm>

#include "broker/base/check.h"
#include "workloads/probes/admin.h"
#include "workloads/probes/kinds.h"

namespace ordeal::probes {
namespace {

constexpr int kBurstsPerModel = 50;
constexpr int kGuestBackoffMax = 40;
constexpr Duration kStepTimeout = 6s;  // a write waits until a failed follower has left the ISR
constexpr Duration kRetryAfter = 150ms;

constexpr std::array kFactories{
    make_classic_group_model, make_consumer_group_model, make_share_group_model, make_share_partition_model,
    make_log_model,           make_transaction_model,    make_admin_model,       make_offset_expiry_model,
    make_table_model,         make_streams_group_model};
static_assert(kFactories.size() == kProbeKinds.size());

}  // namespace

int index_of(std::string_view kind) {
  const auto* const found = std::ranges::find(kProbeKinds, kind);
  ORDEAL_CHECK(found != kProbeKinds.end(), "there is no probe {}", kind);
  return static_cast<int>(found - kProbeKinds.begin());
}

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
      {"offsets.retention.check.interval.ms", "500"},      {"log.cleaner.backoff.ms", "1000"},
      {"group.streams.initial.rebalance.delay.ms", "100"}, {"group.streams.num.standby.replicas", "1"}};
  for (const std::string prefix : {"group.consumer.", "group.share.", "group.streams."}) {
    settings.insert({{prefix + "min.session.timeout.ms", "1000"},
                     {prefix + "session.timeout.ms", "4000"},
                     {prefix + "min.heartbeat.interval.ms", "100"},
                     {prefix + "heartbeat.interval.ms", "300"},
                     {prefix + "assignment.interval.ms", "100"}});
  }
  return settings;
}

Probe::Probe(ProbeClient client, std::string kind, int transaction_version)
    : client_(std::move(client)), kind_(std::move(kind)), transaction_version_(transaction_version) {}

void Probe::start() {
  violation_.reset();
  is_running_ = true;
  client_.env().scheduler.spawn(run(), "probe");
}

void Probe::tolerate_slow_brokers() { client_.view().set_timeout(kStepTimeout); }

env::Task<> Probe::run() {
  while (is_running_) {
    const int number = ++models_;
    const ModelOptions options{&client_, number, client_.own_name(fmt::format("probe-{}-{}", kind_, number)),
                               transaction_version_, &transactional_ids_};
    const std::unique_ptr<Model> model = kFactories.at(static_cast<std::size_t>(index_of(kind_)))(options);
    std::optional<Violation> found;
    try {
      co_await run(model.get());
    } catch (const Inconclusive&) {  // NOLINT(bugprone-empty-catch): the next model takes over
    } catch (const Violation& violation) {
      found = violation;
    } catch (const std::out_of_range&) {
      found = {"IncompleteResponse", "a response lacks a part that was requested"};
    }
    const Leaders leaders = client_.end_model();
    if (found) {
      const Violation violation{found->invariant, fmt::format("{}: {}", options.name, found->text), client_.now(),
                                found->circumstance};
      const bool counts = co_await was_view_current(leaders);
      if (counts || found->is_certain) {
        violation_ = violation;
        co_return;
      }
    }
    // Each model leaves a group or transactional ids behind.
    co_await client_.sleep(client_.is_guest() ? kRetryAfter * std::min(number, kGuestBackoffMax) : kRetryAfter);
  }
}

env::Task<> Probe::run(Model* model) {
  const auto valid_until = [model] { return model->valid_until(); };
  const Duration timeout =
      client_.has_short_timers() ? client_.view().timeout() : kStepTimeout;  // a rebalance may wait
  client_.limit(timeout, valid_until);
  co_await client_.view().refresh();
  co_await model->begin();
  co_await require_same_leaders();
  for (int burst = 0; burst < kBurstsPerModel && is_running_; ++burst) {
    co_await observe(model);
    client_.limit(kStepTimeout, valid_until);
    const Instant until = client_.now() + 100ms;
    for (std::int64_t left = client_.random().between(2, 12); left > 0 && client_.now() < until; --left)
      co_await model->step();
    co_await require_same_leaders();
    ++bursts_;
    if (is_reconfiguring_ && client_.one_in(10)) {
      const std::vector<TopicPartition> partitions = model->partitions();
      co_await reconfigure(&client_, client_.pick(partitions));
    }
    // A simulation has time for a fault between any two bursts, but a trial has only seconds between its faults.
    const Duration pause = 1ms * client_.random().between(100, 500);
    co_await client_.sleep(client_.view().is_always_current() ? pause : pause / 3);
  }
}

env::Task<> Probe::require_same_leaders() {
  const bool are_same = co_await client_.view().still_lead(client_.located());
  if (!are_same) throw Inconclusive{};
}

env::Task<bool> Probe::was_view_current(Leaders leaders) {
  ClusterView& view = client_.view();
  if (view.is_always_current()) co_return true;
  try {
    const bool has_same_partitions = co_await view.refresh();
    const auto still_leads = [&](const auto& entry) { return view.leader_of(entry.first) == entry.second; };
    if (!has_same_partitions) co_return false;
    co_return std::ranges::all_of(leaders, still_leads);
  } catch (const Inconclusive&) {
    co_return false;
  }
}

env::Task<> Probe::observe(Model* model) {
  for (bool is_retry = false;; is_retry = true) {
    client_.limit(client_.view().timeout(), [model] { return model->valid_until(); });
    try {
      if (is_retry)
        co_await client_.view().refresh();
      else
        co_await require_same_leaders();
      co_return co_await model->observe();
    } catch (const Inconclusive&) {
      const bool may_be_forgotten = client_.is_foreign() && kind_.ends_with("-group");  // members need not be persisted
      if (!is_running_ || may_be_forgotten || client_.now() > model->valid_until()) throw;
    }
    co_await client_.sleep(kRetryAfter);
  }
}

}  // namespace ordeal::probes
