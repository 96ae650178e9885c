#include "simulator/search/swarm.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "faults/plan/draw.h"
#include "simulator/search/features.h"
#include "simulator/search/group_protocol.h"
#include "simulator/search/settings.h"
#include "simulator/trial/sim_setup.h"
#include "workloads/probes/kinds.h"

namespace ordeal::sim {
namespace {

scenario::Scenario world_named(std::uint64_t seed, const Overrides& overrides) {
  scenario::Scenario world;
  world.name = fmt::format("seed-{}", seed);
  world.seed = seed;
  world.bug = overrides.bug;
  world.with = overrides.with;
  return world;
}

// A setting of the command line holds for every topic, so no topic may keep its own.
void forget_topic_settings(const Overrides& overrides, std::vector<workload::TopicSpec>& topics) {
  for (workload::TopicSpec& topic : topics) {
    std::erase_if(topic.configs, [&](const auto& config) {
      const TopicKey* key = find_topic_key(config.first);
      return key != nullptr && std::ranges::any_of(key->synonyms, [&](const TopicKey::Synonym& synonym) {
               return overrides.set.contains(synonym.broker_key);
             });
    });
  }
}

std::string title_of(const scenario::Scenario& world, const workload::LogConfig& workload, const std::string& name) {
  std::string topics;
  for (const workload::TopicSpec& topic : workload.topics)
    topics +=
        fmt::format("{}{} of {} x {}", topics.empty() ? "" : ", ", topic.name, topic.partitions, topic.replication);
  return fmt::format("{}{} nodes; {}; acks {}; {}", name == "log" ? "" : name + "; ", world.cluster.nodes, topics,
                     workload.acks == -1 ? "all" : std::to_string(workload.acks),
                     world.plan && !world.plan->description.empty() ? world.plan->description : "a plan");
}

// Segments small enough to roll, but neither smaller than a few batches nor so many that a world is all files. `workers`
// write at once what a poll gave them, so a segment must hold the largest batch that the client makes: a broker refuses
// one that is larger than a segment, for ever.
void fit_segments(const workload::LogConfig& workload, bool workers, ConfigMap& set,
                  std::vector<workload::TopicSpec>& topics) {
  constexpr std::int64_t kLargestBatch = 17'000;
  constexpr std::int64_t kSeconds = 60;
  constexpr std::int64_t kSegmentsMost = 100;
  const std::int64_t written = static_cast<std::int64_t>(workload.rate) * (workload.value_size + 80) * kSeconds;
  const std::int64_t least =
      std::max<std::int64_t>(workers ? kLargestBatch : 1024 + 8 * workload.value_size, written / kSegmentsMost);
  const auto raise = [least](std::string& text) {
    text = std::to_string(std::max<std::int64_t>(least, std::stoll(text)));
  };
  if (const auto given = set.find("log.segment.bytes"); given != set.end()) raise(given->second);
  for (workload::TopicSpec& topic : topics)
    for (auto& [key, value] : topic.configs)
      if (key == "segment.bytes") raise(value);
}

// Where every fetch takes long, a follower that may take a record at a time would not catch up within any bound.
void fit_fetches(const scenario::NetworkSpec& network, const workload::LogConfig& workload, ConfigMap& set) {
  const bool slow = network.latency_max >= 1ms || (network.slow_in > 0 && network.slow_in < 100);
  if (!slow) return;
  const std::int64_t least = 16 * (workload.value_size + 80);
  for (const char* key : {"replica.fetch.max.bytes", "replica.fetch.response.max.bytes"})
    if (const auto given = set.find(key); given != set.end())
      given->second = std::to_string(std::max<std::int64_t>(least, std::stoll(given->second)));
}

// Each slow packet stalls a window. A link must still carry the workload and a backlog, or no cluster can make progress.
void fit_window(scenario::NetworkSpec& network, const workload::LogConfig& workload) {
  constexpr std::int64_t kHeadroom = 16;  // a window travels in several packets, and a backlog needs spare capacity
  if (network.slow_in == 0) return;
  const std::int64_t per_stall = std::int64_t{workload.rate} * workload.value_size * (network.slow_max / 1ms) / 1000;
  network.window = std::max<std::int64_t>(network.window, kHeadroom * per_stall / network.slow_in);
}

bool wants_racks(const Overrides& overrides) {
  return overrides.set.contains("replica.selector.class") ||
         (overrides.plan && overrides.plan->workload.contains("racks"));
}

// One simulation in eight is long and has heavy traffic. The others are short, with frequent faults. A user's plan keeps its
// own pace, so a short simulation could end before its steps have run.
bool is_brief(const Random& root, const Overrides& given) {
  return given.focus.empty() && !given.plan && !root.fork("length").chance(1, 8);
}

Duration draw_time(Random random, bool small, bool brief) {
  return std::chrono::seconds(small ? random.between(20, 30) : brief ? random.between(12, 24) : random.between(20, 60));
}

// Removes the settings with which the protocol itself fails under the generated faults.
void avoid_allowed_failures(scenario::Scenario& world) {
  const auto has_fault = [&](std::string_view api, plan::MessageAction action) {
    return std::ranges::any_of(world.plan->steps, [&](const plan::Step& step) {
      return step.params.api == api && !step.params.reply && step.params.action == action;
    });
  };
  // A producer's second batch can overtake its first if that is lost (KAFKA-14359).
  if (has_fault("Produce", plan::MessageAction::drop)) world.workload["max_in_flight"] = 1;
  // A leader that has expired a producer accepts a deposed coordinator's marker, which can end a later transaction.
  if (has_fault("WriteTxnMarkers", plan::MessageAction::hold)) world.cluster.set.erase("producer.id.expiration.ms");
}

struct Workloads {
  std::vector<std::string> names;
  Members members;  // of the first that has any
};

Workloads draw_workloads(const Random& root, const Overrides& overrides, bool several, workload::LogConfig& workload,
                         ConfigMap& set) {
  Workloads drawn{{overrides.workload_name.value_or(draw_workload(root.fork("workload"), overrides.focus))}};
  if (const auto second = generate_companion(root.fork("companion"), drawn.names.front()); second && several)
    drawn.names.push_back(*second);
  Random streams = root;
  for (const std::string& name : drawn.names) {
    if (name != "log") draw_workers(streams.fork("workers"), name, workload, set, overrides.focus);
    Members members = generate_members(streams.fork("protocol"), overrides, name, workload, set);
    if (drawn.members.protocol == "classic") drawn.members = std::move(members);
    streams = root.fork("second workload");
  }
  if (workload.sections.contains("eos")) set.erase("group.consumer.max.size");  // it fits only the other workload's group
  return drawn;
}

}  // namespace

// A search for a known bug gives its group as the focus. Any other seed generates its own, and adds features to that.
scenario::Scenario draw_world(std::uint64_t seed, const Overrides& given) {
  const Random root = Random(seed).fork("swarm");
  const bool varied = given.focus.empty();
  const bool brief = is_brief(root, given);
  const Features features = varied ? Features::generate(root.fork("features")) : Features{};
  Overrides overrides = given;
  if (varied) overrides.focus = generate_focus(root.fork("focus"));
  overrides = with_protocol_settled(root.fork("members"), overrides);
  const std::string& focus = overrides.focus;
  scenario::Scenario world = world_named(seed, overrides);
  const int drawn_nodes = draw_nodes(root.fork("nodes"), given.small || brief, given.focus);
  const int nodes = world.cluster.nodes = given.nodes.value_or(std::max(drawn_nodes, features.needs_spare_node() ? 4 : 3));
  ConfigMap& set = world.cluster.set;
  workload::LogConfig workload = workload::default_workload(nodes);
  workload.topics = draw_topics(root.fork("topics"), nodes, given.small || (brief && root.fork("few topics").chance(2, 3)));
  draw_guarantees(root.fork("guarantees"), set, workload, focus);
  draw_timeouts(root.fork("timeouts"), set, focus);
  if (focus == "J" || features.acls) {
    set["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    set["offsets.topic.num.partitions"] = "1";
  }
  draw_voters(root.fork("voters"), nodes, focus, set);
  draw_limits(root.fork("limits"), set);
  draw_clients(root.fork("clients"), workload, given.small || brief, focus);
  const Workloads workloads = draw_workloads(root, overrides, varied && !given.workload_name && !given.plan, workload, set);
  if (!varied && workloads.names.front() == "log") draw_compaction(root.fork("compaction"), workload, set);
  if (brief) lighten(workload, set);
  features.configure(root.fork("configured features"), nodes, workload, set);
  forget_topic_settings(overrides, workload.topics);
  draw_racks(root.fork("racks"), nodes, focus, features.follower_reads || wants_racks(overrides), workload, set);
  fit_segments(workload, !workload.sections.empty(), set, workload.topics);
  world.cluster.network = draw_network(root.fork("network"));
  fit_window(world.cluster.network, workload);
  fit_fetches(world.cluster.network, workload, set);
  world.cluster.shuffle = root.fork("shuffle").chance(3, 4);
  world.cluster.buggify = overrides.buggify.value_or(root.fork("buggify").chance(1, 2));
  world.time = overrides.time.value_or(draw_time(root.fork("time"), given.small, brief));
  world.workload = workload::workload_json(workload);
  if (features.recreation) world.workload["recreate_topic"] = true;
  if (auto protocol = generate_protocol(root.fork("client protocol"), workload); varied && !protocol.empty())
    world.workload["client_protocol"] = std::move(protocol);
  if (varied && !given.workload_name && !given.plan)
    if (auto probes = generate_probes(root.fork("probes"), workload, set); !probes.empty()) world.workload["probes"] = std::move(probes);
  if (focus == "K" && !probes::may_lose_records(set)) world.workload["probes"] = {"streams-group"};
  plan::Plan mix = overrides.plan ? *overrides.plan
                                  : draw_faults(root.fork("faults"), nodes, given.small || brief, focus, workloads.names,
                                                workload.keys != workload::KeyMode::none);
  if (!overrides.plan) {
    target_member_requests(root.fork("unheard"), workloads.members, mix);
    features.schedule(root.fork("scheduled features"), workload, world.time, mix);
  }
  world.plan = plan::draw(mix, seed, world.time);
  if (varied && !overrides.plan) avoid_allowed_failures(world);
  for (const auto& [key, value] : overrides.set) set.insert_or_assign(key, value);
  world.workload.update(overrides.workload);
  const std::string names = fmt::format("{}", fmt::join(workloads.names, " and "));
  const std::string& protocol = workloads.members.protocol;
  world.title = title_of(world, workload, protocol == "classic" ? names : fmt::format("{} ({} protocol)", names, protocol));
  return world;
}

scenario::Scenario plain_world(std::uint64_t seed, const Overrides& overrides) {
  scenario::Scenario world = world_named(seed, overrides);
  world.title = "three nodes with default settings";
  world.cluster.nodes = overrides.nodes.value_or(3);
  world.cluster.set = overrides.set;
  world.cluster.buggify = overrides.buggify.value_or(false);
  const std::string name = overrides.workload_name.value_or(overrides.group_protocol ? "group" : "log");
  if (name != "log") world.workload[name] = nlohmann::ordered_json::object();
  if (overrides.group_protocol) world.workload[name]["protocol"] = *overrides.group_protocol;
  world.workload.update(overrides.workload);
  world.time = overrides.time.value_or(60s);
  world.plan = plan::draw(overrides.plan ? *overrides.plan : default_plan(), seed, world.time);
  return world;
}

}  // namespace ordeal::sim
