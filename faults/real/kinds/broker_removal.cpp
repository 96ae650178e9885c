// broker.remove decommissions brokers as an operator does: it drains, stops and unregisters them. The heal adds them
// again, and reassigns their replicas back.
#include <fmt/format.h>

#include "faults/real/evidence.h"
#include "faults/real/kinds/admin_program.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/outage.h"

namespace ordeal::nemesis {
namespace {

class BrokerRemoval final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (other_is_active(step.verb) || other_is_active(plan::Verb::partition_move))
      return missed("another fault is reassigning partitions", true);
    if (!targets_have(std::set(world().view.nodes.begin(), world().view.nodes.end()), "is not a broker")) return;
    invoke();
    request({{"drain", node_ids(resolution.targets)}}, [this](const Result<nlohmann::json>& before) {
      if (!before && before.error().code != Errc::refused) return failed(before.error().text);
      if (!before) return missed("the broker was not drained: " + before.error().text);
      assignment_ = *before;
      add(observed, fmt::format("{} partitions reassigned", assignment_.size()));
      choose_hosts();
      stop_victims([this](const Status& stopped) { unregister(stopped); });
    });
  }

  void heal() override {
    if (!removed_) discount(removed_.error().text);
    restart_victims();
  }

 private:
  void request(nlohmann::json wanted, const AdminResponse& done) const {
    send_admin_request(world(), std::move(wanted), step.params.timeout, done);
  }

  // The replicas have moved by now, so the fault has to be healed whether or not this succeeds.
  void unregister(const Status& stopped) {
    removed_ = stopped;
    request({{"unregister", node_ids(resolution.targets)}}, [this](const Result<nlohmann::json>& response) {
      if (!response) removed_ = fail(response.error().at("the broker was not unregistered"));
      add(observed, removed_ ? "unregistered" : removed_.error().text);
      begun(observed, invoked);
    });
  }

  void victims_done(const Result<std::string>& serving) override {
    if (!serving) return healed(serving);
    request({{"assignment", assignment_}}, [this](const Result<nlohmann::json>& response) {
      healed(
          described(response, [this](const nlohmann::json&) { return observed + "; reassigning its replicas back"; }));
    });
  }

  nlohmann::json assignment_;  // of the partitions that the drain has changed
  Status removed_;
};

}  // namespace

std::unique_ptr<Fault> make_broker_removal(Injector& injector) { return std::make_unique<BrokerRemoval>(injector); }

}  // namespace ordeal::nemesis
