#include "workloads/audit/audit_offsets.h"

#include <algorithm>

#include "workloads/config/client_settings.h"

namespace ordeal::workload {

bool audit_committed(const LogConfig& config, const AuditedGroup& of, client::ClientFamily& family,
                     std::uint16_t process, history::Recorder& into) {
  client::Time& time = family.time();
  auto settings = settings_for<client::GroupSettings>(config, "auditor");
  settings.isolation = "read_committed";  // require stable
  settings.group = of.group;
  const std::vector<TopicPartition> objects = config.objects();
  std::vector<std::size_t> asked;
  for (std::size_t i = 0; i < objects.size(); ++i) {
    if (std::ranges::find(of.topics, objects[i].topic) != of.topics.end()) asked.push_back(i);
  }
  auto asking = family.member(settings, objects, nullptr);
  std::string trouble = asking ? "" : asking.error().text;
  const Instant deadline = time.in_seconds(config.audit_sample ? config.audit_budget_s : 30 + config.audit_stable_s);
  while (asking && time.now() < deadline) {
    const auto held = (*asking)->committed(asked, 5000);
    if (held) {
      for (const client::Position& position : *held)
        into.audit_offset(time.now(), process, static_cast<std::uint16_t>(position.object), of.group,
                          position.offset);
      return true;
    }
    trouble = held.error().text;
    time.sleep_for(200ms);
  }
  into.note("audit of group " + of.group + ": " + trouble);
  return false;
}

}  // namespace ordeal::workload
