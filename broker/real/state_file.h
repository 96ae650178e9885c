// Appends the changes of some JSON objects to a file, for a script that waits for conditions.
//
// docs/internals/nemesis.md describes the format. Writes block the caller's thread, so this is only for trials.
#pragma once

#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::real {

class StateFile {
 public:
  explicit StateFile(const std::string& path) : path_(path), file_(path, std::ios::app) {}

  Status record(Instant seen, const std::string& host, nlohmann::json state) {
    const auto [known, first] = recorded_.try_emplace(host, nlohmann::json::object());
    nlohmann::json& before = known->second;
    if (!first && before == state) return {};
    nlohmann::json changed = nlohmann::json::object();
    for (const auto& [key, value] : before.items()) {
      if (!state.contains(key)) changed[key] = nullptr;
    }
    for (const auto& [key, value] : state.items()) {
      if (before[key] != value) changed[key] = value;
    }
    before = std::move(state);
    const nlohmann::json line{
        {"t", seen.time_since_epoch().count()}, {"host", host}, {"first", first}, {"changed", changed}};
    if (first) file_ << '\n';  // a process that was killed may have left half a line
    file_ << line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) << std::endl;
    return file_ ? Status{} : fail(Errc::io, path_ + ": cannot be written");
  }

 private:
  std::string path_;
  std::ofstream file_;
  std::map<std::string, nlohmann::json> recorded_;
};

}  // namespace ordeal::real
