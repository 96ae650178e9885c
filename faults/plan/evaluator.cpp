#include "faults/plan/evaluator.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "faults/plan/text.h"

namespace ordeal::plan {

namespace {

// Kafka's rule: Java's hash of the text, without its sign, modulo the partitions. Ids are ASCII here.
PartitionId partition_of_key(std::string_view key, std::int32_t partitions) {
  std::uint32_t hash = 0;
  for (const char c : key) hash = 31 * hash + static_cast<std::uint8_t>(c);
  const auto number = static_cast<std::int32_t>(hash);
  if (number == std::numeric_limits<std::int32_t>::min()) return 0;
  return (number < 0 ? -number : number) % partitions;
}

}  // namespace

Set to_set(const std::vector<std::string>& list) { return {list.begin(), list.end()}; }

Set minus(Set from, const Set& what) {
  for (const std::string& name : what) from.erase(name);
  return from;
}

Evaluator::Evaluator(const Step& step, const WorldView& view, const std::vector<Step>& plan)
    : view_(view), plan_(plan), random_(Random(step.seed.value_or(0)).fork("targets")) {
  // A process that is already down or paused can be neither killed nor paused, and to kill one that is still starting
  // breaks the heal of the fault before: draw from the others.
  processes_ = !is_network(step.verb) && !is_link_fault(step.verb);
  const std::string& before = step.when.kind == Trigger::Kind::after ? step.when.step : step.when.since;
  const Resolution* waited_for = before.empty() ? nullptr : resolution_of(before);
  if (waited_for != nullptr) chosen_ = waited_for->partition;
  avoids_internal_ = step.verb == Verb::records_delete || step.verb == Verb::topic_set;
  if (avoids_internal_ && chosen_ && has_internal_prefix(chosen_->topic)) chosen_.reset();
}

class Evaluator::RoleSight final : public Sight {
 public:
  explicit RoleSight(Evaluator& roles) : roles_(roles) {}
  Result<Value> ask(std::string_view function, std::span<const Value> arguments) const override {
    const std::string word(function.substr(function.starts_with('@') ? 1 : 0));
    const Result<Set> hosts = roles_.hosts_of(word, arguments.empty() ? nullptr : arguments.data());
    if (!hosts) return fail(hosts.error());
    Nodes numbers;
    for (const std::string& host : *hosts) {
      const auto number = host.empty() ? std::nullopt : parse_int<NodeId>(std::string_view(host).substr(1));
      if (!number && host != "harness") return fail(Errc::not_found, "there is no host " + host);
      numbers.push_back(number.value_or(0) + (host.starts_with('n') ? 0 : kHarness));
    }
    std::ranges::sort(numbers);
    return function == "leader" || function == "controller" ? Value::number(numbers.front()) : Value::nodes(numbers);
  }
  Result<Value> count(const std::string&, const std::vector<std::pair<std::string, Value>>&) const override {
    return fail(Errc::unsupported, "count() is only available in scripts and conditions");
  }

 private:
  Evaluator& roles_;
};

Result<Set> Evaluator::evaluate(const std::string& text) {
  auto expression = parse_targets(text);
  if (!expression) return fail(expression.error());
  const Result<Value> value = plan::evaluate(*expression, {}, RoleSight(*this));
  if (!value) return fail(value.error());
  auto result = hosts_in(*value);
  if (result && result->empty()) return fail(Errc::not_found, "'" + text + "' currently matches no host");
  return result;
}

Set Evaluator::sample(const Set& from, std::size_t count) {
  std::vector<std::string> pool(from.begin(), from.end());
  Set chosen;
  while (!pool.empty() && chosen.size() < count) {
    const auto index = random_.below(pool.size());
    chosen.insert(pool[index]);
    pool.erase(pool.begin() + static_cast<std::ptrdiff_t>(index));
  }
  return chosen;
}

Resolution Evaluator::resolution() const {
  Resolution found = resolution_;
  found.partition = chosen_;
  return found;
}

Result<TopicPartition> Evaluator::any_partition() {
  if (chosen_) return *chosen_;
  if (view_.partitions.empty()) return fail(Errc::not_found, "no partition is known");
  std::vector<TopicPartition> all;
  for (const auto& [partition, state] : view_.partitions) all.push_back(partition);
  auto any = one_of(std::move(all));
  if (any) chosen_ = *any;
  return any;
}

// The first choice is among all partitions, so that a stored seed keeps its partition unless that one is avoided.
Result<TopicPartition> Evaluator::one_of(std::vector<TopicPartition> partitions) {
  const TopicPartition first = partitions[random_.below(partitions.size())];
  if (!avoids_internal_ || !has_internal_prefix(first.topic)) return first;
  std::erase_if(partitions, [](const TopicPartition& one) { return has_internal_prefix(one.topic); });
  if (partitions.empty()) return fail(Errc::not_found, "only partitions of internal topics are available");
  return partitions[random_.below(partitions.size())];
}

Result<Set> Evaluator::hosts_in(const Value& value) const {
  const auto* one = std::get_if<std::int64_t>(&value.is);
  const auto* several = std::get_if<Nodes>(&value.is);
  if (one == nullptr && several == nullptr) return fail(Errc::invalid_argument, "expected hosts, not " + value.to_string());
  const std::string twin = node_name(kClients);  // a user's cluster may have a node with the number of `clients`
  const bool is_node = std::ranges::count(view_.nodes, twin) != 0 || view_.metadata.contains(twin) || view_.controller == twin;
  Set hosts;
  for (const std::int64_t host : one != nullptr ? Nodes{*one} : *several) {
    if (host == kClients && !is_node) {
      hosts.insert(view_.clients.begin(), view_.clients.end());
    } else {
      hosts.insert(host == kHarness ? "harness" : host > kHarness ? fmt::format("c{}", host - kHarness) : fmt::format("n{}", host));
    }
  }
  return hosts;
}

Result<Set> Evaluator::hosts_of(const std::string& word, const Value* argument) {
  const auto* given = argument == nullptr ? nullptr : &argument->is;
  const auto* text = std::get_if<std::string>(given);
  if (is_partition_role(word)) return role(word, std::get_if<TopicPartition>(given));
  if (word.ends_with("_coordinator")) return coordinator(word, text == nullptr ? "" : *text);
  if (word == "pick") return sample(*hosts_in(*argument), 1);
  if (text != nullptr) return word == "host" ? host(*text) : bound(word, *text);
  return set(word == "nodes" ? "all" : word, given == nullptr ? 1 : std::get<std::int64_t>(*given));
}

const Resolution* Evaluator::resolution_of(const std::string& id) const {
  const auto found = std::ranges::find(plan_, id, &Step::id);
  return found == plan_.end() || !found->resolved ? nullptr : &*found->resolved;
}

Result<Set> Evaluator::bound(const std::string& word, const std::string& step) {
  const Resolution* meant = resolution_of(step);
  if (meant == nullptr) return fail(Errc::not_found, "step '" + step + "' has not taken effect");
  Set hosts = to_set(word == "same"   ? meant->targets
                     : word == "from" ? meant->from
                                                 : meant->to);
  hosts.erase("*");
  return hosts;
}

Result<Set> Evaluator::host(const std::string& name) {
  if (view_.named.contains(name)) return Set{view_.named.at(name)};
  const bool known = name == "harness" || to_set(view_.nodes).contains(name) || view_.metadata.contains(name) ||
                     to_set(view_.clients).contains(name) || view_.services.contains(name);
  if (!known) return fail(Errc::not_found, "there is no host " + name);
  return Set{name};
}

Set Evaluator::running() const {
  Set up = minus(to_set(view_.nodes), view_.killed);
  return processes_ ? minus(minus(up, view_.paused), view_.starting) : up;
}

Result<Set> Evaluator::set(const std::string& word, std::int64_t count) {
  const std::size_t nodes = view_.nodes.size();
  if (word == "all") return to_set(view_.nodes);
  if (word == "clients") return to_set(view_.clients);
  if (word == "client") return sample(to_set(view_.clients), 1);
  if (word == "one" || word == "random") return sample(running(), static_cast<std::size_t>(count));
  if (word == "minority") return sample(to_set(view_.nodes), std::max<std::size_t>((nodes - 1) / 2, 1));
  if (word == "majority") return sample(to_set(view_.nodes), nodes / 2 + 1);
  if (word == "app") return view_.app;
  if (word == "spare") return view_.spare;
  if (word == "services") return view_.services;
  if (word == "zookeeper") return view_.zookeeper ? view_.metadata : Set{};
  if (word == "killed") return view_.killed;
  if (word == "paused") return view_.paused;
  if (word == "up") return running();
  if (word == "voters" || word == "observers") {
    if (view_.voters.empty()) return fail(Errc::not_found, "the voters are not known");
    return word == "voters" ? view_.voters : minus(to_set(view_.nodes), view_.voters);
  }
  if (view_.controller.empty()) return fail(Errc::not_found, "no controller is known");
  note("controller", view_.controller, view_.controller_term);
  return Set{view_.controller};
}

void Evaluator::note(std::string role, const std::string& holder, std::int64_t epoch) {
  if (!resolution_.role.empty()) return;  // the first role of a step is the one it stands on
  resolution_.role = std::move(role);
  resolution_.holder = holder;
  resolution_.epoch = epoch;
}

Result<Set> Evaluator::role(const std::string& word, const TopicPartition* named) {
  auto partition = chosen(named);
  if (!partition) return fail(partition.error());
  const auto found = view_.partitions.find(*partition);
  const std::string name = fmt::format("{}/{}", partition->topic, partition->partition);
  if (found == view_.partitions.end()) return fail(Errc::not_found, "partition " + name + " is not known");
  const PartitionRole& state = found->second;
  if (state.leader.empty()) return fail(Errc::not_found, "no leader of " + name + " is known");
  note("leader(" + name + ")", state.leader, state.leader_epoch);
  const Set leader{state.leader};
  if (word == "leader") return leader;
  if (word == "followers") return minus(state.replicas, leader);
  if (word == "isr") return state.isr;
  if (word == "outsiders") return minus(state.replicas, state.isr);
  return sample(minus(state.isr, leader), 1);
}

Result<Set> Evaluator::coordinator(const std::string& word, const std::string& key) {
  const std::string topic = word == "group_coordinator" ? "__consumer_offsets" : "__transaction_state";
  TopicPartition kept;
  if (!key.empty()) {
    const auto of_topic = [&](const auto& entry) { return entry.first.topic == topic; };
    const auto count = static_cast<std::int32_t>(std::ranges::count_if(view_.partitions, of_topic));
    if (count == 0) return fail(Errc::not_found, "no partition of " + topic + " is known");
    kept = {topic, partition_of_key(key, count)};
  } else if (chosen_ && chosen_->topic == topic) {
    kept = *chosen_;
  } else {
    auto any = any_led(topic);
    if (!any) return fail(any.error());
    kept = *any;
  }
  return role("leader", &kept);
}

Result<TopicPartition> Evaluator::any_led(const std::string& topic) {
  std::vector<TopicPartition> led;
  for (const auto& [partition, state] : view_.partitions) {
    if (!topic.empty() && partition.topic != topic) continue;
    if (!state.leader.empty() && running().contains(state.leader)) led.push_back(partition);
  }
  if (led.empty())
    return fail(Errc::not_found, fmt::format("no partition{}{} with a running leader is known",
                                             topic.empty() ? "" : " of ", topic));
  return topic.empty() ? one_of(std::move(led)) : led[random_.below(led.size())];
}

Result<TopicPartition> Evaluator::chosen(const TopicPartition* named) {
  if (named != nullptr) {
    if (!chosen_) chosen_ = *named;
    return *named;
  }
  if (chosen_) return *chosen_;
  auto any = any_led("");
  if (!any) return any;
  chosen_ = *any;
  return *chosen_;
}

}  // namespace ordeal::plan
