// What a database or a broker that promises this much must never show, by the names of Adya and Elle.
//
// Kafka's profiles are for logs. Kafka does not isolate writes: records of open transactions stand between each other,
// and a transaction's partitions become readable one after the other. So cycles through the order of writes (ww) or
// through what a reader did not see (rw) are expected; they are shown as allowed. What `read_committed` rules out is a
// cycle of reads alone: to be read, a transaction must have been committed before the reader commits.
#pragma once

#include <optional>
#include <string_view>

#include "checker/cycles/search.h"

namespace ordeal::cycles {

struct Profile {
  std::string name;
  std::string title;  // what is promised, in words
  Model model = Model::list_append;
  // Cycles up to this class and this order are ruled out; of logs, those of reads alone.
  std::optional<std::pair<Class, Level>> cycles;
  std::vector<std::string> anomalies;  // and these
  bool seeing_proves = true;           // readers are served only what has committed

  bool forbids(std::string_view anomaly) const;
  bool forbids(Class kind, Level level) const;
};

const std::vector<Profile>& profiles();
const Profile* find_profile(std::string_view name);  // nullptr: there is none of that name
// Returns the profile of that name among those of `kind`, or an error that lists them for the model `model`.
Result<const Profile*> choose_profile(const std::vector<Profile>& among, std::string_view name, std::string_view model, Model kind = Model::list_append);

}  // namespace ordeal::cycles
