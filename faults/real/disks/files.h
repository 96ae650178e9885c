// Operations on whole directories, which block until they are done.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "broker/base/result.h"

namespace ordeal::nemesis {

using FileSizes = std::map<std::filesystem::path, std::uint64_t>;

FileSizes regular_files(const std::filesystem::path& directory);  // a file that is removed meanwhile may be missing
bool has_regular_file(const std::filesystem::path& directory);
Status empty_directory(const std::filesystem::path& directory);
Status copy_contents(const std::filesystem::path& from, const std::filesystem::path& to);  // keeps holes and times
Status sync_file_system(const std::filesystem::path& directory);
Status bind_mount(const std::filesystem::path& from, const std::filesystem::path& to);
Status unmount_when_idle(const std::filesystem::path& at);
Status run_tool(std::vector<std::string> argv);  // the error has its output

}  // namespace ordeal::nemesis
