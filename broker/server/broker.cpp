// The order of starting and stopping is the contract here (broker.h); everything else is wiring.
#include "broker/server/broker.h"

#include <fmt/format.h>

#include "broker/base/config_keys.h"
#include "broker/base/check.h"
#include "broker/base/config_roles.h"
#include "broker/base/config_text.h"
#include "broker/base/sample.h"
#include "broker/log/log_dir.h"
#include "broker/meta/control.pb.h"
#include "broker/server/balancer.h"
#include "broker/server/coordinators.h"
#include "broker/server/listener_security.h"
#include "broker/server/logins.h"
#include "broker/server/metrics_endpoint.h"

namespace ordeal::server {

namespace {

constexpr const char* kViewFolder = "/__coordinator_view";  // in the log directory

// What can be done about a damaged metadata store depends on the other nodes, of which the store knows nothing.
Error with_remedy(Error error, const std::string& folder) {
  if (error.code != Errc::corrupt) return error;
  if (error.text.find(folder) == std::string::npos) error = error.at(folder);
  error.text += fmt::format(
      ". Restore {} from a backup. If a majority of the other nodes in controller.quorum.voters is healthy, you can "
      "instead remove it, and this node will copy the metadata from them",
      folder);
  return error;
}

bool is_dedicated_controller(const BrokerConfig& config) { return parse_roles(config.given) == NodeRoles::controller; }

log::LogConfig log_config(const BrokerConfig& broker) {
  const TopicConfig& topic = broker.topic_defaults;
  log::LogConfig config;
  config.segment_bytes = topic.segment_bytes;
  config.segment_ms = topic.segment_ms;
  config.index_interval_bytes = topic.index_interval_bytes;
  config.segment_index_bytes = topic.segment_index_bytes;
  config.retention_ms = topic.retention_ms;
  config.retention_bytes = topic.retention_bytes;
  config.max_message_bytes = topic.max_message_bytes;
  config.max_decompressed_bytes = std::stoi(config_keys::in_force(*find_topic_key("max.decompressed.message.bytes"), broker));
  config.log_append_time = topic.log_append_time;
  config.timestamp_before_max_ms = topic.timestamp_before_max_ms;
  config.timestamp_after_max_ms = topic.timestamp_after_max_ms;
  if (topic.compression_type == "uncompressed") {
    config.compression = wire::Codec::none;
  } else {
    config.compression = wire::find_codec(topic.compression_type);  // "producer" names no codec
  }
  config.min_cleanable_dirty_permille = topic.min_cleanable_dirty_permille;
  config.min_compaction_lag_ms = topic.min_compaction_lag_ms;
  config.max_compaction_lag_ms = topic.max_compaction_lag_ms;
  config.delete_retention_ms = topic.delete_retention_ms;
  config.delete_old = topic.cleanup_delete;
  config.compacted = topic.cleanup_compact;
  config.producer_id_expiration_ms = broker.producer_id_expiration_ms;
  config.file_delete_delay_ms = config_text::number_in_force(broker.given, "log.segment.delete.delay.ms");
  config.preallocate = topic.preallocate;
  config.verify_transactions = broker.transactions.verify_partitions;
  return config;
}

}  // namespace

Broker::Broker(env::Env& env, BrokerConfig config, const mutation::Switches& switches,
               std::function<void(const Error&)> fatal, kv::KvFactory open_store)
    : env_(env),
      config_(std::move(config)),
      switches_(switches),
      fatal_(std::move(fatal)),
      store_factory_(std::move(open_store)),
      gate_(env.scheduler),
      settled_(env.scheduler) {
  ORDEAL_CHECK(fatal_ != nullptr, "a failed disk must be able to end the broker");
  if (!store_factory_) {
    store_factory_ = kv::rocks_factory([report = fatal_](const std::string& what) { report({Errc::io, what}); },
                                       [this] { return switches_.active(mutation::Bug::raft_damaged_end_believed); });
  }
}
Broker::~Broker() = default;

meta::NodeConfig Broker::node_config() {
  meta::NodeConfig node;
  node.id = config_.node_id;
  node.cluster_id = config_.cluster_id;
  node.voters = config_.voters;
  node.controller_endpoint = *config_.listener(config_.controller_listener);
  node.raft_entries_max = config_.metadata_log_entries_max;
  for (const ListenerAddress& listener : config_.advertised_listeners) {
    node.advertised.push_back({listener.name, listener.endpoint});
    if (listener.name == config_.inter_broker_listener && listener.name != meta::kReplicationListener)
      node.advertised.push_back({std::string(meta::kReplicationListener), listener.endpoint});
  }
  std::ranges::sort(node.advertised);
  node.rack = config_.rack;
  node.is_broker = !is_dedicated_controller(config_);
  node.incarnation = draw_uuid(env_.random);
  node.election_timeout = config_.election_timeout;
  node.quorum_timeout = config_.quorum_fetch_timeout;
  node.raft_heartbeat = std::min<Duration>(node.raft_heartbeat, config_.election_timeout / 3);
  node.broker_heartbeat = config_.broker_heartbeat_interval;
  node.session_timeout = config_.broker_session_timeout;
  node.suspicion_timeout =
      std::chrono::milliseconds(config_text::number_in_force(config_.given, "ordeal.broker.suspicion.timeout.ms"));
  node.num_partitions = config_.num_partitions;
  node.default_replication_factor = config_.default_replication_factor;
  node.min_insync_replicas = config_.topic_defaults.min_insync_replicas;
  node.log_durable = config_.topic_defaults.fsync();
  node.unclean_leader_election = config_.topic_defaults.unclean_leader_election;
  node.auto_leader_rebalance = config_.auto_leader_rebalance;
  node.leader_rebalance_interval = config_.leader_imbalance_check_interval;
  node.on_fatal = fatal_;
  return node;
}

replica::Options Broker::replica_options() const {
  replica::Options options;
  options.node_id = config_.node_id;
  options.cluster_id = config_.cluster_id;
  options.log_dir = config_.log_dir;
  options.fsync = config_.topic_defaults.fsync();
  options.log = log_config(config_);
  options.min_insync_replicas = config_.topic_defaults.min_insync_replicas;
  options.replica_lag_time_max = config_.replica_lag_time_max;
  options.eligible_replica_wait =
      std::chrono::milliseconds(config_text::number_in_force(config_.given, "ordeal.eligible.replica.wait.ms"));
  const auto selector = config_.given.find("replica.selector.class");
  options.rack_aware_reads = selector != config_.given.end() && selector->second.ends_with("RackAwareReplicaSelector");
  options.hw_trace_interval = config_.hw_trace_interval;
  options.replica_fetch_wait_max = config_.replica_fetch_wait_max;
  options.replica_fetch_backoff = config_.replica_fetch_backoff;
  options.replica_request_timeout = config_.replica_socket_timeout;
  options.replica_fetch_min_bytes = config_.replica_fetch_min_bytes;
  options.replica_fetch_max_bytes = config_.replica_fetch_max_bytes;
  options.replica_fetch_response_max_bytes = config_.replica_fetch_response_max_bytes;
  options.high_watermark_checkpoint_interval = config_.high_watermark_checkpoint_interval;
  options.retention_check_interval = config_.retention_check_interval;
  options.flush_checkpoint_interval = config_.flush_offset_checkpoint_interval;
  options.cleaner_interval =
      1ms * std::clamp<std::int64_t>(config_text::number_in_force(config_.given, "log.cleaner.backoff.ms"), 10, INT32_MAX);
  options.fatal = fatal_;
  return options;
}

env::Task<Status> Broker::start() {
  ORDEAL_CHECK(!starting_ && !stopping_ && !stopped_, "a broker starts once");
  starting_ = true;
  Status up = co_await bring_up();
  starting_ = false;
  settled_.notify_all();
  if (up && !stopping_) {
    serving_ = true;
    env_.trace.info("broker.ready", {});
    co_return Status{};
  }
  if (stopping_) co_return fail(Errc::closed, "stopped while starting");
  stopping_ = true;
  co_await tear_down(false);
  co_return fail(up.error());
}

// Also asks how this node stopped last: the metadata node registers before the log directory is opened.
env::Task<Status> Broker::open_stores(meta::NodeConfig& node) {
  std::function<Status()> work = [this, &node, factory = store_factory_]() -> Status {
    const std::string& log_dir = config_.log_dir;
    log_kept_ = node.log_kept = log::has_kept_log(env_.disk, log_dir);
    const auto epoch = log::clean_shutdown_epoch(env_.disk, log_dir);
    if (!epoch) return fail(epoch.error());
    node.previous_broker_epoch = *epoch;
    ORDEAL_TRY(log_kept_ ? log::create_durably(env_.disk, log_dir) : log::begin_new_log(env_.disk, log_dir));
    auto store = factory(config_.metadata_dir);
    if (!store) return fail(with_remedy(store.error(), config_.metadata_dir));
    store_ = std::move(*store);
    auto view = coord::open_view_store(factory, env_.disk, log_dir + kViewFolder);
    if (!view) return fail(view.error());
    view_store_ = std::move(*view);
    return {};
  };
  Status opened = co_await env::blocking(env_.scheduler, std::move(work));
  co_return opened;
}

namespace {

env::Task<> load_acls_late(Policy* policy, env::Gate* gate) {
  policy->ignore_acls(true);
  [[maybe_unused]] const bool open = co_await gate->sleep_for(500ms);
  policy->ignore_acls(false);
}

}  // namespace

void Broker::wire_up(meta::NodeConfig node) {
  if (names_authorizer(config_) || security_->authenticator(config_.controller_listener))
    node.admit = [this](security::StreamSlot stream) {
      apply_dynamic_settings();
      return admit_node(services_.get(), stream);
    };
  node_ = std::make_unique<meta::Node>(security_->to_controllers(), std::move(node), *store_, switches_);
  replicas_ = std::make_unique<replica::ReplicaManager>(security_->to_brokers(), switches_,
                                                        replica::controller_link(*node_), replica_options());
  producer_ids_ = std::make_unique<ProducerIds>(env_.scheduler, *node_, config_.node_id);
  services_ = std::make_unique<Services>(Services{security_->to_brokers(), config_, *node_, *replicas_, *producer_ids_});
  services_->switches = &switches_;
  services_->listeners = security_.get();
  coordinators_ = std::make_unique<Coordinators>(*services_, *replicas_, switches_,
                                                 coord::View::Storage{view_store_.get(), fatal_});
  server_ = std::make_unique<Server>(*services_);
  if (!config_.metrics_listener) return;
  metrics_ = std::make_unique<Metrics>(config_.node_id);
  services_->metrics = metrics_.get();
  metrics_endpoint_ = std::make_unique<MetricsEndpoint>(*services_, *server_, [this] { return serving_; });
}

env::Task<Status> Broker::bring_up() {
  meta::NodeConfig node = node_config();
  const std::string incarnation = node.incarnation.to_string();
  env_.trace.info("broker.start", {{"incarnation", std::string_view(incarnation)}});
  security_ = std::make_unique<ListenerSecurity>(env_, config_);
  ORDEAL_CO_TRY(co_await security_->load());
  ORDEAL_CO_TRY(co_await open_stores(node));
  wire_up(std::move(node));
  Status node_up = co_await node_->start();
  if (!node_up) co_return fail(with_remedy(node_up.error(), config_.metadata_dir));
  node_started_ = true;
  apply_dynamic_settings();  // other nodes may accept only a changed certificate
  if (ListenerSecurity::needed(config_)) gate_.spawn(security_->keep_current(&gate_), "broker.credentials");
  if (metrics_endpoint_) ORDEAL_CO_TRY(metrics_endpoint_->listen(*config_.metrics_listener));
  if (is_dedicated_controller(config_)) co_return Status{};
  Status logs_up = co_await replicas_->open();
  if (!logs_up) co_return logs_up;
  logs_open_ = true;
  Status registered = co_await wait_registered();
  if (!registered) co_return registered;
  if (!log_kept_) {
    std::function<Status()> work = [this] { return log::new_log_is_known(env_.disk, config_.log_dir); };
    ORDEAL_CO_TRY(co_await env::blocking(env_.scheduler, std::move(work)));
  }
  co_await replicas_->start(node_->image());
  if (stopping_) co_return fail(Errc::closed, "stopping");
  apply_dynamic_settings();
  gate_.spawn(follow_image(), "broker.image");
  if (const auto every = config_text::number_in_force(config_.given, "ordeal.auto.balance.interval.ms"); every > 0)
    gate_.spawn(keep_balanced(&env_, node_.get(), &gate_, std::chrono::milliseconds(every)), "broker.balance");
  // The image includes this incarnation's registration, and therefore every earlier ACL (KAFKA-13649).
  if (services_->policy.has_authorizer() && switches_.active(mutation::Bug::acl_served_before_load))
    gate_.spawn(load_acls_late(&services_->policy, &gate_), "broker.acls");
  for (const ListenerAddress& listener : config_.listeners) {
    if (listener.name == config_.controller_listener) continue;  // the metadata node has it
    ORDEAL_CO_TRY(server_->listen(listener.name, listener.endpoint));
  }
  node_->set_ready();
  while (node_->fenced()) {
    if (stopping_) co_return fail(Errc::closed, "stopping");
    const Status unfenced = co_await node_->wait_unfenced(env_.scheduler.now() + 1s);
    if (!unfenced && unfenced.error().code != Errc::timed_out) co_return unfenced;
  }
  co_return Status{};
}

// The image must show this very registration: an older image of ours may name leaderships of an earlier incarnation.
env::Task<Status> Broker::wait_registered() {
  while (!stopping_) {
    const meta::ImagePtr image = node_->image();
    const meta::BrokerImage* self = image->broker(config_.node_id);
    if (self != nullptr && node_->broker_epoch() >= 0 && self->epoch == node_->broker_epoch()) co_return Status{};
    co_await node_->image_changed().wait(env_.scheduler.now() + 10ms);
  }
  co_return fail(Errc::closed, "stopping");
}

void Broker::apply_dynamic_settings() {
  const meta::ImagePtr image = node_->image();
  ConfigMap here = image->configs_of({meta::kBrokerResource, std::to_string(config_.node_id)});
  ConfigMap for_all = image->configs_of({meta::kBrokerResource, ""});
  if (here != config_.changed_here || for_all != config_.changed_for_all)
    take_changes(config_, std::move(here), std::move(for_all));
}

env::Task<> Broker::follow_image() {
  Offset applied = -1;
  while (!gate_.closing()) {
    meta::ImagePtr image = node_->image();
    if (image->offset() == applied) {
      co_await node_->image_changed().wait(env_.scheduler.now() + 1s);
      continue;
    }
    applied = image->offset();
    if (metrics_) metrics_->follow(image);
    apply_dynamic_settings();
    co_await replicas_->on_image(image);
    coordinators_->on_image(image);
  }
}

env::Task<> Broker::stop() {
  if (stopped_) co_return;
  if (stopping_) {  // someone else is at it
    while (!stopped_) {
      co_await settled_.wait();
    }
    co_return;
  }
  env_.trace.info("broker.stopping", {});
  const bool controlled = serving_ && config_.controlled_shutdown && !is_dedicated_controller(config_);
  stopping_ = true;
  serving_ = false;
  while (starting_) {
    co_await settled_.wait();
  }
  co_await tear_down(controlled);
}

// Asks the controller to move our leaderships away, and gives up early when there is no controller to ask: the last
// nodes of a cluster that is being stopped have no quorum any more.
env::Task<> Broker::leave_cluster() {
  constexpr Duration kAttempt = 250ms;
  const Duration without_controller_max = 3 * config_.quorum_fetch_timeout;
  const Instant deadline = env_.scheduler.now() + config_.controlled_shutdown_timeout;
  Instant controller_seen = env_.scheduler.now();
  while (true) {
    const Instant attempt = std::min(deadline, env_.scheduler.now() + kAttempt);
    const Status left = co_await node_->controlled_shutdown(attempt);
    if (left) co_return;
    const Instant now = env_.scheduler.now();
    if (node_->controller_id() != kNoNode) controller_seen = now;
    if (now < deadline && now - controller_seen < without_controller_max) continue;
    env_.trace.warn("broker.shutdown_uncontrolled", {{"error", std::string_view(left.error().text)}});
    co_return;
  }
}

env::Task<> Broker::tear_down(bool controlled) {
  constexpr Duration kRepliesWait = 1s;
  if (controlled) co_await leave_cluster();
  if (server_) server_->drain();
  if (metrics_endpoint_) co_await metrics_endpoint_->close();
  gate_.begin_close();
  if (node_started_) node_->image_changed().notify_all();
  co_await gate_.close();
  if (logs_open_) co_await replicas_->stop();
  if (coordinators_) co_await coordinators_->stop();
  if (server_) co_await server_->close(env_.scheduler.now() + kRepliesWait);
  if (node_started_) co_await node_->stop();
  report_mutations();
  env_.trace.info("broker.stopped", {});
  stopped_ = true;
  settled_.notify_all();
}

void Broker::report_mutations() {
  for (const mutation::BugInfo& bug : mutation::all_bugs()) {
    if (!switches_.is_on(bug.bug)) continue;
    env_.trace.info("mutation.ran", {{"name", bug.name}, {"count", static_cast<std::int64_t>(switches_.ran(bug.bug))}});
  }
}

Endpoint Broker::local(const std::string& listener) const { return server_->local(listener); }

}  // namespace ordeal::server
