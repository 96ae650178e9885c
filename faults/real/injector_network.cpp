// The network's half of the injector: a cut begins and heals as one change of the firewall, and each is proven by probing
// every link against the sum of all cuts.
#include <fmt/format.h>

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/socket_purge.h"

namespace ordeal::nemesis {

using nlohmann::json;

std::set<PortCut> Injector::sum_of_cuts(const Fault* without) const {
  std::set<PortCut> sum;
  for (const auto& [id, fault] : faults_) {
    if (fault.get() != without && fault->state != Fault::State::over)
      sum.insert(fault->cuts.begin(), fault->cuts.end());
  }
  return sum;
}

// Of hosts that there are; a resolution of another world may name others.
std::set<PortCut> Injector::cuts_of(const plan::Resolution& resolution, const plan::Step& step) const {
  std::set<PortCut> cuts;
  for (const plan::Cut& cut : resolution.cuts) {
    const Host* from = world_.network().find(cut.from);
    const Host* to = world_.network().find(cut.to);
    if (from == nullptr || to == nullptr) continue;
    if (step.params.listeners.empty()) cuts.insert({from->port, to->port, 0});
    for (const auto listener : step.params.listeners) {
      cuts.insert({from->port, to->port, plan::listener_port(listener)});
    }
  }
  return cuts;
}

// Of a cluster that is not ours only the links of our clients are.
std::string Injector::why_not_ours(const plan::Resolution& resolution) const {
  for (const plan::Cut& cut : resolution.cuts) {
    for (const std::string& host : {cut.from, cut.to}) {
      if (world_.network().find(host) == nullptr) return "there is no host " + host;
    }
    const bool foreign = world_.network().find(cut.from)->stands_for && world_.network().find(cut.to)->stands_for;
    if (foreign) return fmt::format("the link {} -> {} is between two external hosts", cut.from, cut.to);
  }
  return {};
}

void Injector::begin_network(Fault& fault) {
  json listeners = json::array();
  if (const std::string why = why_not_ours(fault.resolution); !why.empty()) return missed(fault, why);
  const std::set<PortCut> cuts = cuts_of(fault.resolution, fault.step);
  for (const auto listener : fault.step.params.listeners) listeners.push_back(plan::listener_name(listener));
  const std::set<PortCut> before = sum_of_cuts(nullptr);
  if (const std::string why = why_superseded(fault.resolution, fault.step); !why.empty()) {
    return missed(fault, why, true);
  }
  // Without this, a link that was broken before would pass as cut by us.
  if (const ProbeReport report = world_.probe(); !report.as_expected) {
    return failed_to_begin(fault, "before the network partition: " + report.evidence);
  }
  fault.invoked = now();
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}, {"listeners", listeners}});
  fault.cuts = cuts;
  if (const Status set = world_.firewall().set(sum_of_cuts(nullptr)); !set) {
    fault.cuts.clear();
    return failed_to_begin(fault, set.error().text);
  }
  const Duration applied = now() - fault.invoked;
  const ProbeReport report = world_.probe();
  if (!report.as_expected) {
    fault.cuts.clear();
    const Status undone = world_.firewall().set(before);
    return failed_to_begin(fault, report.evidence + (undone ? "" :
        "; the rollback failed too: " + undone.error().text));
  }
  begun(fault, fmt::format("{} directed links blocked in {:.2f} ms; {}", cuts.size(), ms(applied), report.evidence));
}

void Injector::begin_reset(Fault& fault) {
  if (const std::string why = why_not_ours(fault.resolution); !why.empty()) return missed(fault, why);
  event("fault.invoke", fault, {{"targets", fault.resolution.targets}});
  std::string trouble;
  const int destroyed = purge(fault, trouble);
  if (!trouble.empty()) return failed_to_begin(fault, trouble);
  if (destroyed == 0) return missed(fault, "there was no connection");
  begun(fault, fmt::format("{} connections destroyed", destroyed));
}

int Injector::purge(const Fault& fault, std::string& trouble) {
  std::map<std::string, std::set<std::uint32_t>> peers;
  std::map<std::string, std::set<Place>> places;
  const auto meet = [&](const std::string& host, const Host& other) {
    peers[host].insert(other.address);
    if (other.stands_for) places[host].insert(*other.stands_for);
  };
  for (const plan::Cut& cut : fault.resolution.cuts) {
    meet(cut.from, *world_.network().find(cut.to));
    meet(cut.to, *world_.network().find(cut.from));
  }
  std::set<std::uint16_t> ports;
  for (const auto listener : fault.step.params.listeners) {
    ports.insert({plan::listener_port(listener), door_port(plan::listener_port(listener))});
  }
  int destroyed = 0;
  for (const auto& [host, addresses] : peers) {
    const auto count = destroy_connections(*world_.network().find(host), addresses, ports, places[host]);
    if (!count) {
      trouble = count.error().text;
      return destroyed;
    }
    destroyed += *count;
  }
  return destroyed;
}

void Injector::heal_network(Fault& fault) {
  std::uint64_t dropped = 0;
  if (const auto counters = world_.firewall().dropped()) {
    for (const auto& [cut, packets] : *counters) {
      if (fault.cuts.contains(cut)) dropped += packets;
    }
  }
  std::string trouble;
  // Before the links open, so that no reset and no old segment crosses them.
  const int purged = fault.step.params.purge ? purge(fault, trouble) : 0;
  const Status set = world_.firewall().set(sum_of_cuts(&fault));
  if (!set) return healed(fault, false, set.error().text);
  fault.cuts.clear();
  const Duration applied = now() - fault.heal_invoked;
  const ProbeReport report = world_.probe(2s);
  std::string evidence =
      fmt::format("links open after {:.2f} ms; {}; {} frames dropped", ms(applied), report.evidence, dropped);
  if (fault.step.params.purge) evidence += fmt::format("; {} connections destroyed", purged);
  if (!trouble.empty()) evidence += "; old connections were not destroyed: " + trouble;
  healed(fault, report.as_expected, evidence, {{"dropped", dropped}, {"purged", purged}});
}

}  // namespace ordeal::nemesis
