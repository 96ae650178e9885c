// A datum of a history that somebody else wrote: what EDN and JSON can say, in one type.
//
// Two values are the same if they are written the same: 1 is not 1.0, and "a" is not :a. Sets and maps are kept sorted, so
// that their order in the file does not matter. A tagged value (#inst "...", #jepsen.history.Op{...}) is what the tag
// stands before.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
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

  Kind kind = Kind::nil;  // read only: it decides what `data_` owns

  Value() = default;
  Value(Kind text_kind, std::string text);
  Value(Kind items_kind, std::vector<Value> items);
  Value(const Value& other);
  Value(Value&& other) noexcept : kind(std::exchange(other.kind, Kind::nil)), data_(other.data_) {}
  Value& operator=(Value other) noexcept {
    std::swap(kind, other.kind);
    std::swap(data_, other.data_);
    return *this;
  }
  ~Value() {
    if (kind >= Kind::text) destroy();
  }

  static Value boolean(bool yes) { return {Kind::boolean, Data{.number = yes ? 1 : 0}}; }
  static Value integer(std::int64_t number) { return {Kind::integer, Data{.number = number}}; }
  static Value real(double number) { return {Kind::real, Data{.real = number}}; }
  static Value text(std::string text) { return {Kind::text, std::move(text)}; }
  static Value word(std::string text) { return {Kind::word, std::move(text)}; }
  static Value list(std::vector<Value> items) { return {Kind::list, std::move(items)}; }

  bool is_nil() const { return kind == Kind::nil; }
  bool is_true() const { return kind == Kind::boolean && data_.number != 0; }
  // The number of an integer, the text of a string or word, the items of a list, set or map; null for anything else.
  const std::int64_t* number() const { return kind == Kind::integer ? &data_.number : nullptr; }
  const double* real_number() const { return kind == Kind::real ? &data_.real : nullptr; }
  const std::string* name() const { return kind == Kind::text || kind == Kind::word ? data_.text : nullptr; }
  const std::string* big_digits() const { return kind == Kind::big ? data_.text : nullptr; }
  const std::vector<Value>* items() const { return kind >= Kind::list ? data_.items : nullptr; }
  std::vector<Value>* items() { return kind >= Kind::list ? data_.items : nullptr; }
  bool is_list(std::size_t size) const { return kind == Kind::list && data_.items->size() == size; }
  bool is_named(std::string_view what) const { return name() != nullptr && *name() == what; }

 private:
  // A history holds three values per operation, and std::variant would triple their size.
  union Data {
    std::int64_t number;
    double real;
    std::string* text;
    std::vector<Value>* items;
  };

  Value(Kind scalar_kind, Data data) : kind(scalar_kind), data_(data) {}
  void destroy() noexcept;

  Data data_{.number = 0};
};

bool operator==(const Value& a, const Value& b);

// As it would stand in a file, on one line. The EDN text is also the value's identity: equal values, equal texts.
std::string to_edn(const Value& value);
std::string to_json(const Value& value);  // words and characters become strings, sets lists
std::string brief_edn(const Value& value);  // for messages: without the middle of a long text
// The identity of a value that names something: 3, "3" and :3 are one, as JSON has only strings as names in an object.
std::string key_text(const Value& value);
Value key_named(std::string name);  // the whole number that it spells, or else the text

// Some writers have only floating-point numbers, so 2.0 counts as 2.
std::optional<std::int64_t> whole_number(const Value& value);

// Sorts a set's items or a map's entries. False if one of them is there twice.
bool put_in_order(Value& set_or_map);

}  // namespace ordeal::formats
