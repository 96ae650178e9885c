// Caches the large, short-lived buffers of requests: frames and reads of about a megabyte.
//
// The default allocator returns each such block to the kernel, and the next one is faulted in and zeroed page by page,
// which takes longer than everything else that a broker does with the bytes. This cache retains the newest blocks for
// reuse. Blocks above the limit are freed immediately, and idle blocks are freed by trim().
#pragma once

#include <cstddef>
#include <memory_resource>
#include <mutex>
#include <vector>

namespace ordeal::real {

class BlockCache final : public std::pmr::memory_resource {
 public:
  explicit BlockCache(std::size_t limit) : limit_(limit) {}
  ~BlockCache() override;
  BlockCache(const BlockCache&) = delete;
  BlockCache& operator=(const BlockCache&) = delete;

  std::size_t cached_bytes() const;  // unused bytes; never above the limit

  // Frees the blocks that have been idle since the previous call, up to about `bytes_max` because freeing is slow.
  void trim(std::size_t bytes_max);

 private:
  struct Block {
    void* at = nullptr;
    std::size_t size = 0;
    bool idle = false;  // was already cached at the last trim()
  };

  void* do_allocate(std::size_t bytes, std::size_t alignment) override;
  void do_deallocate(void* at, std::size_t bytes, std::size_t alignment) override;
  bool do_is_equal(const std::pmr::memory_resource& other) const noexcept override { return this == &other; }

  const std::size_t limit_;
  mutable std::mutex mutex_;   // logs are read on several threads
  std::vector<Block> blocks_;  // oldest first
  std::size_t cached_bytes_ = 0;
};

}  // namespace ordeal::real
