// A transactional history against a profile: which anomalies it has, whether they are allowed, and the smallest witness
// of each.
#pragma once

#include <functional>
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

// Adds the sightings as anomalies of the report's profile, and sorts all anomalies.
void add_anomalies(Report& report, Sightings sightings);
// Sets the ruling and the sentence. `untested`: why the history could not have shown a violation; empty if it could.
// `object`: what was checked, such as "set", unless the profile is an isolation level.
void conclude(Report& report, std::string_view untested, std::string_view doubt, std::string_view object = "");

// How a report renders what its witnesses cite by number: transactions, or the operations of another model.
struct Subjects {
  bool transactions = true;
  std::function<std::string(std::uint32_t)> name, key_name;
  std::function<std::string(std::uint32_t, const std::vector<Proof>&)> describe;
  std::function<std::int64_t(std::uint32_t, bool invocation)> clock;  // as Transactions::clock()
};
nlohmann::json to_json(const Report& report, const Subjects& subjects);
std::string to_text(const Report& report, const Subjects& subjects);
nlohmann::json to_json(const Report& report, const Transactions& txns);
std::string to_text(const Report& report, const Transactions& txns);

}  // namespace ordeal::cycles
