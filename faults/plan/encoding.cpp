#include "faults/plan/encoding.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <utility>

#include "broker/base/printable.h"
#include "broker/base/text_encoding.h"
#include "faults/plan/limits.h"

namespace ordeal::plan {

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
  const auto reject = [&](std::string_view before, const std::string& cause) {
    return fail(Errc::invalid_argument, fmt::format("{}:{}: {}", origin, std::ranges::count(before, '\n') + 1, cause));
  };
  auto decoded = normalize_text(std::string(bytes));
  if (!decoded) return reject(decoded.error().before, decoded.error().cause + "; save it as UTF-8");
  constexpr std::uint32_t kEndOfTransmission = 0x04;  // yaml-cpp takes this character for the end of its input
  const std::string_view text = *decoded;
  for (std::size_t at = 0; at < text.size();) {
    const auto [code, length] = first_character(text.substr(at));
    if (length == 0) return reject(text.substr(0, at), "the file is not UTF-8; save it as UTF-8");
    if (code == 0 || code == kEndOfTransmission)
      return reject(text.substr(0, at),
                    fmt::format("the file contains the control character U+{:04X}, so it is not YAML", code));
    at += length;
  }
  return std::move(*decoded);
}

}  // namespace ordeal::plan
