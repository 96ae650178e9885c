#include "testbroker/control.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "faults/requests/rule.h"
#include "faults/requests/words.h"

namespace ordeal::testbroker {
namespace {

using requests::Arguments;
using requests::is_among;

constexpr std::string_view kOfRequests = "delay drop expect fail hold lose_response";
constexpr std::string_view kOfNodes = "isolate kill pause restart resume";
constexpr std::string_view kOfLeaders = "coordinator leader move_coordinator move_leader";
constexpr std::string_view kOtherChanges = "add_node create_topics fence heal rebalance";
constexpr std::string_view kOfFaults = "end state wait";
constexpr Duration kFaultInterval = 2ms;
constexpr Duration kNodeInterval = 100ms;
constexpr std::size_t kUnmatchedShown = 5;

void expect_no_arguments(const std::string& verb, const json& arguments) { const Arguments none(verb, arguments, {}); }

Failure not_fired(const std::string& outcome, std::vector<std::string> others) {
  if (others.empty()) return {Blame::not_fired, outcome + ". No other request arrived."};
  others.resize(std::min(others.size(), kUnmatchedShown));
  return {Blame::not_fired, fmt::format("{}. These did not match: {}", outcome, fmt::join(others, "; "))};
}

}  // namespace

// It exists between await_turn() and the end of a change.
class Control::Turn {
 public:
  explicit Turn(Control& control) : control_(control) { control_.is_changing_ = true; }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;
  ~Turn() {
    control_.is_changing_ = false;
    control_.changed_.notify_all();
  }

 private:
  Control& control_;
};

env::Task<> Control::await_turn() {
  while (is_changing_) co_await changed_.wait();
}

std::string Control::routes() {
  std::vector<std::string> paths{"/cluster", "/wait"};
  for (const std::string_view verbs : {kOfRequests, kOfNodes, kOfLeaders, kOtherChanges}) {
    for (const std::string_view verb : requests::split(verbs)) paths.push_back(fmt::format("/{}", verb));
  }
  std::ranges::sort(paths);
  for (const std::string_view verb : requests::split(kOfFaults)) paths.push_back(fmt::format("/faults/ID/{}", verb));
  return fmt::format("one of: {}", fmt::join(paths, ", "));
}

env::Task<json> Control::respond(std::string path, json arguments) {
  const std::vector<std::string_view> parts = requests::split(path, '/');
  const std::string verb(parts.empty() ? "" : parts.back());
  if (path == "/cluster" || path == "/wait") {
    expect_no_arguments(verb, arguments);
    while (path == "/wait") {
      if (const std::optional<Failure> failure = cluster_.watch()) throw Failure(*failure);
      co_await scheduler_.sleep_for(kNodeInterval);
    }
    json facts = cluster_.description();
    if (const std::optional<Failure> failure = cluster_.watch()) facts["failure"] = failure->to_json();
    co_return facts;
  }
  for (std::size_t id = 1; id <= faults_.size() && is_among(verb, kOfFaults); ++id) {
    if (path == fmt::format("/faults/{}/{}", id, verb)) co_return co_await of_fault(id, verb, std::move(arguments));
  }
  for (const std::string_view verbs : {kOfRequests, kOfNodes, kOfLeaders, kOtherChanges}) {
    if (path != "/" + verb || !is_among(verb, verbs)) continue;
    co_await await_turn();
    const Turn turn(*this);
    co_return co_await change(verb, std::move(arguments));
  }
  throw usage(path + " does not exist", routes());
}

env::Task<> Control::watch_nodes() {
  while (true) {
    cluster_.watch();  // a failure is reported to a client that waits for one
    co_await scheduler_.sleep_for(kNodeInterval);
  }
}

env::Task<json> Control::change(std::string verb, json arguments) {
  if (is_among(verb, kOfRequests)) co_return co_await of_requests(verb, std::move(arguments));
  if (is_among(verb, kOfNodes)) co_return co_await of_node(verb, std::move(arguments));
  if (is_among(verb, kOfLeaders)) co_return co_await of_leader(verb, std::move(arguments));
  json result = json::object();
  if (verb == "rebalance") {
    const std::string group = Arguments(verb, arguments, {"group"}).text("group");
    co_await cluster_.admin().rebalance(group);
  } else if (verb == "fence") {
    const std::string id = Arguments(verb, arguments, {"transactional_id"}).text("transactional_id");
    co_await cluster_.admin().fence(id);
  } else if (verb == "create_topics") {
    const Topics topics = Arguments(verb, arguments, {"topics"}).integers("topics");
    co_await cluster_.admin().create_topics(topics);
  } else if (verb == "add_node") {
    expect_no_arguments(verb, arguments);
    const NodeId node = co_await cluster_.add_node();
    result["node"] = node;
  } else {
    expect_no_arguments(verb, arguments);
    for (std::size_t id = faults_.size(); id > 0; --id) co_await end(&faults_[id - 1]);
  }
  co_return result;
}

env::Task<json> Control::of_requests(std::string verb, json arguments) {
  std::ignore = requests::Rule::parse(verb, arguments);  // so that only valid arguments are sent on
  const json command{{"add", verb}, {"arguments", arguments}};
  const json added = co_await cluster_.proxy().call(command);
  faults_.push_back({.verb = verb,
                     .description = added.at("description"),
                     .warning = added.at("warning"),
                     .in_proxy = added.at("id")});
  co_return summary_of(faults_.size());
}

env::Task<json> Control::of_node(std::string verb, json arguments) {
  const NodeId node = cluster_.checked(Arguments(verb, arguments, {"node"}).integer("node"));
  if (verb == "kill" || verb == "restart") co_await cluster_.kill(node);
  if (verb == "restart") co_await cluster_.revive(node);
  if (verb == "pause") cluster_.pause(node);
  if (verb == "resume") co_await cluster_.resume(node);
  if (verb == "isolate") co_await cluster_.isolate(node);
  if (verb == "restart" || verb == "resume") co_return json::object();
  faults_.push_back({.verb = verb, .description = fmt::format("{}({})", verb, node), .node = node, .fired = 1});
  co_return summary_of(faults_.size());
}

env::Task<json> Control::of_leader(std::string verb, json arguments) {
  const bool moves = verb.starts_with("move_");
  const bool is_of_topic = verb.ends_with("leader");
  std::vector<std::string> known{is_of_topic ? "topic" : "group", is_of_topic ? "partition" : "transactional_id"};
  if (moves) known.emplace_back("to");
  const Arguments given(verb, arguments, known);
  const std::optional<std::int64_t> to = given.nullable_integer("to");
  PartitionName partition;
  if (is_of_topic) {
    partition = {given.text("topic"), given.integer("partition", 0)};
  } else {
    const std::string group = given.text("group", "");
    const std::string id = given.text("transactional_id", "");
    if (group.empty() == id.empty())
      throw usage("the coordinator is not specified", "give either a group or a transactional_id");
    const Coordinated coordinated{group + id, id.empty() ? KeyType::group : KeyType::transaction};
    partition = co_await cluster_.admin().partition_of(coordinated);
  }
  Admin& admin = cluster_.admin();
  env::Task<NodeId> finding = moves ? admin.move_leader(partition, to) : admin.leader(partition);
  const NodeId node = co_await std::move(finding);
  co_return json{{"node", node}};
}

env::Task<json> Control::of_fault(std::size_t id, std::string verb, json arguments) {
  Fault* const fault = &faults_[id - 1];
  if (verb == "wait") {
    const Arguments given(verb, arguments, {"count", "timeout"});
    co_await wait(fault, given.integer("count", 1), given.seconds("timeout", 30s));
  } else if (verb == "end") {
    const bool checks = Arguments(verb, arguments, {"check"}).flag("check", true);
    co_await await_turn();
    const Turn turn(*this);
    co_await end(fault);
    if (checks && fault->fired == 0) throw not_fired(fault->description + " never fired", fault->unmatched);
  } else {
    const bool with_requests = Arguments(verb, arguments, {"requests"}).flag("requests", false);
    co_await refresh(fault, false);
    json state = summary_of(id);
    if (with_requests) state["requests"] = fault->requests;
    co_return state;
  }
  co_return summary_of(id);
}

env::Task<> Control::wait(Fault* fault, std::int64_t count, Duration timeout) {
  const Instant deadline = scheduler_.now() + timeout;
  while (true) {
    co_await refresh(fault, false);
    if (fault->fired >= count) co_return;
    if (!fault->is_active || scheduler_.now() >= deadline) break;
    co_await scheduler_.sleep_for(kFaultInterval);
  }
  const std::string when = fault->is_active
                               ? fmt::format("within {:g} s", std::chrono::duration<double>(timeout).count())
                               : "before it ended";
  throw not_fired(fmt::format("{} fired {} of {} times {}", fault->description, fault->fired, count, when),
                  fault->unmatched);
}

env::Task<> Control::end(Fault* fault) {
  co_await refresh(fault, true);
  if (!std::exchange(fault->is_active, false)) co_return;
  if (fault->verb == "kill") co_await cluster_.revive(fault->node);
  if (fault->verb == "pause") co_await cluster_.resume(fault->node);
  if (fault->verb == "isolate") co_await cluster_.reconnect(fault->node);
}

// The proxy replies in order, and gets no report about a fault after the one that ends it.
env::Task<> Control::refresh(Fault* fault, bool ends) {
  if (fault->in_proxy == 0) co_return;
  const json command{{"report", fault->in_proxy}, {"end", ends}};
  if (ends) fault->in_proxy = 0;
  json state = co_await cluster_.proxy().call(command);
  fault->fired = std::max(fault->fired, state.at("fired").get<std::int64_t>());
  fault->unmatched = state.at("unmatched");
  for (json& request : state.at("requests")) fault->requests.push_back(std::move(request));
}

json Control::summary_of(std::size_t id) const {
  const Fault& fault = faults_.at(id - 1);
  json summary{{"id", id}, {"fired", fault.fired}};
  if (!fault.warning.empty()) summary["warning"] = fault.warning;
  return summary;
}

}  // namespace ordeal::testbroker
