// Keeps foreign text (keys, names, error messages) from controlling the terminal or forging a line of output.
// scripts/ordeal/printable.py escapes the same characters.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace ordeal {

struct Utf8Character {
  std::uint32_t code = 0;
  std::size_t bytes = 0;  // 0 if the text does not begin with valid UTF-8
};

// Decodes the first character of a text that is not empty.
inline Utf8Character first_character(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  if (lead < 0x80) return {lead, 1};
  const std::size_t bytes = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  if (lead < 0xC2 || lead > 0xF4 || text.size() < bytes) return {};
  std::uint32_t code = lead & (0x7FU >> bytes);
  for (const char next : text.substr(1, bytes - 1)) {
    if ((next & 0xC0) != 0x80) return {};
    code = code << 6 | static_cast<std::uint32_t>(next & 0x3F);
  }
  const bool overlong = (bytes == 3 && code < 0x800) || (bytes == 4 && code < 0x10000);
  if (overlong || code > 0x10FFFF || (code >= 0xD800 && code < 0xE000)) return {};
  return {code, bytes};
}

// Returns one line of valid UTF-8. Control characters other than tab, line separators, bidirectional overrides and
// invalid bytes become visible escapes. Applying the function twice changes nothing.
inline std::string printable(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto [code, bytes] = first_character(text);
    if (code == '\n' || code == '\r') {
      out += code == '\n' ? "\\n" : "\\r";
    } else if (bytes == 0 || (code < 0x20 && code != '\t') || code == 0x7F) {
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(text.front()));
    } else if ((code >= 0x80 && code < 0xA0) || (code >= 0x2028 && code <= 0x202E) ||
               (code >= 0x2066 && code <= 0x2069)) {
      out += fmt::format("\\u{:04x}", code);
    } else {
      out += text.substr(0, bytes);
    }
    text.remove_prefix(bytes == 0 ? 1 : bytes);
  }
  return out;
}

// Applies printable() to each line, and writes `continuation` before every line but the first. A text that may contain
// foreign newlines needs a continuation that marks them.
inline std::string printable_lines(std::string_view text, std::string_view continuation = "") {
  std::string out;
  for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    out += printable(text.substr(0, end)) + '\n';
    text.remove_prefix(end + 1);
    if (!text.empty()) out += continuation;
  }
  return out + printable(text);
}

}  // namespace ordeal
