// The third-party headers that most sources include (Precompiled.cmake).
#ifdef ORDEAL_WITH_ASIO
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#endif
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <deque>
#include <expected>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <thread>
#include <unordered_map>
#include <variant>
#include <vector>

namespace ordeal::precompiled {

// This is never called. It instantiates templates once, so that each source does not have to.
template <class Json>
std::string use_json(const std::string& text) {
  Json json = Json::parse(text);
  json["key"] = {{"number", json.value("number", 1)}, {"text", json.value("text", text)}};
  return json.dump();
}
inline std::string use_all(const std::string& text) {
  return fmt::format("{} {} {}", 1, use_json<nlohmann::json>(text), use_json<nlohmann::ordered_json>(text));
}

}  // namespace ordeal::precompiled
