// Puts events together to operations.
#include "checker/formats/history.h"

#include <algorithm>
#include <cmath>
#include <unordered_map>

#include "broker/base/check.h"
#include "broker/base/printable.h"
#include "checker/evidence/sort.h"
#include "checker/formats/events.h"
#include "checker/formats/input.h"
#include "checker/formats/unnamed.h"

namespace ordeal::formats {
namespace {

// A list of micro-operations, each of which begins with its name.
bool is_transaction(const Value& value) {
  return value.kind == Value::Kind::list && std::ranges::all_of(*value.items(), [](const Value& mop) {
    return mop.kind == Value::Kind::list && !mop.items()->empty() && mop.items()->front().name() != nullptr;
  });
}

// Functions whose value is a result alone.
bool is_query(std::string_view function) {
  constexpr std::string_view kQueries[] = {"read", "get", "fetch", "dequeue", "drain", "end", "tail", "list-end", "generate"};
  return std::ranges::count(kQueries, function) > 0;
}

// Whether a model would check this event. A nemesis has other functions.
bool is_client_function(const Event& event) {
  constexpr std::string_view kOthers[] = {"write",  "put",     "commit", "cas",  "acquire", "release", "lock",
                                          "unlock", "enqueue", "append", "send", "poll",    "txn",     "add",
                                          "broadcast", "transfer"};
  return is_query(event.function) || std::ranges::count(kOthers, event.function) > 0 || (event.function.empty() && is_transaction(event.value));
}

// As a process or a key, 2.0 is 2.
Value whole_if_possible(Value value) {
  const auto whole = value.real_number() != nullptr ? whole_number(value) : std::nullopt;
  return whole ? Value::integer(*whole) : std::move(value);
}

class Pairing {
 public:
  Pairing(History& into, std::string_view text, const Semantics& semantics, std::string* disposable)
      : into_(into), text_(text), semantics_(semantics), disposable_(disposable) {
    // Most operations take two lines. Growing the vector would copy it, which doubles the memory for a moment.
    constexpr std::size_t kLineBytesMin = 32;
    std::size_t lines = 0;
    for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n', end + 1)) ++lines;
    into.operations.reserve(std::min(lines, text.size() / kLineBytesMin) / 8 * 5);
  }

  bool take(Event& event, Cursor& in) {
    count_lines(event.at, in);
    if (event.type == Event::Type::none) {
      if (event.may_be_truncated) into_.truncated_line = line_;
      return into_.skipped.add("lines that are not events", line_), true;
    }
    if (event.process.is_named("nemesis")) return ignore("nemesis events");
    if (!settle_process(event, in)) return false;
    if (event.process.is_nil()) return ignore("info events without a process");
    if (event.process.number() != nullptr && *event.process.number() < 0 && !is_client_function(event) && !is_open(event))
      return ignore("events of negative processes");
    const std::int64_t process = number_of(event.process);
    const auto open = open_.find(process);
    const bool is_note = into_.completions_only ? !is_client_function(event) : open == open_.end();
    if (event.type == Event::Type::info && is_note) return ignore("info events without an invocation");
    for (const std::string& field : event.unknown_fields) into_.skipped.add(fmt::format("unknown field \"{:.40}\"", printable(field)), line_);
    if (into_.operations.empty() && semantics_.times_optional && event.time_ns < 0) {
      semantics_.order = Semantics::Order::lines;
      into_.order_from_lines = true;
    }
    if (into_.order_from_lines && event.time_ns >= 0)
      return in.complain(event.at, "this event has a time, but the first one has none; add it, or choose order=lines");
    if (semantics_.order == Semantics::Order::times && event.time_ns < 0)
      return in.complain(event.at, "this event has no time, but order=times needs one in every line");
    if (semantics_.order == Semantics::Order::times && event.fractional_time)
      return in.complain(event.at, "this time has a fraction, but order=times needs an integer number of nanoseconds");
    position_ += into_.completions_only ? 2 : 1;  // leaves room for the assumed invocation
    const std::uint64_t when =
        semantics_.order == Semantics::Order::times ? static_cast<std::uint64_t>(event.time_ns) : position_;
    if (into_.completions_only) return complete_alone(event, process, when, in);
    if (event.type == Event::Type::invoke) {
      if (open != open_.end())
        return in.complain(event.at, fmt::format("process {} invokes {} while its {} from line {} has not completed", into_.process_name(process),
                                                 event.function, into_.operations[open->second].function,
                                                 into_.operations[open->second].line));
      open_[process] = into_.operations.size();
      begin(event, process, when);
      return true;
    }
    if (open == open_.end()) {
      began_with_completion_ = into_.operations.empty();
      return in.complain(event.at, fmt::format("process {} completes {}, which it did not invoke", into_.process_name(process),
                                               event.function.empty() ? "an operation" : event.function));
    }
    Operation& operation = into_.operations[open->second];
    open_.erase(open);
    return end(event, operation, when, in);
  }

  bool began_with_completion() const { return began_with_completion_; }
  bool met_invocation() const { return met_invocation_; }

 private:
  // Once there is an operation, the text is not read a second time, so the memory of finished lines can be freed.
  void count_lines(std::size_t until, Cursor& in) {
    constexpr std::size_t kDiscardEvery = 4 << 20;
    const std::string_view before = text_.substr(0, until);
    for (std::size_t end = before.find('\n', counted_); end != std::string_view::npos; end = before.find('\n', end + 1)) {
      ++line_;
      line_begin_ = end + 1;
    }
    counted_ = until;
    if (disposable_ == nullptr || into_.operations.empty() || line_begin_ < discarded_ + kDiscardEvery) return;
    in.forget_before(line_begin_, line_);
    discard_pages(std::span(*disposable_).subspan(discarded_, line_begin_ - discarded_));
    discarded_ = line_begin_;
  }

  // The first operation decides whether the history names its processes. A mixture would hide a missing field.
  bool settle_process(Event& event, Cursor& in) {
    const bool unnamed = event.process.is_nil(), info = event.type == Event::Type::info;
    if (into_.operations.empty() && (!info || (into_.completions_only && is_client_function(event)))) into_.unnamed_processes = unnamed;
    if (!into_.unnamed_processes) return !unnamed || info || in.complain(event.at, "this event has no process");
    if (!unnamed) return in.complain(event.at, "this event has a process, but the first operation has none");
    if (into_.completions_only) return event.process = Value::integer(std::ssize(into_.operations)), true;
    began_with_completion_ = into_.operations.empty() && event.type != Event::Type::invoke && !info;
    return unnamed_.assign(event, into_.operations, in);
  }

  bool ignore(std::string_view what) {
    ++into_.ignored;
    into_.skipped.add(what, line_);
    return true;
  }

  // Any value other than a number from 0 is the name of a client.
  std::int64_t number_of(const Value& process) {
    if (process.number() != nullptr && *process.number() >= 0) return *process.number();
    const auto [found, fresh] = names_.try_emplace(key_text(process), -1 - static_cast<std::int64_t>(into_.named.size()));
    if (fresh) into_.named.push_back(found->first);
    return found->second;
  }

  bool is_open(const Event& event) const {
    const auto known = names_.find(key_text(event.process));
    return known != names_.end() && open_.contains(known->second);
  }

  // A process runs one operation at a time, so the earliest possible invocation is its previous completion.
  bool complete_alone(Event& event, std::int64_t process, std::uint64_t when, Cursor& in) {
    met_invocation_ = event.type == Event::Type::invoke;
    if (met_invocation_) return in.complain(event.at, "this is an invocation, but the history so far has only "
                                                      "completions");
    if (event.function.empty() && !is_transaction(event.value)) return in.complain(event.at, "a completion without an invocation needs f, its function");
    if (event.function.empty()) event.function = "txn";
    Event invocation = event;
    invocation.time_ns = -1;
    std::uint64_t& previous = completed_[process];
    begin(invocation, process, previous + (semantics_.order == Semantics::Order::lines ? 1 : 0));
    previous = when;
    return end(event, into_.operations.back(), when, in);
  }

  void begin(Event& event, std::int64_t process, std::uint64_t when) {
    Operation& operation = into_.operations.emplace_back();
    operation.process = process;
    operation.invoke = when;
    operation.invoke_ns = event.time_ns;
    operation.function = std::move(event.function);
    operation.key = std::move(event.key);
    operation.every_key = event.every_key;
    operation.moved = event.moved;
    operation.final = event.final;
    operation.has_argument = event.has_value;
    operation.argument = std::move(event.value);
    operation.line = line_;
  }

  bool end(Event& event, Operation& operation, std::uint64_t when, Cursor& in) {
    if (!event.function.empty() && event.function != operation.function)
      return in.complain(event.at, fmt::format("{} completes here, but process {} invoked {} in line {}", event.function,
                                               into_.process_name(operation.process), operation.function, operation.line));
    if (when < operation.invoke)
      return in.complain(event.at, fmt::format("this {} completes before its invocation in line {}", operation.function, operation.line));
    if (event.has_key && event.key != operation.key && key_text(event.key) != key_text(operation.key))
      return in.complain(event.at, fmt::format("the key differs from that in line {}, where this {} was invoked", operation.line, operation.function));
    operation.outcome = event.type == Event::Type::ok     ? Outcome::ok
                        : event.type == Event::Type::fail ? Outcome::fail
                                                          : Outcome::info;
    operation.ret = operation.outcome == Outcome::info ? kNever : when;
    operation.ret_ns = event.time_ns;
    operation.moved = operation.moved || event.moved;
    operation.final = operation.final || event.final;
    if (event.may_be_truncated && (is_query(operation.function) || !(event.value == operation.argument))) into_.truncated_line = line_;
    operation.has_result = event.has_value;
    operation.end_line = line_;
    operation.result = std::move(event.value);
    if (!event.error.empty()) operation.error = Value::text(std::move(event.error));
    return true;
  }

  History& into_;
  const std::string_view text_;
  Semantics semantics_;
  UnnamedProcesses unnamed_;
  std::string* const disposable_;  // owns the text; null if that must be preserved
  std::unordered_map<std::int64_t, std::size_t> open_;  // by process: its operation
  std::unordered_map<std::string, std::int64_t> names_;
  std::unordered_map<std::int64_t, std::uint64_t> completed_;  // by process: its last completion, without invocations
  bool began_with_completion_ = false, met_invocation_ = false;
  std::uint64_t position_ = 0;
  std::size_t counted_ = 0;  // bytes whose lines are counted
  std::size_t line_begin_ = 0, discarded_ = 0;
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
      return fail(Errc::corrupt, fmt::format("{}:{}: {} is not a [key value] pair (use --semantics keys=none if the "
                                             "history has no keys)", name,
                                             operation.line, to_edn(operation.argument)));
    const auto second = [](Value& pair) {
      Value value = std::move((*pair.items())[1]);
      pair = std::move(value);
    };
    operation.key = whole_if_possible(operation.argument.items()->front());
    second(operation.argument);
    if (operation.result.is_list(2) && key_text(whole_if_possible(operation.result.items()->front())) == key_text(operation.key))
      second(operation.result);
  }
  return {};
}

// Without invocations there are no reads of [key nil], which would show that pairs are keys with values.
Status reject_ambiguous_pairs(const History& history) {
  const auto is_pair = [](const Operation& o) { return o.argument.is_list(2) && o.argument.items()->front().kind < Value::Kind::list; };
  const auto query = std::ranges::find_if(history.operations, is_query, &Operation::function);
  if (query == history.operations.end() || !std::ranges::all_of(history.operations, is_pair)) return {};
  return fail(Errc::corrupt, fmt::format("{}:{}: {} could be a value or a key with a value; choose --semantics keys=none or keys=tuples",
                                         history.name, query->line, to_edn(query->argument)));
}

Result<History> paired(std::string_view name, std::string_view text, Format format, const Semantics& semantics,
                       std::string* disposable) {
  const auto events = format == Format::edn ? edn_events : format == Format::log ? log_events : json_events;
  History history{.name = std::string(name)}, completions{.name = history.name, .completions_only = true};
  Pairing pairing(history, text, semantics, disposable);
  const Status first = events(name, text, [&](Event& event, Cursor& in) { return pairing.take(event, in); });
  if (first) return history;
  if (!pairing.began_with_completion()) return fail(first.error());
  Pairing without_invocations(completions, text, semantics, disposable);
  const Status second = events(name, text, [&](Event& event, Cursor& in) { return without_invocations.take(event, in); });
  if (second) return completions;
  return fail(without_invocations.met_invocation() ? first.error() : second.error());
}

Result<History> interpreted(Result<History> read, const Semantics& semantics) {
  if (!read) return read;
  History& history = *read;
  const bool has_keys = std::ranges::any_of(history.operations, [](const Operation& o) { return !o.key.is_nil(); });
  const bool tuples = semantics.keys == Semantics::Keys::tuples ||
                      (semantics.keys == Semantics::Keys::automatic && !has_keys && looks_keyed(history));
  if (tuples) ORDEAL_TRY(split_keys(history, history.name));
  if (history.completions_only) {
    if (!tuples && !has_keys && semantics.keys == Semantics::Keys::automatic) ORDEAL_TRY(reject_ambiguous_pairs(history));
    for (Operation& operation : history.operations)
      if (is_query(operation.function)) operation.argument = {};
  }
  if (!std::ranges::is_sorted(history.operations, {}, &Operation::invoke)) checker::sort_stably(history.operations, &Operation::invoke);
  return read;
}

bool says_yes(const Value& value) {
  const bool empty = value.items() != nullptr && value.items()->empty();
  return !value.is_nil() && !empty && !(value == Value::boolean(false)) && !(value == Value::integer(0)) && !value.is_named("false");
}

// In the order of Field.
constexpr std::string_view kEventFields[] = {"type",      "f",     "process",       "value",              "key",  "time",
                                             "every-key", "error", "rebalance-log", "seek-to-beginning?", "moved", "final?"};

bool same_name(std::string_view given, std::string_view lower) {
  return std::ranges::equal(given, lower, [](char a, char b) { return (a >= 'A' && a <= 'Z' ? a - 'A' + 'a' : a) == b; });
}

Status missing_value(const History& history, const Operation& operation, std::uint32_t line) {
  return fail(Errc::corrupt, fmt::format("{}:{}: this {} has no field named value; write null or nil if that is meant", history.name, line, operation.function));
}

static_assert(std::size(kEventFields) == std::to_underlying(Field::unknown));

std::uint16_t bit_of(Field field) { return static_cast<std::uint16_t>(1U << std::to_underlying(field)); }

}  // namespace

std::string History::process_name(std::int64_t process) const {
  return process >= 0 ? std::to_string(process) : named[static_cast<std::size_t>(-1 - process)];
}

std::string History::doubt(bool real_time) const {
  if (truncated_line > 0) return fmt::format("line {} has no line end and may be truncated; add one if the file is complete", truncated_line);
  return completions_only && real_time ? "the history has no invocations, so the real-time order of its operations was not checked" : "";
}

Status require_argument(const History& history, const Operation& operation) {
  return operation.has_argument ? Status{} : missing_value(history, operation, operation.line);
}

Status require_result(const History& history, const Operation& operation) {
  return operation.has_result || operation.outcome != Outcome::ok ? Status{} : missing_value(history, operation, operation.end_line);
}

std::unexpected<Error> invalid_value(const History& history, const Operation& operation, std::string_view rule, const Value& value) {
  return fail(Errc::corrupt, fmt::format("{}:{}: {}, not {}", history.name, operation.line, rule, brief_edn(value)));
}

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

Event::Type type_named(std::string_view name) {
  using Type = Event::Type;
  return same_name(name, "invoke") ? Type::invoke
         : same_name(name, "ok")   ? Type::ok
         : same_name(name, "fail") ? Type::fail
         : same_name(name, "info") ? Type::info
                                   : Type::none;
}

Field field_of(Event& event, std::string_view name) {
  const auto* const known = std::ranges::find_if(kEventFields, [&](std::string_view one) { return same_name(name, one); });
  if (known == std::end(kEventFields) && name != "index") event.unknown_fields.emplace_back(name);  // Jepsen numbers its lines
  return static_cast<Field>(known - kEventFields);
}

bool set_named_field(Event& event, Field field, std::string_view name) {
  ORDEAL_CHECK(field == Field::type || field == Field::f);
  if ((event.fields & bit_of(field)) != 0) return false;
  if (field == Field::f) {
    event.function = name;
  } else {
    event.type = type_named(name);
    if (event.type == Event::Type::none) return false;
  }
  event.fields |= bit_of(field);
  return true;
}

bool set_field(Event& event, Field field, Value&& value, std::size_t at, Cursor& in) {
  if (field == Field::unknown) return true;
  if ((event.fields & bit_of(field)) != 0)
    return in.complain(at, fmt::format("this event has the field {} twice", kEventFields[std::to_underlying(field)]));
  event.fields |= bit_of(field);
  if (field == Field::type) {
    using Type = Event::Type;
    event.type = value.name() != nullptr ? type_named(*value.name()) : Type::none;
    if (event.type == Type::none) return in.complain(at, "the type must be invoke, ok, fail or info, not " + to_edn(value));
  } else if (field == Field::f) {
    if (value.is_nil()) return true;  // some notes have none
    if (value.name() == nullptr) return in.complain(at, "the function must be a name, not " + to_edn(value));
    event.function = *value.name();
  } else if (field == Field::process) {
    event.process = std::move(value);
  } else if (field == Field::value) {
    event.value = std::move(value);
    event.has_value = true;
  } else if (field == Field::key) {
    event.key = whole_if_possible(std::move(value));
    event.has_key = true;
  } else if (field == Field::time) {
    if (whole_if_possible(value) == Value::integer(-1)) return true;  // Jepsen's way to write that there is no time
    const bool real = value.kind == Value::Kind::real && *value.real_number() >= 0 && *value.real_number() < 9e18;
    if (!real && !value.is_nil() && (value.number() == nullptr || *value.number() < 0))
      return in.complain(at, "the time must be a non-negative number of nanoseconds, not " + to_edn(value));
    if (!value.is_nil()) event.time_ns = real ? static_cast<std::int64_t>(*value.real_number()) : *value.number();
    event.fractional_time = real && *value.real_number() != std::trunc(*value.real_number());
  } else if (field == Field::rebalance_log || field == Field::seek_to_beginning || field == Field::moved) {
    event.moved = event.moved || says_yes(value);
  } else if (field == Field::final) {
    event.final = says_yes(value);
  } else if (field == Field::every_key) {
    event.every_key = says_yes(value);
  } else if (field == Field::error) {
    event.error = key_text(value);
  }
  return true;
}

bool finish(Event& event, Cursor& in) {
  if (event.type == Event::Type::none) return in.complain(event.at, "this event has no type");
  event.process = whole_if_possible(std::move(event.process));
  if (event.type == Event::Type::invoke && event.function.empty() && is_transaction(event.value)) event.function = "txn";
  if (event.type == Event::Type::invoke && event.function.empty()) return in.complain(event.at, "this invocation has no f, its function");
  return true;
}

Result<Format> parse_format(std::string_view name) {
  if (name == "jsonl" || name == "json") return Format::jsonl;
  if (name == "edn") return Format::edn;
  if (name == "log" || name == "txt") return Format::log;
  return fail(Errc::invalid_argument, fmt::format("'{}' is not a history format; choose jsonl, edn or log", name));
}

Result<History> read(std::string_view name, std::string_view text, Format format, const Semantics& semantics) {
  return interpreted(paired(name, text, format, semantics, nullptr), semantics);
}

Result<History> read_file(const std::string& path, std::optional<Format> format, const Semantics& semantics) {
  auto text = read_input(path);
  if (!text) return fail(text.error());
  if (is_binary_history(*text))
    return fail(Errc::invalid_argument, input_name(path) + " is the binary history of a trial; check it without --model");
  if (!format) format = format_by_content(*text);
  return interpreted(paired(input_name(path), *text, format.value_or(format_by_name(path)), semantics, &*text), semantics);
}

}  // namespace ordeal::formats
