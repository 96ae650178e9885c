#include "faults/real/messages/interception.h"

#include <limits>

#include "faults/real/clock.h"

namespace ordeal::nemesis {
namespace {

void watch(MessageRules& rules, const std::string& host, const std::string& api, bool on) {
  const std::string id = host + " " + api;
  if (!on) return rules.disarm(id);
  for (const bool reply : {false, true}) {
    rules.arm({.id = id,
               .api = api,
               .reply = reply,
               .from = reply ? "" : host,
               .to = reply ? host : "",
               .action = plan::MessageAction::hold,
               .count = std::numeric_limits<std::uint64_t>::max(),
               .inspect = true});
  }
}

}  // namespace

Interception::Interception(MessageRules& rules, const Find& find,
                           const std::function<void(const nlohmann::json&)>& report)
    : Interceptor({.watch = std::bind_front(watch, std::ref(rules)),
                   .forward =
                       [find](requests::Message message) {
                         if (Conversation* const open = find(message.connection))
                           open->resume(message.is_response ? Side::broker : Side::client, std::move(message.frame));
                       },
                   .reset =
                       [find](std::uint64_t connection) {
                         if (Conversation* const open = find(connection)) open->gone(Side::broker, now());
                       },
                   .ask =
                       [report](nlohmann::json question) {
                         question["event"] = "question";
                         report(question);
                       }}) {}

void Interception::offer(std::uint64_t connection, Conversation& conversation, Instant now) {
  for (const Side from : {Side::client, Side::broker}) {
    const ByteView frame = conversation.inspect(from);
    if (!frame.empty())
      take({connection, conversation.client(), from == Side::broker, Bytes(frame.begin(), frame.end())}, now);
  }
}

}  // namespace ordeal::nemesis
