#include "broker/real/block_cache.h"

#include <doctest/doctest.h>

#include <cstring>

using namespace ordeal::real;

namespace {
constexpr std::size_t kMegabyte = 1 << 20;
}

TEST_CASE("freed blocks are reused for the same size, newest first") {
  BlockCache blocks(4 * kMegabyte);
  void* first = blocks.allocate(kMegabyte);
  void* second = blocks.allocate(kMegabyte);
  CHECK(first != second);
  std::memset(first, 1, kMegabyte);
  CHECK(blocks.cached_bytes() == 0);
  blocks.deallocate(second, kMegabyte);
  blocks.deallocate(first, kMegabyte);
  CHECK(blocks.cached_bytes() == 2 * kMegabyte);
  void* other = blocks.allocate(kMegabyte / 2);
  CHECK(blocks.cached_bytes() == 2 * kMegabyte);  // an oversized block is not used for it
  // Similar sizes share a block.
  CHECK(blocks.allocate(kMegabyte - 1000) == first);
  CHECK(blocks.allocate(kMegabyte) == second);
  CHECK(blocks.cached_bytes() == 0);
  blocks.deallocate(first, kMegabyte - 1000);
  blocks.deallocate(second, kMegabyte);
  blocks.deallocate(other, kMegabyte / 2);
  CHECK(blocks.cached_bytes() == 2 * kMegabyte + kMegabyte / 2);
}

TEST_CASE("the cache stays within its limit, and evicts the oldest block first") {
  BlockCache blocks(3 * kMegabyte);
  void* taken[5];
  for (void*& block : taken) block = blocks.allocate(kMegabyte);
  for (void* block : taken) {
    blocks.deallocate(block, kMegabyte);
    CHECK(blocks.cached_bytes() <= 3 * kMegabyte);
  }
  CHECK(blocks.cached_bytes() == 3 * kMegabyte);
  void* large = blocks.allocate(4 * kMegabyte);
  std::memset(large, 1, 4 * kMegabyte);
  blocks.deallocate(large, 4 * kMegabyte);  // it exceeds the limit, so nothing is evicted for it
  CHECK(blocks.cached_bytes() == 3 * kMegabyte);
  CHECK(blocks.allocate(kMegabyte) == taken[4]);
  blocks.deallocate(taken[4], kMegabyte);
}

TEST_CASE("blocks that were idle between two trims are freed, a limited number at a time") {
  BlockCache blocks(8 * kMegabyte);
  void* taken[4];
  for (void*& block : taken) block = blocks.allocate(kMegabyte);
  for (void* block : taken) blocks.deallocate(block, kMegabyte);
  for (const std::size_t left : {4, 2, 1, 1}) {
    blocks.deallocate(blocks.allocate(kMegabyte), kMegabyte);
    blocks.trim(2 * kMegabyte);
    CHECK(blocks.cached_bytes() == left * kMegabyte);
  }
  blocks.trim(2 * kMegabyte);
  CHECK(blocks.cached_bytes() == 0);
}

TEST_CASE("small allocations use the heap") {
  BlockCache blocks(kMegabyte);
  void* small = blocks.allocate(1000);
  std::memset(small, 1, 1000);
  blocks.deallocate(small, 1000);
  CHECK(blocks.cached_bytes() == 0);
}
