// Implements patterns with RE2.
#include "broker/coord/pattern.h"

#include <re2/re2.h>

namespace ordeal::coord {

Result<Pattern> Pattern::compile(const std::string& text) {
  auto compiled = std::make_shared<const re2::RE2>(text, re2::RE2::Quiet);
  if (!compiled->ok()) return fail(Errc::invalid_argument, compiled->error());
  return Pattern(std::move(compiled));
}

bool Pattern::matches(std::string_view text) const {
  return re2::RE2::FullMatch({text.data(), text.size()}, *compiled_);
}

}  // namespace ordeal::coord
