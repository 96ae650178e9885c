#include "broker/security/jaas.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>

#include "broker/base/config_text.h"

namespace ordeal::security {
namespace {

class JaasScanner {
 public:
  explicit JaasScanner(std::string_view text) : size_(text.size()), rest_(text) {}

  bool at_end() {
    skip_blanks();
    return rest_.empty();
  }
  bool take(char sign) {
    if (at_end() || rest_.front() != sign) return false;
    rest_.remove_prefix(1);
    return true;
  }
  // Returns a bare word or a quoted string.
  std::optional<std::string> word() {
    if (take('"')) return quoted('"');
    if (take('\'')) return quoted('\'');
    const std::string_view bare = rest_.substr(0, rest_.find_first_of(" \t\r\n\f=;\"'"));
    rest_.remove_prefix(bare.size());
    return bare.empty() ? std::nullopt : std::optional<std::string>(bare);
  }
  [[nodiscard]] std::unexpected<Error> expected(std::string_view what) const {
    return config_text::wrong(
        fmt::format("sasl.jaas.config: expected {} at character {}", what, size_ - rest_.size() + 1));
  }

 private:
  void skip_blanks() {
    while (true) {
      rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n\f"), rest_.size()));
      const std::string_view end = rest_.starts_with("//") ? "\n" : rest_.starts_with("/*") ? "*/" : "";
      if (end.empty()) return;
      const std::size_t at = rest_.find(end, 2);
      rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + end.size());
    }
  }

  std::optional<std::string> quoted(char quote) {
    constexpr std::string_view kEscapes = "abfnrtv";
    std::string value;
    for (std::size_t at = 0; at < rest_.size(); ++at) {
      if (rest_[at] == quote) {
        rest_.remove_prefix(at + 1);
        return value;
      }
      const bool escaped = rest_[at] == '\\' && at + 1 < rest_.size();
      if (escaped) ++at;
      const std::size_t letter = escaped ? kEscapes.find(rest_[at]) : std::string_view::npos;
      value += letter == std::string_view::npos ? rest_[at] : "\a\b\f\n\r\t\v"[letter];
    }
    return std::nullopt;
  }

  std::size_t size_;
  std::string_view rest_;
};

}  // namespace

Result<ConfigMap> parse_jaas_options(std::string_view text) {
  constexpr std::array<std::string_view, 4> kFlags{"required", "requisite", "sufficient", "optional"};
  JaasScanner scanner(text);
  const std::optional<std::string> module = scanner.word();
  if (!module) return scanner.expected("the name of a login module");
  if (module->contains("Krb5")) return config_text::wrong("sasl.jaas.config: Kerberos is not supported");
  if (std::ranges::count(kFlags, config_text::lower_case(scanner.word().value_or(""))) == 0)
    return scanner.expected("a control flag such as `required`");
  ConfigMap options;
  while (!scanner.take(';')) {
    std::optional<std::string> name = scanner.word();
    if (!name) return scanner.expected("an option or the final semicolon");
    if (!scanner.take('=')) return scanner.expected("'='");
    std::optional<std::string> value = scanner.word();
    if (!value) return scanner.expected("a value, with its closing quote");
    options[*name] = std::move(*value);
  }
  if (!scanner.at_end()) return scanner.expected("nothing after the only login module");
  return options;
}

}  // namespace ordeal::security
