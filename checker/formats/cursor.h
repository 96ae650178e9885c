// What both readers need: a place in a text, and errors that name it.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/base/check.h"
#include "broker/base/result.h"
#include "broker/base/text_encoding.h"

namespace ordeal::formats {

inline constexpr int kMaxDepth = 100;  // of brackets in brackets: a history has four or five, a stack has an end

// "history.edn:12:7: what": lines and columns count from 1, columns in bytes.
inline Error error_at(std::string_view name, std::string_view text, std::size_t at, std::string_view what,
                      std::int64_t first_line = 1) {
  const std::string_view before = text.substr(0, std::min(at, text.size()));
  const auto line = first_line + std::ranges::count(before, '\n');
  const std::size_t begin = before.rfind('\n') == std::string_view::npos ? 0 : before.rfind('\n') + 1;
  return {Errc::corrupt, fmt::format("{}:{}:{}: {}", name, line, before.size() - begin + 1, what)};
}

// A text that is read once, from front to back. Functions that return false have said why in `problem`.
class Cursor {
 public:
  Cursor(std::string_view name, std::string_view text) : name_(name), text_(text) {
    if (text_.starts_with("\xEF\xBB\xBF")) at_ = 3;
  }

  bool done() const { return at_ >= text_.size(); }
  char peek() const { return done() ? '\0' : text_[at_]; }
  char peek(std::size_t ahead) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0'; }
  void skip(std::size_t bytes = 1) { at_ += bytes; }
  bool take(char wanted) {
    if (peek() != wanted || done()) return false;
    ++at_;
    return true;
  }
  std::size_t at() const { return at_; }
  std::string_view since(std::size_t begin) const { return text_.substr(begin, at_ - begin); }

  bool complain(std::size_t at, std::string what) {
    if (problem_.empty()) {
      problem_ = std::move(what);
      problem_at_ = at;
    }
    return false;
  }
  bool complain(std::string what) { return complain(at_, std::move(what)); }
  bool too_deep() { return complain(fmt::format("nested too deeply: the limit is {} levels", kMaxDepth)); }
  Error error() const { return error(problem_at_, problem_); }
  Error error(std::size_t at, std::string_view what) const {
    ORDEAL_CHECK(at >= known_from_);
    return error_at(name_, text_.substr(known_from_), at - known_from_, what, known_line_);
  }
  // Nothing before this line is read again, not even for an error.
  void forget_before(std::size_t line_begin, std::int64_t line) {
    known_from_ = line_begin;
    known_line_ = line;
  }

  // Skips the characters that `wanted` accepts, and returns them.
  template <class Wanted>
  std::string_view take_while(const Wanted& wanted) {
    const std::size_t begin = at_;
    std::size_t end = begin;
    while (end < text_.size() && wanted(text_[end])) ++end;
    at_ = end;
    return {text_.data() + begin, end - begin};
  }

 private:
  std::string_view name_, text_;
  std::size_t at_ = 0;
  std::size_t known_from_ = 0;
  std::int64_t known_line_ = 1;
  std::string problem_;
  std::size_t problem_at_ = 0;
};

// Four hexadecimal digits, as after \u.
inline bool hex4(Cursor& in, std::uint32_t& out) {
  out = 0;
  for (int i = 0; i < 4; ++i) {
    const char c = in.peek();
    const int digit = c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
    if (digit < 0) return in.complain("\\u needs four hexadecimal digits");
    out = out * 16 + static_cast<std::uint32_t>(digit);
    in.skip();
  }
  return true;
}

// After the backslash-u: one code point, whose second half may follow as another escape.
inline bool unicode(Cursor& in, std::string& out) {
  std::uint32_t code = 0;
  if (!hex4(in, code)) return false;
  if (code >= 0xD800 && code < 0xDC00 && in.peek() == '\\' && in.peek(1) == 'u') {
    in.skip(2);
    std::uint32_t low = 0;
    if (!hex4(in, low)) return false;
    if (low < 0xDC00 || low > 0xDFFF) return in.complain("unpaired UTF-16 surrogate");
    code = 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00);
  }
  if (code >= 0xD800 && code < 0xE000) code = 0xFFFD;  // half a character: what decoders put in its place
  append_utf8(code, out);
  return true;
}

// After a backslash: the escapes that both formats have.
inline bool escape(Cursor& in, std::string& out) {
  constexpr std::string_view kLetters = "ntrbf\"\\", kMeant = "\n\t\r\b\f\"\\";
  if (in.take('u')) return unicode(in, out);
  const std::size_t which = kLetters.find(in.peek());
  if (which == std::string_view::npos) return in.complain("unknown escape sequence");
  in.skip();
  out += kMeant[which];
  return true;
}

}  // namespace ordeal::formats
