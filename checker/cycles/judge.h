// A transactional history against a profile: which anomalies it has, whether they are allowed, and the smallest witness
// of each.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "checker/cycles/profiles.h"
#include "checker/cycles/values.h"

namespace ordeal::cycles {

enum class Ruling : std::uint8_t { holds, violated, unknown };

struct Anomaly {
  std::string name;            // "G-single-realtime"
  bool allowed = false;        // by the profile: shown, and no violation
  bool undecided = false;      // perhaps a violation: shown, and then nothing is said to hold
  std::uint64_t count = 0;     // occurrences; of cycles: in how many places of the history
  std::vector<Witness> shown;  // the smallest first
};

struct Report {
  Ruling ruling = Ruling::unknown;
  const Profile* profile = nullptr;
  std::string sentence;            // for people
  std::vector<Anomaly> anomalies;  // violations first, then by gravity
  std::uint64_t transactions = 0, committed = 0, failed = 0, unanswered = 0;
  std::uint64_t dependencies = 0, windows = 0, largest_window = 0;
};

struct Choices {
  std::size_t max_witnesses = 3;  // of each anomaly
  unsigned threads = 2;
  std::string doubt{};  // if not empty: why the history cannot pass even without an anomaly
};

Report judge(const Transactions& txns, const Profile& profile, const Choices& choices = {});

nlohmann::json to_json(const Report& report, const Transactions& txns);
std::string to_text(const Report& report, const Transactions& txns);

}  // namespace ordeal::cycles
