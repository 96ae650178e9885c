// Lets a socket send lent pages from their file (sendfile), and keeps them as they are when the file is cut.
//
// sendfile copies nothing: the socket refers to the page cache until the receiver has the bytes, which may be long
// after the call. A cut takes whole folios out of the cache unchanged, but the one that it goes through is zeroed
// behind it and then written to again. So that one is taken out first, and only files that allow this are sent from.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "broker/base/bytes.h"

namespace ordeal::real {

struct FileRange {
  int descriptor = -1;
  std::uint64_t offset = 0;
  std::size_t size = 0;
};

// Whether detach_page() works on this file: ext4 and XFS with direct I/O, from Linux 6.1 on.
bool can_detach_pages(int descriptor);
// To be called before the file is cut at `offset`. As a system call: 0, or -1 with errno.
int detach_page(int descriptor, std::uint64_t offset);

// The same bytes, which file_range_of() knows as long as they live. `open` keeps the descriptor open for that long.
Slice with_file_range(Slice lent, int descriptor, std::uint64_t offset, std::shared_ptr<const void> open);
// Where the beginning of these bytes may be sent from. The rest, a page that is not whole, has to be copied.
std::optional<FileRange> file_range_of(ByteView bytes);

}  // namespace ordeal::real
