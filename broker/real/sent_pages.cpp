// Tracks the lent pages that are backed by a file, and detaches pages from the page cache.
#include "broker/real/sent_pages.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <map>
#include <mutex>
#include <utility>

namespace ordeal::real {
namespace {

constexpr std::size_t kSentPage = 4096;

struct SentRanges {
  std::mutex mutex;
  std::map<const std::uint8_t*, FileRange> by_address;
};

SentRanges& sent_ranges() {
  static SentRanges all;
  return all;
}

std::string path_of_descriptor(int descriptor) { return fmt::format("/proc/self/fd/{}", descriptor); }

}  // namespace

bool can_detach_pages(int descriptor) {
  struct statfs system{};
  struct statx file{};
  if (::fstatfs(descriptor, &system) != 0) return false;
  if (system.f_type != EXT4_SUPER_MAGIC && system.f_type != XFS_SUPER_MAGIC) return false;
  if (::statx(AT_FDCWD, path_of_descriptor(descriptor).c_str(), 0, STATX_DIOALIGN, &file) != 0) return false;
  return file.stx_dio_offset_align > 0 && file.stx_dio_offset_align <= kSentPage;
}

// A direct write evicts the folio from the cache even if it is still referenced. It rewrites the existing contents.
int detach_page(int descriptor, std::uint64_t offset) {
  if (offset == 0 || !can_detach_pages(descriptor)) return 0;
  alignas(kSentPage) std::array<std::uint8_t, kSentPage> page{};
  const auto begin = static_cast<off_t>(offset / kSentPage * kSentPage);
  const ssize_t got = ::pread(descriptor, page.data(), page.size(), begin);
  if (got < std::ssize(page)) return got < 0 ? -1 : 0;  // a partial page was never sent
  const int direct = ::open(path_of_descriptor(descriptor).c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC);
  if (direct < 0) return -1;
  const ssize_t put = ::pwrite(direct, page.data(), page.size(), begin);
  const int error = errno;
  ::close(direct);
  errno = error;
  return put < 0 ? -1 : 0;
}

Slice with_file_range(Slice lent, int descriptor, std::uint64_t offset, std::shared_ptr<const void> open) {
  const auto forget = [pages = std::move(lent.owner), open = std::move(open)](const std::uint8_t* at) {
    const std::scoped_lock lock(sent_ranges().mutex);
    sent_ranges().by_address.erase(at);
  };
  Slice known(std::shared_ptr<const std::uint8_t>(lent.view.data(), forget), lent.view);
  const std::scoped_lock lock(sent_ranges().mutex);
  sent_ranges().by_address[known.view.data()] = {descriptor, offset, known.size()};
  return known;
}

std::optional<FileRange> file_range_of(ByteView bytes) {
  if (bytes.size() < kSentPage) return std::nullopt;
  const std::scoped_lock lock(sent_ranges().mutex);
  const auto found = sent_ranges().by_address.find(bytes.data());
  if (found == sent_ranges().by_address.end()) return std::nullopt;
  FileRange range = found->second;
  range.size = bytes.size() - (range.offset + bytes.size()) % kSentPage;
  return range;
}

}  // namespace ordeal::real
