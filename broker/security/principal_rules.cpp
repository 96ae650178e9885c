#include "broker/security/principal_rules.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "broker/base/config_text.h"

namespace ordeal::security {
namespace {

// Converts Java's $1 to RE2's \1. As in Kafka, a reference to a group that does not exist is literal text.
std::string to_rewrite(std::string_view replacement, int groups) {
  std::string rewrite;
  for (std::size_t at = 0; at < replacement.size(); ++at) {
    const char next = at + 1 < replacement.size() ? replacement[at + 1] : '\0';
    if (replacement[at] == '$' && next >= '0' && next <= '0' + std::min(groups, 9)) {
      rewrite += '\\';
      continue;
    }
    if (replacement[at] == '\\' && next != '\0') ++at;
    rewrite.append(replacement[at] == '\\' ? 2 : 1, replacement[at]);
  }
  return rewrite;
}

}  // namespace

Result<PrincipalRules::Rule> PrincipalRules::take_rule(std::string_view& text) {
  static const re2::RE2 syntax(R"(\s*(?:DEFAULT|(RULE):((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?))\s*(?:,|$))");
  re2::StringPiece rest(text.data(), text.size());
  std::string kind;
  std::string pattern;
  std::string replacement;
  std::string letter_case;
  if (!re2::RE2::Consume(&rest, syntax, &kind, &pattern, &replacement, &letter_case))
    return config_text::wrong("expected DEFAULT or RULE:pattern/replacement/[L|U]");
  text = {rest.data(), rest.size()};
  auto compiled =
      std::make_shared<const re2::RE2>(fmt::format("^(?:{})$", kind.empty() ? "(?s).*" : pattern), re2::RE2::Quiet);
  if (!compiled->ok()) return config_text::wrong(compiled->error());
  return Rule{compiled, to_rewrite(kind.empty() ? "$0" : replacement, compiled->NumberOfCapturingGroups()),
              letter_case[0]};
}

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  PrincipalRules parsed;
  if (config_text::trim(text).empty()) text = "DEFAULT";
  while (!config_text::trim(text).empty()) {
    Result<Rule> rule = take_rule(text);
    if (!rule)
      return fail(rule.error().at(fmt::format("ssl.principal.mapping.rules, rule {}", parsed.rules_.size() + 1)));
    parsed.rules_.push_back(std::move(*rule));
  }
  return parsed;
}

Result<std::string> PrincipalRules::user_of(const std::string& subject) const {
  for (const Rule& rule : rules_) {
    std::string user;
    if (!re2::RE2::Extract(subject, *rule.pattern, rule.rewrite, &user)) continue;
    if (rule.letter_case == 'L') user = config_text::lower_case(user);
    if (rule.letter_case == 'U')
      std::ranges::transform(user, user.begin(), [](char c) { return c >= 'a' && c <= 'z' ? c - ('a' - 'A') : c; });
    return user;
  }
  return config_text::wrong(fmt::format("no rule in ssl.principal.mapping.rules matches {}", subject));
}

}  // namespace ordeal::security
