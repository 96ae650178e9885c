// Maps pages of a file from the page cache, so that the kernel can send them without an intermediate copy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>

#include "broker/base/bytes.h"

namespace ordeal::real {

enum class NotLent : std::uint8_t {
  on_disk,     // not all of it is in memory
  impossible,  // this file cannot be mapped, or the process has too many mappings
};

// The slice owns the mapping. Reading its bytes may raise SIGBUS if the file is truncated or unreadable; a system call
// that reads them returns an error instead.
std::expected<Slice, NotLent> lend_pages(int descriptor, std::uint64_t offset, std::size_t size);

}  // namespace ordeal::real
