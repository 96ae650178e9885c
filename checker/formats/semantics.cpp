// Whose conventions hold. Jepsen's checker of registers is Knossos, whose models step over a read of nil (knossos/model.clj);
// Porcupine's histories have times, closed intervals, and its etcd model says that a failed compare-and-set has compared.
#include "checker/formats/history.h"

#include <fmt/format.h>

#include <algorithm>

namespace ordeal::formats {

const char* const kSemanticsHelp =
    "jepsen (events are in line order, and a register read of nil matches any value), knossos (every read of nil "
    "matches any value), porcupine (events are in time order if they have times, nil is an ordinary value, and a failed cas did "
    "compare); or individual rules: order=lines|times, nil-reads=nil|anything, failed-cas=nothing|compared, "
    "keys=automatic|none|tuples";

Result<Semantics> parse_semantics(std::string_view text) {
  constexpr Semantics kJepsen{.nil_reads = Semantics::NilReads::by_model};
  Semantics out = kJepsen;
  while (!text.empty()) {
    const std::size_t comma = std::min(text.find(','), text.size());
    const std::string_view rule = text.substr(0, comma);
    text.remove_prefix(std::min(comma + 1, text.size()));
    if (rule == "jepsen") {
      out = kJepsen;
    } else if (rule == "knossos") {
      out = {.nil_reads = Semantics::NilReads::anything};
    } else if (rule == "porcupine") {
      out = {.order = Semantics::Order::times, .times_optional = true, .nil_reads = Semantics::NilReads::nil, .failed_cas_observed = true};
    } else if (rule == "order=lines" || rule == "order=times") {
      out.order = rule.ends_with("times") ? Semantics::Order::times : Semantics::Order::lines;
      out.times_optional = false;
    } else if (rule == "nil-reads=nil" || rule == "nil-reads=anything") {
      out.nil_reads = rule.ends_with("anything") ? Semantics::NilReads::anything : Semantics::NilReads::nil;
    } else if (rule == "failed-cas=nothing" || rule == "failed-cas=compared") {
      out.failed_cas_observed = rule.ends_with("compared");
    } else if (rule == "keys=automatic" || rule == "keys=none" || rule == "keys=tuples") {
      out.keys = rule.ends_with("none")     ? Semantics::Keys::none
                 : rule.ends_with("tuples") ? Semantics::Keys::tuples
                                            : Semantics::Keys::automatic;
    } else {
      return fail(Errc::invalid_argument, fmt::format("unknown semantics '{}'; choose from: {}", rule, kSemanticsHelp));
    }
  }
  return out;
}

}  // namespace ordeal::formats
