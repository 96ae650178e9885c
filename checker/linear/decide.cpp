#include "checker/linear/decide.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "checker/linear/multi_register.h"
#include "checker/linear/queue.h"
#include "checker/linear/simplify.h"
#include "checker/linear/string_model.h"
#include "checker/linear/unique_strings.h"
#include "checker/linear/witness.h"
#include "checker/linear/zones.h"

namespace ordeal::linear {

std::string_view engine_name(Engine engine) {
  return engine == Engine::zones ? "zones" : engine == Engine::pairs ? "pairs" : "search";
}

std::unique_ptr<Model> model_of(Type type, std::span<const Op> ops) {
  switch (type.kind) {
    case Kind::reg: return std::make_unique<RegisterModel>();
    case Kind::mutex: return std::make_unique<MutexModel>();
    case Kind::queue: return std::make_unique<QueueModel>(false);
    case Kind::fifo: return std::make_unique<QueueModel>(true);
    case Kind::string: return std::make_unique<StringModel>(*type.tables, ops);
    case Kind::registers: return std::make_unique<MultiRegisterModel>(*type.tables);
  }
  return nullptr;
}

namespace {

// Ends that simplify_register() took from whoever found a value are taken back: the proof has to show who that was.
void give_back_ends(std::span<const Op> ops, std::vector<Op>& witness) {
  std::unordered_map<std::uint32_t, std::uint64_t> ends;
  for (const Op& op : ops) ends.emplace(op.id, op.ret);
  for (Op& op : witness)
    if (writes(op) && !op.open()) op.ret = ends.at(op.id);
}

// The witness is the shortest beginning of the history that has no order.
Finding first_violation_of_string(const Tables& tables, std::span<const Op> ops) {
  std::vector<Op> ended(ops.begin(), ops.end());
  std::erase_if(ended, [](const Op& op) { return op.open(); });
  std::ranges::sort(ended, {}, &Op::ret);
  const auto has_order = [&](const Op& last) { return decide_unique_strings(tables, witness_before(ops, last).witness) == Answer::linearizable; };
  return witness_before(ops, *std::partition_point(ended.begin(), ended.end() - 1, has_order));
}

}  // namespace

Decided decide(Type type, std::span<const Op> ops, std::uint32_t values, const Limits& limits) {
  const Kind kind = type.kind;
  if (kind == Kind::reg && written_once(ops, values)) return {check_zones(ops, values), Engine::zones};
  if (const auto answer = kind == Kind::string ? decide_unique_strings(*type.tables, ops) : std::nullopt)
    return {*answer == Answer::violated ? first_violation_of_string(*type.tables, ops) : Finding{*answer}, Engine::zones};
  const bool queue = kind == Kind::queue || kind == Kind::fifo;
  if (queue && enqueued_once(ops, values)) {
    Finding found = check_queue(ops, values, kind == Kind::fifo);
    if (found.answer != Answer::unknown) return {std::move(found), Engine::pairs};
  }
  const std::vector<Op> simple = kind == Kind::reg ? simplify_register(ops, values) : std::vector<Op>(ops.begin(), ops.end());
  const std::unique_ptr<Model> model = model_of(type, simple);
  const Searched searched = search(simple, *model, {.limits = limits});
  Decided out{{searched.answer, searched.why}, Engine::search, searched.configurations};
  if (searched.answer != Answer::violated) return out;
  out.finding = witness_before(simple, simple[searched.blocked]);
  if (kind == Kind::reg) give_back_ends(ops, out.finding.witness);
  return out;
}

}  // namespace ordeal::linear
