#include "faults/requests/arguments.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <limits>

#include "faults/requests/failure.h"

namespace ordeal::requests {
namespace {

using Json = nlohmann::json;

constexpr double kSecondsMax = 86'400;
constexpr std::size_t kQuotedMax = 100;

bool is_text(const Json& value) { return value.is_string(); }

bool is_integer(const Json& value) {
  constexpr std::uint64_t kLargest = std::numeric_limits<std::int64_t>::max();
  return value.is_number_unsigned() ? value.get<std::uint64_t>() <= kLargest : value.is_number_integer();
}

std::string quoted(const Json& value) { return value.dump(-1, ' ', true).substr(0, kQuotedMax); }

}  // namespace

Arguments::Arguments(const std::string& command, const Json& given, const std::vector<std::string>& known)
    : given_(given),
      hint_(known.empty() ? command + " takes no arguments"
                          : fmt::format("{} takes {}", command, fmt::join(known, ", "))) {
  if (!given.is_object()) throw usage("the arguments are not an object", hint_);
  for (const auto& [name, value] : given.items()) {
    if (std::ranges::count(known, name) == 0) throw usage("got an unexpected keyword argument '" + name + "'", hint_);
  }
}

const Json* Arguments::find(const std::string& name, bool is_required, const char* type, Check check) const {
  const auto found = given_.find(name);
  if (found == given_.end() && is_required) throw usage("missing a required argument: '" + name + "'", hint_);
  if (found == given_.end()) return nullptr;
  if (!check(*found)) throw usage(fmt::format("{} must be of type {}, not {}", name, type, quoted(*found)), hint_);
  return &*found;
}

std::string Arguments::text(const std::string& name, std::optional<std::string> otherwise) const {
  const Json* value = find(name, !otherwise, "str", is_text);
  return value != nullptr ? value->get<std::string>() : std::move(otherwise).value_or("");
}

bool Arguments::flag(const std::string& name, bool otherwise) const {
  const Json* value = find(name, false, "bool", [](const Json& one) { return one.is_boolean(); });
  return value != nullptr ? value->get<bool>() : otherwise;
}

std::int64_t Arguments::integer(const std::string& name, std::optional<std::int64_t> otherwise) const {
  const Json* value = find(name, !otherwise, "int", is_integer);
  return value != nullptr ? value->get<std::int64_t>() : otherwise.value_or(0);
}

std::optional<std::int64_t> Arguments::nullable_integer(const std::string& name,
                                                        std::optional<std::int64_t> otherwise) const {
  const Json* value =
      find(name, false, "int or null", [](const Json& one) { return one.is_null() || is_integer(one); });
  if (value == nullptr) return otherwise;
  return value->is_null() ? std::nullopt : std::optional(value->get<std::int64_t>());
}

Duration Arguments::seconds(const std::string& name, std::optional<Duration> otherwise) const {
  const Json* value = find(name, !otherwise, "float", [](const Json& one) { return one.is_number(); });
  if (value == nullptr) return otherwise.value_or(Duration());
  const std::chrono::duration<double> given(value->get<double>());
  if (given.count() < 0 || given.count() > kSecondsMax)
    throw usage(fmt::format("{} cannot be {}", name, quoted(*value)), fmt::format("give 0 to {} seconds", kSecondsMax));
  return std::chrono::duration_cast<Duration>(given);
}

std::map<std::string, std::string> Arguments::texts(const std::string& name) const {
  const Json* value = find(name, false, "object of str",
                           [](const Json& one) { return one.is_object() && std::ranges::all_of(one, is_text); });
  return value != nullptr ? value->get<std::map<std::string, std::string>>() : std::map<std::string, std::string>();
}

std::map<std::string, std::int64_t> Arguments::integers(const std::string& name) const {
  const Json* value = find(name, false, "object of int",
                           [](const Json& one) { return one.is_object() && std::ranges::all_of(one, is_integer); });
  return value != nullptr ? value->get<std::map<std::string, std::int64_t>>() : std::map<std::string, std::int64_t>();
}

}  // namespace ordeal::requests
