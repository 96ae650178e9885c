// ordeal-check: judges a trial, also while it goes on. Histories of other kinds are ordeal-judge's, which stands beside it.
#include <fmt/format.h>

#include <string_view>

#include "checker/command/command.h"
#include "checker/command/judge_program.h"

namespace {

int as_judge(int argc, char** argv) {
  fmt::print(stderr, "ordeal-check: {}\nNothing was checked.\n", ordeal::command::run_judge({argv + 1, argv + argc}).text);
  return 3;
}

}  // namespace

int main(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word == "--model" || word.starts_with("--model=") || word == "--figures") return as_judge(argc, argv);
    if (word == "--watch") return ordeal::command::watch(argc, argv);
  }
  return ordeal::command::judge_trial(argc, argv);
}
