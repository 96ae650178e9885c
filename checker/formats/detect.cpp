// Determines the format of a history from its content, and from its name where the content does not decide.
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <optional>

#include "checker/formats/events.h"
#include "checker/formats/history.h"

namespace ordeal::formats {
namespace {

std::string_view without_leading_space(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
}

// Looks at the first key of the first event: JSON has a string and a colon there.
std::optional<Format> format_of_first_event(std::string_view text) {
  text = without_leading_space(text);
  if (text.starts_with('[') || text.starts_with('(')) text = without_leading_space(text.substr(1));
  if (!text.starts_with('{')) return std::nullopt;
  text = without_leading_space(text.substr(1));
  if (text.starts_with(':')) return Format::edn;
  if (!text.starts_with('"')) return std::nullopt;
  const std::size_t closing_quote = text.find('"', 1);
  if (closing_quote == std::string_view::npos) return Format::jsonl;
  const std::string_view rest = text.substr(closing_quote + 1);
  const bool keyword_follows = rest.size() > 2 && rest.starts_with(" :") && rest[2] >= 'a' && rest[2] <= 'z';
  return keyword_follows ? Format::edn : Format::jsonl;
}

// Comments, tags and metadata can precede the first map in EDN only.
bool begins_like_edn(std::string_view text) {
  text = without_leading_space(text);
  if (text.starts_with('[') || text.starts_with('(')) text = without_leading_space(text.substr(1));
  return text.starts_with(';') || text.starts_with('^') || (text.starts_with('#') && !text.starts_with("# "));
}

}  // namespace

std::optional<Format> format_by_content(std::string_view text) {
  if (const auto format = format_of_first_event(text)) return format;
  if (has_log_event(text)) return Format::log;
  if (begins_like_edn(text)) return Format::edn;
  return std::nullopt;
}

Result<std::string> history_in(const std::string& directory) {
  constexpr std::string_view kNames[] = {"history.edn", "history.jsonl", "history.json", "history.txt", "jepsen.log"};
  std::error_code missing;
  for (const std::string_view name : kNames)
    for (const std::string_view suffix : {"", ".gz"})
      if (const auto path = std::filesystem::path(directory) / fmt::format("{}{}", name, suffix);
          std::filesystem::is_regular_file(path, missing))
        return path.string();
  const bool binary = std::filesystem::exists(std::filesystem::path(directory) / "test.jepsen", missing);
  return fail(Errc::invalid_argument,
              fmt::format("the directory {} contains none of {}{}", directory, fmt::join(kNames, ", "),
                          binary ? "; Jepsen's binary test.jepsen is not supported" : ""));
}

Format format_by_name(std::string_view path) {
  std::string name = lower_case(path);
  if (name.ends_with(".gz")) name.resize(name.size() - 3);
  if (name.ends_with(".edn")) return Format::edn;
  return name.ends_with(".txt") || name.ends_with(".log") ? Format::log : Format::jsonl;
}

}  // namespace ordeal::formats
