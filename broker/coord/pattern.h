// A regular expression from Kafka's protocol, in RE2 syntax. Matching takes linear time for any pattern.
#pragma once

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
  // Errc::invalid_argument describes the syntax error.
  static Result<Pattern> compile(const std::string& text);
  [[nodiscard]] bool matches(std::string_view text) const;

 private:
  explicit Pattern(std::shared_ptr<const re2::RE2> compiled) : compiled_(std::move(compiled)) {}
  std::shared_ptr<const re2::RE2> compiled_;
};

}  // namespace ordeal::coord
