// The half of the injector that concerns single messages. A rule proves itself: the fault begins with the first message
// that it touches, and is over when nothing that it touched is on its way any more.
#include <fmt/format.h>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {

using nlohmann::json;
using plan::MessageAction;

namespace {

// "EndTxn v4 c1 -> n2 delayed by 8s"
std::string words_of(const json& touched, const plan::Params& params) {
  const int version = touched.at("version").get<int>();
  std::string words = touched.at("api").get<std::string>() + (version < 0 ? "" : fmt::format(" v{}", version));
  if (touched.at("reply").get<bool>()) words += " reply";
  words += fmt::format(" {} -> {} ", touched.at("from").get<std::string>(), touched.at("to").get<std::string>());
  switch (params.action) {
    case MessageAction::delay:
      return words + "delayed by " + plan::format_duration(params.by);
    case MessageAction::drop:
      return words + "dropped";
    case MessageAction::duplicate:
      return words + "duplicated";
    case MessageAction::damage:
    case MessageAction::hold:
      break;
  }
  return words + "held";
}

std::string end_of(const json& told) {
  std::string words = fmt::format("{} messages affected", told.at("touched").get<std::uint64_t>());
  const auto more = [&](const char* key, const char* what) {
    if (const std::uint64_t count = told.at(key); count > 0) add(words, fmt::format("{} {}", count, what));
  };
  more("after_close", "arrived after the client had closed the connection");
  more("lost", "never arrived");
  more("closed", "blackholed connections reset");
  return words;
}

}  // namespace

void Injector::begin_messages(Fault& fault) {
  const plan::Params& params = fault.step.params;
  if (params.reply && params.action == MessageAction::duplicate) {
    return missed(fault, "a response cannot be duplicated on an ordered connection");
  }
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  fault.invoked = now();
  for (const plan::Cut& link : fault.resolution.cuts) {
    const Status armed = world_.messages()->arm({.id = fault.step.id,
                                                 .api = params.api,
                                                 .reply = params.reply,
                                                 .from = link.from == "*" ? "" : link.from,
                                                 .to = link.to == "*" ? "" : link.to,
                                                 .action = params.action,
                                                 .by = params.by,
                                                 .skip = params.skip,
                                                 .count = params.count.value_or(1)});
    if (!armed) return failed_to_begin(fault, armed.error().text);
  }
  const auto patience = fault.step.until ? std::optional(fault.step.until->timeout) : fault.step.hold;
  if (!patience) return;  // until the plan ends
  loop_.call_at(now() + *patience, [this, id = fault.step.id, invoked = fault.invoked] {
    const Fault* waiting = find(id);
    if (waiting != nullptr && waiting->invoked == invoked && waiting->state == Fault::State::beginning) heal(id);
  });
}

void Injector::heal_messages(Fault& fault) {
  if (const Status told = world_.messages()->disarm(fault.step.id); !told && fault.state == Fault::State::healing) {
    healed(fault, false, told.error().text);
  }
}

// What the process that carries the messages says of a rule.
void Injector::on_message(const json& told) {
  const auto found = faults_.find(told.at("id").get<std::string>());
  if (found == faults_.end()) return;
  Fault& fault = *found->second;
  const std::string what = told.at("event");
  if (what == "disarmed") {
    if (fault.state == Fault::State::beginning) return missed(fault, "no matching message was seen");
    if (fault.state == Fault::State::healing) healed(fault, true, end_of(told));
    return;
  }
  json fields = told;
  fields.erase("event");
  fields["kind"] = plan::verb_name(fault.step.verb);
  journal_.event("fault.message." + what, std::move(fields));
  if (what == "touched") ++fault.touched;
  if (what == "touched" && fault.state == Fault::State::beginning) begun(fault, words_of(told, fault.step.params));
}

}  // namespace ordeal::nemesis
