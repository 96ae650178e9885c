#include "faults/real/firewall.h"

#include <fmt/format.h>
#include <net/if.h>

#include <cstdlib>

#include "faults/real/netns.h"

namespace ordeal::nemesis {

namespace {

constexpr const char* kLinkSet = "cut";
constexpr const char* kPortSet = "cut_port";
constexpr int kBeforeConnectionTracking = -300;  // so that rules see the ports before net.message redirects them

const char* set_of(const PortCut& cut) { return cut.port == 0 ? kLinkSet : kPortSet; }

// `sender` and `receiver` are the fields that identify the two ends of a link at this hook.
Result<NftTable> create_filter(NftFamily family, NftHook hook, NftField sender, NftField receiver,
                               const std::string& place) {
  auto table = NftTable::open(family, "ordeal_partitions");
  if (!table) return table;
  table->add_set(kLinkSet, {sender, receiver});
  table->add_set(kPortSet, {sender, receiver, NftField::destination_port});
  table->add_chain("links", "filter", hook, kBeforeConnectionTracking);
  table->add_rule("links", NftRule().where_in({sender, receiver}, kLinkSet).drop());
  for (const std::uint32_t protocol : {IPPROTO_TCP, IPPROTO_UDP}) {
    // A connection has the listener's port at one end or the other.
    for (const NftField port : {NftField::destination_port, NftField::source_port}) {
      table->add_rule("links",
                      NftRule().where(NftField::protocol, protocol).where_in({sender, receiver, port}, kPortSet).drop());
    }
  }
  ORDEAL_TRY(table->commit("filter packets " + place));
  return table;
}

}  // namespace

Result<std::unique_ptr<Firewall>> Firewall::create(const std::vector<Host>& hosts) {
  const char* variable = std::getenv("ORDEAL_FIREWALL");
  const std::string wanted = variable == nullptr ? "" : variable;
  if (!wanted.empty() && wanted != "bridge" && wanted != "hosts") {
    return fail(Errc::invalid_argument, fmt::format("ORDEAL_FIREWALL must be bridge or hosts, not '{}'", wanted));
  }
  std::unique_ptr<Firewall> firewall(new Firewall);
  firewall->on_bridge_ =
      wanted == "hosts" ? fail(Errc::unsupported, "ORDEAL_FIREWALL is hosts") : firewall->install_on_bridge(hosts);
  if (firewall->on_bridge_) return firewall;
  if (wanted == "bridge") return fail(firewall->on_bridge_.error());
  ORDEAL_TRY(firewall->install_in_hosts(hosts));
  return firewall;
}

Status Firewall::install_on_bridge(const std::vector<Host>& hosts) {
  auto table = create_filter(NftFamily::bridge, NftHook::forward, NftField::input_interface, NftField::output_interface,
                             "on a bridge");
  if (!table) return fail(table.error());
  tables_.push_back(std::move(*table));
  for (const Host& host : hosts) endpoints_[host.port] = {::if_nametoindex(host.port.c_str()), 0};
  return {};
}

// The receiver drops the packet, as the bridge would. A drop at the sender would be reported to the sending socket.
Status Firewall::install_in_hosts(const std::vector<Host>& hosts) {
  for (const Host& host : hosts) {
    const InNetns inside(host.netns.get());
    auto table = create_filter(NftFamily::ipv4, NftHook::prerouting, NftField::source_address,
                               NftField::destination_address, "in " + host.id);
    if (!table) return fail(table.error());
    endpoints_[host.port] = {host.address, tables_.size()};
    tables_.push_back(std::move(*table));
  }
  return {};
}

NftKey Firewall::key_of(const PortCut& cut) const {
  NftKey key{endpoints_.at(cut.from).key, endpoints_.at(cut.to).key};
  if (cut.port != 0) key.push_back(htons(cut.port));
  return key;
}

// Elements that stay are not touched, so their counters go on.
Status Firewall::change(std::size_t table, const std::set<PortCut>& from, const std::set<PortCut>& to) {
  const auto only_in = [&](const std::set<PortCut>& these, const std::set<PortCut>& others) {
    std::map<std::string, std::vector<NftKey>> keys;
    for (const PortCut& cut : these) {
      if (endpoints_.at(cut.to).table == table && !others.contains(cut)) keys[set_of(cut)].push_back(key_of(cut));
    }
    return keys;
  };
  for (const auto& [set, keys] : only_in(from, to)) tables_[table].delete_elements(set, keys);
  for (const auto& [set, keys] : only_in(to, from)) tables_[table].add_elements(set, keys);
  return tables_[table].commit("change the network partition");
}

Status Firewall::set(const std::set<PortCut>& cuts) {
  for (std::size_t table = 0; table < tables_.size(); ++table) {
    Status changed = change(table, cuts_, cuts);
    if (changed) continue;
    for (std::size_t done = 0; done < table; ++done) {
      const Status undone = change(done, cuts, cuts_);
      if (!undone) changed.error().text += "; the rollback failed too: " + undone.error().text;
    }
    return changed;
  }
  cuts_ = cuts;
  return {};
}

Result<std::map<PortCut, std::uint64_t>> Firewall::dropped() {
  std::map<NftKey, std::uint64_t> by_key;
  for (NftTable& table : tables_) {
    for (const char* set : {kLinkSet, kPortSet}) {
      auto counts = table.packet_counts(set);
      if (!counts) return fail(counts.error());
      by_key.merge(*counts);
    }
  }
  std::map<PortCut, std::uint64_t> counts;
  for (const PortCut& cut : cuts_) counts[cut] = by_key[key_of(cut)];
  return counts;
}

}  // namespace ordeal::nemesis
