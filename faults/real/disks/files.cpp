#include "faults/real/disks/files.h"

#include <sys/mount.h>

#include <thread>

#include "faults/real/clock.h"
#include "faults/real/process.h"

namespace ordeal::nemesis {

FileSizes regular_files(const std::filesystem::path& directory) {
  FileSizes sizes;
  std::error_code gone;
  for (std::filesystem::directory_iterator entry(directory, gone), end; entry != end; entry.increment(gone)) {
    const std::filesystem::file_status status = entry->symlink_status(gone);
    if (is_directory(status)) sizes.merge(regular_files(entry->path()));
    if (!is_regular_file(status)) continue;
    if (const std::uint64_t size = entry->file_size(gone); !gone) sizes[entry->path()] = size;
  }
  return sizes;
}

bool has_regular_file(const std::filesystem::path& directory) {
  std::error_code gone;
  for (std::filesystem::directory_iterator entry(directory, gone), end; entry != end; entry.increment(gone)) {
    const std::filesystem::file_status status = entry->symlink_status(gone);
    if (is_regular_file(status) || (is_directory(status) && has_regular_file(entry->path()))) return true;
  }
  return false;
}

Status empty_directory(const std::filesystem::path& directory) {
  return run_tool({"find", directory, "-mindepth", "1", "-delete"});
}

Status copy_contents(const std::filesystem::path& from, const std::filesystem::path& to) {
  return run_tool({"cp", "-a", from / ".", to});
}

Status sync_file_system(const std::filesystem::path& directory) {
  const Fd root(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root || ::syncfs(root.get()) != 0) return fail_errno("syncing " + directory.string());
  return {};
}

Status bind_mount(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (::mount(from.c_str(), to.c_str(), nullptr, MS_BIND, nullptr) != 0) return fail_errno("mounting " + to.string());
  return {};
}

Status unmount_when_idle(const std::filesystem::path& at) {
  for (const Instant deadline = now() + 5s; ::umount(at.c_str()) != 0; std::this_thread::sleep_for(2ms)) {
    if (errno != EBUSY || now() > deadline) return fail_errno("unmounting " + at.string());
  }
  return {};
}

Status run_tool(std::vector<std::string> argv) {
  const char* const path = std::getenv("PATH");
  const std::string name = argv.front();
  const auto ran = run_to_end(
      {.argv = std::move(argv), .env = {{"PATH", std::string(path != nullptr ? path : "/bin") + ":/usr/sbin:/sbin"}}},
      10min);
  if (!ran) return fail(ran.error());
  if (!ran->status.clean()) return fail(Errc::io, name + " ended with " + ran->status.to_string() + ": " + ran->output);
  return {};
}

}  // namespace ordeal::nemesis
