// net.message: the fault begins with the first message that it affects, and ends when none of them is on its way.
#include <fmt/format.h>

#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"

namespace ordeal::nemesis {
namespace {

// "EndTxn v4 c1 -> n2 delayed by 8s"
std::string describe_message(const nlohmann::json& message, const plan::Params& params) {
  const int version = message.at("version").get<int>();
  std::string text = message.at("api").get<std::string>() + (version < 0 ? "" : fmt::format(" v{}", version));
  if (message.at("reply").get<bool>()) text += " reply";
  text += fmt::format(" {} -> {} ", message.at("from").get<std::string>(), message.at("to").get<std::string>());
  switch (params.action) {
    case plan::MessageAction::delay:
      return text + "delayed by " + plan::format_duration(params.by);
    case plan::MessageAction::drop:
      return text + "dropped";
    case plan::MessageAction::duplicate:
      return text + "duplicated";
    case plan::MessageAction::damage:
    case plan::MessageAction::hold:
      break;
  }
  return text + "held";
}

std::string describe_totals(const nlohmann::json& event) {
  std::string text = fmt::format("{} messages affected", event.at("touched").get<std::uint64_t>());
  const auto more = [&](const char* key, const char* what) {
    if (const std::uint64_t count = event.at(key); count > 0) add(text, fmt::format("{} {}", count, what));
  };
  more("after_close", "arrived after the client had closed the connection");
  more("lost", "never arrived");
  more("closed", "blackholed connections reset");
  return text;
}

class MessageFault final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    const plan::Params& params = step.params;
    if (params.reply && params.action == plan::MessageAction::duplicate) {
      return missed("a response cannot be duplicated on an ordered connection");
    }
    invoke();
    const std::uint16_t port = params.listeners.empty() ? 0 : plan::listener_port(params.listeners.front());
    for (const plan::Cut& link : resolution.cuts) {
      const Status armed = world().messages()->arm({.id = step.id,
                                                    .api = params.api,
                                                    .reply = params.reply,
                                                    .from = link.from == "*" ? "" : link.from,
                                                    .to = link.to == "*" ? "" : link.to,
                                                    .action = params.action,
                                                    .by = params.by,
                                                    .skip = params.skip,
                                                    .count = params.count.value_or(1),
                                                    .port = port});
      if (!armed) return failed(armed.error().text);
    }
    after(planned_duration(), [this] {
      if (state == State::beginning) injector().heal(step.id);
    });
  }

  void cancel() override { heal(); }

  void heal() override {
    const Status sent = world().messages()->disarm(step.id);
    if (!sent && state == State::healing) healed(false, sent.error().text);
  }

  void on_message(const nlohmann::json& event) override {
    const std::string what = event.at("event");
    if (what == "disarmed") {
      if (state == State::beginning) return missed("no matching message was seen");
      if (state == State::healing) healed(true, describe_totals(event));
      return;
    }
    nlohmann::json fields = event;
    fields.erase("event");
    journal("fault.message." + what, std::move(fields));
    if (what != "touched") return;
    ++affected;
    if (state == State::beginning) begun(describe_message(event, step.params));
  }
};

}  // namespace

std::unique_ptr<Fault> make_message_fault(Injector& injector) { return std::make_unique<MessageFault>(injector); }

}  // namespace ordeal::nemesis
