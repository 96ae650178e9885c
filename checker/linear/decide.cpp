#include "checker/linear/decide.h"

#include <unordered_map>
#include <utility>

#include "checker/linear/queue.h"
#include "checker/linear/simplify.h"
#include "checker/linear/witness.h"
#include "checker/linear/zones.h"

namespace ordeal::linear {

std::string_view engine_name(Engine engine) {
  return engine == Engine::zones ? "zones" : engine == Engine::pairs ? "pairs" : "search";
}

std::unique_ptr<Model> model_of(Kind kind) {
  switch (kind) {
    case Kind::reg: return std::make_unique<RegisterModel>();
    case Kind::mutex: return std::make_unique<MutexModel>();
    case Kind::queue: return std::make_unique<QueueModel>(false);
    case Kind::fifo: return std::make_unique<QueueModel>(true);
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

}  // namespace

Decided decide(Kind kind, std::span<const Op> ops, std::uint32_t values, const Limits& limits) {
  if (kind == Kind::reg && written_once(ops, values)) return {check_zones(ops, values), Engine::zones};
  const bool queue = kind == Kind::queue || kind == Kind::fifo;
  if (queue && enqueued_once(ops, values)) {
    Finding found = check_queue(ops, values, kind == Kind::fifo);
    if (found.answer != Answer::unknown) return {std::move(found), Engine::pairs};
  }
  const std::vector<Op> simple = kind == Kind::reg ? simplify_register(ops, values) : std::vector<Op>(ops.begin(), ops.end());
  const std::unique_ptr<Model> model = model_of(kind);
  const Searched searched = search(simple, *model, {.limits = limits});
  Decided out{{searched.answer, searched.why}, Engine::search, searched.configurations};
  if (searched.answer != Answer::violated) return out;
  out.finding = witness_before(simple, simple[searched.blocked]);
  if (kind == Kind::reg) give_back_ends(ops, out.finding.witness);
  return out;
}

}  // namespace ordeal::linear
