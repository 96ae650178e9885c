#include "checker/cycles/profiles.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::cycles {

bool Profile::forbids(std::string_view anomaly) const {
  return std::ranges::find(anomalies, anomaly) != anomalies.end();
}

bool Profile::forbids(Class kind, Level level) const {
  return cycles && kind <= cycles->first && level <= cycles->second;
}

const std::vector<Profile>& profiles() {
  using Names = std::vector<std::string>;
  // No order of versions, no Adya history: nothing may show these.
  static const Names kNoOrder{"incompatible-order", "duplicate-elements", "garbage-read"};
  static const auto with = [](Names names, const Names& more) {
    names.insert(names.end(), more.begin(), more.end());
    return names;
  };
  static const Names kCommitted = with(kNoOrder, {"G1a", "G1b", "dirty-update", "future-read"});
  static const Names kSnapshot = with(kCommitted, {"internal", "lost-update"});
  static const Names kLog{"inconsistent-offsets", "duplicate", "garbage-read", "read-before-write", "lost-write",
                          "unseen", "vanished-read", "nonmonotonic-send", "int-nonmonotonic-send", "poll-skip",
                          "int-poll-skip", "nonmonotonic-poll", "int-nonmonotonic-poll"};
  static const Names kLogCommitted = with(kLog, {"G1a", "precommitted-read"});
  static const std::vector<Profile> all{
      {"read-uncommitted",
       "writes have the same order on every key",
       Model::list_append,
       {{Class::g0, Level::plain}},
       kNoOrder,
       false},
      {"read-committed",
       "only committed, final writes are read",
       Model::list_append,
       {{Class::g1c, Level::plain}},
       kCommitted},
      {"snapshot-isolation",
       "each transaction reads one snapshot",
       Model::list_append,
       {{Class::g_nonadjacent, Level::plain}},
       kSnapshot},
      {"serializable", "transactions appear to run one at a time", Model::list_append, {{Class::g2_item, Level::plain}}, kSnapshot},
      {"strict-serializable",
       "transactions appear to run one at a time, each between its invocation and its completion",
       Model::list_append,
       {{Class::g2_item, Level::realtime}},
       kSnapshot},
      {"kafka-read-uncommitted",
       "each offset contains one record that a producer sent, no record is lost, and consumers receive records in "
       "order",
       Model::log,
       {},
       kLog,
       false},
      {"kafka-read-committed",
       "consumers see only committed records",
       Model::log,
       {{Class::g1c, Level::realtime}},
       kLogCommitted},
      {"kafka-exactly-once",
       "consumers see only committed records, and each is consumed by one committed transaction",
       Model::log,
       {{Class::g1c, Level::realtime}},
       with(kLogCommitted, {"input-processed-twice"})},
  };
  return all;
}

const Profile* find_profile(std::string_view name) {
  const auto found = std::ranges::find(profiles(), name, &Profile::name);
  return found == profiles().end() ? nullptr : &*found;
}

Result<const Profile*> choose_profile(const std::vector<Profile>& among, std::string_view name, std::string_view model, Model kind) {
  std::string names;
  for (const Profile& profile : among) {
    if (profile.model != kind) continue;
    if (profile.name == name) return &profile;
    names += (names.empty() ? "" : ", ") + profile.name;
  }
  return fail(Errc::invalid_argument, fmt::format("'{}' is not a profile of the model {}; choose one of: {}", name, model, names));
}

}  // namespace ordeal::cycles
