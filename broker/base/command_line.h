// Parses a command line from a table of options. It wraps CLI11, so that CLI11 is compiled only once.
#pragma once

#include <charconv>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "broker/base/result.h"

namespace ordeal::cli {

using Take = std::function<std::string(const std::string& value)>;  // returns an error message, or ""
enum class Value : std::uint8_t { needed, none, optional };         // a missing value is passed as ""

struct Option {
  std::string names;  // "--out", "-h,--help"
  Take take;          // called for each occurrence, in command line order
  Value value = Value::needed;
};

Option flag(std::string names, bool& into);
Option text(std::string name, std::string& into);
Option pairs(const std::string& name, std::vector<std::pair<std::string, std::string>>& into);  // KEY=VALUE

template <class T>
Option number(const std::string& name, T& into, std::type_identity_t<T> least = std::numeric_limits<T>::lowest()) {
  return {name, [name, &into, least](const std::string& value) -> std::string {
            const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), into);
            if (error != std::errc() || end != value.data() + value.size())
              return name + " takes a number, not '" + value + "'";
            return into >= least ? "" : name + " cannot be \"" + value + "\": the minimum is " + std::to_string(least);
          }};
}

// Returns the positional arguments, up to `most`. Errc::invalid_argument names the invalid argument.
Result<std::vector<std::string>> parse(int argc, const char* const* argv, const std::vector<Option>& options,
                                       int most = 0);

}  // namespace ordeal::cli
