// Any history: what clients of some system asked, when, and what they were told. Read from EDN (Jepsen, Knossos, Elle) or JSON
// lines (docs/formats/operations.md), written as either.
//
// Values stay what they are in the file; what they mean (a register's value, a transaction's micro-operations) is for those who
// judge. Where tools disagree on what a line means, Semantics says whose convention holds.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "checker/formats/skipped.h"
#include "checker/formats/value.h"

namespace ordeal::formats {

inline constexpr std::uint64_t kNever = UINT64_MAX;

// The largest offset of a log. The checkers compute with twice an offset and with the one after it.
inline constexpr std::int64_t kMaxOffset = std::int64_t{1} << 60;

// ok: it took effect, once. fail: it certainly did not. info: it did or will, once, or never; a missing end is info.
enum class Outcome : std::uint8_t { ok, fail, info };

struct Operation {
  std::int64_t process = 0;    // its number in the file; History::process_name of those that have a name instead
  std::uint64_t invoke = 0;    // closed interval: it may have taken effect at either end,
  std::uint64_t ret = kNever;  // so that equal numbers are concurrent. Lines or nanoseconds, see Semantics::order
  std::int64_t invoke_ns = -1, ret_ns = -1;  // what the file says, -1: nothing
  std::string function;                      // "read", "txn"
  Value key;                                 // of the object; nil if there is but one
  Value argument;                            // the value of the invocation
  Value result;                              // the value of its end
  Value error;                               // of fail and info: a text, or nil
  Outcome outcome = Outcome::info;
  bool every_key = false;  // the history has keys, and this concerns all of them
  bool moved = false;      // of a log's consumer: something else than its reads moved its position meanwhile
  bool final = false;      // a read that the test made after the system had recovered
  bool has_argument = true, has_result = true;  // false: that event has no value field, which is not the same as nil
  std::uint32_t line = 0;      // of the invocation, from 1
  std::uint32_t end_line = 0;  // of the completion
};

struct Semantics {
  enum class Order : std::uint8_t { lines, times };
  enum class Keys : std::uint8_t { automatic, none, tuples };

  Order order = Order::lines;        // what says that one operation ended before another began
  bool times_optional = false;       // with order=times: a history without any time is in line order
  Keys keys = Keys::automatic;       // whether values are [key value], as jepsen.independent has them
  // What a read that returned nil says: there was nothing, or (anything) nobody knows. by_model: of registers the latter.
  enum class NilReads : std::uint8_t { by_model, nil, anything };
  NilReads nil_reads = NilReads::nil;
  bool failed_cas_observed = false;  // a compare-and-set that failed has seen another value than it expected
};
// A convention ("jepsen", "knossos", "porcupine"), single rules ("order=times"), or several with commas, the later winning.
Result<Semantics> parse_semantics(std::string_view text);
extern const char* const kSemanticsHelp;

struct History {
  std::string name;                      // of the file
  std::vector<Operation> operations{};   // by invocation
  std::vector<std::string> named{};      // processes that are no numbers: the first is -1, the next -2
  std::uint64_t ignored = 0;             // events that are no client's: a nemesis', notes
  Skipped skipped{};                     // those events, other lines and unknown fields
  // The file has no invocations. Each operation is assumed to begin when the previous one of its process ended.
  bool completions_only = false;
  bool unnamed_processes = false;    // no event names a process, so each operation has its own
  bool order_from_lines = false;     // Semantics::times_optional applied
  std::uint32_t truncated_line = 0;  // the last line, if it may be incomplete

  std::string process_name(std::int64_t process) const;
  // Why this history cannot pass even without a violation; empty if it can. `real_time`: the guarantee depends on the
  // order in which operations began and ended.
  std::string doubt(bool real_time) const;
};

// Rejects an operation whose invocation or completion has no value field, by the line of that event.
Status require_argument(const History& history, const Operation& operation);
Status require_result(const History& history, const Operation& operation);
// Returns a `corrupt` error with the place of the operation and the message "<rule>, not <value>".
std::unexpected<Error> invalid_value(const History& history, const Operation& operation, std::string_view rule, const Value& value);

enum class Format : std::uint8_t { jsonl, edn, log };  // log: lines of a Jepsen test's log, only read
Result<Format> parse_format(std::string_view name);
std::optional<Format> format_by_content(std::string_view text);
Format format_by_name(std::string_view path);  // by its suffix in any letter case; JSON lines by default

// Returns the history file in the directory of a Jepsen or Maelstrom test.
Result<std::string> history_in(const std::string& directory);

// Errors are `corrupt` and name file, line and column; an incomplete file is one. `name` is for them only.
Result<History> read(std::string_view name, std::string_view text, Format format, const Semantics& semantics = {});
// Accepts whatever read_input() does. Without a format, the content decides, and then the name.
Result<History> read_file(const std::string& path, std::optional<Format> format, const Semantics& semantics = {});

// As events in their order. Read again, it is the same history.
void write(const History& history, Format format, std::ostream& out);
Status write_file(const History& history, const std::string& path);  // EDN if it is named .edn, else JSON lines

}  // namespace ordeal::formats
