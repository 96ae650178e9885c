#include "testbroker/options.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "broker/base/config_listeners.h"
#include "faults/requests/arguments.h"

namespace ordeal::testbroker {
namespace {

constexpr std::int64_t kPorts = 65536;

// These settings are controlled by an option.
constexpr std::pair<const char*, const char*> kDecided[] = {{"advertised.listeners", "--advertise"},
                                                            {"broker.id", "--nodes"},
                                                            {"controller.quorum.voters", "--nodes"},
                                                            {"listeners", "--host and --port"},
                                                            {"log.dir", "--data"},
                                                            {"log.dirs", "--data"},
                                                            {"node.id", "--nodes"}};

std::string without_brackets(std::string host) {
  std::erase_if(host, [](char letter) { return letter == '[' || letter == ']'; });
  return host;
}

Endpoint parse_advertised(const std::string& text) {
  if (text.empty()) return {};
  const bool is_bare_ipv6 = std::ranges::count(text, ':') > 1 && !text.contains('[');
  std::string host;
  std::string port;
  const bool matches = RE2::FullMatch(is_bare_ipv6 ? "[" + text + "]" : text,
                                      R"(([\pL\w.-]+|\[[[:xdigit:]:.]+\])(?::(\d{1,5}))?)", &host, &port);
  if (!matches || (!port.empty() && (std::stoi(port) == 0 || std::stoi(port) >= kPorts)))
    throw usage("--advertise " + text + ": expected NAME, NAME:PORT or [IPv6]:PORT");
  return {without_brackets(host), static_cast<std::uint16_t>(port.empty() ? 0 : std::stoi(port))};
}

Endpoint parse_control(const std::string& text) {
  std::string host;
  int port = 0;
  if (!RE2::FullMatch(text, R"((?:([\w.-]+|\[[\w:.]+\]):)?(\d{1,5}))", &host, &port) || port >= kPorts)
    throw usage("--control " + text + ": expected PORT or ADDRESS:PORT");
  return {host.empty() ? kLoopback : without_brackets(host), static_cast<std::uint16_t>(port)};
}

std::vector<ListenerAddress> parse_more_listeners(const std::string& text) {
  Result<std::vector<ListenerAddress>> listeners = parse_listeners("listeners", text, every_address);
  if (!listeners) throw usage(listeners.error().text);
  return std::move(*listeners);
}

void check_first_port(const char* option, std::int64_t port, NodeId nodes) {
  if (port < 0 || port > kPorts - nodes) throw usage(fmt::format("{} must be 0 to {}", option, kPorts - nodes));
}

}  // namespace

Options Options::parse(const json& given) {
  const requests::Arguments arguments(
      "the test broker", given,
      {"nodes", "host", "port", "advertise", "metrics_port", "data", "topics", "settings", "proxy", "control",
       "more_listeners", "more_advertised", "awaits_settings"});
  const std::int64_t nodes = arguments.integer("nodes", 1);
  if (nodes < 1 || nodes > kNodesMax) throw usage(fmt::format("--nodes must be 1 to {}", kNodesMax));
  Options options{.nodes = static_cast<NodeId>(nodes),
                  .host = without_brackets(arguments.text("host", "")),
                  .port = arguments.integer("port", 0),
                  .advertised = parse_advertised(arguments.text("advertise", "")),
                  .metrics_port = arguments.nullable_integer("metrics_port"),
                  .data = arguments.text("data", ""),
                  .topics = arguments.integers("topics"),
                  .settings = arguments.texts("settings"),
                  .control_text = arguments.text("control", ""),
                  .more_listeners = parse_more_listeners(arguments.text("more_listeners", "")),
                  .more_advertised = arguments.text("more_advertised", ""),
                  .awaits_settings = arguments.flag("awaits_settings", false)};
  check_first_port("--port", options.port, options.nodes);
  check_first_port("--metrics-port", options.metrics_port.value_or(0), options.nodes);
  check_first_port("the port of --advertise", options.advertised.port, options.nodes);
  for (const auto& [key, option] : kDecided) {
    if (options.settings.contains(key)) throw usage(fmt::format("--set {}: use {}", key, option));
  }
  if (given.contains("control")) options.control = parse_control(options.control_text);
  if (options.host.empty()) options.host = options.advertised.host == "::1" ? "::1" : kLoopback;
  const bool has_own_certificates = std::ranges::any_of(options.settings, [](const auto& entry) {
    return entry.first.contains("ssl.keystore") || entry.first.contains("ssl.truststore");
  });
  // Only on IPv4 loopback can the proxy preserve the addresses of clients.
  options.uses_proxy =
      arguments.flag("proxy", options.host == kLoopback || options.host == "localhost") && !has_own_certificates;
  return options;
}

std::string address_text(const Endpoint& at) {
  return at.host.contains(':') ? fmt::format("[{}]:{}", at.host, at.port) : at.to_string();
}

}  // namespace ordeal::testbroker
