// Tests that eviction is invisible to the users of a file when there are more files than descriptors.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "broker/real/real_disk.h"

using namespace ordeal;

namespace {

constexpr std::size_t kMost = 4;
constexpr int kFiles = 20;

struct ManyFiles {
  ManyFiles() : directory(std::filesystem::temp_directory_path() / fmt::format("ordeal-open-files-{}", ::getpid())) {
    std::filesystem::remove_all(directory);
    std::filesystem::create_directories(directory / "log");
    for (int i = 0; i < kFiles; ++i) {
      auto file = disk.open(path(i), env::OpenMode::create_new);
      REQUIRE(file.has_value());
      REQUIRE((*file)->write_at(0, as_bytes(fmt::format("file {:02}", i))).has_value());
      files.push_back(std::move(*file));
    }
  }
  ~ManyFiles() { std::filesystem::remove_all(directory); }
  ManyFiles(const ManyFiles&) = delete;
  ManyFiles& operator=(const ManyFiles&) = delete;

  [[nodiscard]] std::string path(int i) const { return (directory / "log" / std::to_string(i)).string(); }
  std::string read(int i) {
    Bytes buffer(7);
    const auto got = files[static_cast<std::size_t>(i)]->read_at(0, buffer);
    REQUIRE_MESSAGE(got.has_value(), (got ? std::string() : got.error().to_string()));
    return std::string(as_text(buffer));
  }
  void read_all() {
    for (int i = 0; i < kFiles; ++i) CHECK(read(i) == fmt::format("file {:02}", i));
  }

  std::filesystem::path directory;
  real::RealDisk disk{kMost};
  std::vector<std::unique_ptr<env::File>> files;
};

}  // namespace

TEST_CASE("more files than the descriptor limit allows are written, synced and read") {
  ManyFiles t;
  CHECK(t.disk.open_files() <= kMost);
  t.read_all();
  for (const auto& file : t.files) {
    CHECK(file->sync().has_value());
    CHECK(*file->size() == 7);
  }
  CHECK(t.disk.open_files() <= kMost);
  t.files.clear();
  CHECK(t.disk.open_files() == 0);
}

TEST_CASE("an evicted file stays accessible after it is renamed or removed") {
  ManyFiles t;
  REQUIRE(t.disk.rename(t.path(0), t.path(0) + ".new").has_value());
  REQUIRE(t.disk.remove(t.path(1)).has_value());
  REQUIRE(t.disk.rename(t.path(2), t.path(3)).has_value());  // takes the other's name
  t.read_all();
  REQUIRE(t.disk.rename((t.directory / "log").string(), (t.directory / "log.1-delete").string()).has_value());
  t.read_all();
  REQUIRE(t.disk.remove_tree((t.directory / "log.1-delete").string()).has_value());
  t.read_all();
  t.files.clear();
  CHECK(t.disk.open_files() == 0);
}
