// The lines of history.txt and jepsen.log: process, type, function, value and perhaps an error, separated by blanks, after
// whatever the logger put in front. A line that looks like a malformed event is rejected. Other lines are reported as skipped.
#include <algorithm>

#include "checker/formats/events.h"

namespace ordeal::formats {
namespace {

constexpr std::string_view kBlanks = " \t\r";
constexpr std::size_t kNotFound = std::string_view::npos;

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

std::string_view first_word(std::string_view text, std::string_view ends = kBlanks) { return text.substr(0, text.find_first_of(ends)); }
bool is_number(std::string_view word) { return !word.empty() && word.find_first_not_of("0123456789") == kNotFound; }

// In any letter case, with or without colon and quotes.
bool names_type(std::string_view word) {
  word.remove_prefix(std::min(word.find_first_not_of(":\""), word.size()));
  if (word.ends_with('"')) word.remove_suffix(1);
  return word.size() <= 6 && type_named(word) != Event::Type::none;
}

// The process is the last word of `before`, or its last string or bracketed form.
std::string_view last_column(std::string_view before) {
  constexpr std::string_view kClosing = "])}\"", kOpening = "[({\"";
  const std::size_t which = before.size() < 2 ? kNotFound : kClosing.find(before.back());
  const std::size_t opening = which == kNotFound ? kNotFound : before.rfind(kOpening[which], before.size() - 2);
  return before.substr(before.find_last_of(kBlanks, opening) + 1);
}

struct Columns {
  std::string_view process, rest;  // the rest begins with the type; both are empty if the line is no event
};

Columns event_of(std::string_view line) {
  for (std::size_t at = line.find(':', 1); at != kNotFound; at = line.find(':', at + 1)) {
    if (!kBlanks.contains(line[at - 1])) continue;
    const std::string_view type = first_word(line.substr(at, 8));
    if (!names_type(type)) continue;
    const std::string_view before = trimmed(line.substr(0, at));
    if (before.empty()) continue;
    // Prose and printed maps contain these keywords as well, so a name is a process only if a function follows.
    const std::string_view word = before.substr(before.find_last_of(kBlanks) + 1), after = trimmed(line.substr(at + type.size()));
    const bool function_follows = after.starts_with(':') || after.starts_with('"') || line[at - 1] == '\t';
    if (is_number(word) || (function_follows && !word.ends_with(":type"))) return {last_column(before), line.substr(at)};
  }
  return {};
}

// Jepsen logs its analysis as indented EDN, whose lines can begin with a keyword or an operation.
bool looks_like_event(std::string_view line, bool indented) {
  constexpr std::string_view kSeparators = " \t,;|";
  const std::string_view first = first_word(line, kSeparators);
  const std::string_view second = first_word(line.substr(std::min(line.find_first_not_of(kSeparators, first.size()), line.size())), kSeparators);
  if (!indented && first.starts_with(':') && names_type(first) && second.starts_with(':')) return true;  // the process is missing
  if (is_number(first) && (second.starts_with(':') || names_type(second))) return true;
  if (names_type(second) && line[first.size()] == '\t') return true;
  if (!indented && line.starts_with('{') && (line.contains("\"process\"") || line.contains(":process ")) && line.contains("invoke")) return true;
  return line.find("\t:") != line.rfind("\t:");
}

// The last column is whatever the client reported: a value, or any text.
std::string error_of(std::string_view rest) {
  const auto value = parse_edn(rest);
  return value ? key_text(*value) : std::string(rest);
}

class LogParser {
 public:
  LogParser(Cursor& in, const EventSink& sink) : in_(in), sink_(sink) {}

  // The cursor is at the start of the line. `terminated`: a line end follows it.
  bool take(std::string_view line, bool terminated) {
    const std::string_view content = trimmed(line);
    if (content.empty()) return true;
    const bool comment = content.starts_with('#') || content.starts_with(';');
    const Columns columns = comment ? Columns{} : event_of(content);
    Event event;
    event.at = in_.at() + static_cast<std::size_t>((columns.rest.empty() ? content : columns.process).data() - line.data());
    if (!columns.rest.empty()) return read_event(columns, terminated, event) && sink_(event, in_);
    if (line.contains('\0')) return in_.complain(event.at, "this line contains a zero byte, so the file is corrupt or is not text");
    if (!comment && looks_like_event(content, kBlanks.contains(line.front())))
      return in_.complain(event.at, "this line is not a valid event: expected a process, one of :invoke, :ok, :fail and :info, a function and a value");
    event.may_be_truncated = !terminated && !comment;
    return sink_(event, in_);
  }

 private:
  bool read_event(const Columns& columns, bool terminated, Event& event) {
    const auto process = parse_edn(columns.process);
    event.process = process && !columns.process.contains(';') ? *process : Value::text(std::string(columns.process));
    std::string_view rest = columns.rest;
    // A nemesis prints anything as its value.
    const bool nemesis = event.process.is_named("nemesis");
    constexpr Field kFields[] = {Field::type, Field::f, Field::value};
    const auto values = take_edn(rest, nemesis ? 1 : std::size(kFields));
    if (!values) return in_.complain(event.at, "this event cannot be read: " + values.error().text);
    for (std::size_t i = 0; i < values->size(); ++i)
      if (!set_field(event, kFields[i], Value{(*values)[i]}, event.at, in_)) return false;
    if (nemesis) return true;
    if (!terminated && !event.has_value) return in_.complain(event.at, "the last line is truncated: it has no value and no line end");
    const bool has_error = event.type == Event::Type::fail || event.type == Event::Type::info || (event.type == Event::Type::ok && rest.starts_with("\t:"));
    if (!has_error && !trimmed(rest).empty())
      return in_.complain(event.at, fmt::format("text follows the value {}; a value that contains blanks needs quotes", to_edn(event.value)));
    event.error = error_of(trimmed(rest));
    const bool delimited = event.value.items() != nullptr || event.value.kind == Value::Kind::text || event.value.is_nil();
    event.may_be_truncated = !terminated && rest.empty() && !delimited && event.type == Event::Type::ok;
    return finish(event, in_);
  }

  Cursor& in_;
  const EventSink& sink_;
};

}  // namespace

bool has_log_event(std::string_view text) {
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find('\n', at), text.size());
    const std::string_view line = trimmed(text.substr(at, end - at));
    if (line.starts_with('{') && line.contains("type")) return false;  // an event of another format comes first
    if (line.starts_with(';') || line.starts_with('#') || line.contains(":type")) continue;
    if (!event_of(line).rest.empty()) return true;
  }
  return false;
}

Status log_events(std::string_view name, std::string_view text, const EventSink& sink) {
  Cursor in(name, text);
  LogParser parser(in, sink);
  while (!in.done()) {
    const std::size_t end = std::min(text.find('\n', in.at()), text.size());
    if (!parser.take(text.substr(in.at(), end - in.at()), end < text.size())) return fail(in.error());
    in.skip(end - in.at() + 1);
  }
  return {};
}

}  // namespace ordeal::formats
