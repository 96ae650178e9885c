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
  bool moved = false, every_key = false, final = false;  // as in Operation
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

enum class Field : std::uint8_t {
  type, f, process, value, key, time, every_key, error, rebalance_log, seek_to_beginning, moved, final, unknown
};
// Looks up a field in any letter case. The name of an unknown one is recorded in the event.
Field field_of(Event& event, std::string_view name);
// Puts a field of a line where it belongs. `at`: where its value began.
bool set_field(Event& event, Field field, Value&& value, std::size_t at, Cursor& in);
// Sets `type` or `f` without building a Value. If it returns false, it has done nothing, and set_field() is needed.
bool set_named_field(Event& event, Field field, std::string_view name);
// Whether the line, now whole, can be an event. Transactions need not say that they are some.
bool finish(Event& event, Cursor& in);

// One form of EDN, for tests and single values. Errors name the place.
Result<Value> parse_edn(std::string_view text);
// The first forms of a text, `most` at most; `text` becomes what follows them.
Result<std::vector<Value>> take_edn(std::string_view& text, std::size_t most);

}  // namespace ordeal::formats
