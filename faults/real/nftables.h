// A client for the part of nftables' netlink protocol that the nemesis uses.
//
// A table is owned by its netlink socket: no other process can change it, and the kernel removes it when the socket
// closes, however the nemesis ends. Changes are queued, and commit() applies all of them or none.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "faults/real/netlink.h"
#include "faults/real/sockets.h"

namespace ordeal::nemesis {

enum class NftFamily : std::uint8_t { ipv4, bridge };
enum class NftHook : std::uint8_t { prerouting, input, forward, output, postrouting };  // in the kernel's order

// Addresses and ports have network byte order. Interface indexes and the protocol have the machine's.
enum class NftField : std::uint8_t {
  input_interface,
  output_interface,
  protocol,
  source_network,  // the first byte of the source address
  source_address,
  destination_address,
  source_port,
  destination_port,
  tcp_flags,
};

// The key of a set element has one word per field.
using NftKey = std::vector<std::uint32_t>;

// A rule is a list of matches, followed by one action.
class NftRule {
 public:
  NftRule& where(NftField field, std::uint32_t value);
  NftRule& where_not(NftField field, std::uint32_t value);
  NftRule& where_in(const std::vector<NftField>& fields, const std::string& set);

  NftRule& drop();
  NftRule& reset();  // answers with a TCP reset
  NftRule& send_to(Place destination);
  NftRule& redirect_to(std::uint16_t port);
  NftRule& masquerade();

  void write(NetlinkMessage& message) const;

 private:
  using Attributes = std::function<void(NetlinkMessage&)>;
  NftRule& expression(const char* name, Attributes attributes);
  NftRule& load(NftField field, std::uint32_t into);
  NftRule& constant(std::uint32_t value, std::uint32_t into);
  NftRule& compare(NftField field, std::uint32_t operation, std::uint32_t value);

  std::vector<std::pair<std::string, Attributes>> expressions_;
};

class NftTable {
 public:
  // The table belongs to the calling thread's network namespace. The first commit() creates it.
  static Result<NftTable> open(NftFamily family, std::string name);

  // `type` is "filter" or "nat". The chain accepts what no rule drops.
  void add_chain(const std::string& name, const std::string& type, NftHook hook, int priority);
  void add_rule(const std::string& chain, const NftRule& rule);
  void add_set(const std::string& name, const std::vector<NftField>& fields);  // each element counts its packets
  void add_elements(const std::string& set, const std::vector<NftKey>& keys);
  void delete_elements(const std::string& set, const std::vector<NftKey>& keys);
  Status commit(const std::string& doing);  // `doing` names the change in the error

  Result<std::map<NftKey, std::uint64_t>> packet_counts(const std::string& set);

 private:
  NftTable(Netlink netlink, NftFamily family, std::string name);
  [[nodiscard]] NetlinkMessage request(std::uint16_t type, std::uint16_t flags) const;
  void queue_elements(std::uint16_t type, const std::string& set, const std::vector<NftKey>& keys);

  Netlink netlink_;
  NftFamily family_;
  std::string name_;
  std::vector<NetlinkMessage> queued_;
  std::uint32_t sets_ = 0;
};

}  // namespace ordeal::nemesis
