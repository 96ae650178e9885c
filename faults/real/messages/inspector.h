// Lets another process read and replace the messages that a rule holds for inspection. A message can be larger than a
// packet of the control socket, so it passes through a file.
#pragma once

#include <set>

#include "faults/real/messages/conversation.h"

namespace ordeal::nemesis {

class Inspector {
 public:
  using Report = std::function<void(const nlohmann::json&)>;
  Inspector(std::string directory, Report report) : directory_(std::move(directory)), report_(std::move(report)) {}

  // Reports each message once, when it is complete and next in its direction.
  void offer(std::uint64_t connection, Conversation& conversation);
  void resume(const nlohmann::json& command, Conversation& conversation, Instant now) const;
  void closed(std::uint64_t connection);

 private:
  [[nodiscard]] std::string file_of(std::uint64_t connection, Side from) const;

  std::string directory_;
  Report report_;
  std::set<std::uint64_t> inspected_;
};

}  // namespace ordeal::nemesis
