// Reads the bytes of a history from a file or a pipe, and undoes compression and text encoding.
#pragma once

#include <cstdint>
#include <iosfwd>
#include <span>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace ordeal::formats {

// docs/formats/operations.md documents the defaults.
struct InputLimits {
  std::uint64_t line_bytes = std::uint64_t{128} << 20;
  std::uint64_t total_bytes = std::uint64_t{4} << 30;
  std::uint64_t expansion = 200;                                 // the most bytes that gzip may produce per byte,
  std::uint64_t expansion_from_bytes = std::uint64_t{32} << 20;  // once it has produced this many
};

// Whether the bytes begin like a binary history of a trial (docs/formats/history.md).
bool is_binary_history(std::string_view bytes);

// Returns UTF-8 with \n as the only line end, or the unchanged bytes of a binary history. The input may be compressed
// with gzip and encoded as UTF-8, UTF-16 or UTF-32. Bytes that are invalid in UTF-8 are preserved, so that different
// values stay different. Errors begin with `name`.
Result<std::string> read_input(std::istream& in, std::string_view name, const InputLimits& limits = {});

// The path "-" means standard input.
Result<std::string> read_input(const std::string& path);
std::string input_name(const std::string& path);

// Returns the whole memory pages within `bytes` to the system. Their content is undefined afterwards.
void discard_pages(std::span<char> bytes);

}  // namespace ordeal::formats
