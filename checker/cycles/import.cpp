#include "checker/cycles/import.h"

#include <fmt/format.h>

#include "checker/cycles/import_parts.h"

namespace ordeal::cycles {

using formats::Operation;
using formats::Value;

Result<Model> parse_model(std::string_view name) {
  if (name == "list-append") return Model::list_append;
  if (name == "kafka") return Model::log;
  return fail(Errc::invalid_argument, fmt::format("'{}' is not a model of transactions; choose list-append or kafka", name));
}

std::int64_t element_of(Builder& builder, const Value& value) {
  // The builder numbers other elements from the lowest integer on, so those integers are treated like texts.
  const bool plain = value.number() != nullptr && *value.number() > INT64_MIN / 2;
  return plain ? *value.number() : builder.element(formats::to_edn(value));
}

std::uint32_t key_of(Builder& builder, const Value& value) {
  return builder.key(formats::key_text(value));
}

std::unexpected<Error> unreadable(const char* rule, const Value& value) {
  std::string text = formats::to_edn(value);
  if (text.size() > 80) text = text.substr(0, 77) + "...";
  return fail(Errc::corrupt, fmt::format("{}, not {}", rule, text));
}

Status must_be_transaction(const Value& value) {
  if (value.kind != Value::Kind::list) return unreadable("a transaction must be a list of micro-operations", value);
  for (const Value& mop : *value.items())
    if (mop.kind != Value::Kind::list || mop.items()->empty() || mop.items()->front().name() == nullptr)
      return unreadable("a micro-operation must be a list that begins with its name", mop);
  return {};
}

namespace {

class Importer {
 public:
  explicit Importer(const formats::History& history) : history_(history) {}

  Result<Transactions> run() {
    for (const Operation& operation : history_.operations) {
      const bool ok = operation.outcome == formats::Outcome::ok;
      times_.emplace_back(operation.invoke_ns, operation.ret_ns);
      builder_.begin(operation.process, operation.invoke, operation.ret, operation.outcome);
      ORDEAL_TRY(ok ? formats::require_result(history_, operation) : formats::require_argument(history_, operation));
      // What failed or never ended says in its invocation what it wanted.
      const Status taken = take(ok ? operation.result : operation.argument, ok);
      if (!taken) return fail(taken.error().at(fmt::format("{}:{}", history_.name, operation.line)));
    }
    auto built = std::move(builder_).finish();
    if (!built) return fail(built.error().at(history_.name));
    built->times = std::move(times_);
    return built;
  }

 private:
  Status take(const Value& value, bool ok) {
    ORDEAL_TRY(must_be_transaction(value));
    for (const Value& mop : *value.items()) ORDEAL_TRY(list(mop, *mop.items(), ok));
    return {};
  }

  Status list(const Value& mop, const std::vector<Value>& parts, bool ok) {
    const bool append = parts[0].is_named("append"), read = parts[0].is_named("r") || parts[0].is_named("read");
    if ((!append && !read) || parts.size() < 2 || parts.size() > 3 || (append && parts.size() < 3))
      return unreadable("a micro-operation of list-append must be [:append key element] or [:r key [element ...]]", mop);
    const std::uint32_t key = key_of(builder_, parts[1]);
    if (append) {
      builder_.append(key, element_of(builder_, parts[2]));
      return {};
    }
    if (!ok) return {};
    elements_.clear();
    if (parts.size() < 3) return unreadable("a read must return a list of elements or nil", mop);
    if (!parts[2].is_nil()) {
      if (parts[2].kind != Value::Kind::list) return unreadable("a read must return a list of elements or nil", mop);
      for (const Value& item : *parts[2].items()) elements_.push_back(element_of(builder_, item));
    }
    builder_.read(key, elements_);
    return {};
  }

  const formats::History& history_;
  Builder builder_{Model::list_append};
  std::vector<std::int64_t> elements_;
  std::vector<std::pair<std::int64_t, std::int64_t>> times_;
};

}  // namespace

Result<Transactions> transactions_of(const formats::History& history, Model model) {
  return model == Model::log ? transactions_of_log(history) : Importer(history).run();
}

}  // namespace ordeal::cycles
