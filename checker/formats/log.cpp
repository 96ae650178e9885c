// A Jepsen test's own words, as in history.txt and jepsen.log: process, type, function, value and perhaps an error, with blanks between,
// after whatever the logger put in front. Lines that are no client's are skipped.
#include <algorithm>

#include "checker/formats/events.h"

namespace ordeal::formats {
namespace {

constexpr std::string_view kBlanks = " \t";

// The part of a line that is a client's event, from its process on; empty if none is.
std::string_view event_of(std::string_view line) {
  for (std::size_t at = line.find(':'); at != std::string_view::npos; at = line.find(':', at + 1)) {
    const std::string_view word = line.substr(at, std::min(line.find_first_of(kBlanks, at), line.size()) - at);
    if (at == 0 || (word != ":invoke" && word != ":ok" && word != ":fail" && word != ":info")) continue;
    const std::size_t last = line.find_last_not_of(kBlanks, at - 1);  // of the process, which is a number
    if (last == std::string_view::npos || last + 1 == at) continue;
    const std::size_t before = line.find_last_not_of("0123456789", last);
    const std::size_t begin = before == std::string_view::npos ? 0 : before + 1;
    if (begin <= last && (begin == 0 || kBlanks.find(line[before]) != std::string_view::npos)) return line.substr(begin);
  }
  return {};
}

// The last column is whatever the client said: a value, or any text.
std::string error_of(std::string_view rest) {
  const std::size_t begin = std::min(rest.find_first_not_of(" \t\r"), rest.size());
  rest.remove_prefix(begin);
  rest = rest.substr(0, rest.find_last_not_of(" \t\r") + 1);
  const auto value = parse_edn(rest);
  return value ? key_text(*value) : std::string(rest);
}

}  // namespace

Status log_events(std::string_view name, std::string_view text, const EventSink& sink) {
  constexpr std::string_view kFields[] = {"process", "type", "f", "value"};
  Cursor in(name, text);
  while (!in.done()) {
    const std::size_t end = std::min(text.find('\n', in.at()), text.size());
    std::string_view event_text = event_of(text.substr(in.at(), end - in.at()));
    if (!event_text.empty()) {
      const auto at = static_cast<std::size_t>(event_text.data() - text.data());
      const auto values = take_edn(event_text, std::size(kFields));
      if (!values) return fail(in.error(at, "this event cannot be read: " + values.error().text));
      Event event;
      event.at = at;
      for (std::size_t i = 0; i < values->size(); ++i)
        if (!set_field(event, kFields[i], Value{(*values)[i]}, at, in)) return fail(in.error());
      event.error = error_of(event_text);
      if (!finish(event, in) || !sink(event, in)) return fail(in.error());
    }
    in.skip(end - in.at() + 1);
  }
  return {};
}

}  // namespace ordeal::formats
