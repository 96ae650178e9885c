// One object's operations in, a finding out: the fastest engine that is exact for them.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "checker/linear/op.h"
#include "checker/linear/search.h"
#include "checker/linear/second.h"

namespace ordeal::linear {

enum class Engine : std::uint8_t { zones, pairs, search };  // registers written once; queues put once; everything else
std::string_view engine_name(Engine engine);

struct Decided {
  Finding finding;
  Engine engine = Engine::search;
  std::uint64_t configurations = 0;
};

// `ops` by call, values below `values`.
Decided decide(Type type, std::span<const Op> ops, std::uint32_t values, const Limits& limits = {});

std::unique_ptr<Model> model_of(Type type, std::span<const Op> ops = {});  // a string needs the operations

}  // namespace ordeal::linear
