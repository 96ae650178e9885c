#include "faults/requests/schema.h"

#include <algorithm>
#include <cctype>

#include "broker/base/check.h"
#include "faults/requests/words.h"

namespace ordeal::requests {
namespace {

constexpr std::string_view kSchemas =
#include "faults/requests/messages.inc"
    ;

// The forms are "none", "3", "3-" and "3-13".
wire::Versions parse_range(std::string_view text) {
  if (text == "none") return kNoVersions;
  const auto number = [](std::string_view digits) { return static_cast<std::int16_t>(std::stoi(std::string(digits))); };
  if (text.ends_with('-')) return wire::since(number(text));
  return {number(text), number(text.substr(text.find('-') + 1))};
}

Field parse_field(const std::vector<std::string_view>& words) {
  const bool is_array = words.at(1).starts_with("[]");
  Field field{.name = words[0],
              .type = words[1].substr(is_array ? 2 : 0),
              .is_array = is_array,
              .versions = parse_range(words.at(2))};
  for (const std::string_view word : words) {
    const std::string_view value = word.substr(word.find('=') + 1);
    if (word.starts_with("nullable=")) field.nullable = parse_range(value);
    if (word.starts_with("tagged=")) field.tagged = parse_range(value);
    if (word.starts_with("tag=")) field.tag = static_cast<std::uint32_t>(std::stoul(std::string(value)));
    if (word.starts_with("default=")) field.default_text = value;
    if (word.starts_with("is=")) field.entity = value;
  }
  return field;
}

std::map<std::string, Api> parse_apis() {
  std::map<std::string, Api> apis;
  std::vector<Fields*> levels;  // where a field of each depth belongs
  for (const std::string_view line : split(kSchemas, '\n')) {
    if (line.starts_with('#')) continue;
    const std::vector<std::string_view> words = split(line);
    if (const std::size_t depth = line.find_first_not_of(' '); depth > 0) {
      ORDEAL_CHECK(depth <= levels.size(), "messages.txt: this field has no parent: {}", line);
      levels.resize(depth);
      levels.push_back(&levels.back()->emplace_back(parse_field(words)).fields);
    } else {
      Api& api = apis[std::string(words[1])];
      api.key = static_cast<std::int16_t>(std::stoi(std::string(words[0])));
      api.name = words[1];
      api.versions = parse_range(words.at(3));
      api.flexible = parse_range(words.at(4).substr(words[4].find('=') + 1));
      levels = {words[2] == "request" ? &api.request : &api.response};
    }
  }
  return apis;
}

std::string java_constant(const std::string& name) {
  std::string constant;
  for (const char letter : name) {
    if (std::isupper(letter) != 0 && !constant.empty()) constant += '_';
    constant += static_cast<char>(std::toupper(letter));
  }
  return constant;
}

}  // namespace

const std::map<std::string, Api>& all_apis() {
  static const std::map<std::string, Api> apis = parse_apis();
  return apis;
}

const Api* api_with_key(std::int16_t key) {
  const auto found = std::ranges::find(all_apis(), key, [](const auto& entry) { return entry.second.key; });
  return found == all_apis().end() ? nullptr : &found->second;
}

const Api* api_named(const std::string& name) {
  for (const auto& [own, api] : all_apis()) {
    if (name == own || name == own + "Request" || name == java_constant(own)) return &api;
  }
  return nullptr;
}

}  // namespace ordeal::requests
