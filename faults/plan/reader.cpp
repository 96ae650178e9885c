#include "faults/plan/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <set>

#include "broker/base/printable.h"
#include "faults/plan/plan.h"
#include "faults/plan/text.h"

namespace ordeal::plan {

namespace {
constexpr int kDepthMax = 24;
constexpr int kNodesMax = 20'000;
// A plan is stored as JSON, which may take six characters for a byte, and read again as YAML, whose keys end at 1024.
constexpr std::size_t kKeyMax = 1024;

std::string show(const YAML::Node& node) {
  switch (node.Type()) {
    case YAML::NodeType::Map:
      return "a mapping";
    case YAML::NodeType::Sequence:
      return "a list";
    case YAML::NodeType::Scalar:
      return "'" + node.Scalar().substr(0, 64) + "'";
    default:
      return "nothing";
  }
}

std::optional<std::int64_t> whole_number(std::string digits) {
  const std::size_t sign = digits.starts_with('+') || digits.starts_with('-') ? 1 : 0;
  if (digits.size() == sign || std::isdigit(static_cast<unsigned char>(digits[sign])) == 0) return std::nullopt;
  std::erase(digits, '_');
  const bool hexadecimal = digits.starts_with("0x");
  const char* const last = digits.data() + digits.size();
  const char* const first = digits.data() + (hexadecimal ? 2 : digits.starts_with('+') ? 1 : 0);
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(first, last, value, hexadecimal ? 16 : 10);
  if (error != std::errc() || end != last) return std::nullopt;
  return value;
}
}  // namespace

nlohmann::json scalar_value(const std::string& scalar) {
  std::string word = scalar.substr(0, 6);
  for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (word == "true" || word == "yes" || word == "on") return true;
  if (word == "false" || word == "no" || word == "off") return false;
  if (const auto number = whole_number(scalar)) return *number;
  // A fraction as JSON writes it: "60.0", "1e-07"; neither "nan" nor "1e9", which people mean as texts.
  if (!scalar.contains('.') && !scalar.contains("e-") && !scalar.contains("e+")) return scalar;
  double fraction = 0;
  const auto [end, error] = std::from_chars(scalar.data(), scalar.data() + scalar.size(), fraction);
  if (error == std::errc() && end == scalar.data() + scalar.size()) return fraction;
  return scalar;
}

std::string position(const std::string& origin, const YAML::Mark& mark) {
  return mark.is_null() ? origin : fmt::format("{}:{}:{}", origin, mark.line + 1, mark.column + 1);
}

void Reader::complain(const YAML::Node& at, const std::string& field, const std::string& what) {
  if (error_) return;
  const std::string place = position(origin_, at.IsDefined() ? at.Mark() : YAML::Mark::null_mark());
  error_ = Error{Errc::invalid_argument, place + ": " + printable(field.empty() ? what : field + ": " + what)};
}

std::string Reader::text(const YAML::Node& node, const std::string& field) {
  if (node.IsScalar()) return node.Scalar();
  complain(node, field, "a string is expected, not " + show(node));
  return {};
}

std::string Reader::key(const YAML::Node& node, const std::string& field) {
  std::string name = text(node, field);
  if (nlohmann::json(name).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace).size() > kKeyMax)
    complain(node, field, "the key " + show(node) + " is too long");
  return name;
}

std::int64_t Reader::integer(const YAML::Node& node, const std::string& field, std::int64_t low, std::int64_t high) {
  nlohmann::json value = node.IsScalar() ? scalar_value(node.Scalar()) : nlohmann::json();
  if (value.is_number_float()) {  // 500.0 is a whole number
    const double number = value.get<double>();
    if (std::abs(number) < 1e15 && number == std::trunc(number)) value = static_cast<std::int64_t>(number);
  }
  if (value.is_number_integer() && value >= low && value <= high) return value.get<std::int64_t>();
  complain(node, field, fmt::format("an integer from {} to {} is expected, not {}", low, high, show(node)));
  return low;
}

std::uint64_t Reader::unsigned64(const YAML::Node& node, const std::string& field) {
  const auto value = node.IsScalar() ? parse_int<std::uint64_t>(node.Scalar()) : std::nullopt;
  if (value) return *value;
  complain(node, field, "an unsigned 64-bit integer is expected, not " + show(node));
  return 0;
}

bool Reader::boolean(const YAML::Node& node, const std::string& field) {
  const nlohmann::json value = node.IsScalar() ? scalar_value(node.Scalar()) : nlohmann::json();
  if (value.is_boolean()) return value.get<bool>();
  complain(node, field, "true or false is expected, not " + show(node));
  return false;
}

Duration Reader::duration(const YAML::Node& node, const std::string& field) {
  if (!node.IsScalar()) {
    complain(node, field, "a duration such as 10s is expected, not " + show(node));
    return {};
  }
  const auto value = parse_duration(node.Scalar());
  if (value) return *value;
  complain(node, field, value.error().text);
  return {};
}

std::size_t Reader::choice(const YAML::Node& node, const std::string& field, const std::vector<std::string>& words) {
  const std::string word = text(node, field);
  const auto found = std::ranges::find(words, word);
  if (found != words.end()) return static_cast<std::size_t>(found - words.begin());
  complain(node, field, "'" + word.substr(0, 64) + "' is unknown" + suggest(word, words));
  return 0;
}

nlohmann::json Reader::passthrough(const YAML::Node& node, const std::string& field, Scalars scalars) {
  if (!node.IsMap()) {
    complain(node, field, "a mapping is expected, not " + show(node));
    return nlohmann::json::object();
  }
  nlohmann::json value = convert(node, field, 0, scalars);
  return value;
}

nlohmann::json Reader::convert(const YAML::Node& node, const std::string& field, int depth, Scalars scalars) {
  if (depth > kDepthMax || ++converted_ > kNodesMax) {
    complain(node, field, fmt::format("it is nested too deeply or has too many entries: the limits are {} levels and {} values", kDepthMax, kNodesMax));
    return nullptr;
  }
  if (node.IsMap()) {
    nlohmann::json object = nlohmann::json::object();
    for (const auto& entry : node) {
      if (error_) break;
      if (!entry.first.IsScalar()) {
        complain(entry.first, field, "a key must be a string, not " + show(entry.first));
        break;
      }
      const std::string name = key(entry.first, field);
      if (object.contains(name)) complain(entry.first, field, show(entry.first) + " is given twice");
      object[name] = convert(entry.second, field + "." + name, depth + 1, scalars);
    }
    return object;
  }
  if (node.IsSequence()) {
    nlohmann::json list = nlohmann::json::array();
    for (const auto& entry : node) {
      if (error_) break;
      list.push_back(convert(entry, field, depth + 1, scalars));
    }
    return list;
  }
  if (!node.IsScalar()) return nullptr;
  const bool quoted = node.Tag() == "!" || node.Tag() == "tag:yaml.org,2002:str";
  if (quoted || scalars == Scalars::as_written) return node.Scalar();
  return scalar_value(node.Scalar());
}

Fields::Fields(Reader& reader, const YAML::Node& node, std::string path)
    : reader_(reader), node_(node), path_(std::move(path)) {
  if (!node.IsMap()) {
    reader_.complain(node, path_, "a mapping is expected, not " + show(node));
    return;
  }
  std::set<std::string> seen;
  for (const auto& entry : node) {
    if (!entry.first.IsScalar()) {
      reader_.complain(entry.first, path_, "a key must be a string, not " + show(entry.first));
      return;
    }
    if (!seen.insert(entry.first.Scalar()).second) {
      reader_.complain(entry.first, path_, "'" + entry.first.Scalar().substr(0, 64) + "' is given twice");
      return;
    }
  }
  ok_ = true;
}

std::optional<YAML::Node> Fields::get(const std::string& key) {
  known_.push_back(key);
  if (!ok_) return std::nullopt;
  const YAML::Node& node = node_;  // const: a lookup must not create the key
  const YAML::Node value = node[key];
  if (!value.IsDefined()) return std::nullopt;
  return value;
}

std::optional<YAML::Node> Fields::get(const std::string& key, const std::string& alias) {
  std::optional<YAML::Node> by_key = get(key);
  if (alias.empty()) return by_key;
  std::optional<YAML::Node> by_alias = get(alias);
  if (!by_alias) return by_key;
  if (by_key) reader_.complain(*by_alias, path(alias), "it is an alias of `" + key + "`; give only one of them");
  used_aliases_[key] = alias;
  return by_alias;
}

std::string Fields::path(std::string_view key) const {
  const auto alias = used_aliases_.find(std::string(key));
  const std::string name = alias == used_aliases_.end() ? std::string(key) : alias->second;
  return path_.empty() ? name : path_ + "." + name;
}

void Fields::finish() {
  if (!ok_) return;
  for (const auto& entry : node_) {
    const std::string& key = entry.first.Scalar();
    if (std::find(known_.begin(), known_.end(), key) == known_.end()) {
      reader_.complain(entry.first, path_, "unknown key '" + key.substr(0, 64) + "'" + suggest(key, known_));
      return;
    }
  }
}

}  // namespace ordeal::plan
