// Tests when a verification is reused, and that a truncated mapping does not end the process.
#include "broker/real/verified_pages.h"

#include <doctest/doctest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>

#include "broker/real/lent_pages.h"

namespace ordeal::real {
namespace {

TEST_CASE("a verification is reused only for the same bytes of an unchanged file, and not for long") {
  using Time = VerifiedRanges::Time;
  VerifiedRanges verified;
  Time changed = std::chrono::hours(1);
  Time now = changed + VerifiedRanges::kTick;
  const auto pass = [&](VerifiedRanges::Range range) { verified.verify(range, changed, now, [] { return true; }); };
  const auto reused = [&](VerifiedRanges::Range range) {
    return verified.verify(range, changed, now, [] { return false; });
  };
  pass({10, 20});
  pass({30, 40});
  pass({20, 30});
  now += VerifiedRanges::kLifetime - Time(1);
  REQUIRE(reused({10, 40}));
  SUBCASE("one byte before") { CHECK_FALSE(reused({9, 40})); }
  SUBCASE("one byte after") { CHECK_FALSE(reused({10, 41})); }
  SUBCASE("expired") { now += Time(1); }
  SUBCASE("the clock moved back") { now -= VerifiedRanges::kLifetime; }
  SUBCASE("changed") { changed += Time(1); }
  SUBCASE("verified within a tick of the change") {
    changed = now - VerifiedRanges::kTick + Time(1);
    pass({10, 40});
  }
  CHECK_FALSE(reused({10, 40}));
}

TEST_CASE("a check of mapped pages fails if the file is truncated meanwhile") {
  const Bytes content(300'000, 7);
  const int file = ::memfd_create("verified", 0);
  REQUIRE(::write(file, content.data(), content.size()) == std::ssize(content));
  const Slice lent = lend_pages(file, 100, 200'000).value();
  CHECK(check_mapped(lent.view, [&] { return std::ranges::count(lent.view, 7) == 200'000; }));
  CHECK_FALSE(check_mapped(lent.view, [&] {
    CHECK(::ftruncate(file, 5000) == 0);
    CHECK(lent.view.back() == 0);
    return true;
  }));
  ::close(file);
}

}  // namespace
}  // namespace ordeal::real
