#include "checker/formats/register_operations.h"

namespace ordeal::formats {

Status register_operations(const History& history, const Operation& operation, std::vector<RegisterOperation>& out) {
  out.clear();
  const bool ok = operation.outcome == Outcome::ok;
  if (!ok && operation.function == "read" && operation.argument.is_nil()) return {};
  ORDEAL_TRY(ok ? require_result(history, operation) : require_argument(history, operation));
  const Value& transaction = ok ? operation.result : operation.argument;
  if (transaction.kind != Value::Kind::list)
    return invalid_value(history, operation, "a transaction must be a list of micro-operations", transaction);
  if (operation.every_key)
    return invalid_value(history, operation, "a transaction must be a [key value] pair like the others", transaction);
  for (const Value& micro : *transaction.items()) {
    const bool named = micro.kind == Value::Kind::list && micro.items()->size() >= 2 && micro.items()->front().name();
    const std::string_view name = named ? std::string_view(*micro.items()->front().name()) : "";
    const bool write = name == "w" || name == "write", read = name == "r" || name == "read";
    if (read && !ok) continue;
    if ((!write && !read) || micro.items()->size() != 3)
      return invalid_value(history, operation, "a micro-operation must be [:r key value] or [:w key value]", micro);
    out.push_back({&(*micro.items())[1], &(*micro.items())[2], write});
  }
  return {};
}

const Value* initial_value(const Value* initial, const Value& key) {
  static const Value absent;
  if (initial->kind != Value::Kind::map) return initial;
  const auto& entries = *initial->items();
  for (std::size_t i = 0; i < entries.size(); i += 2)
    if (key_text(entries[i]) == key_text(key)) return &entries[i + 1];
  return &absent;
}

}  // namespace ordeal::formats
