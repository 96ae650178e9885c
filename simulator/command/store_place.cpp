#include "simulator/command/store_place.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "broker/base/check.h"

namespace ordeal::sim {
namespace {

// File systems allow 255 bytes; the rest is for the seed and other suffixes.
constexpr std::size_t kDirectoryNameMax = 200;

// What a stored run and its report consist of. trial.json identifies the run, so it stays until it is overwritten.
constexpr std::array kStoredResults = {"verdict.json", "aggregates.json", "report.html", "junit.xml",
                                       "summary.md",   "scenario.yaml",   "plan.yaml",   "topology.json",
                                       "faults.jsonl", "messages.jsonl",  "history",     "nodes"};

bool holds_simulated_run(const std::filesystem::path& directory) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(directory / "trial.json", error)) return false;
  std::ifstream file(directory / "trial.json");
  const auto trial = nlohmann::json::parse(file, nullptr, false);
  const auto world = trial.find("world");
  return world != trial.end() && *world == "sim";
}

Status delete_stored_results(const std::filesystem::path& directory) {
  for (const char* name : kStoredResults) {
    std::error_code error;
    std::filesystem::remove_all(directory / name, error);
    if (error) return fail(Errc::io, fmt::format("{}: {}", (directory / name).string(), error.message()));
  }
  return {};
}

}  // namespace

std::string directory_name(std::string_view text) {
  std::size_t size = std::min(text.size(), kDirectoryNameMax);
  const auto continues_character = [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) == 0x80U; };
  while (size > 0 && size < text.size() && continues_character(text[size])) --size;
  std::string name(text.substr(0, size));
  const auto unsafe = [](char c) { return c == '/' || c == '\x7f' || static_cast<unsigned char>(c) < ' '; };
  std::ranges::replace_if(name, unsafe, '_');
  if (name.starts_with('.')) name.front() = '_';
  return name;
}

Result<std::string> prepare_store_place(const std::string& out, const std::string& name) {
  ORDEAL_CHECK(!name.empty() && !name.starts_with('.') && !name.contains('/'), "'{}' is not a directory name", name);
  std::error_code error;
  std::filesystem::create_directories(out, error);
  if (error) return fail(Errc::io, fmt::format("{}: {}", out, error.message()));
  for (int copy = 1;; ++copy) {
    std::string place = copy == 1 ? fmt::format("{}/{}", out, name) : fmt::format("{}/{}.{}", out, name, copy);
    const auto status = std::filesystem::symlink_status(place, error);
    if (!std::filesystem::exists(status)) {
      std::filesystem::create_directory(place, error);
      if (error) return fail(Errc::io, fmt::format("{}: {}", place, error.message()));
      return place;
    }
    if (std::filesystem::is_directory(status) &&
        (std::filesystem::is_empty(place, error) || holds_simulated_run(place))) {
      ORDEAL_TRY(delete_stored_results(place));
      return place;
    }
  }
}

}  // namespace ordeal::sim
