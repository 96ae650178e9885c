// The aborted transactions of a segment: those whose abort marker lies in it. What a read_committed consumer is told to
// leave out (KIP-98).
//
// Pure. Rows rise by their marker. The file (.txnindex, lazily created) is Kafka's: 34-byte rows of i16 version (0, or
// below it a checksum of the row: a flipped bit would let aborted records be read), i64 producer id, i64 first offset, i64 offset of the marker, i64 last stable offset once the marker counted.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/result.h"
#include "broker/base/types.h"

namespace ordeal::log {

inline constexpr std::size_t kTxnRowSize = 34;

struct AbortedTxn {
  ProducerId producer = kNoProducerId;
  Offset first = kNoOffset;
  Offset last = kNoOffset;    // of the marker
  Offset stable = kNoOffset;  // no transaction that ends later begins below this
  bool operator==(const AbortedTxn&) const = default;
};

class TxnIndex {
 public:
  // A row that does not rise is left out: it stands there already.
  void append(const AbortedTxn& row);
  bool truncate(Offset end);  // drops rows whose marker is at or past `end`; true if any went
  // Adds the rows that overlap [from, to). True: no later segment can have another one.
  bool collect(Offset from, Offset to, std::vector<AbortedTxn>& into) const;

  const std::vector<AbortedTxn>& rows() const { return rows_; }
  std::size_t size() const { return rows_.size(); }

  Bytes encode(std::size_t from_row = 0) const;
  static Result<TxnIndex> decode(ByteView file);  // Errc::corrupt: size, checksum, offsets that do not rise

 private:
  std::vector<AbortedTxn> rows_;
};

}  // namespace ordeal::log
