// Decides how a correct broker responds when a client sends the sequence number of a stored record again.
//
// It acknowledges a duplicate at the stored record's offset, but only within the producer's last five batches.
// Histories do not record the sequence numbers that clients send, so the evidence is in the client's later batches in
// the final read.
#pragma once

#include <cstdint>

#include "checker/evidence/index.h"

namespace ordeal::checker {

enum class SequenceReuse : std::uint8_t {
  ruled_out,  // the client had moved past that number, or a correct broker would not have remembered it
  possible,   // no later batch shows which sequence number the write had
  proven,     // the client's next batch leaves no other sequence number for the write
};

// Whether `lost`, which was acknowledged but is not in the final read, had the sequence number of a stored record that
// the client had given up.
SequenceReuse sequence_reuse(const Index& index, const Send& lost);

// Whether five later batches of the same producer epoch can have been appended by that time. A correct broker then
// rejects a retry of `batch`, which is one of the final read, as out of order.
bool may_be_forgotten(const Index& index, const history::AuditBatch& batch, std::uint64_t time_ns);

}  // namespace ordeal::checker
