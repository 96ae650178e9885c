#include "simulator/search/aftermath.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "broker/base/check.h"
#include "broker/base/random.h"
#include "simulator/search/settings.h"

namespace ordeal::sim {
namespace {

// What may follow, in the plan's language. $n: the node that took the branch (for a client's: who leads); $w: a drawn
// while after the moment of the move; $p: a drawn while before it; $s, $m, $l: a drawn while, up to 50 ms, 500 ms and
// 5 s, $h: any of these or nothing; $a, $b, $c: ids.
struct Move {
  std::string_view suits;  // the groups of known bugs that it suits, and comes up three times as often for
  std::string_view steps;
};

constexpr Move kMoves[] = {
    // The node itself.
    {"A", "- {id: $a, when: $w, do: proc.kill, on: $n, hold: $h}"},
    {"AF", "- {id: $a, when: $w, do: proc.kill, on: $n, hold: $s}"},
    {"EF", "- {id: $a, when: $w, do: node.power_cut, on: $n, hold: $h}"},
    {"EF", "- {id: $a, when: $w, do: node.power_cut, on: $n, hold: $s}"},
    {"EF", "- {id: $a, when: $w, do: node.crash, on: $n, hold: $m}"},
    {"E", "- {id: $a, when: $w, do: node.crash, on: $n, params: {path: .log}, hold: $m}"},
    {"A", "- {id: $a, when: $w, do: proc.pause, on: $n, hold: $l}"},
    {"", "- {id: $a, when: $w, do: proc.restart, on: $n, hold: $m}"},
    {"E", R"(- {id: $a, when: $w, do: proc.restart, on: $n, hold: $s}
- {id: $b, when: {after: $a, phase: heal, delay: $m}, do: node.crash, on: $n, params: {path: .log}, hold: $m})"},
    {"E", R"(- {id: $a, when: $w, do: proc.kill, on: $n, hold: $s}
- {id: $b, when: {after: $a, phase: heal, delay: $h}, do: node.power_cut, on: $n, hold: $m})"},
    {"A", "- {id: $a, when: $w, do: net.partition, on: $n, params: {shape: brokers-not-clients}, hold: $l}"},
    {"AF", "- {id: $a, when: $w, do: net.partition, on: $n, params: {listeners: [control]}, hold: $l}"},
    {"A", "- {id: $a, when: $w, do: net.partition, on: $n, params: {listeners: [replication]}, hold: $l}"},
    // Everybody.
    {"E", "- {id: $a, when: $w, do: node.power_cut, on: all, hold: $m}"},
    {"EF", "- {id: $a, when: $w, do: node.power_cut, on: all, hold: $s}"},
    {"", "- {id: $a, when: $w, do: proc.kill, on: all, hold: $s}"},
    {"", "- {id: $a, when: $w, do: proc.restart, on: all, hold: $s}"},
    // Everybody else: the node is what is left.
    {"AF", "- {id: $a, when: $w, do: proc.kill, on: all - $n, hold: $h}"},
    {"E", "- {id: $a, when: $w, do: node.power_cut, on: all - $n, hold: $h}"},
    {"AE", R"(- {id: $a, when: $w, do: proc.kill, on: one(all - $n), hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $l}, do: proc.kill, on: all - $n, hold: $l})"},
    {"", "- {id: $a, when: $w, do: proc.pause, on: all - $n, hold: $l}"},
    // Who leads.
    {"A", "- {id: $a, when: $w, do: proc.kill, on: leader, hold: $h}"},
    {"A", "- {id: $a, when: $w, do: proc.kill, on: leader, hold: $l}"},
    {"AE", "- {id: $a, when: $w, do: node.power_cut, on: leader, hold: $h}"},
    {"A", "- {id: $a, when: $w, do: net.partition, on: leader, params: {listeners: [control]}, hold: $l}"},
    {"A", "- {id: $a, when: $w, do: net.partition, on: leader, params: {shape: brokers-not-clients}, hold: $l}"},
    {"A", "- {id: $a, when: $w, do: proc.restart, on: leader, hold: $m}"},
    {"A", R"(- {id: $a, when: $w, do: proc.kill, on: leader, hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $l}, do: proc.kill, on: leader, hold: $l})"},
    {"A", R"(- {id: $a, when: $w, do: net.partition, on: leader, params: {listeners: [control]}, hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $l}, do: proc.kill, on: leader, hold: $l})"},
    {"AE", R"(- {id: $a, when: $w, do: node.power_cut, on: leader, hold: $s}
- {id: $b, when: {after: $a, phase: heal, delay: $h}, do: node.power_cut, on: leader, hold: $l})"},
    {"A",
     "- {id: $a, when: $w, do: net.partition, on: {from: leader, to: follower}, params: {shape: link, listeners: "
     "[replication]}, hold: $l}"},
    // Who controls.
    {"F", "- {id: $a, when: $w, do: proc.kill, on: controller, hold: $h}"},
    {"F", "- {id: $a, when: $w, do: node.power_cut, on: controller, hold: $h}"},
    {"F", "- {id: $a, when: $w, do: proc.pause, on: controller, hold: $l}"},
    {"F", "- {id: $a, when: $w, do: net.partition, on: controller, params: {listeners: [control]}, hold: $l}"},
    {"F", R"(- {id: $a, when: $w, do: net.partition, on: controller, params: {listeners: [control]}, hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $l}, do: proc.kill, on: controller, hold: $l})"},
    // One after another.
    {"A", R"(- {id: $a, when: $w, do: proc.kill, on: one(up), hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $m}, do: proc.kill, on: one(up), hold: $l}
- {id: $c, when: {after: $b, phase: begin, delay: $m}, do: proc.kill, on: up, hold: $l})"},
    {"A", R"(- {id: $a, when: $w, do: proc.restart, on: follower, hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $m}, do: proc.restart, on: follower, hold: $l}
- {id: $c, when: {after: $b, phase: begin, delay: $m}, do: node.power_cut, on: leader, hold: $s})"},
    {"A", R"(- {id: $a, when: $w, do: proc.restart, on: one(up), hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $l}, do: proc.restart, on: one(up), hold: $m})"},
    // Replies that were under way, and a retry that meets other brokers.
    {"BE", R"(- {id: $a, when: $p, do: net.simplex, on: {from: leader, to: clients}, hold: $l}
- {id: $b, when: $w, do: node.power_cut, on: all, hold: $s})"},
    {"BE", R"(- {id: $a, when: $p, do: net.simplex, on: {from: all, to: clients}, hold: $l}
- {id: $b, when: $w, do: node.power_cut, on: all, hold: $m})"},
    {"B", R"(- {id: $a, when: $p, do: net.simplex, on: {from: leader, to: clients}, hold: $l}
- {id: $b, when: $w, do: node.power_cut, on: leader, hold: $m})"},
    // Messages of the metadata's voters.
    {"F", R"(- {id: $a, when: $p, do: net.message, params: {api: raft_vote, action: delay, by: $m, count: 3}, hold: $l}
- {id: $b, when: $w, do: node.power_cut, on: $n, hold: $s})"},
    {"F",
     R"(- {id: $a, when: $w, do: net.message, on: {from: $n}, params: {api: raft_append, action: drop, count: 10}, hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $m}, do: proc.kill, on: $n, hold: $l})"},
};

// What concerns producers, transactions, groups and their clients, for bugs of these alone.
constexpr Move kOfClients[] = {
    {"C", "- {id: $a, when: $w, do: proc.kill, on: txn_coordinator, hold: $m}"},
    {"C", "- {id: $a, when: $w, do: proc.kill, on: txn_coordinator, hold: $l}"},
    {"C", "- {id: $a, when: $w, do: proc.pause, on: txn_coordinator, hold: $l}"},
    {"D", "- {id: $a, when: $w, do: proc.kill, on: group_coordinator, hold: $m}"},
    {"D", "- {id: $a, when: $w, do: proc.kill, on: group_coordinator, hold: $l}"},
    {"D", "- {id: $a, when: $w, do: proc.pause, on: group_coordinator, hold: $l}"},
    {"D", R"(- {id: $a, when: $w, do: proc.kill, on: group_coordinator, hold: $l}
- {id: $b, when: {after: $a, phase: begin, delay: $l}, do: proc.kill, on: group_coordinator, hold: $l})"},
    {"CDG", "- {id: $a, when: $w, do: net.partition, on: {from: client, to: all}, params: {shape: client-broker}, hold: $l}"},
    {"CDG", "- {id: $a, when: $w, do: net.partition, on: {from: clients, to: all}, params: {shape: client-broker}, hold: $l}"},
    {"BCG", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: Produce, action: hold, count: 9}, hold: $l}"},
    {"BCG", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: Produce, action: drop}, hold: $l}"},
    {"BCG",
     "- {id: $a, when: $w, do: net.message, on: {to: clients}, params: {api: Produce, reply: true, action: drop, count: 9}, "
     "hold: $l}"},
    {"C", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: EndTxn, action: hold}, hold: $l}"},
    {"C", "- {id: $a, when: $w, do: net.message, params: {api: WriteTxnMarkers, action: hold, count: 3}, hold: $l}"},
    {"C", "- {id: $a, when: $w, do: net.message, params: {api: AddPartitionsToTxn, reply: true, action: hold}, hold: $l}"},
    {"D", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: OffsetCommit, action: hold}, hold: $l}"},
    {"D", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: Heartbeat, action: drop, count: 50}, hold: $l}"},
};

// The same for members of consumer groups (KIP-848) and share groups.
constexpr Move kOfMembers[] = {
    {"HI", "- {id: $a, when: $w, do: proc.kill, on: group_coordinator, hold: $l}"},
    {"HI", "- {id: $a, when: $w, do: net.partition, on: {from: client, to: all}, params: {shape: client-broker}, hold: $l}"},
    {"H", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: OffsetCommit, action: hold}, hold: $l}"},
    {"H", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: ConsumerGroupHeartbeat, action: hold, count: 9}, hold: $l}"},
    {"I", "- {id: $a, when: $w, do: proc.kill, on: leader, hold: $l}"},
    {"I", "- {id: $a, when: $w, do: net.partition, on: leader, params: {listeners: [control]}, hold: $l}"},
    {"I", "- {id: $a, when: $w, do: net.message, on: {from: client}, params: {api: ShareAcknowledge, action: hold}, hold: $l}"},
    {"I", "- {id: $a, when: $p, do: net.message, params: {api: WriteShareGroupState, action: hold}, hold: $l}"},
};

// Those that suit the bug's group more often.
const Move& draw_move(Random& random, char group) {
  std::vector<const Move*> bag;
  for (const Move& move : kMoves) bag.insert(bag.end(), move.suits.contains(group) ? 3 : 1, &move);
  if (std::string_view("BCDG").contains(group))
    for (const Move& move : kOfClients) bag.insert(bag.end(), move.suits.contains(group) ? 6 : 1, &move);
  for (const Move& move : kOfMembers) bag.insert(bag.end(), move.suits.contains(group) ? 12 : 0, &move);
  return *bag[random.below(bag.size())];
}

// The moment that further faults are aimed at.
struct Aim {
  std::string groups;  // the groups of known bugs whose faults suit it
  NodeId node = kNoNode;
  Duration at{};
  std::string id;         // the prefix of the steps' ids
};

class Draft {
 public:
  Draft(Random random, const Aim& aim) : random_(random), aim_(aim) {}

  std::string add_move(bool precedes) {
    at_ = precedes ? std::max<Duration>(aim_.at - drawn(one_of(random_, {'s', 'm', 'l', 'l'})), {}) : aim_.at;
    const char group = aim_.groups.size() == 1 ? aim_.groups.front() : aim_.groups[random_.below(aim_.groups.size())];
    const std::string_view steps = draw_move(random_, group).steps;
    ++moves_;
    std::string text;
    for (std::size_t i = 0; i < steps.size(); ++i)
      text += steps[i] == '$' ? filled(steps[++i]) : std::string(1, steps[i]);
    return text + "\n";
  }

  Duration last_event() const { return last_; }

 private:
  std::string filled(char what) {
    switch (what) {
      case 'n':  // what a client did concerns whom it spoke to: who leads
        return aim_.node == kClientsNode ? "leader" : plan::node_name(aim_.node);
      case 'w':
        return time(at_ + 1us + drawn('h') / 2);
      case 'p':
        return time(std::max<Duration>(at_ - drawn('m') * 2 - 1us, 1us));
      case 'a':
      case 'b':
      case 'c':
        return fmt::format("{}.{}{}", aim_.id, moves_, what);
      default:
        return time(drawn(what));
    }
  }

  // Mostly little, so that what follows meets what was under way.
  Duration drawn(char length) {
    if (length == 'h') length = one_of(random_, {'0', '0', 's', 's', 's', 'm', 'm', 'l'});
    const Duration longest = length == '0' ? 0ms : length == 's' ? 50ms : length == 'm' ? 500ms : 5s;
    const Duration length_drawn = longest == 0ms ? Duration(0) : Duration(1us) * random_.between(1, longest / 1us);
    last_ = std::max(last_, length_drawn);
    return length_drawn;
  }
  static std::string time(Duration duration) { return plan::format_duration(duration); }

  Random random_;
  const Aim& aim_;
  Duration at_{};  // of the current move
  int moves_ = 0;
  Duration last_{};
};

// The last run, the first or any: of what was done last the least has been repaired since.
const BranchRun& choose(std::span<const BranchRun> runs, Random& random) {
  switch (random.below(4)) {
    case 0:
      return runs.front();
    case 1:
      return runs.back();
    default:
      return runs[random.below(runs.size())];
  }
}

// Without what would begin later by itself, and what waits for that.
void forget_after(Duration time, std::vector<plan::Step>& steps) {
  std::set<std::string> gone;
  const auto goes = [&](const plan::Step& step) {
    const bool late = step.when.kind == plan::Trigger::Kind::time && step.when.time > time;
    if (!late && !gone.contains(step.when.step) && !gone.contains(step.when.since)) return false;
    gone.insert(step.id);
    return true;
  };
  while (std::erase_if(steps, goes) > 0) {
  }
}

scenario::Scenario with_aimed_faults(const scenario::Scenario& world, Aim aim, std::uint64_t number) {
  ORDEAL_CHECK(world.plan.has_value(), "{} has no plan", world.name);
  aim.id = fmt::format("f{}.{}", world.plan->steps.size(), number);
  Random random = Random(world.seed).fork("future").fork(aim.id);
  const Duration ran_at = aim.at;
  Draft draft(random.fork("moves"), aim);
  std::string text = "name: aftermath\nsteps:\n";
  const bool varies_past = random.chance(1, 2);  // a branch may go wrong only in a state that an earlier fault leaves
  for (std::uint64_t i = one_of<std::uint64_t>(random, {1, 1, 2, 2, 3}); i > 0; --i) text += draft.add_move(varies_past && i == 1);
  Result<plan::Plan> parsed = plan::parse_plan(text, "the faults of the future");
  ORDEAL_CHECK(parsed.has_value(), "{}:\n{}", parsed.error().to_string(), text);

  scenario::Scenario out = world;
  // In half of the futures the plan's own faults end with the run, so that nothing else repairs or hides what it did.
  if (random.chance(1, 2)) forget_after(ran_at, out.plan->steps);
  for (plan::Step& step : parsed->steps) {
    step.seed = random.next();
    out.plan->steps.push_back(std::move(step));
  }
  // Long enough for all of it, and not much longer: a future costs what its time costs.
  out.time = ran_at + draft.last_event() + Duration(1ms) * random.between(2'000, 8'000);
  out.plan->time = out.time;
  out.name = fmt::format("future-{}-of-seed", number);
  out.plan->min_faults = 0;  // it may have lost every fault of its past, and its own may find no target
  return out;
}

}  // namespace

scenario::Scenario future_of(const scenario::Scenario& past, std::span<const BranchRun> runs, std::uint64_t number) {
  ORDEAL_CHECK(!runs.empty(), "{}: the mutated branch never ran", past.name);
  Random random = Random(past.seed).fork("aftermath").fork(std::to_string(number));
  const BranchRun& run = choose(runs, random);
  return with_aimed_faults(past, {std::string(mutation::info_of(run.bug).id.substr(0, 1)), run.node, run.at.time_since_epoch()}, number);
}

scenario::Scenario future_of(const scenario::Scenario& past, NodeId node, Duration at, std::uint64_t number) {
  Aim aim{"AEF", node, at};
  for (const auto& [workload, groups] : {std::pair("txn", "CC"), {"eos", "CD"}, {"group", "DH"}, {"register", "D"}, {"share", "II"}})
    if (past.workload.contains(workload)) aim.groups += groups;
  return with_aimed_faults(past, aim, number);
}

}  // namespace ordeal::sim
