// clients.pause: each client host gets a command, and its count of records sent shows the effect.
#include <fmt/format.h>

#include "faults/real/clock.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

class ClientsPause final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    if (other_is_active(step.verb)) return missed("the producers are already paused", true);
    when([this, sent = total("records", "sent")] { return total("records", "sent") > sent; }, kSendTimeout,
         [this](bool sending) { sending ? pause() : missed("no producer is sending records"); });
  }

  // Producers may be blocked by another fault, so sending is not required to go on.
  void heal() override {
    order(false,
          [this](bool answered) { healed(answered, answered ? "the producers resumed" : "a client did not respond"); });
  }

 private:
  static constexpr Duration kTimeout = 10s;
  static constexpr Duration kSilence = 200ms;
  static constexpr Duration kSendTimeout = 2s;

  void pause() {
    invoke();
    order(true,
          [this](bool answered) { answered ? await_silence(now() + kTimeout) : give_up("a client did not respond"); });
  }

  [[nodiscard]] std::int64_t total(const char* section, const char* counter) const {
    std::int64_t sum = 0;
    for (auto& [host, channel] : world().equipment.clients) {
      channel.states.poll([this](std::string_view line) { injector().client_states.take(line); });
      sum += injector().client_states.reported(host, section).value(counter, std::int64_t{0});
    }
    return sum;
  }

  void order(bool paused, const std::function<void(bool)>& then) {
    std::int64_t orders = 0;
    for (auto& [host, channel] : world().equipment.clients) {
      const auto number = world().equipment.send_order(channel.orders, {{"verb", "clients"}, {"paused", paused}});
      if (!number) return then(false);
      orders += *number;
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
