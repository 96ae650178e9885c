// Lets a socket send lent pages from their file with sendfile, and preserves them when the file is truncated.
//
// sendfile does not copy: the socket references the page cache until the receiver has the bytes, which may be long
// after the call. Truncation removes entire folios from the cache unchanged, but the folio that contains the new end is
// zeroed from there and later overwritten. That folio is therefore detached first, and sendfile is used only for files
// that support this.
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
// Call this before the file is truncated at `offset`. Returns 0, or -1 with errno.
int detach_page(int descriptor, std::uint64_t offset);

// Returns the same bytes, registered with file_range_of() for their lifetime. `open` keeps the descriptor open
// meanwhile.
Slice with_file_range(Slice lent, int descriptor, std::uint64_t offset, std::shared_ptr<const void> open);
// Returns the file range from which the start of these bytes can be sent. The rest, a partial page, must be copied.
std::optional<FileRange> file_range_of(ByteView bytes);

}  // namespace ordeal::real
