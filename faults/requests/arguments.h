// The named arguments of a command, from a JSON object. Every method throws a Failure that names a bad argument.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/types.h"

namespace ordeal::requests {

// A getter without a default requires its argument.
class Arguments {
 public:
  // `given` must outlive this object, and may have only the `known` names.
  Arguments(const std::string& command, const nlohmann::json& given, const std::vector<std::string>& known);

  [[nodiscard]] std::string text(const std::string& name, std::optional<std::string> otherwise = {}) const;
  [[nodiscard]] bool flag(const std::string& name, bool otherwise) const;
  [[nodiscard]] std::int64_t integer(const std::string& name, std::optional<std::int64_t> otherwise = {}) const;
  // Returns nothing for null.
  [[nodiscard]] std::optional<std::int64_t> nullable_integer(const std::string& name,
                                                             std::optional<std::int64_t> otherwise = {}) const;
  [[nodiscard]] Duration seconds(const std::string& name, std::optional<Duration> otherwise = {}) const;
  [[nodiscard]] std::map<std::string, std::string> texts(const std::string& name) const;
  [[nodiscard]] std::map<std::string, std::int64_t> integers(const std::string& name) const;

 private:
  using Check = bool (*)(const nlohmann::json&);
  [[nodiscard]] const nlohmann::json* find(const std::string& name, bool is_required, const char* type,
                                           Check check) const;

  const nlohmann::json& given_;
  std::string hint_;
};

}  // namespace ordeal::requests
