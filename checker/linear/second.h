// The second opinion: the definition itself, by trying every order. It knows nothing of the engines.
//
// Every violation that is reported has a witness that was judged here too, and the engines' tests compare with it.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "checker/linear/op.h"

namespace ordeal::linear {

enum class Kind : std::uint8_t { reg, mutex, queue, fifo, string, registers };  // what the object is; a queue gives in any order
struct Type {
  Type(Kind of, const Tables* with = nullptr) : kind(of), tables(with) {}  // implicit: most kinds need no tables
  Kind kind;
  const Tables* tables;
};
enum class Opinion : std::uint8_t { has_order, has_none, too_large };

// `anywhere`: the object may have been in any state before the first operation. `budget`: steps.
Opinion try_every_order(Type type, std::span<const Op> ops, bool anywhere = false, std::uint64_t budget = 1'000'000);

// The same for any object: `outcomes` returns every content that an operation with its result can leave behind.
using Content = std::vector<std::uint32_t>;  // a register: its value. A mutex: who holds it, or nothing. A queue: its elements
using Outcomes = std::function<std::vector<Content>(const Content& now, const Op& op)>;
Opinion try_every_order(const Outcomes& outcomes, const std::vector<Content>& starts, std::span<const Op> ops, std::uint64_t budget);

}  // namespace ordeal::linear
