// A regular expression from Kafka's protocol, in the syntax of RE2/J. Matching takes linear time for any pattern.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/result.h"

namespace re2 {
class RE2;
}

namespace ordeal::coord {

class Pattern {
 public:
  // The texts that the pattern will be matched against. Unicode classes compile about a thousand times faster for
  // ASCII.
  enum class Alphabet : std::uint8_t { ascii, unicode };

  // Errc::invalid_argument describes the syntax error, or the limit that the pattern exceeds.
  static Result<Pattern> compile(std::string_view text, Alphabet alphabet);
  [[nodiscard]] bool matches(std::string_view text) const;

 private:
  explicit Pattern(std::shared_ptr<const re2::RE2> compiled) : compiled_(std::move(compiled)) {}
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace ordeal::coord
