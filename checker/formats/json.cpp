// JSON lines: one object an event; an array of such objects is read as well. Whole numbers that are keys of an object are
// numbers, as JSON can write keys as strings only.
#include <charconv>

#include "checker/formats/events.h"

namespace ordeal::formats {
namespace {

using Kind = Value::Kind;

class JsonParser {
 public:
  explicit JsonParser(Cursor& in) : in_(in) {}

  void blank() {
    in_.take_while([](char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; });
  }

  bool value(Value& out, int depth) {
    if (depth > kMaxDepth) return in_.too_deep();
    blank();
    if (in_.done()) return in_.complain("expected a value, but the input ends here");
    switch (in_.peek()) {
      case '{': return object(out, depth);
      case '[': return array(out, depth);
      case '"': {
        std::string unescaped;
        std::string_view text;
        return string(text, unescaped) && (out = Value::text(std::string(text)), true);
      }
      default: return literal(out);
    }
  }

  bool event(Event& out) {
    out = Event{};
    out.at = in_.at();
    return members([&](std::string_view name) {
      const std::size_t at = in_.at();
      const Field field = field_of(out, name);
      if ((field == Field::type || field == Field::f) && in_.peek() == '"') {
        std::string unescaped;
        std::string_view text;
        if (!string(text, unescaped)) return false;
        return set_named_field(out, field, text) || set_field(out, field, Value::text(std::string(text)), at, in_);
      }
      Value given;
      return value(given, 1) && set_field(out, field, std::move(given), at, in_);
    }) && finish(out, in_);
  }

 private:
  // Everything between the braces; `member` reads the value after each name.
  template <class Member>
  bool members(const Member& member) {
    const std::size_t begin = in_.at();
    in_.skip();
    for (bool first = true;; first = false) {
      blank();
      if (first && in_.take('}')) return true;
      if (in_.done()) return in_.complain(begin, "this object is not closed");
      std::string unescaped;
      std::string_view name;
      if (in_.peek() != '"') return in_.complain("expected a name in quotes");
      if (!string(name, unescaped)) return false;
      blank();
      if (!in_.take(':')) return in_.complain("a colon is missing");
      blank();
      if (!member(name)) return false;
      blank();
      if (in_.take('}')) return true;
      if (!in_.done() && !in_.take(',')) return in_.complain("a comma or a closing brace is missing");
    }
  }

  bool object(Value& out, int depth) {
    const std::size_t begin = in_.at();
    std::vector<Value> items;
    const bool read = members([&](std::string_view name) {
      items.push_back(key_named(std::string(name)));
      items.emplace_back();
      return value(items.back(), depth + 1);
    });
    if (!read) return false;
    out = {Kind::map, std::move(items)};
    return put_in_order(out) || in_.complain(begin, "this object has a duplicate name");
  }

  bool array(Value& out, int depth) {
    const std::size_t begin = in_.at();
    in_.skip();
    std::vector<Value> items;
    for (bool first = true;; first = false) {
      blank();
      if (first && in_.take(']')) break;
      if (in_.done()) return in_.complain(begin, "this bracket is not closed");
      items.emplace_back();
      if (!value(items.back(), depth + 1)) return false;
      blank();
      if (in_.take(']')) break;
      if (!in_.done() && !in_.take(',')) return in_.complain("a comma or a closing bracket is missing");
    }
    out = Value::list(std::move(items));
    return true;
  }

  // `out` refers to the input, or to `text` if the string has escapes.
  bool string(std::string_view& out, std::string& text) {
    const std::size_t begin = in_.at();
    in_.skip();
    out = in_.take_while([](char c) { return c != '"' && c != '\\' && static_cast<unsigned char>(c) >= 0x20; });
    if (in_.take('"')) return true;
    text = out;
    while (!in_.take('"')) {
      const char c = in_.peek();
      if (in_.done() || c == '\n') return in_.complain(begin, "this string is not closed");
      if (static_cast<unsigned char>(c) < 0x20) return in_.complain("this string contains a control character");
      in_.skip();
      if (c != '\\') {
        text += c;
      } else if (in_.take('/')) {
        text += '/';
      } else if (!escape(in_, text)) {
        return false;
      }
    }
    out = text;
    return true;
  }

  bool literal(Value& out) {
    const std::size_t begin = in_.at();
    const auto part = [](char c) {
      return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '+' || c == '.';
    };
    const std::string_view text = in_.take_while(part);
    if (text == "null") return out = Value{}, true;
    if (text == "true" || text == "false") return out = Value::boolean(text == "true"), true;
    const char* const end = text.data() + text.size();
    std::int64_t whole = 0;
    if (const auto read = std::from_chars(text.data(), end, whole); !text.empty() && read.ptr == end) {
      if (read.ec != std::errc()) return out = {Kind::big, std::string(text)}, true;
      return out = Value::integer(whole), true;
    }
    double real = 0;
    const auto read = std::from_chars(text.data(), end, real);
    const bool digit = !text.empty() && (text.back() >= '0' && text.back() <= '9');  // neither "inf" nor "nan"
    if (!digit || read.ptr != end || read.ec != std::errc())
      return in_.complain(begin, text.empty() ? "expected a value" : fmt::format("'{}' is not a JSON value", text));
    return out = Value::real(real), true;
  }

  Cursor& in_;
};

}  // namespace

Status json_events(std::string_view name, std::string_view text, const EventSink& sink) {
  Cursor in(name, text);
  JsonParser parser(in);
  parser.blank();
  const bool array = in.take('[');
  Event event;
  for (bool first = true;; first = false) {
    parser.blank();
    if (array && first && in.take(']')) break;
    if (in.done()) {
      if (array) return fail(in.error(in.at(), "the input ends inside the array: the history is truncated"));
      return {};
    }
    if (in.peek() != '{') return fail(in.error(in.at(), "an event must be an object, {...}"));
    if (!parser.event(event) || !sink(event, in)) return fail(in.error());
    parser.blank();
    if (array && in.take(']')) break;
    if (array && !in.done() && !in.take(',')) return fail(in.error(in.at(), "a comma or a closing bracket is missing"));
  }
  parser.blank();
  if (!in.done()) return fail(in.error(in.at(), "unexpected text follows the end of the history"));
  return {};
}

}  // namespace ordeal::formats
