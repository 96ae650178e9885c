#include "faults/real/disks/fault_fs.h"

#include <fmt/format.h>
#include <sys/mount.h>

#include <thread>

#include "faults/plan/params.h"
#include "faults/real/clock.h"
#include "faults/real/disks/passthrough.h"

namespace ordeal::nemesis {
namespace {

constexpr Duration kCloseTimeout = 5s;  // the kernel reports a closed file asynchronously

Status settle_files(Passthrough& files) {
  for (const Instant deadline = now() + kCloseTimeout; files.open_files > 0; std::this_thread::sleep_for(1ms)) {
    if (now() > deadline) return fail(Errc::timed_out, "a process still has a file open in the data directory");
  }
  return files.undo ? files.undo->undo_all() : Status();
}

nlohmann::json handle_disk_request(Passthrough& files, const nlohmann::json& request) {
  const std::string id = request.value("id", "");
  const std::uint64_t hits = files.rules.hits(id);
  if (request.contains("arm")) {
    const plan::Verb verb = request["arm"];
    files.rules.add(id, verb, plan::parse_params(verb, request["params"].dump()).value());
  }
  if (request.contains("disarm")) files.rules.remove(id);
  if (request.contains("state")) files.rules.set_state(request["state"]);
  if (request.contains("settle")) {
    if (const Status settled = settle_files(files); !settled) return settled.error().text;
  }
  return hits;
}

}  // namespace

Result<FaultFs> FaultFs::mount(const std::filesystem::path& at, const std::filesystem::path& backing,
                               bool emulate_cache) {
  const Fd device(::open("/dev/fuse", O_RDWR | O_CLOEXEC));
  if (!device) return fail_errno("opening /dev/fuse");
  const std::string options = fmt::format("fd={},rootmode=40000,user_id=0,group_id=0,allow_other", device.get());
  if (::mount("ordeal", at.c_str(), "fuse", MS_NOSUID | MS_NODEV, options.c_str()) != 0) {
    return fail_errno("mounting a FUSE file system at " + at.string());
  }
  auto server = Companion::start("ordeal-disk", {device.get()}, [&](int control) {
    Passthrough files{.backing = backing, .shown_as = "/" + at.filename().string()};
    if (emulate_cache) files.undo = std::make_unique<UndoLog>();
    std::thread([&] {
      while (true) answer_request(control, [&](auto& request) { return handle_disk_request(files, request); });
    }).detach();
    serve_passthrough(device.get(), files);
  });
  if (!server) return fail(server.error());
  return FaultFs(std::move(*server));
}

Result<std::uint64_t> FaultFs::ask(const nlohmann::json& request) const {
  const auto answer = server_.ask(request);
  if (!answer) return fail(answer.error());
  if (answer->is_string()) return fail(Errc::io, answer->get<std::string>());
  return answer->get<std::uint64_t>();
}

Status FaultFs::arm(const plan::Step& step) const {
  ORDEAL_TRY(ask({{"id", step.id}, {"arm", step.verb}, {"params", plan::print_params(step.params, step.verb)}}));
  return {};
}

Result<std::uint64_t> FaultFs::hits(const std::string& id) const { return ask({{"id", id}}); }

Result<std::uint64_t> FaultFs::disarm(const std::string& id) const { return ask({{"id", id}, {"disarm", true}}); }

Status FaultFs::set_state(DiskState state) const {
  ORDEAL_TRY(ask({{"state", state}}));
  return {};
}

Status FaultFs::settle() const {
  ORDEAL_TRY(ask({{"settle", true}}));
  return {};
}

}  // namespace ordeal::nemesis
