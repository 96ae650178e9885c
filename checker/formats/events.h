// One line of a history, before lines are put together to operations.
#pragma once

#include <functional>
#include <vector>

#include "checker/formats/cursor.h"
#include "checker/formats/value.h"

namespace ordeal::formats {

struct Event {
  enum class Type : std::uint8_t { none, invoke, ok, fail, info };

  Type type = Type::none;  // none: a line of a log that is no event
  Value process, value, key;
  std::string function, error;
  std::int64_t time_ns = -1;
  std::vector<std::string> unknown_fields;
  std::uint16_t fields = 0;  // a bit for each known field that was given
  bool has_key = false, has_value = false;
  bool fractional_time = false;
  bool may_be_truncated = false;  // the text ends within this line, and nothing shows that the line is complete
  bool moved = false, every_key = false;  // as in Operation
  std::size_t at = 0;  // byte in the text
};

// Takes one event; false: it has complained to the cursor, and reading ends.
using EventSink = std::function<bool(Event&, Cursor&)>;

// Every event of a text, in its order. Errors name file, line and column.
Status edn_events(std::string_view name, std::string_view text, const EventSink& sink);
Status json_events(std::string_view name, std::string_view text, const EventSink& sink);
Status log_events(std::string_view name, std::string_view text, const EventSink& sink);
bool has_log_event(std::string_view text);

std::string lower_case(std::string_view text);
Event::Type type_named(std::string_view name);  // in any letter case

// Puts a field of a line where it belongs. Of an unknown field only the name is recorded. `at`: where its value began.
bool set_field(Event& event, std::string_view field, Value&& value, std::size_t at, Cursor& in);
bool is_field(std::string_view field);  // whether it has a place
// Whether the line, now whole, can be an event. Transactions need not say that they are some.
bool finish(Event& event, Cursor& in);

// One form of EDN, for tests and single values. Errors name the place.
Result<Value> parse_edn(std::string_view text);
// The first forms of a text, `most` at most; `text` becomes what follows them.
Result<std::vector<Value>> take_edn(std::string_view& text, std::size_t most);

}  // namespace ordeal::formats
