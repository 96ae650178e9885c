#include "checker/linear/objects.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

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
};

// Numbers values in the order in which they come up.
class Numbers {
 public:
  std::uint32_t of_key(const Value& key, std::vector<Value>& names) {
    if (key.number() != nullptr) return of(key, names);
    return of(formats::key_named(formats::key_text(key)), names);
  }
  std::uint32_t of(const Value& value, std::vector<Value>& names) {
    const auto insert = [&](auto& map, const auto& key) {
      const auto [found, fresh] = map.try_emplace(key, static_cast<std::uint32_t>(names.size()));
      if (fresh) names.push_back(value);
      return found->second;
    };
    return value.number() != nullptr ? insert(whole_, *value.number()) : insert(others_, formats::to_edn(value));
  }

 private:
  std::unordered_map<std::int64_t, std::uint32_t> whole_;
  std::unordered_map<std::string, std::uint32_t> others_;
};

class ObjectReader {
 public:
  ObjectReader(const formats::History& history, const ModelName& model, const formats::Semantics& semantics, const Value& initial)
      : history_(history), model_(model), semantics_(semantics), initial_(initial) {}

  Result<std::vector<Object>> run() {
    constexpr std::uint32_t kEvery = UINT32_MAX;
    std::vector<std::uint32_t> of_operation;
    for (const Operation& operation : history_.operations) {
      of_operation.push_back(operation.every_key ? kEvery : keys_.of_key(operation.key, key_names_));
      if (of_operation.back() != objects_.size()) continue;
      objects_.push_back({operation.key, {}});
      numbers_.emplace_back().of(initial_, objects_.back().values);  // it is number 0
    }
    for (id_ = 0; id_ < history_.operations.size(); ++id_) {
      const bool every = of_operation[id_] == kEvery;
      object_ = every ? 0 : of_operation[id_];
      const auto end = every ? static_cast<std::uint32_t>(objects_.size()) : object_ + 1;
      for (; object_ < end; ++object_) ORDEAL_TRY(take(history_.operations[id_]));
    }
    return std::move(objects_);
  }

 private:
  std::uint32_t number(const Value& value) { return numbers_[object_].of(value, objects_[object_].values); }

  void push(const Operation& operation, Action action, std::uint32_t a, std::uint32_t b = 0) {
    objects_[object_].ops.push_back({operation.invoke, operation.outcome == Outcome::info ? kNever : operation.ret, a, b, id_, action});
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
      if (operation.outcome == Outcome::ok) objects_[object_].observed = true;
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
    Acquires& acquires = acquires_[object_];
    ++acquires.requested;
    acquires.granted = acquires.granted || operation.outcome == Outcome::ok;
    objects_[object_].observed = acquires.granted && acquires.requested > 1;
  }

  Status read(const Operation& operation) {
    if (operation.outcome == Outcome::info) return {};
    ORDEAL_TRY(formats::require_result(history_, operation));
    objects_[object_].observed = true;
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
    if (operation.outcome != Outcome::info) objects_[object_].observed = true;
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
    objects_[object_].observed = true;
    for (const Value& element : *operation.result.items()) push(operation, Action::dequeue, number(element));
    return {};
  }

  const formats::History& history_;
  const ModelName& model_;
  const formats::Semantics semantics_;
  const Value initial_;
  std::vector<Object> objects_;
  std::vector<Numbers> numbers_;  // by object
  struct Acquires {
    std::uint64_t requested = 0;
    bool granted = false;
  };
  std::unordered_map<std::uint32_t, Acquires> acquires_;  // by object
  Numbers keys_;
  std::vector<Value> key_names_;
  std::uint32_t object_ = 0, id_ = 0;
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
  return ObjectReader(history, model, semantics, initial).run();
}

}  // namespace ordeal::linear
