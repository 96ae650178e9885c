// Parses and formats numbers as Java does, because Kafka's responses contain settings in that format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace ordeal {

std::optional<std::int64_t> java_integer(std::string_view text);  // "+7", "007"
std::optional<double> java_double(std::string_view text);         // ".5", "1e-3", "0.5d", "NaN"
std::string to_java(double number);                               // "0.5", "1.0", "1.0E-5"

}  // namespace ordeal
