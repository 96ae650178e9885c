#include "checker/formats/unnamed.h"

#include <algorithm>

namespace ordeal::formats {
namespace {

// Whether `result` is `argument` with some of its nils replaced by values.
bool fills_in(const Value& argument, const Value& result) {
  if (argument.is_nil() || argument == result) return true;
  return argument.kind == Value::Kind::list && result.kind == Value::Kind::list &&
         std::ranges::equal(*argument.items(), *result.items(), fills_in);
}

}  // namespace

bool UnnamedProcesses::assign(Event& event, std::span<const Operation> operations, Cursor& in) {
  constexpr std::size_t kOpenMax = 1000;  // Each completion is compared with all open operations.
  if (event.type == Event::Type::invoke) {
    if (open_.size() == kOpenMax)
      return in.complain(event.at, fmt::format("more than {} operations are open, so events need a process", kOpenMax));
    open_.push_back(operations.size());
    event.process = Value::integer(std::ssize(operations));
    return true;
  }
  const bool may_be_note = event.type == Event::Type::info;
  std::vector<std::size_t> candidates;
  for (const std::size_t index : open_) {
    const Operation& operation = operations[index];
    const bool same_function =
        event.function.empty() ? !may_be_note || operation.function == "txn" : event.function == operation.function;
    if (same_function && (!event.has_key || key_text(event.key) == key_text(operation.key)))
      candidates.push_back(index);
  }
  const auto differs = [&](std::size_t index) { return !fills_in(operations[index].argument, event.value); };
  if (!std::ranges::all_of(candidates, differs)) std::erase_if(candidates, differs);
  if (candidates.empty())
    return may_be_note || in.complain(event.at, "this event has no process and completes no open operation");
  if (candidates.size() > 1)
    return in.complain(event.at,
                       fmt::format("this event has no process, and could complete the operation in line {} or {}",
                                   operations[candidates[0]].line, operations[candidates[1]].line));
  std::erase(open_, candidates[0]);
  event.process = Value::integer(static_cast<std::int64_t>(candidates[0]));
  return true;
}

}  // namespace ordeal::formats
