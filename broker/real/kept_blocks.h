// Memory for what comes and goes with every request: frames and reads of a megabyte.
//
// Left to the allocator, each such block goes back to the kernel, and the next one is faulted in and zeroed page by
// page, which takes longer than all that a broker does with the bytes. Here the newest blocks wait for the next who
// needs their size; what exceeds the limit goes back at once, and what nobody has needed for a while at trim().
#pragma once

#include <cstddef>
#include <memory_resource>
#include <mutex>
#include <vector>

namespace ordeal::real {

class KeptBlocks final : public std::pmr::memory_resource {
 public:
  explicit KeptBlocks(std::size_t limit) : limit_(limit) {}
  ~KeptBlocks() override;
  KeptBlocks(const KeptBlocks&) = delete;
  KeptBlocks& operator=(const KeptBlocks&) = delete;

  std::size_t kept() const;  // bytes that nobody uses; never above the limit

  // Gives back the blocks that have lain here since the call before, up to about `bytes_max`: it takes time.
  void trim(std::size_t bytes_max);

 private:
  struct Block {
    void* at = nullptr;
    std::size_t size = 0;
    bool idle = false;  // was here at the last trim()
  };

  void* do_allocate(std::size_t bytes, std::size_t alignment) override;
  void do_deallocate(void* at, std::size_t bytes, std::size_t alignment) override;
  bool do_is_equal(const std::pmr::memory_resource& other) const noexcept override { return this == &other; }

  const std::size_t limit_;
  mutable std::mutex mutex_;   // logs are read on several threads
  std::vector<Block> blocks_;  // oldest first
  std::size_t kept_ = 0;
};

}  // namespace ordeal::real
