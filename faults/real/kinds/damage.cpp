// disk.bitflip, disk.truncate and disk.wipe, which change stored data behind the process's back.
#include <fmt/format.h>

#include <algorithm>

#include "broker/base/random.h"
#include "broker/wire/batch_damage.h"
#include "faults/real/evidence.h"
#include "faults/real/injector.h"
#include "faults/real/kinds/kinds.h"
#include "faults/real/kinds/outage.h"

namespace ordeal::nemesis {
namespace {

class Damage final : public Outage {
 public:
  using Outage::Outage;

  void begin() override {
    if (!choose_volumes()) return;
    invoke();
    for (const std::string& host : resolution.targets) {
      const Result<std::string> done = damage(*world().equipment.volumes.at(host), host);
      if (!done && done.error().code == Errc::not_found && observed.empty()) return missed(done.error().text);
      if (!done) return failed(done.error().text);
      add(observed, *done);
    }
    tolerate_exits();
    begun(observed);
  }

  void heal() override {
    observed = "the damage stays until the process repairs it";
    heal_after_exits();
  }

 private:
  [[nodiscard]] Result<std::string> damage(const Volume& volume, const std::string& host) const {
    Random random = Random(step.seed.value_or(0)).fork(host);
    const std::size_t prefix = volume.backing().parent_path().string().size();
    std::vector<std::pair<std::string, std::uint64_t>> files;  // sorted by name, so a log's first segment comes first
    for (const auto& [path, size] : regular_files(volume.backing())) {
      if (size > 0 && path.string().substr(prefix).contains(step.params.path)) files.emplace_back(path, size);
    }
    if (files.empty()) {
      return fail(Errc::not_found,
                  fmt::format("{} has no data in a file whose path contains '{}'", host, step.params.path));
    }
    const auto& [path, size] = files[step.params.at == plan::FlipAt::drawn ? random.below(files.size()) : 0];
    const Fd file(::open(path.c_str(), O_RDWR | O_CLOEXEC));
    if (!file) return fail(Errc::not_found, fmt::format("{} cannot be opened: {}", path, std::strerror(errno)));
    const auto done = step.verb == plan::Verb::disk_truncate ? truncate(file, size, random) : flip(file, size, random);
    return described(
        done, [&](const std::string& what) { return fmt::format("{}: {} {}", host, path.substr(prefix), what); });
  }

  Result<std::string> truncate(const Fd& file, std::uint64_t size, Random& random) const {
    const std::uint64_t left = step.params.bytes == 0 ? random.below(size) : size - std::min(size, step.params.bytes);
    if (::ftruncate(file.get(), static_cast<off_t>(left)) != 0 || ::fsync(file.get()) != 0)
      return fail_errno("truncating");
    return fmt::format("truncated from {} to {} bytes", size, left);
  }

  static std::optional<std::uint64_t> position_of_value(const Fd& file, std::uint64_t size) {
    Bytes bytes(size);
    bytes.resize(std::max<ssize_t>(0, ::pread(file.get(), bytes.data(), size, 0)));
    return wire::position_of_value(bytes);
  }

  Result<std::string> flip(const Fd& file, std::uint64_t size, Random& random) const {
    const plan::Params& params = step.params;
    const bool drawn = params.at == plan::FlipAt::drawn;
    std::uint64_t position = drawn ? random.below(size) : params.byte + (params.byte < 0 ? size : 0);
    if (params.at == plan::FlipAt::value) position = position_of_value(file, size).value_or(size);
    const std::uint64_t bit = drawn ? random.below(8) : params.bit;
    const auto at = static_cast<off_t>(position);
    std::uint8_t before = 0;
    if (position >= size || ::pread(file.get(), &before, 1, at) != 1)
      return fail(Errc::not_found, "the file is too short");
    const auto changed = static_cast<std::uint8_t>(before ^ (1U << bit));
    std::uint8_t read_back = before;
    // Only this page is written back, so that the file's other unsynced data stays unsynced.
    if (::pwrite(file.get(), &changed, 1, at) != 1 || ::pread(file.get(), &read_back, 1, at) != 1 ||
        ::sync_file_range(file.get(), at, 1, SYNC_FILE_RANGE_WRITE_AND_WAIT) != 0) {
      return fail_errno("flipping a bit");
    }
    if (read_back != changed) return fail(Errc::not_found, "the process overwrote the byte at once");
    return fmt::format("byte {} bit {}", position, bit);
  }
};

class Wipe final : public Fault {
 public:
  using Fault::Fault;

  void begin() override {
    if (!targets_have(world().equipment.volumes, "has no data directory")) return;
    for (const std::string& host : resolution.targets) {
      if (!pids_on(host).empty()) return missed(host + " is running, so its disk cannot be wiped");
    }
    invoke();
    for (const std::string& host : resolution.targets) {
      if (const Status wiped = world().equipment.volumes.at(host)->wipe(); !wiped) return failed(wiped.error().text);
    }
    begun("the data directory is empty");
  }

  void heal() override { healed(true, "over"); }
};

}  // namespace

std::unique_ptr<Fault> make_damage(Injector& injector) { return std::make_unique<Damage>(injector); }
std::unique_ptr<Fault> make_wipe(Injector& injector) { return std::make_unique<Wipe>(injector); }

}  // namespace ordeal::nemesis
