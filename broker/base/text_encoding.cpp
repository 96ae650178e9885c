#include "broker/base/text_encoding.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <utility>

namespace ordeal {
namespace {

constexpr std::uint32_t kByteOrderMark = 0xFEFF;
constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

struct WideEncoding {
  std::string_view name;
  std::size_t width = 0;
  bool big_endian = false;

  [[nodiscard]] std::uint32_t unit(std::string_view bytes, std::size_t at) const {
    std::uint32_t code = 0;
    for (std::size_t i = 0; i < width; ++i)
      code = code << 8 | static_cast<unsigned char>(bytes[at + (big_endian ? i : width - 1 - i)]);
    return code;
  }

  // Without a byte order mark, the zero bytes of a first character in ASCII identify the encoding.
  [[nodiscard]] bool matches(std::string_view bytes) const {
    if (bytes.size() < width) return false;
    const std::uint32_t first = unit(bytes, 0);
    return first == kByteOrderMark || (first > 0 && first < 0x80);
  }
};

// UTF-32 comes first, because its little-endian form also matches UTF-16.
constexpr WideEncoding kWideEncodings[] = {
    {"UTF-32", 4, false}, {"UTF-32", 4, true}, {"UTF-16", 2, false}, {"UTF-16", 2, true}};

std::expected<std::string, Undecodable> to_utf8(std::string_view bytes, const WideEncoding& encoding) {
  std::string text;
  const auto invalid = [&](std::string_view what) {
    return std::unexpected(Undecodable{text, fmt::format("the {} text {}", encoding.name, what)});
  };
  for (std::size_t at = 0; at < bytes.size(); at += encoding.width) {
    if (bytes.size() - at < encoding.width) return invalid("is truncated within a character");
    std::uint32_t code = encoding.unit(bytes, at);
    if (encoding.width == 2 && (code & 0xFC00) == 0xD800 && bytes.size() - at >= 4 &&
        (encoding.unit(bytes, at + 2) & 0xFC00) == 0xDC00) {
      at += 2;
      code = 0x10000 + ((code - 0xD800) << 10) + (encoding.unit(bytes, at) - 0xDC00);
    }
    if (code > 0x10FFFF || (code >= 0xD800 && code < 0xE000)) return invalid("contains an invalid character");
    append_utf8(code, text);
  }
  return text;
}

void normalize_lines(std::string& text) {
  if (!text.contains('\r') && !text.contains(kUtf8Mark)) return;
  std::size_t length = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = std::string_view(text).substr(at);
    if (rest.starts_with(kUtf8Mark) && (length == 0 || text[length - 1] == '\n'))
      at += kUtf8Mark.size() - 1;
    else if (!rest.starts_with("\r\n"))
      text[length++] = rest.front() == '\r' ? '\n' : rest.front();
  }
  text.resize(length);
}

}  // namespace

void append_utf8(std::uint32_t code, std::string& out) {
  const auto tail = [&](int shift) { out += static_cast<char>(0x80 | ((code >> shift) & 0x3F)); };
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += static_cast<char>(0xC0 | (code >> 6)), tail(0);
  } else if (code < 0x10000) {
    out += static_cast<char>(0xE0 | (code >> 12)), tail(6), tail(0);
  } else {
    out += static_cast<char>(0xF0 | (code >> 18)), tail(12), tail(6), tail(0);
  }
}

std::expected<std::string, Undecodable> normalize_text(std::string bytes) {
  const auto* const wide =
      std::ranges::find_if(kWideEncodings, [&](const WideEncoding& encoding) { return encoding.matches(bytes); });
  std::expected<std::string, Undecodable> text =
      wide == std::end(kWideEncodings) ? std::move(bytes) : to_utf8(bytes, *wide);
  if (text) normalize_lines(*text);
  return text;
}

}  // namespace ordeal
