// A datum of a history that somebody else wrote: what EDN and JSON can say, in one type.
//
// Two values are the same if they are written the same: 1 is not 1.0, and "a" is not :a. Sets and maps are kept sorted, so
// that their order in the file does not matter. A tagged value (#inst "...", #jepsen.history.Op{...}) is what the tag
// stands before.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace ordeal::formats {

struct Value {
  enum class Kind : std::uint8_t {
    nil,
    boolean,
    integer,
    real,
    text,  // a string, or one character
    word,  // a keyword without its colon, or a symbol
    big,   // a number that fits no machine type, as it is written
    list,  // of either bracket
    set,
    map,  // items: key, value, key, value, ...
  };

  Kind kind = Kind::nil;
  std::variant<std::int64_t, double, std::string, std::vector<Value>> data;

  static Value boolean(bool yes) { return {Kind::boolean, std::int64_t{yes}}; }
  static Value integer(std::int64_t number) { return {Kind::integer, number}; }
  static Value real(double number) { return {Kind::real, number}; }
  static Value text(std::string text) { return {Kind::text, std::move(text)}; }
  static Value word(std::string text) { return {Kind::word, std::move(text)}; }
  static Value list(std::vector<Value> items) { return {Kind::list, std::move(items)}; }

  bool is_nil() const { return kind == Kind::nil; }
  // The number of an integer, the text of a string or word, the items of a list, set or map; null for anything else.
  const std::int64_t* number() const { return kind == Kind::integer ? &std::get<0>(data) : nullptr; }
  const std::string* name() const { return kind == Kind::text || kind == Kind::word ? &std::get<2>(data) : nullptr; }
  const std::vector<Value>* items() const { return kind >= Kind::list ? &std::get<3>(data) : nullptr; }
  bool is_list(std::size_t size) const { return kind == Kind::list && std::get<3>(data).size() == size; }
  bool is_named(std::string_view what) const { return name() != nullptr && *name() == what; }
};

bool operator==(const Value& a, const Value& b);

// As it would stand in a file, on one line. The EDN text is also the value's identity: equal values, equal texts.
std::string to_edn(const Value& value);
std::string to_json(const Value& value);  // words and characters become strings, sets lists
// The identity of a value that names something: 3, "3" and :3 are one, as JSON has only strings as names in an object.
std::string key_text(const Value& value);
Value key_named(std::string name);  // the whole number that it spells, or else the text

// Sorts a set's items or a map's entries. False if one of them is there twice.
bool put_in_order(Value& set_or_map);

}  // namespace ordeal::formats
