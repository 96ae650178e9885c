// Puts events together to operations.
#include "checker/formats/history.h"

#include <algorithm>
#include <fstream>
#include <unordered_map>

#include "checker/evidence/sort.h"
#include "checker/formats/events.h"

namespace ordeal::formats {
namespace {

class Pairing {
 public:
  Pairing(History& into, std::string_view text, const Semantics& semantics) : into_(into), text_(text), semantics_(semantics) {}

  bool take(Event& event, Cursor& in) {
    std::int64_t process = 0;
    if (!client(event, process)) return ++into_.ignored, true;
    ++position_;
    if (semantics_.order == Semantics::Order::times && event.time_ns < 0)
      return in.complain(event.at, "no time here, but order=times needs one in every line");
    const std::uint64_t when =
        semantics_.order == Semantics::Order::times ? static_cast<std::uint64_t>(event.time_ns) : position_;
    const auto open = open_.find(process);
    if (event.type == Event::Type::invoke) {
      if (open != open_.end())
        return in.complain(event.at, fmt::format("process {} invokes {} while its {} of line {} has no end", into_.process_name(process),
                                                 event.function, into_.operations[open->second].function,
                                                 into_.operations[open->second].line));
      open_[process] = into_.operations.size();
      begin(event, process, when);
      return true;
    }
    if (open == open_.end()) {
      if (event.type == Event::Type::info) return ++into_.ignored, true;
      return in.complain(event.at, fmt::format("process {} ends {}, which it did not begin", into_.process_name(process), event.function));
    }
    Operation& operation = into_.operations[open->second];
    open_.erase(open);
    return end(event, operation, when, in);
  }

 private:
  // Numbers are clients, and so are names but a nemesis'.
  bool client(const Event& event, std::int64_t& process) {
    if (event.process.number() != nullptr) return process = *event.process.number(), process >= 0;
    if (event.process.name() == nullptr || *event.process.name() == "nemesis") return false;
    const auto [found, fresh] = names_.try_emplace(*event.process.name(), -1 - static_cast<std::int64_t>(into_.named.size()));
    if (fresh) into_.named.push_back(*event.process.name());
    process = found->second;
    return true;
  }

  void begin(Event& event, std::int64_t process, std::uint64_t when) {
    line_ += static_cast<std::uint32_t>(std::count(text_.begin() + static_cast<std::ptrdiff_t>(counted_),
                                                   text_.begin() + static_cast<std::ptrdiff_t>(event.at), '\n'));
    counted_ = event.at;
    Operation& operation = into_.operations.emplace_back();
    operation.process = process;
    operation.invoke = when;
    operation.invoke_ns = event.time_ns;
    operation.function = std::move(event.function);
    operation.key = std::move(event.key);
    operation.every_key = event.every_key;
    operation.moved = event.moved;
    operation.argument = std::move(event.value);
    operation.line = line_;
  }

  bool end(Event& event, Operation& operation, std::uint64_t when, Cursor& in) {
    if (!event.function.empty() && event.function != operation.function)
      return in.complain(event.at, fmt::format("{} ends here, but process {} has begun {} in line {}", event.function,
                                               into_.process_name(operation.process), operation.function, operation.line));
    if (when < operation.invoke)
      return in.complain(event.at, fmt::format("this {} ends before it began in line {}", operation.function, operation.line));
    if (event.has_key && key_text(event.key) != key_text(operation.key))
      return in.complain(event.at, fmt::format("another key than in line {}, where this {} began", operation.line, operation.function));
    operation.outcome = event.type == Event::Type::ok     ? Outcome::ok
                        : event.type == Event::Type::fail ? Outcome::fail
                                                          : Outcome::info;
    operation.ret = operation.outcome == Outcome::info ? kNever : when;
    operation.ret_ns = event.time_ns;
    operation.moved = operation.moved || event.moved;
    operation.result = std::move(event.value);
    operation.error = std::move(event.error);
    return true;
  }

  History& into_;
  const std::string_view text_;
  const Semantics semantics_;
  std::unordered_map<std::int64_t, std::size_t> open_;  // by process: its operation
  std::unordered_map<std::string, std::int64_t> names_;
  std::uint64_t position_ = 0;
  std::size_t counted_ = 0;  // bytes whose lines are counted
  std::uint32_t line_ = 1;
};

// What was asked about a key alone, and answered with that key and something else: a keyed read, and nothing else.
bool repeats_key(const Operation& operation) {
  const Value& asked = operation.argument;
  const Value& told = operation.result;
  return operation.outcome == Outcome::ok && asked.is_list(2) && told.is_list(2) && asked.items()->back().is_nil() &&
         !told.items()->back().is_nil() && asked.items()->front() == told.items()->front();
}

// jepsen.independent puts the key into the value: [key value]. A compare-and-set alone looks the same, and so does a list of
// two micro-operations; a read is asked with nil, so a pair there says it all. Where some operations have no key the others
// have to prove that they have one.
bool looks_keyed(const History& history) {
  bool telling = false, all = true, proven = false;
  for (const Operation& operation : history.operations) {
    if (!operation.argument.is_list(2)) {
      all = false;
      continue;
    }
    if (operation.argument.items()->front().kind >= Value::Kind::list) return false;
    telling = telling || operation.argument.items()->back().is_nil() || operation.argument.items()->back().is_list(2);
    proven = proven || repeats_key(operation);
  }
  return all ? telling : proven;
}

// As jepsen.independent has it, an operation without a key belongs to every key.
Status split_keys(History& history, std::string_view name) {
  const auto has_key = [](const Operation& operation) { return operation.argument.is_list(2); };
  const bool any = std::ranges::any_of(history.operations, has_key);
  for (Operation& operation : history.operations) {
    if (any && !has_key(operation)) {
      operation.every_key = true;
      continue;
    }
    if (!any)
      return fail(Errc::corrupt, fmt::format("{}:{}: {} is no pair of key and value (keys=none says that there are none)", name,
                                             operation.line, to_edn(operation.argument)));
    const auto second = [](Value& pair) {
      Value value = std::move(std::get<3>(pair.data)[1]);
      pair = std::move(value);
    };
    operation.key = operation.argument.items()->front();
    second(operation.argument);
    if (operation.result.is_list(2) && operation.result.items()->front() == operation.key) second(operation.result);
  }
  return {};
}

}  // namespace

namespace {

bool says_yes(const Value& value) {
  const bool empty = value.items() != nullptr && value.items()->empty();
  return !value.is_nil() && !empty && !(value == Value::boolean(false));
}

// A list of micro-operations, each of which begins with its name.
bool is_transaction(const Value& value) {
  return value.kind == Value::Kind::list && std::ranges::all_of(*value.items(), [](const Value& mop) {
    return mop.kind == Value::Kind::list && !mop.items()->empty() && mop.items()->front().name() != nullptr;
  });
}

}  // namespace

std::string History::process_name(std::int64_t process) const {
  return process >= 0 ? std::to_string(process) : named[static_cast<std::size_t>(-1 - process)];
}

bool set_field(Event& event, std::string_view field, Value&& value, std::size_t at, Cursor& in) {
  if (field == "type") {
    using Type = Event::Type;
    event.type = value.is_named("invoke") ? Type::invoke
                 : value.is_named("ok")   ? Type::ok
                 : value.is_named("fail") ? Type::fail
                 : value.is_named("info") ? Type::info
                                          : Type::none;
    if (event.type == Type::none) return in.complain(at, "a type is invoke, ok, fail or info, not " + to_edn(value));
  } else if (field == "f") {
    if (value.is_nil()) return true;  // some notes have none
    if (value.name() == nullptr) return in.complain(at, "a function is a name, not " + to_edn(value));
    event.function = *value.name();
  } else if (field == "process") {
    event.process = std::move(value);
  } else if (field == "value") {
    event.value = std::move(value);
  } else if (field == "key") {
    event.key = std::move(value);
    event.has_key = true;
  } else if (field == "time") {
    const bool real = value.kind == Value::Kind::real && std::get<1>(value.data) >= 0 && std::get<1>(value.data) < 9e18;
    if (!real && !value.is_nil() && (value.number() == nullptr || *value.number() < 0))
      return in.complain(at, "a time is a number of nanoseconds from 0, not " + to_edn(value));
    if (!value.is_nil()) event.time_ns = real ? static_cast<std::int64_t>(std::get<1>(value.data)) : *value.number();
  } else if (field == "rebalance-log" || field == "seek-to-beginning?" || field == "moved") {
    event.moved = event.moved || says_yes(value);
  } else if (field == "every-key") {
    event.every_key = says_yes(value);
  } else if (field == "error") {
    event.error = key_text(value);
  }
  return true;
}

bool is_field(std::string_view field) {
  constexpr std::string_view kFields[] = {"type",      "f",     "process",       "value",              "key",  "time",
                                          "every-key", "error", "rebalance-log", "seek-to-beginning?", "moved"};
  return std::ranges::find(kFields, field) != std::end(kFields);
}

bool finish(Event& event, Cursor& in) {
  if (event.type == Event::Type::none) return in.complain(event.at, "an event without a type");
  if (event.type == Event::Type::invoke && event.function.empty() && is_transaction(event.value)) event.function = "txn";
  if (event.type == Event::Type::invoke && event.function.empty()) return in.complain(event.at, "an invocation without f, its function");
  if (event.type != Event::Type::info && event.process.is_nil()) return in.complain(event.at, "an event without a process");
  return true;
}

Result<Format> parse_format(std::string_view name) {
  if (name == "jsonl" || name == "json") return Format::jsonl;
  if (name == "edn") return Format::edn;
  if (name == "log" || name == "txt") return Format::log;
  return fail(Errc::invalid_argument, fmt::format("'{}' is no format of histories: jsonl, edn or log", name));
}

Result<History> read(std::string_view name, std::string_view text, Format format, const Semantics& semantics) {
  History history;
  history.name = name;
  Pairing pairing(history, text, semantics);
  const EventSink sink = [&](Event& event, Cursor& in) { return pairing.take(event, in); };
  const auto events = format == Format::edn ? edn_events : format == Format::log ? log_events : json_events;
  ORDEAL_TRY(events(name, text, sink));
  const bool has_keys = std::ranges::any_of(history.operations, [](const Operation& o) { return !o.key.is_nil(); });
  const bool tuples = semantics.keys == Semantics::Keys::tuples ||
                      (semantics.keys == Semantics::Keys::automatic && !has_keys && looks_keyed(history));
  if (tuples) ORDEAL_TRY(split_keys(history, name));
  checker::sort_stably(history.operations, &Operation::invoke);
  return history;
}

Result<History> read_file(const std::string& path, Format format, const Semantics& semantics) {
  std::ifstream in(path, std::ios::binary | std::ios::ate);
  if (!in) return fail(Errc::not_found, path + ": cannot be read");
  std::string text(static_cast<std::size_t>(std::max<std::streamoff>(in.tellg(), 0)), '\0');
  in.seekg(0);
  if (!in.read(text.data(), static_cast<std::streamsize>(text.size()))) return fail(Errc::io, path + ": cannot be read to its end");
  return read(path, text, format, semantics);
}

}  // namespace ordeal::formats
