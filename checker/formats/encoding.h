// Converts text as editors and shells save it to the one form that the parsers read.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace ordeal::formats {

// Converts UTF-16 and UTF-32 to UTF-8, turns CRLF and CR into LF, and removes byte order marks at the start of lines
// (concatenated files have several). Errors name the file and the line.
Result<std::string> decode_text(std::string bytes, std::string_view name);

}  // namespace ordeal::formats
