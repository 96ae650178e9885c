// Implements a script's control flow, its expressions and its orders to clients.
#include "faults/scenario/player.h"

#include <fmt/format.h>

#include <algorithm>

#include "faults/plan/script_targets.h"

namespace ordeal::scenario {

Value value_in(const nlohmann::json& state, std::string_view function) {
  const auto found = state.find(function);
  if (found == state.end()) return std::ranges::find(functions(), function, &Function::name)->otherwise;
  if (found->is_boolean()) return Value::truth(*found);
  if (found->is_string()) return Value::text(*found);
  return found->is_array() ? Value::nodes(*found) : Value::number(*found);
}

Status Player::play(const Scenario& scenario) {
  scope_ = scope_of(scenario.script, scenario.cluster.nodes);
  clients_ = clients_of(scenario.script);
  choices_ = Random(scenario.seed).fork("script");
  std::int64_t host = kClients;
  for (const std::string& name : clients_) bindings_[name] = Value::number(++host);
  Status played;
  try {
    play_steps(scenario.script);
  } catch (const Stopped& stopped) {
    played = fail(stopped.error);
  }
  if (groups_.empty()) return played;
  const Status told =
      stage_.order({{"verb", "audit"}, {"client", "groups"}, {"number", clients_.size() + 1}, {"groups", groups_}});
  return played ? told : played;
}

void Player::play_steps(const Script& steps) {
  for (const Step& step : steps) {
    try {
      const Given& given = step.arguments[step.verb];
      if (!flow(step, given) && !inject_or_heal(step, given)) order(step, given);
    } catch (Stopped& stopped) {
      const bool nests = step.verb == "repeat" || step.verb == "each" || step.verb == "if";
      if (!std::exchange(stopped.placed, true))
        stopped.error = stopped.error.at(step.where + (nests ? "" : ": " + step.verb));
      throw;
    }
  }
}

bool Player::flow(const Step& step, const Given& given) {
  const auto message = [&] { return step.arguments.value("say", given.get<std::string>()); };
  if (step.verb == "run") {
    must(stage_.pass(duration_in(step.arguments, "run")));
  } else if (step.verb == "let") {
    for (const auto& [name, text] : given.items()) {
      Result<Value> found = evaluated(text);
      if (!found) throw Stopped{found.error().at(name)};
      bindings_[name] = std::move(*found);
    }
  } else if (step.verb == "wait") {
    reach(given, duration_in(step.arguments, "within", 20s), step.arguments.contains("every"), message());
  } else if (step.verb == "expect") {
    if (!must(truth(given))) stop(Errc::timed_out, "expectation failed: " + message());
  } else if (step.verb == "repeat") {
    for (std::int64_t left = number(given["times"]); left > 0; --left) play_steps(step.steps);
  } else if (step.verb == "each") {
    for (const std::int64_t member : value<Nodes>(given["in"], "each takes a set")) {
      bindings_[given["as"]] = Value::number(member);
      play_steps(step.steps);
    }
  } else if (step.verb == "if") {
    play_steps(must(truth(given)) ? step.steps : step.otherwise);
  } else {
    return false;
  }
  return true;
}

// Waits for a condition. If it cannot be evaluated because something is missing, the timeout error names what is
// missing.
void Player::reach(const std::string& condition, Duration within, bool closely, const std::string& message) {
  Result<bool> last = false;
  const auto decided = [&] {
    last = truth(condition);
    return last ? *last : last.error().code != Errc::not_found;
  };
  if (!stage_.wait(decided, within, closely)) {
    stop(Errc::timed_out, "timed out waiting for: " + message + (last ? "" : " (" + last.error().text + ")"));
  }
  must(last);
}

void Player::order(const Step& step, const Given& given) {
  nlohmann::json order{{"verb", step.verb}, {"wait", step.arguments.value("wait", true)}};
  const auto named = [&](const std::string& text) {
    const TopicPartition at = partition(text);
    return nlohmann::json{{"topic", at.topic}, {"partition", at.partition}};
  };
  for (const auto& [key, text] : given.items()) {
    if (step.verb == "clients") {
      order["paused"] = text == "off";
    } else if (key == "within" || key == "timeout" || key == "session" || key == "max_poll") {
      order[key] = duration_in(given, key).count();
    } else if (key == "via" || key == "add" || key == "remove" || key == "first") {
      order[key] = node(text);
    } else if (key == "to") {
      order[key] = nodes(text);
      if (order[key].empty()) stop(Errc::invalid_argument, text.get<std::string>() + " is empty");
    } else if (key == "generation") {
      order[key] = number(text);
    } else if (key == "partition" && text.is_string()) {
      order.update(named(text));
    } else if (key == "send" || key == "offsets" || key == "commit") {
      order[key] = nlohmann::json::array();
      for (const auto& [at, count] : text.items())
        order[key].emplace_back(named(at))["number"] = count.get<std::int64_t>();
    } else if (key == "member") {
      const nlohmann::json member = stage_.client(static_cast<int>(number(text) - kClients));
      if (member.is_null())
        stop(Errc::invalid_argument, text.get<std::string>() + " is not a client that an earlier step has used");
      if (!member.contains("member")) stop(Errc::invalid_argument, "its `member` is not in a group");
      order[key] = member["member"];
    } else {
      order[key] = text;
    }
  }
  if (order.contains("first")) {
    auto to = order.value("to", std::vector<NodeId>());
    if (std::erase(to, order["first"].get<NodeId>()) == 0) stop(Errc::invalid_argument, "`first` is not one of `to`");
    to.insert(to.begin(), order["first"].get<NodeId>());
    order["to"] = to;
  }
  if (!order.contains("client")) return must(stage_.order(order));
  const std::string name = order["client"];
  const int place = 1 + static_cast<int>(std::ranges::find(clients_, name) - clients_.begin());
  order["number"] = place;
  must(stage_.order(order));
  if (step.verb == "member" && order.contains("group")) groups_.insert(order["group"].get<std::string>());
  constexpr Duration kBound = 120s;  // the client's operations have their own timeouts
  const auto idle = [&] { return stage_.client(place).value("idle", true); };
  if (order["wait"] == true && !stage_.wait(idle, kBound, false))
    stop(Errc::timed_out, name + " did not finish its operation");
}

Result<Value> Player::ask(std::string_view function, std::span<const Value> arguments) const {
  if (function == "held") {
    std::int64_t held = 0;
    for (const Fault& fault : open_) {
      if (fault.name != std::get<std::string>(arguments[0].is)) continue;
      held += std::get<std::int64_t>(stage_.ask(function, std::array{Value::text(fault.step.id)})->is);
    }
    return Value::number(held);
  }
  if (!plan::is_about_a_client(function)) return stage_.ask(function, arguments);
  const nlohmann::json state = stage_.client(static_cast<int>(std::get<std::int64_t>(arguments[0].is) - kClients));
  if (function != "idle" && function != "said" && !state.contains("member")) {
    return fail(Errc::invalid_argument, fmt::format("{} takes a member of a group", function));
  }
  if (function != "owns") return value_in(state, function);
  return Value::truth(state["owns"].contains(std::get<TopicPartition>(arguments[1].is).to_string()));
}

const Result<Expression>& Player::parsed(const std::string& text) {
  auto known = parsed_.find(text);
  if (known == parsed_.end()) known = parsed_.emplace(text, parse_expression(text, scope_)).first;
  return known->second;
}

// Text that is not an expression must be a short target, because the scenario parser rejects anything else.
Result<Value> Player::evaluated(const std::string& text) {
  if (const Result<Expression>& expression = parsed(text)) return evaluate(*expression, bindings_, *this);
  Result<Value> hosts = plan::resolve_script_target(text, stage_.view(), choices_.next());
  if (!hosts && hosts.error().code == Errc::not_found) hosts.error().code = Errc::timed_out;
  return hosts;
}

Result<bool> Player::truth(const std::string& text) {
  const Result<Expression>& condition = parsed(text);
  if (!condition) return fail(condition.error());
  return plan::holds(*condition, text, bindings_, *this);
}

std::vector<NodeId> Player::nodes(const std::string& text, bool or_clients) {
  const Value found = must(evaluated(text));
  const auto* one = std::get_if<std::int64_t>(&found.is);
  std::vector<NodeId> out;
  for (const std::int64_t member : one != nullptr ? Nodes{*one} : value<Nodes>(text, "nodes are expected")) {
    const bool client = or_clients && member >= kClients && member <= kClients + std::ssize(clients_);
    if (!client && (member < 1 || member > scope_.nodes) &&
        !stage_.metadata_nodes().contains(fmt::format("n{}", member)))
      stop(Errc::invalid_argument, fmt::format("{} is {}, which is not a node", text, member));
    out.push_back(static_cast<NodeId>(member));
  }
  return out;
}

NodeId Player::node(const std::string& text) {
  const std::vector<NodeId> all = nodes(text);
  if (all.size() != 1) stop(Errc::invalid_argument, text + ": one node is expected");
  return all.front();
}

Player::Hosts Player::hosts(const std::string& text) {
  Hosts names;
  for (const NodeId id : nodes(text, true))
    names.push_back(id < kClients ? plan::node_name(id) : fmt::format("c{}", 1 + id - kClients));
  return names;
}

}  // namespace ordeal::scenario
