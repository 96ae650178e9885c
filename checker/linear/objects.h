// What a history's operations do to which object: the models, and how each tool's lines are understood.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/result.h"
#include "checker/formats/history.h"
#include "checker/linear/log.h"
#include "checker/linear/op.h"
#include "checker/linear/second.h"

namespace ordeal::linear {

struct ModelName {
  std::string_view name;
  Kind kind = Kind::reg;
  std::string_view functions;  // that it knows, for people
};
// register, cas-register, offsets, mutex, owned-mutex, queue, fifo, kv, multi-register; `log` is apart. Null: there is no such model.
const ModelName* find_model(std::string_view name);
std::string model_names();

// Whether a read of that model which returned nil does not know what it read. Of an offset nil says that none is committed.
bool says_nothing(const ModelName& model, const formats::Semantics& semantics);

struct Object {
  formats::Value key;  // nil: the history has one object
  std::vector<Op> ops;                  // by call; Op::id is the operation's place in the history
  std::uint32_t values = 0;              // how many there are; number 0 is what was there before the first write
  bool observed = false;                 // an operation returned something about it that could have been wrong
  Tables tables{};                       // its strings refer to the history and the initial value
};

// Errors are `corrupt` or `invalid_argument` and name the line.
Result<std::vector<Object>> objects_of(const formats::History& history, const ModelName& model, const formats::Semantics& semantics,
                                       const formats::Value& initial);

// A history of a log: appends, reads of the end, and what consumers were served.
struct Logs {
  std::vector<formats::Value> keys;  // by number
  std::vector<LogOp> ops;            // what readers saw is in the ends of the appends
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::uint32_t> ended_by;  // by log and LogOp::key: whose read that was
  // What cannot be in any order, found on the way: a value that nobody appended, two values at one offset.
  LogFinding finding;
  bool observed = false;  // a record or an end was read, or two appends to one log returned offsets
};
Result<Logs> logs_of(const formats::History& history);

}  // namespace ordeal::linear
