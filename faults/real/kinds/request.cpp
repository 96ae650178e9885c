// The faults that consist of one administrative request, and perhaps another that reverts it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/admin_program.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class Request : public Fault {
 public:
  using Fault::Fault;
  void heal() override { healed(true, "over"); }

 protected:
  // Capturing `this` is safe, because a fault is not destroyed before it is over.
  void request(const nlohmann::json& wanted, const std::string& name, const std::string& description,
               Duration timeout = kTimeout) {
    invoke();
    send_admin_request(world(), wanted, timeout, [=, this](const Result<nlohmann::json>& answer) {
      if (answer) {
        before = *answer;
        return begun(description + outcome_text());
      }
      if (answer.error().code != Errc::refused) return failed(answer.error().text);
      missed(fmt::format("the {} ({}) was not accepted: {}", name, description, answer.error().text));
    });
  }

  [[nodiscard]] virtual std::string outcome_text() const { return {}; }
  [[nodiscard]] TopicPartition partition() const { return resolution.partition.value_or(TopicPartition{}); }

  // For a change that is never reverted: a step that gave up early would take effect without being recorded.
  static constexpr Duration kLastingTimeout = 20s;

  nlohmann::json before;

 private:
  static constexpr Duration kTimeout = 5s;  // a slower cluster is under other faults, so the step is missed
};

class Move final : public Request {
 public:
  using Request::Request;

  void begin() override {
    const Result<plan::ReplicaMove> move = plan::move_of(resolution);
    if (!move) return missed(move.error().text);
    if (other_is_active(plan::Verb::broker_remove) || other_is_active(step.verb, [this](const Fault& other) {
          return other.resolution.partition == resolution.partition;
        })) {
      return missed("another fault is reassigning that partition", true);
    }
    request({{"topic", move->at.topic}, {"partition", move->at.partition}, {"from", move->from}, {"to", move->to}},
            "reassignment", plan::describe(*move));
  }

  void heal() override {
    if (!step.params.back) return healed(true, "the reassignment stays, as planned");
    send_admin_request(
        world(), {{"topic", partition().topic}, {"partition", partition().partition}, {"replicas", before}},
        step.params.timeout, [this](const Result<nlohmann::json>& answer) {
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
};

class RecordsDeletion final : public Request {
 public:
  using Request::Request;

  void begin() override {
    const TopicPartition at = partition();
    request({{"topic", at.topic}, {"partition", at.partition}, {"delete", true}}, "deletion",
            fmt::format("the older half of {}/{} deleted", at.topic, at.partition), kLastingTimeout);
  }

 private:
  // The checker reads this bound.
  [[nodiscard]] std::string outcome_text() const override { return " below offset " + before.dump(); }
};

class VoterChange final : public Request {
 public:
  using Request::Request;

  void begin() override {
    if (other_is_active(step.verb, [](const Fault& other) { return other.state == State::beginning; }))
      return missed("another fault is changing the voters", true);
    request({{"voters", node_ids(resolution.targets)}, {"remove", step.params.remove}, {"minimum", plan::kVotersMin}},
            "change",
            fmt::format("{} {} the voters", fmt::join(resolution.targets, ", "),
                        step.params.remove ? "removed from" : "added to"),
            kLastingTimeout);
  }
};

class AddedPartitions final : public Request {
 public:
  using Request::Request;

  void begin() override {
    request({{"grow", world().partitions}}, "change", "one more partition per topic", kLastingTimeout);
  }
};

class TopicSettings final : public Request {
 public:
  using Request::Request;

  void begin() override {
    if (other_is_active(step.verb)) return missed("another fault is changing settings", true);
    const std::map<std::string, std::string> set(step.params.set.begin(), step.params.set.end());
    request({{"topic", topic()}, {"set", set}}, "change",
            fmt::format("{} has the settings {}", topic(), nlohmann::json(set).dump()));
  }

  void heal() override {
    send_admin_request(
        world(), {{"topic", topic()}, {"set", before}}, step.params.timeout,
        [this](const Result<nlohmann::json>& answer) {
          healed(described(answer, [this](const nlohmann::json&) { return topic() + " has its original settings"; }));
        });
  }

 private:
  [[nodiscard]] std::string topic() const { return step.params.topic.empty() ? partition().topic : step.params.topic; }
};

}  // namespace

std::unique_ptr<Fault> make_move(Injector& injector) { return std::make_unique<Move>(injector); }
std::unique_ptr<Fault> make_election(Injector& injector) { return std::make_unique<Election>(injector); }
std::unique_ptr<Fault> make_records_deletion(Injector& injector) { return std::make_unique<RecordsDeletion>(injector); }
std::unique_ptr<Fault> make_voter_change(Injector& injector) { return std::make_unique<VoterChange>(injector); }
std::unique_ptr<Fault> make_added_partitions(Injector& injector) { return std::make_unique<AddedPartitions>(injector); }
std::unique_ptr<Fault> make_topic_settings(Injector& injector) { return std::make_unique<TopicSettings>(injector); }

}  // namespace ordeal::nemesis
