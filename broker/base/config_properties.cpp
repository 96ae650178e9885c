// Parses Java properties files, including continuation lines, escapes, and Windows line endings and byte order marks.
#include <fmt/format.h>

#include <charconv>

#include "broker/base/config_text.h"
#include "broker/base/text_encoding.h"

namespace ordeal::config_text {
namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// A line that ends in an odd number of backslashes continues on the next line.
bool continues(std::string_view line) {
  const std::size_t last = line.find_last_not_of('\\');
  const std::size_t slashes = line.size() - (last == std::string_view::npos ? 0 : last + 1);
  return slashes % 2 == 1;
}

// "\:" is ":", "\t" is a tab and "\u00fc" is a Unicode character. Any other backslash is dropped.
Result<std::string> unescaped(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::size_t slash = std::min(text.find('\\'), text.size());
    out += text.substr(0, slash);
    text.remove_prefix(slash);
    if (text.size() < 2) break;
    const char escaped = text[1];
    text.remove_prefix(2);
    if (escaped == 'u') {
      std::uint32_t point = 0;
      const std::string_view digits = text.substr(0, 4);
      const auto [at, error] = std::from_chars(digits.data(), digits.data() + digits.size(), point, 16);
      if (digits.size() < 4 || error != std::errc{} || at != digits.data() + 4)
        return wrong(fmt::format("'\\u{}' is not a valid escape: four hexadecimal digits are required", digits));
      append_utf8(point, out);
      text.remove_prefix(4);
      continue;
    }
    constexpr std::string_view kLetters = "tnrf";
    const std::size_t letter = kLetters.find(escaped);
    out += letter == std::string_view::npos ? escaped : "\t\n\r\f"[letter];
  }
  return out;
}

// Returns the end of the key, or npos. An escaped separator is part of the key.
std::size_t separator_in(std::string_view line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':') {
      return i;
    }
  }
  return std::string_view::npos;
}

Status take_line(std::string_view line, Keys keys, ConfigMap& given) {
  const std::size_t at = separator_in(line);
  if (at == std::string_view::npos) return wrong(keys == Keys::any ? "no '='" : fmt::format("no '=' in '{}'", line));
  Result<std::string> name = unescaped(trim(line.substr(0, at)));
  if (!name) return fail(std::move(name).error());
  Result<std::string> value = unescaped(trim(line.substr(at + 1)));
  if (!value) return fail(std::move(value).error());
  if (keys == Keys::broker && !value->contains("${")) ORDEAL_TRY(plain_given(*name, *value));
  if (!given.insert_or_assign(*name, std::move(*value)).second && keys == Keys::broker)
    return wrong(fmt::format("'{}' is set twice", *name));
  return {};
}

// `variable` is PATH:KEY.
Result<std::string> value_in_file(std::string_view variable, const ReadFile& read_file) {
  const std::size_t colon = variable.rfind(':');
  if (colon == std::string_view::npos) return wrong("a variable must have the form ${PROVIDER:PATH:KEY}");
  const std::string path(variable.substr(0, colon));
  const Result<std::string> text = read_file(path);
  if (!text) return fail(text.error());
  const Result<ConfigMap> values = parse_properties(*text, path, Keys::any);
  if (!values) return fail(values.error());
  const auto found = values->find(variable.substr(colon + 1));
  if (found == values->end()) return wrong(fmt::format("{} has no key '{}'", path, variable.substr(colon + 1)));
  return found->second;
}

}  // namespace

Status resolve_variables(ConfigMap& given, const ReadFile& read_file) {
  const auto providers = given.find("config.providers");
  if (providers == given.end()) return {};
  for (const std::string& provider : split(providers->second, ',')) {
    const auto type = given.find(fmt::format("config.providers.{}.class", provider));
    const bool supported = type != given.end() && type->second.ends_with(".FileConfigProvider");
    const std::string start = fmt::format("${{{}:", provider);
    for (auto& [name, value] : given) {
      for (std::size_t at = value.find(start); at != std::string::npos; at = value.find(start, at)) {
        const std::size_t end = value.find('}', at);
        if (end == std::string::npos) break;
        if (!supported) return wrong(fmt::format("{}: provider '{}' is not a FileConfigProvider", name, provider));
        const auto resolved = value_in_file(value.substr(at + start.size(), end - at - start.size()), read_file);
        if (!resolved) return fail(resolved.error().at(name));
        value.replace(at, end + 1 - at, *resolved);
        at += resolved->size();
      }
    }
  }
  return {};
}

Result<ConfigMap> parse_properties(std::string_view text, std::string_view source, Keys keys) {
  ConfigMap given;
  int line_number = 0;
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  while (!text.empty()) {
    std::string line;
    const int first_line = line_number + 1;
    bool more = true;
    while (more && !text.empty()) {
      const std::size_t end = text.find('\n');
      std::string_view part = trim(text.substr(0, end));
      text = end == std::string_view::npos ? std::string_view{} : text.substr(end + 1);
      ++line_number;
      const bool comment = line.empty() && (part.starts_with('#') || part.starts_with('!'));
      more = !comment && continues(part);
      if (more) part.remove_suffix(1);
      line += part;
    }
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    if (Status taken = take_line(line, keys, given); !taken) {
      return fail(taken.error().at(fmt::format("{} line {}", source, first_line)));
    }
  }
  return given;
}

}  // namespace ordeal::config_text
