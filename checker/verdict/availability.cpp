#include "checker/verdict/availability.h"

#include <algorithm>

namespace ordeal::checker {
namespace {

constexpr std::uint64_t kNsPerMs = 1'000'000;
constexpr std::uint64_t kResolutionNs = 10 * kNsPerMs;
constexpr std::uint64_t kShortestOutageNs = 200 * kNsPerMs;
constexpr std::uint64_t kIdleNs = 1000 * kNsPerMs;  // an outage ends if no client has been waiting for this long
constexpr std::size_t kOutagesListed = 100;

// A client waited from `since` to `until`, and was then served or gave up.
struct Wait {
  std::uint64_t since;
  std::uint64_t until;
  bool served;
};

struct PartitionWaits {
  std::vector<Wait> writes, deliveries;
  bool transactional = false;
  bool shared = false;  // a group reads it
};

struct Outage {
  const char* of = "";
  std::string partition;
  std::uint64_t from_ns = 0, to_ns = 0;

  [[nodiscard]] std::uint64_t length_ms() const { return (to_ns - from_ns) / kNsPerMs; }
  [[nodiscard]] bool during(const FaultSpan& fault) const { return fault.overlaps(from_ns - kShortestOutageNs, to_ns); }
};

void add_wait(std::vector<Wait>& waits, const Wait& wait) {
  Wait* last = waits.empty() ? nullptr : &waits.back();
  if (last == nullptr || last->served != wait.served || last->until / kResolutionNs != wait.until / kResolutionNs)
    return waits.push_back(wait);
  last->since = std::min(last->since, wait.since);
}

template <class Visit>
void visit_records(const history::History& history, std::map<TopicPartition, PartitionWaits>& found, Visit visit) {
  for (const history::FileView& file : history.files) {
    std::vector<PartitionWaits*> objects;
    objects.reserve(file.header.objects.size());
    for (const TopicPartition& name : file.header.objects) objects.push_back(&found[name]);
    for (const auto& block : file.blocks) {
      for (const history::Record& record : block) {
        if (record.object < objects.size()) visit(record, *objects[record.object]);
      }
    }
  }
}

std::map<TopicPartition, PartitionWaits> collect_waits(const history::History& history) {
  using enum history::Function;
  std::map<TopicPartition, PartitionWaits> found;
  std::vector<std::uint64_t> sent_ns;  // by value
  const auto since = [&](const history::Record& record) {
    const bool known = record.value() < sent_ns.size() && sent_ns[record.value()] != 0;
    return known ? std::min(sent_ns[record.value()], record.time_ns) : record.time_ns;
  };
  visit_records(history, found, [&](const history::Record& record, PartitionWaits& waits) {
    waits.shared |= record.function == gain || record.function == acquire;
    if (record.function != send) return;
    if (record.type != history::Type::invoke)
      return add_wait(waits.writes, {since(record), record.time_ns, record.type == history::Type::ok});
    waits.transactional |= record.txn() != history::kNoTxn;
    if (record.value() >= sent_ns.size()) sent_ns.resize(std::max(record.value() + 1, 2 * sent_ns.size()));
    sent_ns[record.value()] = record.time_ns;
  });
  visit_records(history, found, [&](const history::Record& record, PartitionWaits& waits) {
    if (record.function == read) add_wait(waits.deliveries, {since(record), record.time_ns, true});
  });
  return found;
}

// The time before the first client was served is start-up, and no outage. Returns false if none was ever served.
bool find_outages(std::vector<Wait>& waits, Outage current, std::vector<Outage>& outages) {
  std::ranges::sort(waits, {}, &Wait::until);
  const auto first = std::ranges::find(waits, true, &Wait::served);
  const auto finish = [&] {
    if (current.to_ns - current.from_ns >= kShortestOutageNs) outages.push_back(current);
    current.from_ns = current.to_ns = 0;
  };
  std::uint64_t served_ns = first == waits.end() ? 0 : first->until;
  for (const Wait& wait : std::ranges::subrange(first, waits.end())) {
    const std::uint64_t since = std::max(wait.since, served_ns);
    if (since > current.to_ns + kIdleNs) finish();
    current.from_ns = current.from_ns == 0 ? since : std::min(current.from_ns, since);
    current.to_ns = wait.until;
    if (!wait.served) continue;
    served_ns = wait.until;
    finish();
  }
  finish();
  return first != waits.end();
}

// Records that were acknowledged after the last delivery have been waiting ever since.
void add_undelivered(PartitionWaits& waits) {
  if (waits.deliveries.empty()) return;
  const std::uint64_t last_ns = std::ranges::max(waits.deliveries, {}, &Wait::until).until;
  std::uint64_t first_ns = UINT64_MAX;
  for (const Wait& write : waits.writes) {
    if (!write.served || write.until <= last_ns) continue;
    first_ns = std::min(first_ns, write.until);
    waits.deliveries.push_back({first_ns, write.until, false});
  }
}

nlohmann::json impact_of(const FaultSpan& fault, const std::vector<Outage>& outages) {
  nlohmann::json row{{"id", fault.id}, {"writes", nlohmann::json::object()}, {"deliveries", nlohmann::json::object()}};
  for (const Outage& outage : outages) {  // the longest comes first
    if (outage.during(fault)) row[outage.of].emplace(outage.partition, outage.length_ms());
  }
  const bool recovered = fault.heal_ns != 0 && fault.converged_ns >= fault.heal_ns;
  row["isr_full_ms"] = recovered ? nlohmann::json((fault.converged_ns - fault.heal_ns) / kNsPerMs) : nlohmann::json();
  return row;
}

}  // namespace

nlohmann::json availability(const history::History& history, const std::vector<FaultSpan>& faults) {
  using nlohmann::json;
  json out{{"writes", json::array()},
           {"deliveries", json::array()},
           {"unserved", json::array()},
           {"outages", json::array()},
           {"faults", json::array()}};
  std::vector<Outage> outages;
  for (auto& [at, waits] : collect_waits(history)) {
    if (waits.transactional || waits.writes.empty()) continue;
    const std::string name = at.topic + "/" + std::to_string(at.partition);
    out[find_outages(waits.writes, {"writes", name, 0, 0}, outages) ? "writes" : "unserved"].push_back(name);
    if (waits.shared) continue;
    add_undelivered(waits);
    if (find_outages(waits.deliveries, {"deliveries", name, 0, 0}, outages)) out["deliveries"].push_back(name);
  }
  std::ranges::sort(outages, std::greater(), [](const Outage& outage) { return outage.to_ns - outage.from_ns; });
  for (const FaultSpan& fault : faults) {
    if (fault.acted()) out["faults"].push_back(impact_of(fault, outages));
  }
  outages.resize(std::min(outages.size(), kOutagesListed));
  for (const Outage& outage : outages) {
    json row{{"of", outage.of},
             {"partition", outage.partition},
             {"from_ns", outage.from_ns},
             {"to_ns", outage.to_ns},
             {"faults", json::array()}};
    for (const FaultSpan& fault : faults) {
      if (outage.during(fault)) row["faults"].push_back(fault.id);
    }
    out["outages"].push_back(std::move(row));
  }
  return out;
}

}  // namespace ordeal::checker
