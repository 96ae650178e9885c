#include "faults/real/process_tree.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <sstream>

#include "faults/plan/text.h"
#include "faults/real/clock.h"
#include "faults/real/fd.h"

namespace ordeal::nemesis {

namespace {

constexpr unsigned kForkedWithoutExec = 0x40;  // PF_FORKNOEXEC in the flags of /proc/PID/stat
constexpr useconds_t kRescanMicroseconds = 100;
constexpr Duration kKillScanLimit = 1s;

// The text is empty if the process is gone.
std::string read_proc_file(int directory, const std::string& path) {
  const Fd file(::openat(directory, path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t got = 0; file && (got = ::read(file.get(), buffer.data(), buffer.size())) > 0;) {
    text.append(buffer.data(), static_cast<std::size_t>(got));
  }
  return text;
}

std::optional<TreeMember> read_stat(int directory, const std::string& path, pid_t pid) {
  const std::string line = read_proc_file(directory, path);
  const std::size_t name_end = line.rfind(')');  // the name may contain blanks and parentheses
  if (name_end == std::string::npos) return std::nullopt;
  std::istringstream fields(line.substr(name_end + 1));
  const auto skip = [&fields](int count) {
    for (std::string field; count > 0; --count) fields >> field;
  };
  TreeMember member{.pid = pid};
  unsigned flags = 0;
  fields >> member.states >> member.parent >> member.group;
  skip(3);
  fields >> flags;
  skip(12);
  fields >> member.start_time;
  member.before_exec = (flags & kForkedWithoutExec) != 0;
  return fields ? std::optional(member) : std::nullopt;
}

std::optional<TreeMember> read_stat(pid_t pid) { return read_stat(AT_FDCWD, fmt::format("/proc/{}/stat", pid), pid); }

std::vector<pid_t> numbered_entries(const std::string& directory) {
  std::vector<pid_t> numbers;
  std::error_code gone;
  for (std::filesystem::directory_iterator entry(directory, gone), end; !gone && entry != end; entry.increment(gone)) {
    if (const auto number = plan::parse_int<pid_t>(entry->path().filename().string())) numbers.push_back(*number);
  }
  return numbers;
}

class TreeScanner {
 public:
  explicit TreeScanner(ChildLookup lookup) : lookup_(lookup) {
    if (lookup != ChildLookup::all_processes) return;
    for (const pid_t pid : all_pids()) {
      const auto process = read_stat(pid);
      if (process) children_[process->parent].push_back(pid);
      if (!process) tree_.complete = false;
    }
  }

  void add_root(pid_t pid) { pending_.emplace_back(pid, 0); }

  void add_children(pid_t pid, const std::vector<pid_t>& threads) {
    if (lookup_ == ChildLookup::all_processes) {
      for (const pid_t child : children_[pid]) pending_.emplace_back(child, pid);
      return;
    }
    for (const pid_t thread : threads) {
      std::istringstream list(read_proc_file(AT_FDCWD, fmt::format("/proc/{}/task/{}/children", pid, thread)));
      for (pid_t child = 0; list >> child;) pending_.emplace_back(child, pid);
    }
  }

  ProcessTree finish() {
    std::set<pid_t> seen;
    std::size_t next = 0;
    while (next < pending_.size()) {  // visit() appends to the list
      const auto [pid, parent] = pending_[next++];
      if (seen.insert(pid).second && !visit(pid, parent)) tree_.complete = false;
    }
    return std::move(tree_);
  }

 private:
  bool visit(pid_t pid, pid_t parent) {
    auto member = read_stat(pid);
    if (!member || (parent != 0 && member->parent != parent)) return false;
    const std::vector<pid_t> threads = numbered_entries(fmt::format("/proc/{}/task", pid));
    member->states.clear();
    for (const pid_t thread : threads) {
      const auto stat = read_stat(AT_FDCWD, fmt::format("/proc/{}/task/{}/stat", pid, thread), thread);
      if (stat) member->states += stat->states;
    }
    add_children(pid, threads);
    tree_.members.push_back(*member);
    return !threads.empty() && member->states.size() == threads.size();
  }

  ChildLookup lookup_;
  std::map<pid_t, std::vector<pid_t>> children_;
  std::vector<std::pair<pid_t, pid_t>> pending_;  // a pid and its expected parent, or 0 for a root
  ProcessTree tree_;
};

bool has_stopped_thread(const TreeMember& member) { return member.states.contains('T'); }

// After vfork the parent cannot stop until the child calls exec, so the child must not be stopped first.
bool may_block_its_parent(const TreeMember& member, const ProcessTree& tree) {
  const auto parent = std::ranges::find(tree.members, member.parent, &TreeMember::pid);
  return member.before_exec && parent != tree.members.end() && parent->can_run();
}

template <class Predicate>
std::vector<TreeMember> members_where(const ProcessTree& tree, Predicate predicate) {
  std::vector<TreeMember> chosen;
  std::ranges::copy_if(tree.members, std::back_inserter(chosen), predicate);
  return chosen;
}

std::string describe_members(const std::vector<TreeMember>& members) {
  std::vector<std::string> list;
  list.reserve(members.size());
  for (const TreeMember& member : members) list.push_back(fmt::format("pid {} ({})", member.pid, member.states));
  return list.empty() ? "processes keep starting and exiting" : fmt::format("{}", fmt::join(list, ", "));
}

}  // namespace

int TreeMember::live_threads() const {
  return static_cast<int>(std::ranges::count_if(states, [](char state) { return state != 'Z' && state != 'X'; }));
}

// A thread in state t waits for its tracer, such as strace, which is stopped along with it.
bool TreeMember::can_run() const { return states.find_first_not_of("TtZX") != std::string::npos; }

std::vector<pid_t> ProcessTree::live_pids() const {
  std::vector<pid_t> pids;
  for (const TreeMember& member : members) {
    if (member.live_threads() > 0) pids.push_back(member.pid);
  }
  return pids;
}

int ProcessTree::live_threads() const {
  int count = 0;
  for (const TreeMember& member : members) count += member.live_threads();
  return count;
}

bool ProcessTree::can_run() const { return std::ranges::any_of(members, &TreeMember::can_run); }

bool ProcessTree::any_stopped() const { return std::ranges::any_of(members, has_stopped_thread); }

ChildLookup best_child_lookup() {
  return ::access("/proc/thread-self/children", R_OK) == 0 ? ChildLookup::children_files : ChildLookup::all_processes;
}

std::vector<pid_t> all_pids() { return numbered_entries("/proc"); }

pid_t own_proc_pid() {
  std::error_code error;
  return plan::parse_int<pid_t>(std::filesystem::read_symlink("/proc/self", error).string()).value_or(0);
}

ProcessTree descendants_of(pid_t ancestor, ChildLookup lookup) {
  TreeScanner scanner(lookup);
  scanner.add_children(ancestor, numbered_entries(fmt::format("/proc/{}/task", ancestor)));
  return scanner.finish();
}

ProcessTree trees_of(const std::vector<pid_t>& roots) {
  TreeScanner scanner(best_child_lookup());
  for (const pid_t root : roots) scanner.add_root(root);
  return scanner.finish();
}

Status signal_members(const std::vector<TreeMember>& members, int number) {
  Status result;
  for (const TreeMember& member : members) {
    const Fd directory(::open(fmt::format("/proc/{}", member.pid).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory) {
      const auto current = read_stat(directory.get(), "stat", member.pid);
      if (!current || current->start_time != member.start_time) continue;
      if (::syscall(SYS_pidfd_send_signal, directory.get(), number, nullptr, 0) == 0) continue;
    }
    if (errno == ESRCH || errno == ENOENT) continue;
    result = fail_errno(fmt::format("sending signal {} to pid {}", number, member.pid));
  }
  return result;
}

// A process with a pending SIGKILL cannot fork, so a complete scan that finds no new process has found them all.
Status kill_tree(const TreeScan& scan) {
  std::set<std::pair<pid_t, std::uint64_t>> killed;
  const auto is_new = [&killed](const TreeMember& member) {
    return killed.emplace(member.pid, member.start_time).second;
  };
  const Instant deadline = now() + kKillScanLimit;
  while (true) {
    const ProcessTree tree = scan();
    const std::vector<TreeMember> found = members_where(tree, is_new);
    ORDEAL_TRY(signal_members(found, SIGKILL));
    if ((found.empty() && tree.complete) || now() >= deadline) return {};  // the caller verifies the exits
  }
}

Status stop_tree(const TreeScan& scan, Duration timeout) {
  const Instant deadline = now() + timeout;
  std::optional<std::vector<TreeMember>> previous;
  while (true) {
    const ProcessTree tree = scan();
    // A single scan can miss a process that changes its parent meanwhile. Two equal scans without a running one cannot.
    if (!tree.can_run() && tree.complete && tree.members == previous) {
      return tree.live_threads() > 0 ? Status() : fail(Errc::not_found, "every process has exited");
    }
    const auto is_due = [&](const TreeMember& member) {
      return member.can_run() && !may_block_its_parent(member, tree);
    };
    ORDEAL_TRY(signal_members(members_where(tree, is_due), SIGSTOP));
    if (now() >= deadline) {
      return fail(Errc::timed_out,
                  "not every thread stopped: " + describe_members(members_where(tree, &TreeMember::can_run)));
    }
    previous = tree.members;
    if (tree.can_run()) ::usleep(kRescanMicroseconds);
  }
}

Status resume_tree(const TreeScan& scan, Duration timeout) {
  const Instant deadline = now() + timeout;
  // The first round includes running processes, because SIGCONT also cancels a SIGSTOP that is still pending.
  std::vector<TreeMember> due = scan().members;
  while (true) {
    // Children go first: if a parent exits while its child is still stopped, the kernel can send the child SIGHUP.
    std::ranges::reverse(due);
    ORDEAL_TRY(signal_members(due, SIGCONT));
    due = members_where(scan(), has_stopped_thread);
    if (due.empty()) return {};
    if (now() >= deadline) return fail(Errc::timed_out, "a thread is still stopped: " + describe_members(due));
    ::usleep(kRescanMicroseconds);
  }
}

}  // namespace ordeal::nemesis
