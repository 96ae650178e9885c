// Any bytes as a history: an error or a history, and a history that is written again reads as the same.
// The first byte says which format and convention, and whether the bytes pass decompression, decoding and
// format detection first.
#include <cstdint>
#include <cstdlib>
#include <sstream>

#include "broker/base/printable.h"
#include "checker/formats/history.h"
#include "checker/formats/input.h"

using namespace ordeal;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  constexpr formats::Format kFormats[] = {formats::Format::jsonl, formats::Format::edn, formats::Format::log, formats::Format::edn};
  formats::Format format = kFormats[data[0] & 3];
  formats::Semantics semantics;
  if ((data[0] & 8) != 0) semantics.order = formats::Semantics::Order::times;
  if ((data[0] & 4) != 0) semantics.keys = formats::Semantics::Keys::none;
  std::string text(reinterpret_cast<const char*>(data + 1), size - 1);
  if (const std::string line = printable(text); line.contains('\n') || line.contains('\x1b') || printable(line) != line) std::abort();
  if ((data[0] & 16) != 0) {
    std::istringstream in(text);
    auto decoded = formats::read_input(in, "fuzz", {.line_bytes = 1 << 16, .total_bytes = 1 << 17});
    if (!decoded) return 0;
    text = std::move(*decoded);
    format = formats::format_by_content(text).value_or(format);
  }
  const auto read = formats::read("fuzz", text, format, semantics);
  if (!read) return 0;
  if (read->completions_only) return 0;  // the order of their lines is not unique
  std::ostringstream first, second;
  formats::write(*read, formats::Format::edn, first);
  semantics.keys = formats::Semantics::Keys::none;  // they have a field of their own by now
  const auto again = formats::read("again", first.str(), formats::Format::edn, semantics);
  if (!again || again->operations.size() != read->operations.size()) std::abort();
  formats::write(*again, formats::Format::edn, second);
  if (first.str() != second.str()) std::abort();
  return 0;
}
