// Connects the faults of requests to the connections that the proxy carries.
#pragma once

#include "faults/real/messages/conversation.h"
#include "faults/requests/interceptor.h"

namespace ordeal::nemesis {

class Interception : public requests::Interceptor {
 public:
  using Find = std::function<Conversation*(std::uint64_t connection)>;  // returns null if it has been closed

  Interception(MessageRules& rules, const Find& find, const std::function<void(const nlohmann::json&)>& report);

  // Takes each held message once, when it is complete and next in its direction.
  void offer(std::uint64_t connection, Conversation& conversation, Instant now);
};

}  // namespace ordeal::nemesis
