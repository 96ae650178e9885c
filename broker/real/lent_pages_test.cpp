// Tests the contents of lent pages, also after their file is truncated.
#include "broker/real/lent_pages.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <string>

#include "broker/base/random.h"

using namespace ordeal;

namespace {

// An unlinked file with random bytes.
struct Scratch {
  explicit Scratch(std::size_t size) : content(size) {
    std::string path = "/var/tmp/ordeal-lent-XXXXXX";  // /tmp may not be backed by a disk
    descriptor = ::mkstemp(path.data());
    REQUIRE(descriptor >= 0);
    ::unlink(path.c_str());
    Random random(size);
    for (std::uint8_t& byte : content) byte = static_cast<std::uint8_t>(random.next());
    REQUIRE(::pwrite(descriptor, content.data(), size, 0) == static_cast<ssize_t>(size));
  }
  ~Scratch() { ::close(descriptor); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  Bytes content;
  int descriptor;
};

}  // namespace

TEST_CASE("lent pages contain the file's bytes, from any offset") {
  const Scratch file(300'000);
  for (const std::size_t offset : {0UL, 1UL, 4095UL, 4096UL, 123'456UL}) {
    for (const std::size_t size : {1UL, 4096UL, 100'000UL}) {
      const auto lent = real::lend_pages(file.descriptor, offset, size);
      REQUIRE(lent);
      CHECK(std::ranges::equal(lent->view, ByteView(file.content).subspan(offset, size)));
    }
  }
}

TEST_CASE("pages that are not in the page cache are not lent") {
  const Scratch file(300'000);
  REQUIRE(::fsync(file.descriptor) == 0);
  REQUIRE(::posix_fadvise(file.descriptor, 0, 0, POSIX_FADV_DONTNEED) == 0);
  const auto lent = real::lend_pages(file.descriptor, 0, 300'000);
  REQUIRE_FALSE(lent);
  CHECK(lent.error() == real::NotLent::on_disk);
  int pipe[2];
  REQUIRE(::pipe(pipe) == 0);
  CHECK(real::lend_pages(pipe[0], 0, 1).error() == real::NotLent::impossible);
  ::close(pipe[0]);
  ::close(pipe[1]);
}

TEST_CASE("sending pages of a truncated file fails without crashing the process") {
  const Scratch file(300'000);
  const auto lent = real::lend_pages(file.descriptor, 0, 300'000);
  REQUIRE(lent);
  REQUIRE(::ftruncate(file.descriptor, 0) == 0);
  int pair[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
  CHECK(::send(pair[0], lent->view.data(), 4096, MSG_NOSIGNAL) < 0);
  CHECK(errno == EFAULT);
  ::close(pair[0]);
  ::close(pair[1]);
}
