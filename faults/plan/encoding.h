// Reads a plan or scenario file and converts it to UTF-8 with LF line ends.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace ordeal::plan {

// Reads at most one byte more than kFileBytesMax, so that a huge file is rejected without being read. "-" is stdin.
Result<std::string> read_bounded(const std::string& path);

// Accepts UTF-8, UTF-16 and UTF-32 with or without a byte order mark, and LF, CRLF or CR line ends. Errors start with
// `origin`.
Result<std::string> decode_text(std::string_view bytes, const std::string& origin);

}  // namespace ordeal::plan
