// Builds the proxy's listeners from inherited sockets.
#include "faults/real/messages/standalone.h"

#include <arpa/inet.h>

#include <nlohmann/json.hpp>

#include "broker/base/json.h"
#include "faults/real/messages/carrier.h"

namespace ordeal::nemesis {

Error run_standalone_proxy(std::string_view configuration) {
  raise_file_limit();
  try {
    const nlohmann::json given = parse_json(configuration);
    std::vector<Door> doors;
    for (const nlohmann::json& listener : given.at("listeners")) {
      doors.push_back({.listener = Fd(listener.at("fd").get<int>()),
                       .node = listener.at("node"),
                       .broker = {htonl(INADDR_LOOPBACK), listener.at("port")},
                       .protocol = listener.at("control").get<bool>() ? sim::Protocol::control : sim::Protocol::kafka,
                       .listening = false});
    }
    std::map<std::uint32_t, std::string> hosts;
    for (const auto& [address, name] : given.at("hosts").items()) hosts.emplace(::inet_addr(address.c_str()), name);
    carry_messages(STDIN_FILENO, std::move(doors), std::move(hosts));
  } catch (const nlohmann::json::exception& error) {
    return {Errc::invalid_argument, std::string("--proxy: ") + error.what()};
  }
}

}  // namespace ordeal::nemesis
