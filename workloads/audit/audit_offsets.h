// The auditor's question to a group's coordinator: what is committed, once everything has healed and settled.
#pragma once

#include <string>
#include <vector>

#include "workloads/client/client.h"
#include "workloads/config/config.h"
#include "workloads/history/writer.h"

namespace ordeal::workload {

struct AuditedGroup {
  std::string group;
  std::vector<std::string> topics;
};

// Asked through `family`, and only answers count that no open transaction can change. False, with a note in the history:
// nobody answered in time.
bool audit_committed(const LogConfig& config, const AuditedGroup& of, client::ClientFamily& family,
                     std::uint16_t process, history::Recorder& into);

}  // namespace ordeal::workload
