// ssl.principal.mapping.rules: maps the subject of a client certificate to a user name (KIP-371).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/result.h"

namespace re2 {
class RE2;
}

namespace ordeal::security {

class PrincipalRules {
 public:
  // `text` lists DEFAULT and RULE:pattern/replacement/[L|U], separated by commas. Patterns have the syntax of RE2.
  static Result<PrincipalRules> parse(std::string_view text);
  // Applies the first rule that matches the entire subject.
  [[nodiscard]] Result<std::string> user_of(const std::string& subject) const;

 private:
  struct Rule {
    std::shared_ptr<const re2::RE2> pattern;
    std::string rewrite;  // in the syntax of RE2
    char letter_case = 0;
  };
  static Result<Rule> take_rule(std::string_view& text);

  std::vector<Rule> rules_;
};

}  // namespace ordeal::security
