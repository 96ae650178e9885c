#include "faults/real/clocks/host_clock.h"

#include <elf.h>
#include <fmt/format.h>
#include <gnu/libc-version.h>
#include <sys/mman.h>

#include <fstream>

#include "faults/real/clock.h"

namespace ordeal::nemesis {
namespace {

constexpr std::uint64_t kSectionNamesMax = 1U << 20U;

// Go reads the clock without the C library, even when it links to it.
bool is_go_program(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  Elf64_Ehdr header{};
  Elf64_Shdr section{};
  file.read(reinterpret_cast<char*>(&header), sizeof header);
  file.seekg(static_cast<std::streamoff>(header.e_shoff + header.e_shstrndx * sizeof section));
  file.read(reinterpret_cast<char*>(&section), sizeof section);
  std::string names(std::min(section.sh_size, kSectionNamesMax), '\0');
  file.seekg(static_cast<std::streamoff>(section.sh_offset)).read(names.data(), std::ssize(names));
  return names.contains(".go.buildinfo") || names.contains(".gopclntab");
}

std::string whole_file(const std::string& path) {
  std::string text;
  std::getline(std::ifstream(path), text, '\0');
  return text;
}

}  // namespace

Result<std::unique_ptr<HostClock>> HostClock::create(const std::filesystem::path& file, const std::string& library) {
  if (library.find_first_of(" :") != std::string::npos) {
    return fail(Errc::unsupported, "LD_PRELOAD cannot name a path with a space or a colon: " + library);
  }
  const Fd fd(::open(file.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (!fd || ::ftruncate(fd.get(), sizeof(ClockPage)) != 0) return fail_errno("creating " + file.string());
  // NOLINTNEXTLINE(misc-const-correctness): placement new writes to it
  void* const memory = ::mmap(nullptr, sizeof(ClockPage), PROT_READ | PROT_WRITE, MAP_SHARED, fd.get(), 0);
  if (memory == MAP_FAILED) return fail_errno("mapping " + file.string());
  auto clock = std::make_unique<HostClock>();
  clock->page_.reset(new (memory) ClockPage, [](ClockPage* page) { ::munmap(page, sizeof(ClockPage)); });
  clock->file_ = std::filesystem::canonical(file);
  clock->library_ = library;
  clock->publish();
  ORDEAL_TRY(clock->probe());
  return clock;
}

Status HostClock::probe() const {
  SpawnSpec date{.argv = {"date"}};
  attach(date);
  const auto ran = run_to_end(date, 30s);
  if (!ran) return fail(ran.error());
  if (!was_read(false)) return fail(Errc::unsupported, fmt::format("{} is not loaded: {}", library_, ran->output));
  return {};
}

void HostClock::attach(SpawnSpec& spec) const {
  const char* const inherited = std::getenv("LD_PRELOAD");
  std::string& preload = spec.env.try_emplace("LD_PRELOAD", inherited == nullptr ? "" : inherited).first->second;
  preload += (preload.empty() ? "" : ":") + library_;
  if (::strverscmp(::gnu_get_libc_version(), "2.34") < 0) preload += ":libdl.so.2";  // it had dlsym until then
  spec.env[kClockVariable] = file_;
}

std::string HostClock::why_unreached(const std::vector<pid_t>& pids) const {
  for (const pid_t pid : pids) {
    const std::string process = fmt::format("/proc/{}/", pid);
    std::error_code gone;
    const std::string name = std::filesystem::read_symlink(process + "exe", gone).filename();
    const std::string maps = whole_file(process + "maps");
    if (gone || maps.empty()) continue;
    if (is_go_program(process + "exe"))
      return name + " is a Go program, which does not read the time through the C library";
    if (!maps.contains(file_.string())) return name + " is linked statically, or was started without LD_PRELOAD";
  }
  return {};
}

void HostClock::add(const plan::Step& fault) {
  faults_[fault.id] = fault;
  publish();
}

void HostClock::remove(const std::string& id) {
  faults_.erase(id);
  publish();
}

void HostClock::publish() {
  constexpr std::int64_t kPpmMax = 900'000;  // of the sum, so that no clock stops
  const std::int64_t time = now().time_since_epoch().count();
  for (Skew* skew : {&drift_.wall, &drift_.monotonic}) *skew = {.since = time, .offset = skew->drift_at(time)};
  for (const auto& [id, fault] : faults_) {
    drift_.wall.ppm = std::clamp(drift_.wall.ppm + fault.params.ppm, -kPpmMax, kPpmMax);
    if (fault.params.timers)
      drift_.monotonic.ppm = std::clamp(drift_.monotonic.ppm + fault.params.ppm, -kPpmMax, kPpmMax);
  }
  ClockSkews skews = drift_;
  for (const auto& [id, fault] : faults_) {
    const bool strobes = fault.verb == plan::Verb::clock_strobe;
    (strobes ? skews.wall.strobe : skews.wall.offset) += fault.params.offset.count();
    if (strobes) skews.wall.period = fault.params.period.count();
  }
  page_->slots[(page_->generation + 1) % 2] = skews;
  ++page_->generation;
}

bool HostClock::was_read(bool monotonic) const {
  return (monotonic ? page_->monotonic_read : page_->wall_read) == page_->generation;
}

Duration HostClock::offset() const {
  return Duration(page_->slots[page_->generation % 2].wall.at(now().time_since_epoch().count()));
}

}  // namespace ordeal::nemesis
