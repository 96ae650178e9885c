// The other process deletes the files of a connection when it is reported as closed.
#include "faults/real/messages/inspector.h"

#include <fstream>
#include <iterator>

#include "broker/base/check.h"

namespace ordeal::nemesis {

std::string Inspector::file_of(std::uint64_t connection, Side from) const {
  return directory_ + "/" + std::to_string(connection) + (from == Side::client ? ".request" : ".response");
}

void Inspector::offer(std::uint64_t connection, Conversation& conversation) {
  for (const Side from : {Side::client, Side::broker}) {
    const ByteView message = conversation.inspect(from);
    if (message.empty()) continue;
    std::ofstream file(file_of(connection, from), std::ios::binary);
    file << as_text(message) << std::flush;
    ORDEAL_CHECK(file.good(), "{} cannot be written", file_of(connection, from));
    inspected_.insert(connection);
    report_({{"event", "inspect"},
             {"connection", connection},
             {"host", conversation.client()},
             {"reply", from == Side::broker}});
  }
}

void Inspector::resume(const nlohmann::json& command, Conversation& conversation, Instant now) const {
  if (command.value("reset", false)) return conversation.gone(Side::broker, now);
  const Side from = command.at("reply").get<bool>() ? Side::broker : Side::client;
  std::ifstream file(file_of(command.at("resume"), from), std::ios::binary);
  Bytes message(std::istreambuf_iterator<char>(file), {});
  ORDEAL_CHECK(!message.empty(), "{} cannot be read", file_of(command.at("resume"), from));
  conversation.resume(from, std::move(message));
}

void Inspector::closed(std::uint64_t connection) {
  if (inspected_.erase(connection) > 0) report_({{"event", "closed"}, {"connection", connection}});
}

}  // namespace ordeal::nemesis
