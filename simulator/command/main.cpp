// ordeal-sim: simulated worlds by seed, each a whole cluster under faults with clients, an audit and a verdict.
//
// Equal arguments give equal worlds: the digest says so, and --twice proves it.
// Exit: 0 every world passed, 1 a violation, 2 unknown, 3 the harness failed or two equal worlds differed, 64 bad
// usage.
#include <fmt/format.h>

#include <cstdio>
#include <string>
#include <string_view>

#include "simulator/command/modes.h"
#include "simulator/command/play.h"

namespace {

using namespace ordeal::sim;

int run(const Arguments& arguments) {
  switch (arguments.mode) {
    case Mode::seeds:
      return run_seeds(arguments);
    case Mode::scenario:
      return run_scenarios(arguments);
    case Mode::show_world:
      return show_world(arguments);
    case Mode::list:
      return show_list(arguments);
    case Mode::shrink:
      return run_shrink(arguments);
    case Mode::search:
      return run_search(arguments);
    case Mode::futures:
      return show_futures(arguments);
    case Mode::bench:
      return run_bench(arguments);
  }
  return kExitUsage;
}

int run_and_mark(const Arguments& arguments) {
  const int code = run(arguments);
  if (arguments.marks.empty()) return code;
  const auto written = write_marks(arguments.marks);
  return written ? code : worst(code, exit_with(kExitHarness, written.error().to_string()));
}

// One world, which may end the process that plays it. Of many seeds whoever asked for them has the one played alone that
// this happens in.
int run_apart(const Arguments& arguments) {
  const auto code = apart([&arguments](const Watched& watched) {
    Arguments own = arguments;
    own.watched = watched;
    own.trace = arguments.trace && !watched.ending;  // it has been told
    return std::to_string(run_and_mark(own));
  });
  return code ? std::stoi(*code) : exit_with(kExitHarness, code.error().text);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc == 2 && (std::string_view(argv[1]) == "--help" || std::string_view(argv[1]) == "-h")) {
    print_usage(stdout);
    return 0;
  }
  Arguments arguments;
  if (const std::string wrong = parse_arguments(argc, argv, arguments); !wrong.empty() || argc == 1) {
    if (!wrong.empty()) return exit_with(kExitUsage, wrong);
    print_usage(stderr);
    return kExitUsage;
  }
  const bool one = (arguments.mode == Mode::seeds || arguments.mode == Mode::scenario) && !arguments.count_given;
  return one ? run_apart(arguments) : run_and_mark(arguments);
}
