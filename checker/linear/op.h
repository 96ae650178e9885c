// One operation on one object, as the linearizability engines see it: times, what was done, and values as small numbers.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ordeal::linear {

inline constexpr std::uint64_t kNever = UINT64_MAX;
inline constexpr std::uint32_t kInitial = 0;  // the value that a register has before anybody wrote

enum class Action : std::uint8_t {
  read,        // a register: a is the value it returned
  write,       // a
  cas,         // of a to b, and it was so
  cas_failed,  // it compared with a, and found something else
  acquire,     // a mutex: a is who, 0 where only its state counts
  release,
  enqueue,        // a queue: a
  dequeue,        // a is what came; only if the outcome is unknown, kInitial: whatever there was, if anything
  dequeue_empty,  // it said that there was nothing
  append,         // a string: a is the suffix
  custom,         // of a model of one's own: a and b mean what it says
};

// Took effect at one moment of the closed interval [call, ret]. Without an end (ret == kNever) its outcome is unknown: it
// took effect at any moment from its call on, or never.
struct Op {
  std::uint64_t call = 0;
  std::uint64_t ret = kNever;
  std::uint32_t a = 0, b = 0;
  std::uint32_t id = 0;  // of whoever asks: an index into the history
  Action action = Action::read;
  bool maybe = false;  // it has an end, but may have taken effect before everything else here, or not at all

  bool open() const { return ret == kNever; }
};
static_assert(sizeof(Op) == 32);

struct Access {  // of a transaction to one of several registers
  std::uint32_t slot = 0, value = 0;
  bool write = false;
  auto operator<=>(const Access&) const = default;
};
inline constexpr std::uint32_t kUnknownValue = UINT32_MAX;  // what an object held before a witness begins

// What Op::a stands for, in the objects whose operations do not fit into two numbers.
struct Tables {
  std::vector<std::string_view> strings;          // of a string; the first is its initial value
  std::vector<std::vector<Access>> transactions;  // of several registers
  std::vector<std::uint32_t> initial;             // of those, by slot
};

enum class Answer : std::uint8_t { linearizable, violated, unknown };

// A violation comes with a mini-history that proves it: operations of the history, some of them with less to say than they
// had (an end that is taken back, a compare-and-set that counts as a write), so that if these few have no order, all have none.
struct Finding {
  Answer answer = Answer::linearizable;
  std::string why{};            // of violated: the rule that is broken; of unknown: what was missing
  std::vector<Op> witness{};    // by call
  bool starts_anywhere = false;  // the witness has no order whatever the object's state was before it
};

// Whether it leaves a value behind, and which.
inline bool writes(const Op& op) { return op.action == Action::write || op.action == Action::cas; }
inline std::uint32_t written(const Op& op) { return op.action == Action::cas ? op.b : op.a; }

}  // namespace ordeal::linear
