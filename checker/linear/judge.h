// A history and a model in, a verdict out: is there one order of all operations, each between its call and its return, that
// explains every answer?
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "checker/formats/history.h"
#include "checker/linear/objects.h"
#include "checker/linear/search.h"

namespace ordeal::linear {

struct JudgeOptions {
  std::string model = "register";
  formats::Semantics semantics{};
  formats::Value initial{};  // of a register
  bool initial_given = false;  // if not, a violation of several registers must not depend on their initial values
  Limits limits{};           // for each object
  std::size_t max_violations = 8;  // spelled out
  unsigned threads = 2;
};

// One operation of a witness: where it stands in the history, and what the proof does not use of it.
struct Evidence {
  std::uint32_t operation = 0;
  bool maybe_before = false;   // as if it may have taken effect earlier than all of these
  bool end_dropped = false;     // as if it had not returned
  bool compare_dropped = false;  // a compare-and-set, as if it were a write
};

struct Violation {
  formats::Value key;
  std::string why;
  std::vector<Evidence> evidence;       // by call
  std::vector<std::uint32_t> order;     // of the evidence, as far as there is one; operations of the history
  std::uint32_t blocked = UINT32_MAX;   // the operation that cannot follow
  bool starts_anywhere = false;         // whatever the object's state was before
};

struct Judgement {
  Answer answer = Answer::unknown;
  std::vector<std::string> reasons;  // of unknown
  std::string decided_by, otherwise;  // the convention without which the answer would be the opposite: "nil-reads=nil"; its alternative
  std::vector<Violation> violations;
  std::uint64_t violated = 0, objects = 0, answered = 0, unanswered = 0, failed = 0;
  std::uint64_t unobserved = 0;                  // objects about which no operation could have shown a violation
  std::map<std::string, std::uint64_t> engines;  // objects by the engine that judged them
  std::uint64_t configurations = 0;              // of the search
};

// invalid_argument: an unknown model, or one that does not know the history's functions. corrupt: a line that makes no sense.
Result<Judgement> judge(const formats::History& history, const JudgeOptions& options);

// "cas [1 2]", "read → 5". Long values are shortened.
std::string operation_text(const formats::Operation& operation);

std::string in_words(const Judgement& judgement, const formats::History& history, const JudgeOptions& options);
nlohmann::json to_json(const Judgement& judgement, const formats::History& history, const JudgeOptions& options);

}  // namespace ordeal::linear
