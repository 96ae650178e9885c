#include "checker/models/generate.h"

#include <fmt/format.h>

#include <unordered_map>

#include "broker/base/check.h"
#include "checker/models/findings.h"

namespace ordeal::models {
namespace {

class CorrectSystem {
 public:
  CorrectSystem(const Workload& workload, Random& random)
      : workload_(workload),
        model_(workload.model),
        random_(random),
        balances_(workload.keys, 10),
        strings_(workload.keys) {
    for (std::uint32_t i = 0; i < workload.keys; ++i) active_.emplace_back(next_key_++, 0);
  }

  void invoke(Operation& operation, bool last) {
    const bool read =
        last || (model_ == "set" ? random_.chance(workload_.set_reads, workload_.operations) : random_.chance(1, 2));
    operation.function = "read";
    if (model_ == "unique-ids") {
      operation.function = "generate";
    } else if (model_ == "kv") {
      operation.key = Value::integer(below(workload_.keys));
      operation.function = read ? "get" : random_.chance(1, 5) ? "put" : "append";
      if (!read) operation.argument = Value::text(fmt::format("{},", next_value_++));
    } else if (model_ == "long-fork") {
      operation.function = read ? "read" : "write";
      operation.argument = long_fork(read);
    } else if (model_ == "rw-register" || model_ == "multi-register") {
      operation.function = "txn";
      operation.argument = transaction();
    } else if (!read && model_ == "bank") {
      operation.function = "transfer";
      operation.argument = {Value::Kind::map, std::vector{Value::word("amount"), Value::integer(1 + below(5)),
                                                          Value::word("from"), Value::integer(below(workload_.keys)),
                                                          Value::word("to"), Value::integer(below(workload_.keys))}};
    } else if (!read) {
      ORDEAL_CHECK(model_ == "set" || model_ == "counter");
      operation.function = "add";
      operation.argument = Value::integer(model_ == "set" ? next_value_++ : below(9) - 3);
    }
  }

  // Returns false if the operation is rejected.
  bool apply(Operation& operation) {
    const std::string& function = operation.function;
    operation.result = operation.argument;
    if (function == "generate") {
      operation.result = Value::integer(next_value_++);
    } else if (model_ == "kv") {
      std::string& text = strings_[static_cast<std::size_t>(*operation.key.number())];
      if (function == "get") operation.result = Value::text(text);
      if (function != "get") text = (function == "put" ? "" : text) + *operation.argument.name();
    } else if (model_ == "bank") {
      return bank(operation);
    } else if (model_ == "counter") {
      if (function == "add") sum_ += *operation.argument.number();
      if (function == "read") operation.result = Value::integer(sum_);
    } else if (model_ == "set") {
      if (function == "add") elements_.push_back(operation.argument);
      if (function == "read") operation.result = Value::list(elements_);
    } else {
      for (Value& micro : *operation.result.items()) {
        auto& parts = *micro.items();
        Value& stored = registers_[*parts[1].number()];
        parts[0].is_named("w") ? stored = parts[2] : parts[2] = stored;
      }
    }
    return true;
  }

 private:
  std::int64_t below(std::uint64_t bound) { return static_cast<std::int64_t>(random_.below(bound)); }
  static Value micro(std::int64_t key, Value written = {}) {
    return Value::list({Value::word(written.is_nil() ? "r" : "w"), Value::integer(key), std::move(written)});
  }

  // A key with unique values is retired after 32 writes, as in Elle's generator.
  Value transaction() {
    std::vector<Value> micros;
    for (std::int64_t left = 1 + below(4); left > 0; --left) {
      auto& [key, writes] = active_[random_.below(active_.size())];
      if (random_.chance(1, 2))
        micros.push_back(micro(key));
      else
        micros.push_back(micro(key, Value::integer(model_ == "rw-register" ? ++writes : below(3))));
      if (writes == 32) std::tie(key, writes) = std::pair(next_key_++, 0);
    }
    return Value::list(std::move(micros));
  }

  // Writes each key once, and reads the three keys that were written last or will be next.
  Value long_fork(bool read) {
    if (!read) return Value::list({micro(next_value_++, Value::integer(1))});
    const std::int64_t first = std::max<std::int64_t>(0, next_value_ - 1 - below(3));
    return Value::list({micro(first), micro(first + 1), micro(first + 2)});
  }

  bool bank(Operation& operation) {
    if (operation.function == "read") {
      std::vector<Value> entries;
      entries.reserve(2 * balances_.size());
      for (std::size_t i = 0; i < balances_.size(); ++i)
        entries.insert(entries.end(), {Value::integer(static_cast<std::int64_t>(i)), Value::integer(balances_[i])});
      operation.result = {Value::Kind::map, std::move(entries)};
      return true;
    }
    const auto field = [&](std::size_t i) { return *(*operation.argument.items())[2 * i + 1].number(); };
    if (balances_[static_cast<std::size_t>(field(1))] < field(0)) return false;
    balances_[static_cast<std::size_t>(field(1))] -= field(0);
    balances_[static_cast<std::size_t>(field(2))] += field(0);
    return true;
  }

  const Workload& workload_;
  const std::string_view model_;
  Random& random_;
  std::int64_t next_key_ = 0, next_value_ = 0, sum_ = 0;
  std::vector<std::pair<std::int64_t, std::int64_t>> active_;  // keys, and how often each was written
  std::vector<std::int64_t> balances_;
  std::vector<std::string> strings_;
  std::vector<Value> elements_;
  std::unordered_map<std::int64_t, Value> registers_;
};

}  // namespace

formats::History generate(const Workload& workload, Random& random) {
  struct Client {
    std::uint32_t operation = kNone;
    bool applied = false;
  };
  formats::History history{.name = "generated"};
  auto& operations = history.operations;
  operations.reserve(workload.operations);
  CorrectSystem system(workload, random);
  std::vector<Client> clients(workload.clients);
  for (std::uint32_t line = 0, open = 0; operations.size() < workload.operations || open > 0;) {
    const std::uint64_t process = random.below(clients.size());
    Client& client = clients[process];
    const bool last = operations.size() + 1 == workload.operations;  // It runs alone, and succeeds.
    if (client.operation == kNone) {
      if (operations.size() == workload.operations || (last && open > 0)) continue;
      client = {static_cast<std::uint32_t>(operations.size()), false};
      ++open;
      ++line;
      operations.push_back({.process = static_cast<std::int64_t>(process), .invoke = line, .line = line});
      system.invoke(operations.back(), last);
      continue;
    }
    Operation& operation = operations[client.operation];
    if (!std::exchange(client.applied, true)) {
      const bool reliable = client.operation + 1 == workload.operations;
      const auto faulty = [&] { return !reliable && random.chance(workload.unknown_per_thousand, 1000); };
      const bool unknown = faulty(), dropped = unknown ? random.chance(1, 2) : faulty();
      const bool applied = !dropped && system.apply(operation);
      operation.outcome = unknown ? Outcome::info : applied ? Outcome::ok : Outcome::fail;
      if (operation.outcome != Outcome::ok) operation.result = operation.argument;
      continue;
    }
    operation.end_line = ++line;
    if (operation.outcome != Outcome::info) operation.ret = line;
    client.operation = kNone;
    --open;
  }
  return history;
}

}  // namespace ordeal::models
