// Applies the steps of a script to a simulated cluster and its clients.
#include "simulator/trial/sim_stage.h"

#include <fmt/format.h>

#include "broker/meta/control.pb.h"
#include "workloads/log/env_clients.h"
#include "workloads/script/client.h"

namespace ordeal::sim {
namespace {

Result<meta::ControllerRequest> request_of(const nlohmann::json& order) {
  const std::string verb = order["verb"];
  const auto set = order.value("set", std::map<std::string, std::string>());
  if (verb == "elect") return election_request({order["topic"], order["partition"]}, order.value("unclean", false));
  if (verb == "move")
    return reassignment_request({order["topic"], order["partition"]}, order.value("to", std::vector<NodeId>()));
  if (verb == "alter") return settings_request(order["topic"], {set.begin(), set.end()});
  if (verb == "voters") {
    const bool remove = order.contains("remove");
    if (order.contains("add") == remove) return fail(Errc::invalid_argument, "voters takes either add or remove");
    const NodeId node = order[remove ? "remove" : "add"];
    return voters_request(node, node_host(node), remove);
  }
  meta::ControllerRequest request;
  if (verb == "delete") {
    request.mutable_delete_topics()->add_topics()->set_name(order["topic"].get<std::string>());
    return request;
  }
  auto* topic = request.mutable_create_topics()->add_topics();
  topic->set_name(order["topic"].get<std::string>());
  topic->set_num_partitions(order.value("partitions", 1));
  topic->set_replication_factor(order.value("replication", -1));
  for (const auto& [key, value] : set) {
    auto* config = topic->add_configs();
    config->set_name(key);
    config->set_value(value);
  }
  return request;
}

Status accepted(const meta::ControllerResponse& response) {
  Status status;
  const auto look = [&status](const auto& item) {
    if (item.error_code() == 0 || item.error_code() == std::to_underlying(wire::ErrorCode::election_not_needed)) return;
    status = fail(Errc::refused, fmt::format("the controller rejected the request with error {}: {}", item.error_code(),
                                             item.error_message()));
  };
  for (const auto& item : response.elect_leaders().partitions()) look(item);
  for (const auto& item : response.alter_topic_configs().topics()) look(item);
  for (const auto& item : response.create_topics().topics()) look(item);
  for (const auto& item : response.delete_topics().topics()) look(item);
  for (const auto& item : response.move_partitions().partitions())
    if (item.error_code() != std::to_underlying(wire::ErrorCode::no_reassignment_in_progress)) look(item);
  look(response.alter_voters());
  return status;
}

}  // namespace

bool SimStage::wait(const std::function<bool()>& done, Duration within, bool closely) {
  return closely ? trial_.world().run_until(done, within) : trial_.cluster().wait_until(done, within);
}

Status SimStage::begin(const scenario::Fault& fault) {
  return record("fault.begin", fault, effects().begin(fault.step));
}

Status SimStage::heal(const scenario::Fault& fault) { return record("fault.heal", fault, effects().heal(fault.step)); }

Status SimStage::heal_all(const std::vector<scenario::Fault>& /*of_links_and_disks*/) {
  trial_.cluster().heal_all();
  return {};
}

Status SimStage::start(NodeId node) {
  trial_.cluster().start(node);
  return {};
}

Status SimStage::order(const nlohmann::json& order) {
  if (order.contains("client")) return order_client(order);
  if (order["verb"] == "send") return send(order);
  if (order["verb"] != "clients") return send_to_controller(order);
  trial_.pause_clients(order["paused"]);
  return {};
}

nlohmann::json SimStage::client(int number) const {
  return clients_.contains(number) ? clients_.at(number)->state() : nlohmann::json();
}

Status SimStage::record(const std::string& event, const scenario::Fault& fault, const Result<std::string>& done) {
  if (!done) return fail(done.error());
  const plan::Step& step = fault.step;
  const std::string kind = fault.recorded_as.empty() ? std::string(plan::verb_name(step.verb)) : fault.recorded_as;
  const bool links = event == "fault.begin" && !resolved(step).cuts.empty();
  const bool is_message_fault = plan::subject_of(step.verb) == plan::Subject::messages;
  trial_.cluster().note({now(), event, step.id, kind,
                         is_message_fault ? std::vector<std::string>() : resolved(step).targets, true,
                         links ? plan::describe(step) + ": " + plan::describe(resolved(step)) : *done});
  return {};
}

Status SimStage::order_client(const nlohmann::json& order) {
  const int number = order["number"];
  if (!clients_.contains(number)) {
    const auto made = workload::ScriptedClient::make(
        order, trial_.world().add_client(client_host(1 + number)), trial_.workload(), trial_.progress(),
        [](history::Header header) { return history::Recorder::in_memory(std::move(header)); });
    if (!made) return fail(made.error());
    trial_.welcome(*made);
    clients_[number] = made->get();
  }
  return clients_[number]->obey(order);
}

Status SimStage::send(const nlohmann::json& order) {
  const workload::SendOrder wanted = workload::send_order(order);
  const auto burst = trial_.clients().send(wanted.to, wanted.count, wanted.acks, wanted.within);
  if (!burst) return fail(burst.error());
  if (order["wait"] == false || wait([&] { return (*burst)->done; }, wanted.within + 5s, false)) return {};
  return fail(Errc::timed_out, "the outcomes of the writes did not arrive in time");
}

Status SimStage::send_to_controller(const nlohmann::json& order) {
  constexpr Duration kResponseTimeout = 10s;
  const auto request = request_of(order);
  if (!request) return fail(request.error());
  const NodeId via = order.value("via", kNoNode);
  if (order["wait"] == false) return trial_.cluster().tell_controller(*request, kResponseTimeout, via);
  const auto response = trial_.cluster().ask_controller(*request, kResponseTimeout, via);
  return response ? accepted(*response) : fail(response.error());
}

}  // namespace ordeal::sim
