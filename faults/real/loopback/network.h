// A network without namespaces. Each host has an address on loopback, and the brokers advertise the ports of the proxy,
// which applies the faults of links.
#pragma once

#include <memory>

#include "faults/real/loopback/links.h"
#include "faults/real/messages/message_faults.h"
#include "faults/real/prober.h"

namespace ordeal::nemesis {

struct LoopbackSetup {
  std::uint16_t first_port = 0;  // of each broker's three listeners; the proxy has the door_port() of each
  sim::Protocol brokers = sim::Protocol::kafka;
  sim::Protocol controllers = sim::Protocol::kafka;
  std::vector<Place> aliases;                     // further addresses of the first broker
  std::map<std::string, std::uint16_t> services;  // their ports, by host; the proxy has the door_port() of first_port
};

// A connection of the nemesis that the proxy treats as one on this link. One byte is on its way in each direction.
struct ProxyProbe {
  PortCut link;
  Fd sender;
  Fd receiver;
  [[nodiscard]] bool has_arrived(bool is_reverse = false) const;
};

class LoopbackNetwork final : public LinkFilter {
 public:
  explicit LoopbackNetwork(const Switch& network) : network_(network) {}
  Result<std::unique_ptr<MessageFaults>> start_proxy(const LoopbackSetup& setup);

  [[nodiscard]] const char* placement() const override { return "proxy"; }
  Status set(const std::set<PortCut>& cuts) override;
  [[nodiscard]] const std::set<PortCut>& cuts() const override { return cuts_; }
  Result<std::map<PortCut, std::uint64_t>> dropped() override;

  [[nodiscard]] Status add_process(const std::string& host, pid_t supervisor) const;
  [[nodiscard]] Status set_listening(const std::string& host,
                                     bool is_on) const;  // the proxy refuses connections to a dead server
  // Resets the connections on these links at the sending end, or at both. Returns how many.
  [[nodiscard]] Result<int> reset(const std::set<PortCut>& links, bool both_ends) const;
  [[nodiscard]] Status delay(const std::string& id, const std::set<PortCut>& links, Duration by, Duration jitter) const;
  [[nodiscard]] Result<std::uint64_t> end_delay(
      const std::string& id) const;  // returns how many segments it has delayed

  // When this returns, the proxy has forwarded every byte that no fault holds back.
  [[nodiscard]] Result<std::vector<ProxyProbe>> probe(const std::vector<PortCut>& links, bool with_delays) const;
  [[nodiscard]] ProbeReport measure(const Prober::Expectation& expected) const;

 private:
  template <class Response = void>
  Result<Response> ask(const nlohmann::json& order, const std::vector<int>& sockets = {}) const;

  const Switch& network_;
  Fd channel_;
  std::set<std::string> servers_;  // the hosts that the proxy listens for
  std::set<PortCut> cuts_;
};

}  // namespace ordeal::nemesis
