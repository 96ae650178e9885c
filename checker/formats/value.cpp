#include "checker/formats/value.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <utility>

#include "broker/base/check.h"

namespace ordeal::formats {
namespace {

using Kind = Value::Kind;

void quote(const std::string& text, std::string& out) {
  out += '"';
  for (const char c : text) {
    switch (c) {
      case '"': out += "\\\""; break;
      case '\\': out += "\\\\"; break;
      case '\n': out += "\\n"; break;
      case '\r': out += "\\r"; break;
      case '\t': out += "\\t"; break;
      default:
        if (static_cast<unsigned char>(c) < 0x20)
          out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
        else
          out += c;
    }
  }
  out += '"';
}

std::string real_text(double number, bool json) {
  if (std::isnan(number)) return json ? "null" : "##NaN";
  if (std::isinf(number)) return json ? (number > 0 ? "1e999" : "-1e999") : (number > 0 ? "##Inf" : "##-Inf");
  std::string text = fmt::format("{}", number);
  if (text.find_first_of(".e") == std::string::npos) text += ".0";
  return text;
}

void edn(const Value& value, std::string& out);

void edn_items(const Value& value, std::string_view open, char close, std::string& out) {
  out += open;
  bool first = true;
  for (const Value& item : *value.items()) {
    if (!first) out += ' ';
    first = false;
    edn(item, out);
  }
  out += close;
}

void edn(const Value& value, std::string& out) {
  switch (value.kind) {
    case Kind::nil: out += "nil"; break;
    case Kind::boolean: out += value.is_true() ? "true" : "false"; break;
    case Kind::integer: out += std::to_string(*value.number()); break;
    case Kind::real: out += real_text(*value.real_number(), false); break;
    case Kind::text: quote(*value.name(), out); break;
    case Kind::word: out += ':' + *value.name(); break;
    case Kind::big: out += *value.big_digits(); break;
    case Kind::list: edn_items(value, "[", ']', out); break;
    case Kind::set: edn_items(value, "#{", '}', out); break;
    case Kind::map: edn_items(value, "{", '}', out); break;
  }
}

void json(const Value& value, std::string& out) {
  switch (value.kind) {
    case Kind::nil: out += "null"; break;
    case Kind::boolean: out += value.is_true() ? "true" : "false"; break;
    case Kind::integer: out += std::to_string(*value.number()); break;
    case Kind::real: out += real_text(*value.real_number(), true); break;
    case Kind::text:
    case Kind::word: quote(*value.name(), out); break;
    case Kind::big:
      if (const auto& digits = *value.big_digits(); digits.find('/') == std::string::npos)
        out += digits;
      else
        quote(digits, out);
      break;
    case Kind::list:
    case Kind::set: {
      out += '[';
      bool first = true;
      for (const Value& item : *value.items()) {
        if (!first) out += ',';
        first = false;
        json(item, out);
      }
      out += ']';
      break;
    }
    case Kind::map: {
      out += '{';
      const auto& items = *value.items();
      for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
        if (i > 0) out += ',';
        quote(key_text(items[i]), out);
        out += ':';
        json(items[i + 1], out);
      }
      out += '}';
      break;
    }
  }
}

}  // namespace

Value::Value(Kind text_kind, std::string text) : kind(text_kind), data_{.text = new std::string(std::move(text))} {
  ORDEAL_CHECK(kind >= Kind::text && kind < Kind::list);
}

Value::Value(Kind items_kind, std::vector<Value> items)
    : kind(items_kind), data_{.items = new std::vector<Value>(std::move(items))} {
  ORDEAL_CHECK(kind >= Kind::list);
}

Value::Value(const Value& other) : kind(other.kind), data_(other.data_) {
  if (kind >= Kind::list)
    data_.items = new std::vector<Value>(*other.data_.items);
  else if (kind >= Kind::text)
    data_.text = new std::string(*other.data_.text);
}

void Value::destroy() noexcept {
  if (kind >= Kind::list)
    delete data_.items;
  else
    delete data_.text;
}

bool operator==(const Value& a, const Value& b) {
  if (a.kind != b.kind) return false;
  if (a.number() != nullptr) return *a.number() == *b.number();
  if (a.name() != nullptr) return *a.name() == *b.name();
  if (a.items() != nullptr) return *a.items() == *b.items();
  if (a.big_digits() != nullptr) return *a.big_digits() == *b.big_digits();
  if (a.real_number() != nullptr)  // one that is no number is itself, and zero has a sign, as in the text
    return std::bit_cast<std::uint64_t>(*a.real_number()) == std::bit_cast<std::uint64_t>(*b.real_number());
  return a.is_true() == b.is_true();
}

std::string to_edn(const Value& value) {
  std::string out;
  edn(value, out);
  return out;
}

std::string brief_edn(const Value& value) {
  constexpr std::size_t kHead = 40, kTail = 56;
  const std::string text = to_edn(value);
  return text.size() <= kHead + kTail + 5 ? text : text.substr(0, kHead) + " ... " + text.substr(text.size() - kTail);
}

std::string to_json(const Value& value) {
  std::string out;
  json(value, out);
  return out;
}

std::string key_text(const Value& value) { return value.name() != nullptr ? *value.name() : to_edn(value); }

Value key_named(std::string name) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  const bool whole = error == std::errc() && end == name.data() + name.size() && std::to_string(number) == name;
  return whole ? Value::integer(number) : Value::text(std::move(name));
}

std::optional<std::int64_t> whole_number(const Value& value) {
  if (value.number() != nullptr) return *value.number();
  const double* const real = value.real_number();
  if (real != nullptr && std::abs(*real) <= 0x1p53 && *real == std::trunc(*real)) return static_cast<std::int64_t>(*real);
  return std::nullopt;
}

bool put_in_order(Value& value) {
  auto& items = *value.items();
  const std::size_t step = value.kind == Kind::map ? 2 : 1;
  std::vector<std::pair<std::string, std::size_t>> order;
  for (std::size_t i = 0; i < items.size(); i += step) order.emplace_back(to_edn(items[i]), i);
  std::ranges::sort(order);
  std::vector<Value> sorted;
  sorted.reserve(items.size());
  for (const auto& [text, at] : order)
    for (std::size_t i = at; i < at + step; ++i) sorted.push_back(std::move(items[i]));
  items = std::move(sorted);
  return std::ranges::adjacent_find(order, {}, &std::pair<std::string, std::size_t>::first) == order.end();
}

}  // namespace ordeal::formats
