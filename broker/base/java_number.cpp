#include "broker/base/java_number.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <system_error>

namespace ordeal {
namespace {

// Java allows at most one sign, and std::from_chars does not accept a plus.
std::string_view without_plus(std::string_view text) {
  const bool plus = text.size() > 1 && text[0] == '+' && text[1] != '-';
  return plus ? text.substr(1) : text;
}

std::optional<double> finite(std::string_view text) {
  if (!text.empty() && std::string_view("dDfF").find(text.back()) != std::string_view::npos) text.remove_suffix(1);
  // from_chars would take "inf" and "nan" in any spelling.
  if (text.empty() || std::string_view("0123456789.").find(text.front()) == std::string_view::npos) return std::nullopt;
  const bool hex = text.starts_with("0x") || text.starts_with("0X");
  if (hex) text.remove_prefix(2);
  if (hex && text.find_first_of("pP") == std::string_view::npos) return std::nullopt;
  double number = 0;
  const char* const begin = text.data();
  const char* const end = begin + text.size();
  const auto [at, error] =
      std::from_chars(begin, end, number, hex ? std::chars_format::hex : std::chars_format::general);
  if (at != end || error == std::errc::invalid_argument) return std::nullopt;
  if (error == std::errc{}) return number;
  const bool tiny = text.find("e-") != std::string_view::npos || text.find("E-") != std::string_view::npos;
  return tiny ? 0.0 : std::numeric_limits<double>::infinity();
}

}  // namespace

std::optional<std::int64_t> java_integer(std::string_view text) {
  text = without_plus(text);
  std::int64_t number = 0;
  const char* const begin = text.data();
  const char* const end = begin + text.size();
  const auto [at, error] = std::from_chars(begin, end, number);
  if (text.empty() || error != std::errc{} || at != end) return std::nullopt;
  return number;
}

std::optional<double> java_double(std::string_view text) {
  text = without_plus(text);
  const bool negative = text.starts_with('-');
  if (negative) text.remove_prefix(1);
  std::optional<double> number;
  if (text == "NaN") {
    number = std::numeric_limits<double>::quiet_NaN();
  } else if (text == "Infinity") {
    number = std::numeric_limits<double>::infinity();
  } else {
    number = finite(text);
  }
  if (number && negative) number = -*number;
  return number;
}

std::string to_java(double number) {
  if (std::isnan(number)) return "NaN";
  const std::string sign = std::signbit(number) ? "-" : "";
  number = std::fabs(number);
  if (std::isinf(number)) return sign + "Infinity";
  if (number == 0) return sign + "0.0";
  std::array<char, 32> buffer{};  // "d.ddde-xx": the fewest digits that read back as the same number
  const auto written =
      std::to_chars(buffer.data(), buffer.data() + buffer.size(), number, std::chars_format::scientific);
  const std::string_view text(buffer.data(), written.ptr);
  const std::size_t e = text.find('e');
  const int exponent = static_cast<int>(java_integer(text.substr(e + 1)).value_or(0));
  std::string digits(text.substr(0, 1));
  if (e > 2) digits += text.substr(2, e - 2);
  if (exponent < -3 || exponent > 6) {
    const std::string rest = digits.size() > 1 ? digits.substr(1) : "0";
    return fmt::format("{}{}.{}E{}", sign, digits[0], rest, exponent);
  }
  if (exponent < 0) return sign + "0." + std::string(static_cast<std::size_t>(-exponent - 1), '0') + digits;
  const auto integer_digits = static_cast<std::size_t>(exponent) + 1;
  if (digits.size() <= integer_digits) digits.resize(integer_digits + 1, '0');
  return sign + digits.substr(0, integer_digits) + "." + digits.substr(integer_digits);
}

}  // namespace ordeal
