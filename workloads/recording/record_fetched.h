// What a poll of the native client brought, as records of the history.
#pragma once

#include <vector>

#include "workloads/client/native/consumer.h"
#include "workloads/history/writer.h"
#include "workloads/recording/group_member.h"

namespace ordeal::workload {

struct ReadBy {
  std::uint16_t process = 0;
  std::uint16_t object = 0;    // of the chunk's partition
  std::uint64_t run_hash = 0;  // tells this run's values from others
};

// Between a poll's invoke and its end: one `read` for each record that the reader is shown.
std::vector<Taken> record_fetched(history::Recorder& recorder, Instant now, const ReadBy& by,
                                  const client::Fetched& chunk, const mutation::Switches& switches);

}  // namespace ordeal::workload
