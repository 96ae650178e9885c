// clients.pause: each client host gets a command, and its count of records sent shows the effect.
#include <fmt/format.h>

#include <algorithm>
#include <fstream>

#include "broker/base/json.h"
#include "faults/real/clock.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class ClientsPause final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    const auto pauses = [this](const auto& entry) {
      return entry.second.get() != this && entry.second->step.verb == step.verb && entry.second->state != State::over;
    };
    if (std::ranges::any_of(injector().faults(), pauses)) return missed("the producers are already paused", true);
    invoke();
    order(true,
          [this](bool answered) { answered ? await_silence(now() + kTimeout) : give_up("a client did not respond"); });
  }

  // Producers may be blocked by another fault, so sending is not required to go on.
  void heal() override {
    order(false,
          [this](bool answered) { healed(answered, answered ? "the producers resumed" : "a client did not respond"); });
  }

 private:
  static constexpr Duration kTimeout = 10s;
  static constexpr Duration kSilence = 200ms;

  [[nodiscard]] std::int64_t total(const char* section, const char* counter) const {
    std::int64_t sum = 0;
    for (auto& [host, channel] : world().equipment.clients) {
      channel.states.poll([&state = channel.state](std::string_view line) {
        if (const nlohmann::json row = try_json(line); row.contains("changed")) state.update(row["changed"]);
      });
      sum += channel.state.value(section, nlohmann::json::object()).value(counter, std::int64_t{0});
    }
    return sum;
  }

  void order(bool paused, const std::function<void(bool)>& then) {
    std::int64_t orders = 0;
    for (auto& [host, channel] : world().equipment.clients) {
      std::ofstream file(channel.orders, std::ios::app);
      if (!(file << nlohmann::json{{"verb", "clients"}, {"paused", paused}}.dump() << std::endl)) return then(false);
      orders += ++channel.sent;
    }
    when([this, orders] { return total("orders", "answered") >= orders; }, kTimeout, then);
  }

  void await_silence(Instant deadline) {
    after(kSilence, [this, deadline, sent = total("records", "sent")] {
      if (total("records", "sent") == sent)
        return begun(fmt::format("no record was sent for {} ms", kSilence / 1ms), invoked);
      now() < deadline ? await_silence(deadline) : give_up("the producers did not stop");
    });
  }

  void give_up(const std::string& why) {
    order(false, [this, why](bool) { failed(why); });
  }
};

}  // namespace

std::unique_ptr<Fault> make_clients_pause(Injector& injector) { return std::make_unique<ClientsPause>(injector); }

}  // namespace ordeal::nemesis
