// ordeal-judge: the part of ordeal-check that trials do not need. --model checks any history of operations, and
// --figures benchmarks the engines that do so.
#include <string_view>

#include "checker/command/command.h"

int main(int argc, char** argv) {
  for (int i = 1; i < argc; ++i)
    if (std::string_view(argv[i]) == "--figures") return ordeal::command::print_figures(argc, argv);
  return ordeal::command::judge_operations(argc, argv);
}
