#include "broker/server/coordinators.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "broker/coord/placement.h"
#include "broker/server/internal_topics.h"
#include "broker/server/producer_ids.h"

namespace ordeal::server {
namespace {

using coord::group::GroupCoordinator;
using coord::txn::Verifier;

constexpr std::int16_t kKnowsAbortable = 4;  // TxnOffsetCommit version
constexpr std::int16_t kAddsByAsking = 5;

// Offsets of a transaction are held to the same rule as its records.
env::Task<GroupCoordinator::Verdict> verify_offsets(Services* services, Verifier* verifier,
                                                    GroupCoordinator::Question about, Instant deadline) {
  GroupCoordinator::Verdict verdict;
  replica::VerificationQuery query;
  query.at = {about.at.topic, {}, about.at.partition};
  query.producer_id = about.producer_id;
  query.producer_epoch = about.producer_epoch;
  query.epoch_bump = about.version >= kAddsByAsking;
  const replica::VerificationStart start = services->partitions.begin_verification(query);
  if (start.error != wire::ErrorCode::none) verdict.error = wire::ErrorCode::not_coordinator;
  if (verdict.error != wire::ErrorCode::none || !start.guard) co_return verdict;
  Verifier::Question question;
  question.transactional_id = about.transactional_id;
  question.producer = {about.producer_id, about.producer_epoch};
  question.partitions = {about.at};
  question.add = about.version >= kAddsByAsking;
  question.knows_abortable = about.version >= kKnowsAbortable;
  const Verifier::Verdicts verdicts = co_await verifier->ask(std::move(question), deadline);
  const auto found = verdicts.find(about.at);
  verdict.error = found == verdicts.end() ? wire::ErrorCode::coordinator_not_available : found->second;
  // In words that a group's client retries.
  if (verdict.error == wire::ErrorCode::not_enough_replicas) verdict.error = wire::ErrorCode::coordinator_not_available;
  verdict.guard = start.guard->id;
  co_return verdict;
}

}  // namespace

Coordinators::Coordinators(Services& services, replica::ReplicaManager& replicas, const mutation::Switches& switches,
                           const coord::View::Storage& view)
    : leadership_(services, replicas) {
  replica::LocalLog& log = replicas.local_log();
  coord::txn::TxnCoordinator::Wiring wiring;
  wiring.view = view;
  wiring.next_producer_id = [&services](Instant deadline) { return services.producer_ids.next(deadline); };
  wiring.ensure_topic = [&services](std::string topic, Instant deadline) {
    return ensure_internal_topic(services, std::move(topic), deadline);
  };
  transactions_ =
      std::make_unique<coord::txn::TxnCoordinator>(services.env, log, services.config, switches, std::move(wiring));
  services.transactions = transactions_.get();

  Verifier::Wiring asking;
  asking.image = [&services] { return services.metadata.image(); };
  asking.local = [this](wire::AddPartitionsToTxnRequest request, std::int16_t version) {
    return transactions_->add_partitions(std::move(request), version);
  };
  Verifier::Options options;
  options.self = services.config.node_id;
  verifier_ = std::make_unique<Verifier>(services.env, options, std::move(asking));
  services.verifier = verifier_.get();

  GroupCoordinator::Wiring about_groups;
  about_groups.view = view;
  about_groups.image = [&services] { return services.metadata.image(); };
  about_groups.verify = [this, &services](GroupCoordinator::Question question, Instant deadline) {
    return verify_offsets(&services, verifier_.get(), std::move(question), deadline);
  };
  about_groups.confirm_leadership = [this](TopicPartition at) { return leadership_.confirm(std::move(at)); };
  groups_ = std::make_unique<GroupCoordinator>(services.env, log, services.config, switches, std::move(about_groups));
  services.groups = groups_.get();

  coord::share::Wiring of_queues{&services.env, &services.config, &switches, &services.partitions, &log};
  of_queues.image = [&services] { return services.metadata.image(); };
  of_queues.create_topic = [&services](std::string name, ConfigMap settings, Instant deadline) {
    return create_topic(&services, std::move(name), std::move(settings), deadline);
  };
  of_queues.read = [this](wire::ReadShareGroupStateRequest request) { return groups_->read_share_state(std::move(request)); };
  of_queues.write = [this](wire::WriteShareGroupStateRequest request) { return groups_->write_share_state(std::move(request)); };
  shares_ = std::make_unique<coord::share::ShareSessions>(std::move(of_queues));
  services.shares = shares_.get();
}

void Coordinators::on_image(const meta::ImagePtr& image) {
  groups_->on_image(image);
  shares_->on_image(image);
  transactions_->on_image(image);
}

env::Task<std::vector<std::string>> Coordinators::differ_from_logs() {
  std::vector<std::string> all;
  const std::array<std::pair<std::string_view, coord::Runtime*>, 2> both{
      std::pair{coord::kOffsetsTopic, &groups_->runtime()}, std::pair{coord::kTransactionTopic, &transactions_->runtime()}};
  for (const auto& [topic, runtime] : both) {
    for (const PartitionId partition : runtime->active()) {
      const std::vector<std::string> found = co_await runtime->differs_from_log(partition);
      for (const std::string& line : found) all.push_back(fmt::format("{}-{}: {}", topic, partition, line));
    }
  }
  co_return all;
}

env::Task<> Coordinators::stop() {
  co_await verifier_->stop();
  co_await groups_->stop();
  co_await shares_->stop();
  co_await transactions_->stop();
}

}  // namespace ordeal::server
