// Shared by the fuzzers of plans and scenarios.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/check.h"
#include "broker/base/result.h"

namespace ordeal::plan {

// Random bytes are rarely valid YAML. If the input starts with '@', its next four bytes select a sample, a position in
// it and a length, and the rest of the input replaces that part of the sample.
inline std::string fuzz_text(std::string_view input, const std::vector<std::string>& samples) {
  if (input.size() < 5 || input[0] != '@') return std::string(input);
  const auto byte = [&](std::size_t index) -> std::size_t { return static_cast<std::uint8_t>(input[index]); };
  std::string text = samples[byte(1) % samples.size()];
  return text.replace((byte(2) << 8U | byte(3)) % text.size(), byte(4) % 32, input.substr(5));
}

// A rejection is one line that starts with the name of the file.
inline void check_rejection(const Error& error) {
  ORDEAL_CHECK(error.text.starts_with("fuzz:") && !error.text.contains('\n'), "{}", error.text);
}

// Printed text must parse again, unless invalid characters were replaced or expanded aliases exceed a limit.
template <class T>
void check_reparsed(const Result<T>& again, const std::string& printed) {
  ORDEAL_CHECK(again.has_value() || printed.contains("\uFFFD") || again.error().text.contains("the limit"), "{}",
               again.error().text);
}

}  // namespace ordeal::plan
