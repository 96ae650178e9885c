#include "checker/linear/objects.h"

#include <fmt/format.h>

#include <algorithm>

#include "checker/formats/numbering.h"
#include "checker/linear/multi_register.h"

namespace ordeal::linear {
namespace {

using formats::Operation;
using formats::Outcome;
using formats::Value;

constexpr ModelName kModels[] = {
    {"register", Kind::reg, "read, write"},
    {"cas-register", Kind::reg, "read, write, cas"},
    {"offsets", Kind::reg, "commit, fetch"},
    {"mutex", Kind::mutex, "acquire, release"},
    {"owned-mutex", Kind::mutex, "acquire, release"},
    {"queue", Kind::queue, "enqueue, dequeue, drain"},
    {"fifo", Kind::fifo, "enqueue, dequeue, drain"},
    {"kv", Kind::string, "get, put, append"},
    {"multi-register", Kind::registers, "txn"},
};

class ObjectReader {
 public:
  ObjectReader(const formats::History& history, const ModelName& model, const formats::Semantics& semantics, const Value& initial)
      : history_(history), model_(model), semantics_(semantics), initial_(initial) {}

  Result<std::vector<Object>> run() {
    if (model_.kind == Kind::string && !initial_.is_nil() && initial_.kind != Value::Kind::text)
      return fail(Errc::invalid_argument, "--initial: the model kv needs a string, not " + formats::brief_edn(initial_));
    for (const std::vector<std::uint32_t>& ids : formats::operations_by_key(history_)) {
      const auto keyed = std::ranges::find(ids, false, [&](std::uint32_t id) { return history_.operations[id].every_key; });
      objects_.push_back({history_.operations[*keyed].key, {}});
      numbers_ = {};
      acquires_ = {};
      number(initial_);  // it is number 0
      for (const std::uint32_t id : ids) ORDEAL_TRY(take(history_.operations[id_ = id]));
    }
    return std::move(objects_);
  }

 private:
  std::uint32_t number(const Value& value) {
    Object& object = objects_.back();
    const std::uint32_t found = numbers_.of(value);
    if (found < object.values) return found;
    ++object.values;
    if (model_.kind == Kind::string) object.tables.strings.push_back(value.is_nil() ? std::string_view() : *value.name());
    return found;
  }

  void push(const Operation& operation, Action action, std::uint32_t a, std::uint32_t b = 0) {
    objects_.back().ops.push_back({operation.invoke, operation.outcome == Outcome::info ? kNever : operation.ret, a, b, id_, action});
  }

  Error bad(const Operation& operation, std::string_view what) const {
    return {Errc::corrupt, fmt::format("{}:{}: {}", history_.name, operation.line, what)};
  }

  Status take(const Operation& operation) {
    const std::string& f = operation.function;
    const bool failed = operation.outcome == Outcome::fail;
    if (model_.kind == Kind::reg) {
      if (f == "read" || f == "fetch" || f == "get") return failed ? Status{} : read(operation);
      if (f == "write" || f == "commit" || f == "put") {
        ORDEAL_TRY(formats::require_argument(history_, operation));
        if (!failed) push(operation, Action::write, number(operation.argument));
        return {};
      }
      if (f == "cas" && model_.name != "offsets") return compare(operation);
    } else if (model_.kind == Kind::string) {
      if (f == "get" || f == "read") return string(operation, Action::read);
      if (f == "put" || f == "write") return string(operation, Action::write);
      if (f == "append") return string(operation, Action::append);
    } else if (model_.kind == Kind::mutex) {
      const bool acquires = f == "acquire" || f == "lock";
      if (acquires || f == "release" || f == "unlock") {
        if (acquires) count_acquire(operation);
        const bool owned = model_.name == "owned-mutex";
        if (!failed) push(operation, acquires ? Action::acquire : Action::release, owned ? number(Value::integer(operation.process)) : 0);
        return {};
      }
    } else if (f == "enqueue") {
      ORDEAL_TRY(formats::require_argument(history_, operation));
      if (operation.argument.is_nil()) return fail(bad(operation, "nil cannot be an element, because an empty queue "
                                                                  "returns it"));
      if (!failed) push(operation, Action::enqueue, number(operation.argument));
      return {};
    } else if (f == "dequeue") {
      ORDEAL_TRY(formats::require_result(history_, operation));
      if (operation.outcome == Outcome::ok) objects_.back().observed = true;
      if (!failed) dequeue(operation, operation.result);
      return {};
    } else if (f == "drain") {
      return drain(operation);
    }
    return fail(Errc::invalid_argument, fmt::format("{}:{}: the model '{}' supports {}, not {}. Other models: {}", history_.name, operation.line,
                                                    model_.name, model_.functions, f, model_names()));
  }

  // Mutual exclusion is tested once a lock that was granted is requested a second time.
  void count_acquire(const Operation& operation) {
    ++acquires_.requested;
    acquires_.granted = acquires_.granted || operation.outcome == Outcome::ok;
    objects_.back().observed = acquires_.granted && acquires_.requested > 1;
  }

  // A get of nil found no entry, which is the empty string.
  Status string(const Operation& operation, Action action) {
    const bool get = action == Action::read;
    if (get ? operation.outcome != Outcome::ok : operation.outcome == Outcome::fail) return {};
    ORDEAL_TRY(get ? formats::require_result(history_, operation) : formats::require_argument(history_, operation));
    const Value& value = get ? operation.result : operation.argument;
    if (value.kind != Value::Kind::text && !(get && value.is_nil()))
      return formats::invalid_value(history_, operation, "a value of the model kv must be a string", value);
    objects_.back().observed = objects_.back().observed || get;
    push(operation, action, number(value));
    return {};
  }

  Status read(const Operation& operation) {
    if (operation.outcome == Outcome::info) return {};
    ORDEAL_TRY(formats::require_result(history_, operation));
    objects_.back().observed = true;
    if (operation.result.is_nil() && says_nothing(model_, semantics_)) return {};
    // An offset that was never committed is told as -1.
    const bool none = model_.name == "offsets" && operation.result == Value::integer(-1);
    push(operation, Action::read, none ? kInitial : number(operation.result));
    return {};
  }

  Status compare(const Operation& operation) {
    if (!operation.argument.is_list(2))
      return fail(bad(operation, "a cas must have two values, [expected new], not " + formats::to_edn(operation.argument)));
    const bool refused = operation.outcome == Outcome::ok && operation.result == Value::boolean(false);
    if (operation.outcome == Outcome::fail && !semantics_.failed_cas_observed) return {};
    if (operation.outcome != Outcome::info) objects_.back().observed = true;
    const std::uint32_t expected = number((*operation.argument.items())[0]);
    const std::uint32_t next = number((*operation.argument.items())[1]);
    if (refused || operation.outcome == Outcome::fail)
      push(operation, Action::cas_failed, expected);
    else
      push(operation, Action::cas, expected, next);
    return {};
  }

  void dequeue(const Operation& operation, const Value& element) {
    if (operation.outcome == Outcome::info)
      push(operation, Action::dequeue, kInitial);
    else if (element.is_nil())
      push(operation, Action::dequeue_empty, 0);
    else
      push(operation, Action::dequeue, number(element));
  }

  // Dequeues until there is nothing left, in one operation. Without an answer it may have taken everything.
  Status drain(const Operation& operation) {
    if (operation.outcome == Outcome::fail) return {};
    if (operation.outcome == Outcome::info) {
      const auto enqueues = std::ranges::count(history_.operations, "enqueue", &Operation::function);
      for (std::ptrdiff_t i = 0; i < enqueues; ++i) push(operation, Action::dequeue, kInitial);
      return {};
    }
    if (operation.result.items() == nullptr)
      return fail(bad(operation, "a drain must return a list of elements, not " + formats::to_edn(operation.result)));
    objects_.back().observed = true;
    for (const Value& element : *operation.result.items()) push(operation, Action::dequeue, number(element));
    return {};
  }

  const formats::History& history_;
  const ModelName& model_;
  const formats::Semantics semantics_;
  const Value& initial_;
  std::vector<Object> objects_;
  formats::Numbering numbers_;  // of the last object
  struct Acquires {
    std::uint64_t requested = 0;
    bool granted = false;
  };
  Acquires acquires_;  // of the last object
  std::uint32_t id_ = 0;
};

}  // namespace

bool says_nothing(const ModelName& model, const formats::Semantics& semantics) {
  using NilReads = formats::Semantics::NilReads;
  return semantics.nil_reads == NilReads::anything || (semantics.nil_reads == NilReads::by_model && model.name != "offsets");
}

const ModelName* find_model(std::string_view name) {
  const auto found = std::ranges::find(kModels, name, &ModelName::name);
  return found == std::end(kModels) ? nullptr : found;
}

std::string model_names() {
  std::string out;
  for (const ModelName& model : kModels) out += std::string(model.name) + ", ";
  return out + "log";
}

Result<std::vector<Object>> objects_of(const formats::History& history, const ModelName& model, const formats::Semantics& semantics,
                                       const Value& initial) {
  if (model.kind == Kind::registers) return multi_registers_of(history, says_nothing(model, semantics), initial);
  return ObjectReader(history, model, semantics, initial).run();
}

}  // namespace ordeal::linear
