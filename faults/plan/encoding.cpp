#include "faults/plan/encoding.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <optional>

#include "faults/plan/limits.h"

namespace ordeal::plan {
namespace {

constexpr char32_t kByteOrderMark = 0xFEFF;
constexpr char32_t kEndOfTransmission = 0x04;  // yaml-cpp takes this character for the end of its input

struct Encoding {
  std::string_view name;
  std::size_t width = 1;  // bytes per code unit
  bool big_endian = true;
};

char32_t code_unit(std::string_view bytes, const Encoding& encoding) {
  char32_t unit = 0;
  for (std::size_t i = 0; i < encoding.width; ++i)
    unit = unit << 8U | static_cast<std::uint8_t>(bytes[encoding.big_endian ? i : encoding.width - 1 - i]);
  return unit;
}

// A YAML file starts with a byte order mark or an ASCII character, which identifies the encoding.
Encoding detect_encoding(std::string_view bytes) {
  static constexpr std::array<Encoding, 4> kWide{
      {{"UTF-32", 4, true}, {"UTF-32", 4, false}, {"UTF-16", 2, true}, {"UTF-16", 2, false}}};
  for (const Encoding& encoding : kWide) {
    if (bytes.size() < encoding.width) continue;
    const char32_t first = code_unit(bytes, encoding);
    if (first == kByteOrderMark || (first > 0 && first < 0x80)) return encoding;
  }
  return {"UTF-8", 1, true};
}

// Removes one character from the front of `bytes`. Returns nothing if the bytes there are invalid.
std::optional<char32_t> take_character(std::string_view& bytes, const Encoding& encoding) {
  const auto take_unit = [&]() -> char32_t {
    if (bytes.size() < encoding.width) return UINT32_MAX;
    const char32_t unit = code_unit(bytes, encoding);
    bytes.remove_prefix(encoding.width);
    return unit;
  };
  char32_t code = take_unit();
  if (encoding.width == 1 && code >= 0x80) {
    if (code < 0xC2 || code > 0xF4) return std::nullopt;
    const unsigned following = code >= 0xF0 ? 3 : code >= 0xE0 ? 2 : 1;
    code &= 0x3FU >> following;
    for (unsigned i = 0; i < following; ++i) {
      const char32_t next = take_unit();
      if (next >> 6U != 2) return std::nullopt;
      code = code << 6U | (next & 0x3FU);
    }
    if (following > 1 && code < (following == 2 ? 0x800U : 0x10000U)) return std::nullopt;  // an overlong form
  } else if (encoding.width == 2 && code >> 10U == 0xD800U >> 10U) {
    const char32_t low = take_unit();
    if (low >> 10U != 0xDC00U >> 10U) return std::nullopt;
    code = 0x10000 + ((code & 0x3FFU) << 10U | (low & 0x3FFU));
  }
  if (code > 0x10FFFF || (code >= 0xD800 && code <= 0xDFFF)) return std::nullopt;
  return code;
}

void append_utf8(std::string& text, char32_t code) {
  static constexpr std::array<char32_t, 4> kLeadBits{0x00, 0xC0, 0xE0, 0xF0};
  unsigned following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  text += static_cast<char>(kLeadBits[following] | code >> (6 * following));
  while (following-- > 0) text += static_cast<char>(0x80U | (code >> (6 * following) & 0x3FU));
}

}  // namespace

Result<std::string> read_bounded(const std::string& path) {
  const auto unreadable = [&](int error) {
    return fail(error == ENOENT ? Errc::not_found : Errc::io,
                fmt::format("{}: cannot be read: {}", path, std::strerror(error)));
  };
  std::FILE* const file = path == "-" ? stdin : std::fopen(path.c_str(), "rb");
  if (file == nullptr) return unreadable(errno);
  std::string bytes(kFileBytesMax + 1, '\0');
  bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file));
  const int error = std::ferror(file) != 0 ? errno : 0;
  if (file != stdin) std::fclose(file);
  if (error != 0) return unreadable(error);
  return bytes;
}

Result<std::string> decode_text(std::string_view bytes, const std::string& origin) {
  if (bytes.size() > kFileBytesMax)
    return fail(Errc::invalid_argument,
                fmt::format("{}: the file is larger than the limit of {} MiB", origin, kFileBytesMax >> 20U));
  if (bytes.starts_with("\x1f\x8b"))
    return fail(Errc::invalid_argument, origin + ": the file is compressed with gzip; unpack it first");
  const Encoding encoding = detect_encoding(bytes);
  std::string text;
  const auto reject = [&](const std::string& cause) {
    return fail(Errc::invalid_argument, fmt::format("{}:{}: {}", origin, std::ranges::count(text, '\n') + 1, cause));
  };
  for (char32_t previous = 0; !bytes.empty();) {
    const auto code = take_character(bytes, encoding);
    if (!code) return reject(fmt::format("the file is not {}; save it as UTF-8", encoding.name));
    if (*code == 0 || *code == kEndOfTransmission)
      return reject(fmt::format("the file contains the control character U+{:04X}, so it is not YAML",
                                static_cast<unsigned>(*code)));
    const bool redundant =
        (*code == '\n' && previous == '\r') || (*code == kByteOrderMark && (text.empty() || text.back() == '\n'));
    if (!redundant) append_utf8(text, *code == '\r' ? U'\n' : *code);
    previous = *code;
  }
  return text;
}

}  // namespace ordeal::plan
