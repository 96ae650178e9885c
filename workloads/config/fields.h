// The fields of one JSON object as a table: name, type, range. What is unknown or out of range is refused by its name.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/base/json.h"
#include "broker/base/result.h"

namespace ordeal::workload::fields {

using nlohmann::json;

struct FieldError {
  std::string text;
};

template <class C>
using Setter = std::function<void(C&, const json&)>;
template <class C>
using Table = std::map<std::string, Setter<C>>;

template <class C, class T>
Setter<C> number(T C::* member, double low, double high) {
  return [member, low, high](C& config, const json& value) {
    if (!value.is_number()) throw FieldError{"must be a number"};
    const double given = value.get<double>();
    if (given < low || given > high)
      throw FieldError{fmt::format("must be between {} and {}, not {}", low, high, given)};
    if (std::is_integral_v<T> && given != std::trunc(given))
      throw FieldError{fmt::format("must be an integer, not {}", given)};
    config.*member = value.get<T>();
  };
}

template <class C>
Setter<C> text(std::string C::* member) {
  return [member](C& config, const json& value) {
    if (!value.is_string()) throw FieldError{"must be a string"};
    config.*member = value.get<std::string>();
  };
}

template <class C>
Setter<C> choice(std::string C::* member, std::vector<std::string> allowed) {
  return [member, allowed = std::move(allowed)](C& config, const json& value) {
    if (!value.is_string()) throw FieldError{"must be a string"};
    const auto given = value.get<std::string>();
    if (std::ranges::find(allowed, given) == allowed.end())
      throw FieldError{fmt::format("must be one of {}, not {}", fmt::join(allowed, ", "), given)};
    config.*member = given;
  };
}

template <class C>
Setter<C> flag(bool C::* member) {
  return [member](C& config, const json& value) {
    if (!value.is_boolean()) throw FieldError{"must be true or false"};
    config.*member = value.get<bool>();
  };
}

// `where` begins every error.
template <class C>
Status read(C& into, const std::string& content, const Table<C>& table, const std::string& where) {
  try {
    const json root = parse_json(content);
    if (!root.is_object()) return fail(Errc::invalid_argument, where + ": must be a JSON object");
    for (const auto& [key, value] : root.items()) {
      const auto setter = table.find(key);
      if (setter == table.end()) return fail(Errc::invalid_argument, fmt::format("{}: unknown field '{}'", where, key));
      try {
        setter->second(into, value);
      } catch (const FieldError& error) {
        return fail(Errc::invalid_argument, fmt::format("{}: {} {}", where, key, error.text));
      }
    }
  } catch (const json::exception& error) {
    return fail(Errc::invalid_argument, fmt::format("{}: {}", where, error.what()));
  }
  return {};
}

}  // namespace ordeal::workload::fields
