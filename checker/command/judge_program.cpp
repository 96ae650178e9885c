#include "checker/command/judge_program.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

namespace ordeal::command {

Error run_judge(std::vector<std::string> arguments) {
  std::error_code missing;
  std::string program = std::filesystem::read_symlink("/proc/self/exe", missing).replace_filename("ordeal-judge");
  std::vector<char*> argv{program.data()};
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  ::execv(program.c_str(), argv.data());
  return {Errc::io, fmt::format("{}: {}; run ./ordeal build ordeal-judge", program, std::strerror(errno))};
}

Error run_judge_on(const std::string& path, std::string_view text, std::vector<std::string> arguments) {
  std::error_code missing;
  const bool repeatable = path != "-" && std::filesystem::is_regular_file(path, missing);
  arguments.push_back(repeatable ? path : "-");
  if (repeatable) return run_judge(std::move(arguments));
  const int copy = ::memfd_create("history", 0);
  for (ssize_t written = 0; copy >= 0 && !text.empty(); text.remove_prefix(static_cast<std::size_t>(written)))
    if (written = ::write(copy, text.data(), text.size()); written < 0) break;
  if (!text.empty() || ::lseek(copy, 0, SEEK_SET) != 0 || ::dup2(copy, STDIN_FILENO) < 0)
    return {Errc::io, fmt::format("{}: cannot be copied into memory: {}", path, std::strerror(errno))};
  return run_judge(std::move(arguments));
}

}  // namespace ordeal::command
