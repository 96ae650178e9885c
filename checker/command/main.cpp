// ordeal-check: judges a trial, also while it goes on. Histories of other kinds are ordeal-judge's, which stands beside it.
#include <fmt/format.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <string_view>

#include "checker/command/command.h"

namespace {

// Goes on as that program; returns only if it could not.
int as_judge(char** argv) {
  std::error_code none;
  const std::filesystem::path judge = std::filesystem::read_symlink("/proc/self/exe", none).replace_filename("ordeal-judge");
  ::execv(judge.c_str(), argv);
  fmt::print(stderr, "ordeal-check: {}: {}\nNothing was checked. Next: ./ordeal build ordeal-judge\n", judge.string(),
             std::strerror(errno));
  return 3;
}

}  // namespace

int main(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--model" || word.starts_with("--model=") || word == "--figures") return as_judge(argv);
    if (word == "--watch") return ordeal::command::watch(argc, argv);
  }
  return ordeal::command::judge_trial(argc, argv);
}
