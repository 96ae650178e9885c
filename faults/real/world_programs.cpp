// Runs short-lived programs in a host's network namespace and captures their output.
#include <sys/mman.h>

#include <csignal>

#include "faults/real/clock.h"
#include "faults/real/world.h"

namespace ordeal::nemesis {

Status World::run(SpawnSpec spec, const std::string& host, const std::string& input, Duration timeout,
                  std::function<void(const Ran&)> done) {
  const Host* place = network_.find(host);
  if (place == nullptr) return fail(Errc::not_found, "there is no such host");
  const auto output = std::make_shared<Fd>(::memfd_create("stdout", MFD_CLOEXEC));
  const auto errors = std::make_shared<Fd>(::memfd_create("stderr", MFD_CLOEXEC));
  const Fd given(::memfd_create("stdin", MFD_CLOEXEC));
  if (!*output || !*errors || !given || ::pwrite(given.get(), input.data(), input.size(), 0) != std::ssize(input))
    return fail(Errc::io, "exec: cannot create an in-memory file");
  spec.stdin_fd = given.get();
  spec.stdout_fd = output->get();
  spec.stderr_fd = errors->get();
  auto spawned = spawn_on(*place, spec, place->netns.get());
  if (!spawned) return fail(spawned.error());
  const auto process = std::make_shared<Process>(std::move(*spawned));
  const auto late = std::make_shared<bool>(false);
  loop_.watch(process->pidfd(), [this, process, output, errors, late, done = std::move(done)] {
    if (!process->reap()) return;
    done({process->exit().value_or(ExitStatus{}), read_memory_file(*output), read_memory_file(*errors), *late});
    loop_.unwatch(process->pidfd());
  });
  loop_.call_at(now() + timeout, [process, late] {
    if (process->running()) *late = process->signal(SIGKILL).has_value();
  });
  return {};
}

}  // namespace ordeal::nemesis
