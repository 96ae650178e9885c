// partition.move, partition.elect and topic.set. A program on the harness host sends the request and reports its
// effect.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "broker/base/json.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class Request : public Fault {
 public:
  using Fault::Fault;

 protected:
  using Answer = std::function<void(const Result<nlohmann::json>& before)>;

  // The answer is the state before the change. Errc::refused means that the cluster did not make the change.
  void ask(nlohmann::json request, Duration within, const Answer& done) const {
    request["within_ms"] = within / 1ms;
    SpawnSpec spec{.argv = world().mover};
    spec.argv.push_back(request.dump());
    const Status started = world().run(spec, kHarness, "", within + kGrace, [done](const World::Ran& ran) {
      const nlohmann::json response = try_json(ran.output);
      if (response.contains("before")) return done(response["before"]);
      if (response.contains("unmet") && response["unmet"].is_string())
        return done(fail(Errc::refused, response["unmet"]));
      done(fail(Errc::io, fmt::format("the admin program ended with {}: {}", ran.status.to_string(), ran.errors)));
    });
    if (!started) done(fail(Errc::io, started.error().text));
  }

  // Capturing `this` is safe, because a fault is not destroyed before it is over.
  void request(const nlohmann::json& wanted, const std::string& name, const std::string& description) {
    invoke();
    ask(wanted, kTimeout, [=, this](const Result<nlohmann::json>& answer) {
      if (answer) {
        before = *answer;
        return begun(description);
      }
      if (answer.error().code != Errc::refused) return failed(answer.error().text);
      missed(fmt::format("the {} ({}) was not accepted: {}", name, description, answer.error().text));
    });
  }

  [[nodiscard]] bool other_is_active(const std::function<bool(const Fault&)>& conflicts) const {
    return std::ranges::any_of(injector().faults(), [&](const auto& entry) {
      const Fault& other = *entry.second;
      return &other != this && other.step.verb == step.verb && other.state != State::over && conflicts(other);
    });
  }

  [[nodiscard]] TopicPartition partition() const { return resolution.partition.value_or(TopicPartition{}); }

  nlohmann::json before;

 private:
  static constexpr Duration kTimeout = 5s;  // a slower cluster is under other faults, so the step is missed
  static constexpr Duration kGrace = 8s;    // for an attempt that begins at the deadline
};

class Move final : public Request {
 public:
  using Request::Request;

  void begin() override {
    const Result<plan::ReplicaMove> move = plan::move_of(resolution);
    if (!move) return missed(move.error().text);
    if (other_is_active([this](const Fault& other) { return other.resolution.partition == resolution.partition; })) {
      return missed("another fault is reassigning that partition", true);
    }
    request({{"topic", move->at.topic}, {"partition", move->at.partition}, {"from", move->from}, {"to", move->to}},
            "reassignment", plan::describe(*move));
  }

  void heal() override {
    if (!step.params.back) return healed(true, "the reassignment stays, as planned");
    ask({{"topic", partition().topic}, {"partition", partition().partition}, {"replicas", before}}, step.params.timeout,
        [this](const Result<nlohmann::json>& answer) {
          healed(described(answer, [this](const nlohmann::json&) {
            return fmt::format("reassigning back to {}", fmt::join(before.get<std::vector<NodeId>>(), ", "));
          }));
        });
  }
};

class Election final : public Request {
 public:
  using Request::Request;

  void begin() override {
    const TopicPartition at = partition();
    request(
        {{"topic", at.topic}, {"partition", at.partition}, {"elect", step.params.unclean ? "unclean" : "preferred"}},
        "election", fmt::format("a new leader for {}/{}", at.topic, at.partition));
  }

  void heal() override { healed(true, "over"); }
};

class TopicSettings final : public Request {
 public:
  using Request::Request;

  void begin() override {
    if (other_is_active([](const Fault&) { return true; })) return missed("another fault is changing settings", true);
    const std::map<std::string, std::string> set(step.params.set.begin(), step.params.set.end());
    request({{"topic", topic()}, {"set", set}}, "change",
            fmt::format("{} has the settings {}", topic(), nlohmann::json(set).dump()));
  }

  void heal() override {
    ask({{"topic", topic()}, {"set", before}}, step.params.timeout, [this](const Result<nlohmann::json>& answer) {
      healed(described(answer, [this](const nlohmann::json&) { return topic() + " has its original settings"; }));
    });
  }

 private:
  [[nodiscard]] std::string topic() const { return step.params.topic.empty() ? partition().topic : step.params.topic; }
};

}  // namespace

std::unique_ptr<Fault> make_move(Injector& injector) { return std::make_unique<Move>(injector); }
std::unique_ptr<Fault> make_election(Injector& injector) { return std::make_unique<Election>(injector); }
std::unique_ptr<Fault> make_topic_settings(Injector& injector) { return std::make_unique<TopicSettings>(injector); }

}  // namespace ordeal::nemesis
