// The error that the test broker or the message proxy reports to the program that controls it.
#pragma once

#include <cstdint>
#include <exception>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

namespace ordeal::requests {

// The values are HTTP statuses.
enum class Blame : std::uint16_t { usage = 400, not_fired = 409, cluster = 503 };

struct Failure : std::exception {
  Failure(Blame whose, std::string what, std::string next = "", std::string log = "")
      : blame(whose), message(std::move(what)), hint(std::move(next)), detail(std::move(log)) {}

  [[nodiscard]] const char* what() const noexcept override { return message.c_str(); }
  [[nodiscard]] nlohmann::json to_json() const {
    return {{"error", message}, {"hint", hint}, {"detail", detail}, {"status", std::to_underlying(blame)}};
  }

  Blame blame;
  std::string message;
  std::string hint;    // what to do next
  std::string detail;  // the end of a log
};

inline Failure usage(std::string message, std::string hint = "") {
  return {Blame::usage, std::move(message), std::move(hint)};
}

}  // namespace ordeal::requests
