#include "faults/real/doctor.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <sys/wait.h>

#include <cstdlib>
#include <nlohmann/json.hpp>

#include "broker/base/json.h"
#include "faults/real/equipment.h"
#include "faults/real/firewall.h"
#include "faults/real/netns.h"
#include "faults/real/prober.h"
#include "faults/real/process.h"
#include "faults/real/socket_purge.h"
#include "faults/real/switch.h"
#include "faults/real/translation.h"

namespace ordeal::nemesis {

using nlohmann::json;

namespace {

// The examination so far; `needed` things decide whether trials can run here at all.
class Examination {
 public:
  template <class T>
  void record(const std::string& name, const Result<T>& result, const std::string& costs, bool needed = true) {
    const bool ok = result.has_value();
    list_.push_back({{"name", name},
                     {"ok", ok},
                     {"needed", needed},
                     {"detail", ok ? "works" : result.error().text},
                     {"costs", ok ? "" : costs}});
    able_ = able_ && (ok || !needed);
  }
  void set_firewall(const std::string& placement) { firewall_ = placement; }
  json finish(bool rootless) const {
    utsname kernel{};
    ::uname(&kernel);
    return {{"kernel", kernel.release},
            {"rootless", rootless},
            {"able", able_},
            {"firewall", firewall_},
            {"capabilities", list_}};
  }

 private:
  json list_ = json::array();
  json firewall_;  // null: partitions do not work
  bool able_ = true;
};

Status try_docker() {
  const Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  std::strncpy(at.sun_path, "/var/run/docker.sock", sizeof at.sun_path - 1);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) return fail_errno(at.sun_path);
  return {};
}

// A real connection over loopback, destroyed under the feet of both ends.
Status try_socket_destroy(const Host& host) {
  Fd listener;
  Fd client;
  {
    const InNetns inside(host.netns.get());
    listener = Fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    client = Fd(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  }
  sockaddr_in at = socket_address({host.address, 0});
  socklen_t size = sizeof at;
  if (::bind(listener.get(), reinterpret_cast<sockaddr*>(&at), size) != 0 || ::listen(listener.get(), 1) != 0 ||
      ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&at), &size) != 0 ||
      ::connect(client.get(), reinterpret_cast<sockaddr*>(&at), size) != 0) {
    return fail_errno("opening a loopback connection");
  }
  const auto destroyed = destroy_connections(host, {host.address}, {});
  if (!destroyed) return fail(destroyed.error());
  pollfd poll{client.get(), POLLIN, 0};
  if (*destroyed == 0 || ::poll(&poll, 1, 1000) != 1) return fail(Errc::unsupported,
      "the connection was not destroyed");
  return {};
}

Status try_partition(const Switch& network, Firewall& firewall) {
  auto prober = Prober::create(network.hosts());
  if (!prober) return fail(prober.error());
  const auto all_open = [](std::size_t, std::size_t, std::size_t) { return true; };
  if (const auto report = prober->measure(all_open); !report.as_expected) return fail(Errc::io, report.evidence);
  ORDEAL_TRY(firewall.set({{network.hosts()[0].port, network.hosts()[1].port, 0}}));
  const auto one_cut = [](std::size_t, std::size_t from, std::size_t) { return from != 0; };
  if (const auto report = prober->measure(one_cut); !report.as_expected) return fail(Errc::io, report.evidence);
  return {};
}

// Uses the firewall that a trial would use.
void examine_firewall(Examination& examination, const Switch& network, const std::string& costs) {
  const auto firewall = Firewall::create(network.hosts());
  const Status partitioned = firewall ? try_partition(network, **firewall) : fail(firewall.error());
  examination.record("network partitions", partitioned, costs);
  examination.record("nftables cuts a bridge link", partitioned ? (*firewall)->on_bridge() : partitioned,
                     partitioned ? "network partitions use rules in each host's namespace and take effect one host at a time" : costs,
                     false);
  if (partitioned) examination.set_firewall((*firewall)->placement());
}

// Pauses, resumes and kills a shell that waits for input.
Status try_process_faults(const Host& host) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail_errno("opening a pipe");
  const Fd reader(ends[0]);
  const Fd writer(ends[1]);
  auto process = Process::spawn({.argv = {"/bin/sh", "-c", "read line"}, .stdin_fd = reader.get()}, host.netns.get());
  if (!process) return fail(process.error());
  ORDEAL_TRY(process->stop_and_verify(5s));
  ORDEAL_TRY(process->resume_and_verify(5s));
  ORDEAL_TRY(process->signal(SIGKILL));
  return process->reap_within(5s) ? Status() : fail(Errc::timed_out, "a process survived SIGKILL for 5 s");
}

Status try_volume(const std::filesystem::path& directory, const char* technique) {
  ::setenv("ORDEAL_DISKS", technique, 1);
  const auto volume = Volume::create(directory / technique, false);
  return volume ? (*volume)->release() : fail(volume.error());
}

// The files are in a tmpfs that only this process sees, so nothing has to be removed.
void examine_machines(Examination& examination) {
  std::error_code unknown;
  const std::filesystem::path library = std::filesystem::read_symlink("/proc/self/exe", unknown).replace_filename("libordeal-clock.so");
  const std::filesystem::path scratch = "/dev/shm";
  Status mounted = enter_private_mounts();
  if (mounted && ::mount("scratch", scratch.c_str(), "tmpfs", 0, "size=256m") != 0) mounted = fail_errno("mounting a tmpfs");
  examination.record("loop devices", mounted ? try_volume(scratch, "loop") : mounted,
                     "power failures use FUSE with an emulated page cache instead of ext4", false);
  examination.record("FUSE", mounted ? try_volume(scratch, "fuse") : mounted,
                     "node.crash and the faults of single file operations are not available; without loop devices, "
                     "no disk fault or power failure is", false);
  examination.record("clock library", mounted ? HostClock::create(scratch / "clock", library) : fail(mounted.error()),
                     "clock faults are not available", false);
  examination.record("cgroups", Cgroup::create(fmt::format("ordeal-{}-doctor", ::getpid())),
                     "cpu.limit and memory.limit are not available", false);
}

// Each thing stands on the ones before it, so the first failure ends the chain.
void examine_network(Examination& examination) {
  const std::string costs = "trials run only on loopback, without the faults of disks and packets";
  const Status netns = enter_new_netns();
  examination.record("network namespaces", netns, costs);
  if (!netns) return;
  auto network = Switch::build({{"n1", "10.77.0.11", ""}}, TcpProfile::fast_heal);
  examination.record("bridge and veth", network, costs);
  if (!network) return;
  examine_firewall(examination, *network, costs);
  const Host& one = network->hosts()[1];
  const auto moved = translate_addresses(one, {{{htonl(INADDR_LOOPBACK), 9092}, {network->hosts()[0].address, 9092}}});
  examination.record("nftables translates addresses", moved,
                     "net.message, `bootstrap` and `services` in an app section, and network partitions with "
                     "--target external are not available",
                     false);
  examination.record("socket destroy", try_socket_destroy(one),
                     "after a network partition heals, old connections wait for TCP retransmission, for up to half a "
                     "minute after a long one", false);
  const bool capped = network->sysctls().contains("net.ipv4.tcp_rto_max_ms");
  examination.record("tcp_rto_max_ms",
                     capped ? Status() : Status(fail(Errc::unsupported, "this kernel is older than 6.15")),
                     "TCP backs off for more than one second during network partitions", false);
  const auto reaper = start_reaper();
  examination.record("PID namespaces", reaper, costs);
  if (!reaper) return;
  examination.record("kill and pause", try_process_faults(one), costs);
  examination.record("packet sockets", LinkEngine::start(*network),
                     "links cannot be delayed, clogged, throttled or corrupted, and cannot lose packets", false);
  examine_machines(examination);
}

json examine_here() {
  Examination examination;
  const auto rootless = become_root();
  examination.record(rootless && !*rootless ? "root" : "user namespaces", rootless,
                     "trials in namespaces need root");
  examination.record("pidfd", check_supervision(), "processes cannot be supervised safely");
  if (rootless) examine_network(examination);
  examination.record("docker", try_docker(), "targets cannot run in containers", false);
  return examination.finish(rootless.value_or(false));
}

}  // namespace

json examine_machine() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return {{"able", false}, {"capabilities", json::array()}};
  const Fd reader(ends[0]);
  Fd writer(ends[1]);
  const pid_t child = ::fork();  // it enters namespaces that the caller must not be in
  if (child == 0) {
    const std::string text = examine_here().dump();
    ::_exit(::write(writer.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size()) ? 0 : 1);
  }
  writer.close();
  std::string text;
  char buffer[4096];
  for (ssize_t got = 0; (got = ::read(reader.get(), buffer, sizeof buffer)) > 0;) {
    text.append(buffer, static_cast<std::size_t>(got));
  }
  int status = 0;
  if (child > 0) ::waitpid(child, &status, 0);
  json result = try_json(text);
  if (!result.is_object()) {
    return {{"able", false},
            {"capabilities",
             {{{"name", "examination"},
               {"ok", false},
               {"needed", true},
               {"detail", fmt::format("the check process died (wait status {})", status)},
               {"costs", "everything"}}}}};
  }
  return result;
}

}  // namespace ordeal::nemesis
