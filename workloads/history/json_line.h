// Strict access to one line of an imported history. Problems are thrown, as the JSON library does.
#pragma once

#include <fmt/format.h>

#include <limits>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/json.h"

namespace ordeal::history::json_line {

inline constexpr int kMaxDepth = 100;

// Rejects deep nesting, over which the library would recurse, and repeated fields, of which it would keep the last.
inline nlohmann::json parse_object(std::string_view text) {
  int depth = 0;
  std::size_t fields = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') {
      in_string = !in_string;
    } else if (in_string) {
      at += c == '\\' ? 1 : 0;
    } else {
      depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
      fields += c == ':' && depth == 1 ? 1 : 0;
    }
    if (depth > kMaxDepth)
      throw std::runtime_error(fmt::format("nested too deeply: the limit is {} levels", kMaxDepth));
  }
  if (text.contains('\0')) throw std::runtime_error("the line contains a zero byte");  // The library would stop there.
  nlohmann::json line = parse_json(text);
  if (!line.is_object()) throw std::runtime_error("the line is not a JSON object");
  if (line.size() != fields) throw std::runtime_error("a field appears twice");
  return line;
}

// Returns an integer field. The library's own conversion would wrap around and drop fractions. 2.0 counts as 2.
template <class Integer>
Integer integer(const nlohmann::json& object, const char* name) {
  const nlohmann::json& value = object.at(name);
  if (value.is_number_unsigned()) {
    if (std::in_range<Integer>(value.get<std::uint64_t>())) return value.get<Integer>();
  } else if (value.is_number() && value.get<double>() > -0x1p63 && value.get<double>() < 0x1p63) {
    const auto number = value.get<std::int64_t>();
    if (static_cast<double>(number) == value.get<double>() && std::in_range<Integer>(number))
      return static_cast<Integer>(number);
  }
  throw std::runtime_error(fmt::format("\"{}\" must be an integer from {} to {}, not {:.40}", name,
                                       std::numeric_limits<Integer>::min(), std::numeric_limits<Integer>::max(),
                                       value.dump()));
}

template <class Integer>
Integer integer(const nlohmann::json& object, const char* name, Integer absent) {
  return object.contains(name) ? integer<Integer>(object, name) : absent;
}

// Returns the message without the library's identifier and without its line number, which is always 1.
inline std::string describe(const std::exception& problem) {
  constexpr std::string_view kFirstLine = "at line 1, ";
  constexpr std::size_t kMaxLength = 300;  // The library quotes the whole token that it could not read.
  std::string text = problem.what();
  if (text.starts_with("[json.exception.")) text.erase(0, text.find("] ") + 2);
  if (const std::size_t at = text.find(kFirstLine); at != std::string::npos) text.replace(at, kFirstLine.size(), "at ");
  return text.substr(0, kMaxLength);
}

}  // namespace ordeal::history::json_line
