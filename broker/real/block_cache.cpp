#include "broker/real/block_cache.h"

#include <sys/mman.h>

#include <algorithm>
#include <bit>
#include <new>

namespace ordeal::real {
namespace {

constexpr std::size_t kSmallest = 128 << 10;  // smaller allocations use the heap

// There are few sizes, so that a block fits many requests. Untouched pages take no memory.
std::size_t block_size(std::size_t bytes) { return std::bit_ceil(bytes); }

}  // namespace

BlockCache::~BlockCache() {
  for (const Block& block : blocks_) ::munmap(block.at, block.size);
}

std::size_t BlockCache::cached_bytes() const {
  const std::scoped_lock lock(mutex_);
  return cached_bytes_;
}

void BlockCache::trim(std::size_t bytes_max) {
  const std::scoped_lock lock(mutex_);
  const std::size_t before = cached_bytes_;
  auto first = blocks_.begin();
  for (; first != blocks_.end() && first->idle && before - cached_bytes_ < bytes_max; ++first) {
    cached_bytes_ -= first->size;
    ::munmap(first->at, first->size);
  }
  blocks_.erase(blocks_.begin(), first);
  for (Block& block : blocks_) block.idle = true;
}

void* BlockCache::do_allocate(std::size_t bytes, std::size_t alignment) {
  if (bytes < kSmallest) return std::pmr::new_delete_resource()->allocate(bytes, alignment);
  const std::size_t size = block_size(bytes);
  {
    const std::scoped_lock lock(mutex_);
    // Take the newest block, which may still be in the CPU caches.
    const auto found = std::ranges::find(blocks_.rbegin(), blocks_.rend(), size, &Block::size);
    if (found != blocks_.rend()) {
      void* at = found->at;
      blocks_.erase(std::next(found).base());
      cached_bytes_ -= size;
      return at;
    }
  }
  void* at = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (at == MAP_FAILED) throw std::bad_alloc();
  return at;
}

void BlockCache::do_deallocate(void* at, std::size_t bytes, std::size_t alignment) {
  if (bytes < kSmallest) return std::pmr::new_delete_resource()->deallocate(at, bytes, alignment);
  const std::size_t size = block_size(bytes);
  if (size > limit_) {
    ::munmap(at, size);
    return;
  }
  const std::scoped_lock lock(mutex_);
  blocks_.push_back({at, size});
  cached_bytes_ += size;
  auto first = blocks_.begin();
  for (; cached_bytes_ > limit_; ++first) {
    cached_bytes_ -= first->size;
    ::munmap(first->at, first->size);
  }
  blocks_.erase(blocks_.begin(), first);
}

}  // namespace ordeal::real
