// Tests the exit status of a program with several processes, and both ways to find those processes.
#include "faults/real/supervisor.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "faults/real/clock.h"
#include "faults/real/process.h"

namespace ordeal::nemesis {
namespace {

constexpr ExitStatus kExitedWithZero{.code = 0};
constexpr ExitStatus kExitedWithOne{.code = 1};

TEST_CASE("a daemon takes the place of a launcher that exits with 0, and its crash ends the program") {
  ProgramExit program(Lifetime::all_processes);
  program.observe(false, kExitedWithOne, 0);  // a background job fails while the launcher runs
  program.observe(true, kExitedWithZero, 0);
  CHECK_FALSE(program.over());
  CHECK(program.status().clean());
  program.observe(false, {.signal = SIGSEGV}, 0);
  CHECK(program.over());
  program.observe(false, {.signal = SIGKILL}, 0);
  CHECK(program.status().signal == SIGSEGV);
}

TEST_CASE("a wrapper that dies of SIGTERM hides neither a clean stop nor a failed one") {
  ProgramExit program(Lifetime::all_processes);
  program.observe(true, {.signal = SIGTERM}, SIGTERM);
  CHECK_FALSE(program.over());
  CHECK(program.status().signal == SIGTERM);
  program.observe(false, kExitedWithZero, SIGTERM);
  program.observe(false, {.signal = SIGTERM}, SIGTERM);
  CHECK(program.status().clean());
  program.observe(false, {.signal = SIGKILL}, SIGKILL);
  CHECK(program.status().signal == SIGKILL);
}

TEST_CASE("a client ends with its first process") {
  ProgramExit program(Lifetime::first_process);
  program.observe(true, kExitedWithZero, 0);
  CHECK(program.over());
  program.observe(false, {.signal = SIGKILL}, 0);
  CHECK(program.status().clean());
}

TEST_CASE("descendants in other sessions are found with and without the kernel's lists of children") {
  auto process = Process::spawn({.argv = {"sh", "-c", "(setsid sleep 60 &); setsid sleep 60 & exec sleep 60"}}, -1);
  REQUIRE(process.has_value());
  const auto in_three_groups = [&] {
    std::set<pid_t> groups;
    const ProcessTree tree = process->tree();
    for (const TreeMember& member : tree.members) groups.insert(member.group);
    return groups.size() == 3 && tree.members.size() == 3;
  };
  for (const Instant deadline = now() + 20s; !in_three_groups() && now() < deadline;) ::usleep(1000);
  const ProcessTree tree = process->tree();
  REQUIRE(tree.members.size() == 3);
  const pid_t supervisor = std::ranges::find(tree.members, process->pid(), &TreeMember::pid)->parent;
  CHECK(std::ranges::is_permutation(descendants_of(supervisor, ChildLookup::all_processes).live_pids(),
                                    tree.live_pids()));
  CHECK(process->signal(SIGKILL).has_value());
  CHECK(process->reap_within(20s));
  CHECK(trees_of(tree.live_pids()).members.empty());
}

}  // namespace
}  // namespace ordeal::nemesis
