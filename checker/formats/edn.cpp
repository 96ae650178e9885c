// EDN, as Jepsen, Knossos and Elle write it: github.com/edn-format/edn, and what Clojure's printer adds (metadata, quotes,
// namespaced maps are left out). A history is a vector or list of maps, or one map after the other.
#include <array>
#include <charconv>
#include <limits>

#include "checker/formats/events.h"

namespace ordeal::formats {
namespace {

using Kind = Value::Kind;

constexpr std::array<bool, 256> set_of(std::string_view characters) {
  std::array<bool, 256> set{};
  for (const char c : characters) set[static_cast<unsigned char>(c)] = true;
  return set;
}

constexpr auto kBlankSet = set_of(" \n\t\r,\f\v");
constexpr auto kTokenEnds = set_of(std::string_view(" \n\t\r,\f\v()[]{}\";\0", 16));

bool is_blank(char c) { return kBlankSet[static_cast<unsigned char>(c)]; }
bool ends_token(char c) { return kTokenEnds[static_cast<unsigned char>(c)]; }
bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool is_octal(char c) { return c >= '0' && c <= '7'; }

class EdnParser {
 public:
  explicit EdnParser(Cursor& in) : in_(in) {}

  // Blanks, comments and discarded forms.
  bool blank(int depth) {
    for (;;) {
      in_.take_while([](char c) { return is_blank(c); });
      if (in_.peek() != ';' && in_.peek() != '#') return true;
      if (in_.peek() == ';' || (in_.peek() == '#' && in_.peek(1) == '!')) {
        while (!in_.done() && in_.peek() != '\n') in_.skip();
      } else if (in_.peek() == '#' && in_.peek(1) == '_') {
        in_.skip(2);
        Value dropped;
        if (!form(dropped, depth + 1)) return false;
      } else {
        return true;
      }
    }
  }

  // The next form, blanks before it included.
  bool form(Value& out, int depth) {
    if (depth > kMaxDepth) return in_.too_deep();
    if (!blank(depth)) return false;
    if (in_.done()) return in_.complain("expected a value, but the input ends here");
    switch (const char c = in_.peek()) {
      case '[': return items(out, Kind::list, ']', depth);
      case '(': return items(out, Kind::list, ')', depth);
      case '{': return items(out, Kind::map, '}', depth);
      case '"': in_.skip(); return string(out);
      case '\\': return character(out);
      case ':': return keyword(out);
      case '#': return dispatch(out, depth);
      case '\'': in_.skip(); return form(out, depth + 1);
      case '^': {
        in_.skip();
        Value meta;
        return form(meta, depth + 1) && form(out, depth + 1);
      }
      case ']':
      case ')':
      case '}': return in_.complain(fmt::format("unmatched '{}'", c));
      default: return token(out);
    }
  }

  // A map whose fields go straight into an event. The brace is next.
  bool event(Event& out) {
    out = Event{};
    out.at = in_.at();
    in_.skip();
    for (;;) {
      if (!blank(1)) return false;
      if (in_.done()) return in_.complain(out.at, "this map is not closed");
      if (in_.take('}')) return finish(out, in_);
      std::string_view name = plain_keyword();
      std::string other_name;
      if (name.empty()) {
        Value key;
        if (!form(key, 1)) return false;
        name = other_name = key_text(key);
      }
      if (!blank(1)) return false;
      if (in_.peek() == '}') return in_.complain("a key has no value");
      if (!field_value(out, field_of(out, name))) return false;
    }
  }

  // Tags before a map: #jepsen.history.Op{...}.
  bool skip_tag() {
    while (in_.peek() == '#' && in_.peek(1) != '{' && !ends_token(in_.peek(1))) {
      const std::size_t begin = in_.at();
      take_token();
      if (!blank(1)) return false;
      if (in_.peek() != '{' && in_.peek() != '#') return in_.complain(begin, "no map follows this tag: the history is truncated or corrupt");
    }
    return true;
  }

 private:
  std::string_view take_token() {
    return in_.take_while([](char c) { return !ends_token(c); });
  }

  // Reads a keyword such as :read. For anything else it reads nothing, and the result is empty.
  std::string_view plain_keyword() {
    if (in_.peek() != ':' || in_.peek(1) == ':' || ends_token(in_.peek(1))) return {};
    in_.skip();
    return take_token();
  }

  bool field_value(Event& out, Field field) {
    const std::size_t at = in_.at();
    if (const auto name = field == Field::type || field == Field::f ? plain_keyword() : ""; !name.empty())
      return set_named_field(out, field, name) || set_field(out, field, Value::word(std::string(name)), at, in_);
    Value value;
    loose_ = field == Field::unknown || field == Field::error;
    const bool read = form(value, 1);
    loose_ = false;
    return read && set_field(out, field, std::move(value), at, in_);
  }

  bool items(Value& out, Kind kind, char close, int depth) {
    const std::size_t begin = in_.at();
    in_.skip();
    std::vector<Value> found;
    for (;;) {
      if (!blank(depth)) return false;
      if (in_.done()) return in_.complain(begin, "this bracket is not closed");
      if (in_.take(close)) break;
      found.emplace_back();
      if (!form(found.back(), depth + 1)) return false;
    }
    if (kind == Kind::map && found.size() % 2 != 0) {
      if (loose_) return out = Value::list(std::move(found)), true;
      return in_.complain(begin, "a key in this map has no value");
    }
    out = {kind, std::move(found)};
    if (kind != Kind::list && !put_in_order(out) && !loose_)
      return in_.complain(begin, kind == Kind::map ? "this map has a duplicate key" : "this set has a duplicate value");
    return true;
  }

  bool string(Value& out) {
    const std::size_t begin = in_.at() - 1;
    std::string text;
    while (!in_.take('"')) {
      if (in_.done()) return in_.complain(begin, "this string is not closed");
      const char c = in_.peek();
      in_.skip();
      if (c != '\\') {
        text += c;
      } else if (is_octal(in_.peek())) {
        std::uint32_t code = 0;
        for (int i = 0; i < 3 && is_octal(in_.peek()); ++i, in_.skip())
          code = code * 8 + static_cast<std::uint32_t>(in_.peek() - '0');
        append_utf8(code, text);
      } else if (!escape(in_, text)) {
        return false;
      }
    }
    out = Value::text(std::move(text));
    return true;
  }

  bool character(Value& out) {
    const std::size_t begin = in_.at();
    in_.skip();
    if (in_.done()) return in_.complain(begin, "a character is missing");
    in_.skip();  // whatever it is, a bracket too
    take_token();
    const std::string_view name = in_.since(begin + 1);
    constexpr std::pair<std::string_view, char> kNames[] = {{"newline", '\n'}, {"space", ' '},      {"tab", '\t'},
                                                            {"return", '\r'},  {"backspace", '\b'}, {"formfeed", '\f'}};
    for (const auto& [word, c] : kNames)
      if (name == word) return out = Value::text(std::string(1, c)), true;
    if (name.size() == 5 && name[0] == 'u') {
      std::uint32_t code = 0;
      const auto [end, error] = std::from_chars(name.data() + 1, name.data() + 5, code, 16);
      if (error != std::errc() || end != name.data() + 5) return in_.complain(begin, "invalid character literal");
      std::string text;
      append_utf8(code, text);
      return out = Value::text(std::move(text)), true;
    }
    const bool one = name.size() == 1 || (static_cast<unsigned char>(name[0]) >= 0x80 && name.size() <= 4);
    if (!one) return in_.complain(begin, "invalid character literal");
    return out = Value::text(std::string(name)), true;
  }

  bool keyword(Value& out) {
    const std::size_t begin = in_.at();
    while (in_.peek() == ':') in_.skip();
    const std::size_t from = in_.at();
    take_token();
    if (in_.at() == from) return in_.complain(begin, "this keyword has no name");
    out = Value::word(std::string(in_.since(from)));
    return true;
  }

  // A regular expression, whose backslashes are its own.
  bool pattern(Value& out) {
    const std::size_t begin = in_.at();
    while (in_.peek() != '"' || in_.done()) {
      if (in_.done()) return in_.complain(begin - 1, "this string is not closed");
      in_.skip(in_.peek() == '\\' ? 2 : 1);
    }
    out = Value::text(std::string(in_.since(begin)));
    in_.skip();
    return true;
  }

  // #<Object java.lang.Object@d4602a>, as Clojure printed objects before 1.7. Arrows are part of many names.
  bool object(Value& out, std::size_t begin) {
    int open = 0;
    for (char before = '#'; !in_.done(); in_.skip()) {
      const char c = in_.peek();
      open += c == '<' ? 1 : c == '>' && before != '-' && before != '=' ? -1 : 0;
      before = c;
      if (open > 0) continue;
      in_.skip();
      return out = Value::text(std::string(in_.since(begin))), true;
    }
    return in_.complain(begin, "this object is not closed");
  }

  bool dispatch(Value& out, int depth) {
    const std::size_t begin = in_.at();
    in_.skip();
    if (in_.peek() == '{') return items(out, Kind::set, '}', depth);
    if (in_.take('"')) return pattern(out);
    if (in_.peek() == '<') return object(out, begin);
    if (in_.take('\'')) return form(out, depth + 1);  // a variable
    if (in_.take('#')) {
      const std::size_t from = in_.at();
      take_token();
      const std::string_view name = in_.since(from);
      if (name != "Inf" && name != "-Inf" && name != "NaN") return in_.complain(begin, "expected Inf, -Inf or NaN after ##");
      constexpr double kInfinity = std::numeric_limits<double>::infinity();
      out = Value::real(name == "Inf" ? kInfinity : name == "-Inf" ? -kInfinity : std::numeric_limits<double>::quiet_NaN());
      return true;
    }
    if (ends_token(in_.peek())) return in_.complain(begin, "this tag has no name");
    take_token();
    return form(out, depth + 1);
  }

  bool token(Value& out) {
    const std::size_t begin = in_.at();
    const std::string_view text = take_token();
    if (text.empty()) return in_.complain(begin, "expected a value");
    if (is_digit(text[0])) return number(text, begin, out);
    if (text == "nil") return out = Value{}, true;
    if (text == "true" || text == "false") return out = Value::boolean(text == "true"), true;
    const bool is_signed = text[0] == '-' || text[0] == '+';
    if (!is_digit(text[is_signed && text.size() > 1 ? 1 : 0])) return out = Value::word(std::string(text)), true;
    return number(text, begin, out);
  }

  bool number(std::string_view text, std::size_t begin, Value& out) {
    if (text[0] == '+') text.remove_prefix(1);
    if (hexadecimal(text, out)) return true;
    const std::string_view plain = text.ends_with('N') || text.ends_with('M') ? text.substr(0, text.size() - 1) : text;
    const char* const end = plain.data() + plain.size();
    std::int64_t whole = 0;
    if (const auto read = std::from_chars(plain.data(), end, whole); read.ptr == end && read.ec == std::errc())
      return out = Value::integer(whole), true;
    const std::size_t digits = plain[0] == '-' ? 1 : 0;
    const std::size_t other = plain.find_first_not_of("0123456789", digits);
    const bool ratio = other != std::string_view::npos && plain[other] == '/' && other + 1 < plain.size() &&
                       plain.find_first_not_of("0123456789", other + 1) == std::string_view::npos;
    if (other == std::string_view::npos || ratio) return out = {Kind::big, std::string(plain)}, true;
    double real = 0;
    const auto read = std::from_chars(plain.data(), end, real);
    if (read.ptr == end && read.ec == std::errc()) return out = Value::real(real), true;
    if (loose_) return out = Value::word(std::string(text)), true;
    return in_.complain(begin, fmt::format("'{}' is not a number", text));
  }

  // 0xd4602a, as Java objects have it.
  static bool hexadecimal(std::string_view text, Value& out) {
    const std::size_t sign = text[0] == '-' ? 1 : 0;
    if (!text.substr(sign).starts_with("0x") && !text.substr(sign).starts_with("0X")) return false;
    std::uint64_t whole = 0;
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data() + sign + 2, end, whole, 16);
    if (read.ptr != end || text.size() == sign + 2) return false;
    if (read.ec != std::errc() || whole > static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max()))
      return out = {Kind::big, std::string(text)}, true;
    return out = Value::integer(sign == 0 ? static_cast<std::int64_t>(whole) : -static_cast<std::int64_t>(whole)), true;
  }

  Cursor& in_;
  bool loose_ = false;  // within what nobody judges, as exceptions: only brackets and strings have to be right
};

}  // namespace

Status edn_events(std::string_view name, std::string_view text, const EventSink& sink) {
  Cursor in(name, text);
  EdnParser parser(in);
  const auto bad = [&]() -> Status { return fail(in.error()); };
  if (!parser.blank(0)) return bad();
  const Error unclosed = in.error(in.at(), "this bracket is not closed: the history is truncated");
  const char close = in.peek() == '[' ? ']' : in.peek() == '(' ? ')' : '\0';
  if (close != '\0') in.skip();
  bool closed = close == '\0';
  Event event;
  for (;;) {
    if (!parser.blank(0) || !parser.skip_tag()) return bad();
    if (in.done()) break;
    if (!closed && in.take(close)) {
      closed = true;
      if (!parser.blank(0)) return bad();
      if (!in.done()) return fail(in.error(in.at(), "unexpected text follows the end of the history"));
      break;
    }
    if (in.peek() != '{') return fail(in.error(in.at(), "an operation must be a map, {...}"));
    if (!parser.event(event) || !sink(event, in)) return bad();
  }
  if (!closed) return fail(unclosed);
  return {};
}

Result<Value> parse_edn(std::string_view text) {
  Cursor in("value", text);
  EdnParser parser(in);
  Value value;
  if (!parser.form(value, 0) || !parser.blank(0)) return fail(in.error());
  if (!in.done()) return fail(in.error(in.at(), "unexpected text follows the value"));
  return value;
}

Result<std::vector<Value>> take_edn(std::string_view& text, std::size_t most) {
  Cursor in("value", text);
  EdnParser parser(in);
  std::vector<Value> values;
  while (values.size() < most) {
    if (!parser.blank(0)) return fail(in.error());
    if (in.done()) break;
    values.emplace_back();
    if (!parser.form(values.back(), 0)) return fail(in.error());
  }
  text.remove_prefix(std::min(in.at(), text.size()));
  return values;
}

}  // namespace ordeal::formats
