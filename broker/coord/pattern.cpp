// Implements patterns with RE2. A pattern is first translated from the syntax of RE2/J, and its cost is bounded.
#include "broker/coord/pattern.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

namespace ordeal::coord {
namespace {

constexpr std::size_t kPatternBytesMax = 64 << 10;
constexpr int kUnicodeClassesMax = 64;
constexpr int kRepetitionsMax = 20'000;  // the sum of all counts; RE2 expands them before it checks its memory limit
constexpr std::int64_t kAsciiMemoryMax = 2 << 20;

// Copies a pattern token by token. For ASCII texts the result is in Latin-1, where all higher characters become 0xFF.
class PatternTranslator {
 public:
  PatternTranslator(std::string_view text, Pattern::Alphabet alphabet)
      : rest_(text.data(), text.size()), ascii_(alphabet == Pattern::Alphabet::ascii) {}

  Result<std::string> run() {
    while (!rest_.empty()) quoted_ ? quoted_token() : token();
    if (unicode_classes_ > kUnicodeClassesMax)
      return fail(Errc::invalid_argument, fmt::format("the pattern has over {} Unicode classes", kUnicodeClassesMax));
    if (repetitions_ > kRepetitionsMax)
      return fail(Errc::invalid_argument, fmt::format("the repetition counts add up to over {}", kRepetitionsMax));
    return std::move(out_);
  }

 private:
  // Copies the start of the remaining text if it matches.
  template <class... Groups>
  bool copy(const re2::RE2& token, Groups*... groups) {
    const char* begin = rest_.data();
    if (!re2::RE2::Consume(&rest_, token, groups...)) return false;
    out_.append(begin, rest_.data());
    return true;
  }

  bool replace(const re2::RE2& token, std::string_view with) {
    if (!re2::RE2::Consume(&rest_, token)) return false;
    out_ += with;
    return true;
  }

  void character() {
    static const re2::RE2 multibyte(R"([\x80-\xFF][\x80-\xBF]*)", re2::RE2::Latin1);
    if (ascii_ && replace(multibyte, "\xFF")) return;
    out_ += rest_[0];
    rest_.remove_prefix(1);
  }

  void quoted_token() {
    static const re2::RE2 end(R"(\\E)");
    quoted_ = !copy(end);
    if (quoted_) character();
  }

  bool escape() {
    static const re2::RE2 unicode_class(R"(\\[pP])");
    static const re2::RE2 above_latin1(R"(\\x\{0*(?:10|[[:xdigit:]])?[[:xdigit:]]{3,4}\})");
    static const re2::RE2 latin1(R"(\\x\{0*[[:xdigit:]]{1,2}\})");
    static const re2::RE2 other(R"(\\([[:ascii:]]))");
    std::string letter;
    if (copy(unicode_class)) {
      ++unicode_classes_;
    } else if (!copy(latin1) && !(ascii_ && replace(above_latin1, "\xFF"))) {
      if (!copy(other, &letter)) return false;
      quoted_ = letter == "Q";
    }
    return true;
  }

  void token() {
    static const re2::RE2 class_start(R"(\[\^?\]?)");
    static const re2::RE2 class_end(R"(\])");
    static const re2::RE2 posix_class(R"(\[:\^?[a-z]+:\])");
    static const re2::RE2 lookbehind(R"(\(\?<[=!])");
    static const re2::RE2 named_group(R"(\(\?<)");
    static const re2::RE2 count(R"(\{(?:\d{1,4},)?(\d{1,4}),?\})");
    int times = 0;
    if (escape()) return;
    if (in_class_) {
      if (copy(posix_class)) return;
      in_class_ = !copy(class_end);
      if (in_class_) character();
    } else if (copy(class_start)) {
      in_class_ = true;
    } else if (copy(count, &times)) {
      repetitions_ += times;
    } else if (!copy(lookbehind) && !replace(named_group, "(?P<")) {
      character();
    }
  }

  re2::StringPiece rest_;
  bool ascii_;
  std::string out_;
  bool in_class_ = false;
  bool quoted_ = false;  // between \Q and \E
  int unicode_classes_ = 0;
  int repetitions_ = 0;
};

}  // namespace

Result<Pattern> Pattern::compile(std::string_view text, Alphabet alphabet) {
  if (text.size() > kPatternBytesMax)
    return fail(Errc::invalid_argument, fmt::format("the pattern has over {} bytes", kPatternBytesMax));
  const Result<std::string> translated = PatternTranslator(text, alphabet).run();
  if (!translated) return fail(translated.error());
  re2::RE2::Options options(re2::RE2::Quiet);
  if (alphabet == Alphabet::ascii) {
    options.set_encoding(re2::RE2::Options::EncodingLatin1);
    options.set_max_mem(kAsciiMemoryMax);
  }
  auto compiled = std::make_shared<const re2::RE2>(*translated, options);
  if (compiled->ok()) return Pattern(std::move(compiled));
  std::string error = compiled->error();
  if (alphabet == Alphabet::ascii) std::ranges::replace(error, '\xFF', '?');  // a response must be valid UTF-8
  return fail(Errc::invalid_argument, std::move(error));
}

bool Pattern::matches(std::string_view text) const {
  return re2::RE2::FullMatch({text.data(), text.size()}, *compiled_);
}

}  // namespace ordeal::coord
