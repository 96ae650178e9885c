// Periodically checks the image, and requests the next reassignments towards a balanced cluster.
#include "broker/server/balancer.h"

#include <algorithm>

#include "broker/balance/balance.h"
#include "broker/meta/control.pb.h"
#include "broker/meta/placement.h"

namespace ordeal::server {
namespace {

constexpr int kMovesAtOnce = 16;
constexpr Duration kBalanceTimeout = 2s;  // the next check retries

// Returns nullopt while a broker is down, a replica is out of sync or a reassignment is in progress.
std::optional<balance::Layout> layout_at_rest(const meta::ClusterImage& image) {
  balance::Layout layout;
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker.active()) return std::nullopt;
    if (!meta::is_cordoned(image, id)) layout.racks[id] = broker.rack;
  }
  for (const auto& [name, topic] : image.topics()) {
    for (PartitionId number = 0; const meta::PartitionImage& partition : topic->partitions) {
      if (partition.moving() || partition.isr.size() < partition.replicas.size()) return std::nullopt;
      layout.replicas[{name, number++}] = partition.replicas;
    }
  }
  return layout;
}

meta::ControllerRequest first_moves(const balance::Replicas& moves) {
  meta::ControllerRequest request;
  for (const auto& [at, replicas] : moves) {
    meta::MovePartitionsRequest::Partition& move = *request.mutable_move_partitions()->add_partitions();
    move.set_topic(at.topic);
    move.set_partition(at.partition);
    move.mutable_replicas()->Assign(replicas.begin(), replicas.end());
    if (request.move_partitions().partitions_size() == kMovesAtOnce) break;
  }
  return request;
}

// Returns an empty string on success.
std::string error_of(const Result<meta::ControllerResponse>& response) {
  if (!response) return response.error().text;
  for (const auto& result : response->move_partitions().partitions()) {
    if (result.error_code() != 0) return result.error_message();
  }
  return response->error_message();
}

bool led_as_preferred(const meta::ClusterImage& image) {
  return std::ranges::all_of(image.topics(), [](const auto& named) {
    return std::ranges::all_of(named.second->partitions, [](const meta::PartitionImage& partition) {
      return partition.leader == partition.replicas.front();
    });
  });
}

}  // namespace

env::Task<> keep_balanced(env::Env* env, meta::Node* node, env::Gate* gate, Duration interval) {
  Offset balanced_at = -1;  // the last image that needed no changes
  while (co_await gate->sleep_for(interval)) {
    const meta::ImagePtr image = node->image();
    if (!node->is_active_controller() || image->offset() == balanced_at) continue;
    const std::optional<balance::Layout> layout = layout_at_rest(*image);
    if (!layout) continue;
    std::function<Result<balance::Replicas>()> work = [layout = *layout] { return balance::plan_moves(layout); };
    const Result<balance::Replicas> moves = co_await env::blocking(env->scheduler, std::move(work));
    if (node->image() != image) continue;
    if (!moves) env->trace.warn("balance.impossible", {{"error", std::string_view(moves.error().text)}});
    if (!moves || (moves->empty() && led_as_preferred(*image))) {
      balanced_at = image->offset();
      continue;
    }
    meta::ControllerRequest request = first_moves(*moves);
    if (moves->empty()) request.mutable_elect_leaders();
    env->trace.info("balance.asked", {{"moves", request.move_partitions().partitions_size()}});
    const Instant deadline = env->scheduler.now() + kBalanceTimeout;
    const std::string trouble = error_of(co_await node->call_controller(std::move(request), deadline));
    if (!trouble.empty()) env->trace.warn("balance.refused", {{"error", std::string_view(trouble)}});
  }
}

}  // namespace ordeal::server
