#include "checker/properties/words.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::checker {

std::string grouped(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (std::ptrdiff_t at = static_cast<std::ptrdiff_t>(digits.size()) - 3; at > 0; at -= 3)
    digits.insert(static_cast<std::size_t>(at), ",");
  return digits;
}

std::string clock_text(std::uint64_t t_ns, std::uint64_t t0_ns) {
  const std::uint64_t ms = t_ns > t0_ns ? (t_ns - t0_ns) / 1000000 : 0;
  return fmt::format("{:02}:{:02}.{:03}", ms / 60000, ms / 1000 % 60, ms % 1000);
}

namespace {

std::string_view family(std::string_view kind) {
  if (kind == "proc.kill") return "kill";
  if (kind == "proc.pause") return "pause";
  if (kind == "proc.restart" || kind == "proc.term") return "restart";
  if (kind == "net.message") return "message fault";
  if (kind == "net.reset") return "connection reset";
  if (kind == "partition.move") return "reassignment";
  if (kind == "net.partition" || kind == "net.simplex" || kind == "net.isolate" || kind == "net.link") return "network partition";
  if (kind.starts_with("net.")) return "link fault";
  if (kind == "node.power_cut" || kind == "node.crash") return "power failure";
  if (kind.ends_with(".limit")) return "resource limit";
  if (kind == "partition.elect") return "leader election";
  if (kind == "partition.add") return "topic expansion";
  if (kind == "records.delete") return "record deletion";
  if (kind == "quorum.voters") return "voter change";
  if (kind == "broker.remove") return "broker removal";
  if (kind == "node.upgrade") return "upgrade";
  if (kind == "clients.pause") return "producer pause";
  if (kind == "topic.set") return "settings change";
  if (kind == "tls.rotate") return "certificate rotation";
  if (kind == "token.expire") return "expired token";
  if (kind == "acl.revoke") return "ACL revocation";
  if (kind == "quota.lower") return "lowered quota";
  if (kind == "command.run") return "user command";
  if (kind == "thread.stall") return "thread stall";
  if (kind == "pod.delete") return "pod deletion";
  if (kind == "pod.evict") return "pod eviction";
  if (kind.starts_with("dns.")) return "DNS fault";
  if (kind.starts_with("disk.") || kind == "node.amnesia" || kind == "node.rollback") return "disk fault";
  if (kind.starts_with("clock.")) return "clock fault";
  return "other fault";
}

std::string_view did(std::string_view kind) {
  const std::string_view of = family(kind);
  if (of == "kill") return "killed";
  if (of == "pause") return "paused";
  if (of == "restart") return "restarted";
  if (of.starts_with("pod ")) return "had its pod replaced";
  if (of == "DNS fault") return "had DNS faults";
  if (of == "thread stall") return "had thread stalls";
  if (of == "upgrade") return "upgraded";
  if (of == "message fault") return "had message faults";
  if (of == "network partition") return "in a network partition";
  if (of == "reassignment") return "had a replica reassigned";
  if (of == "power failure") return "lost power";
  return kind;
}

}  // namespace

std::string fault_text(const FaultSpan& fault, std::uint64_t t0_ns) {
  std::string who;
  for (const std::int32_t node : fault.nodes) who += fmt::format("{}n{}", who.empty() ? "" : ",", node);
  if (who.empty())
    for (const std::string& target : fault.targets) who += (who.empty() ? "" : ",") + target;
  const bool lasted = fault.heal_ns > fault.begin_ns;
  std::string text = fmt::format("{} {} {} {}", who.empty() ? fault.id : who, did(fault.kind), lasted ? "from" : "at",
                                 clock_text(fault.begin_ns, t0_ns));
  if (lasted) text += " to " + clock_text(fault.heal_ns, t0_ns);
  return text;
}

std::string faults_in_words(const std::vector<FaultSpan>& faults) {
  std::vector<std::pair<std::string, std::uint64_t>> kinds;
  std::uint64_t total = 0;
  for (const FaultSpan& fault : faults) {
    if (!fault.acted()) continue;
    ++total;
    const std::string kind(family(fault.kind));
    auto known = std::ranges::find(kinds, kind, &std::pair<std::string, std::uint64_t>::first);
    if (known == kinds.end()) known = kinds.insert(kinds.end(), {kind, 0});
    ++known->second;
  }
  if (total == 0) return "no fault";
  std::string text;
  for (const auto& [kind, count] : kinds)
    text += fmt::format("{}{} {}{}", text.empty() ? "" : ", ", count, kind, count == 1 ? "" : "s");
  return fmt::format("{} fault{} ({})", total, total == 1 ? "" : "s", text);
}

}  // namespace ordeal::checker
