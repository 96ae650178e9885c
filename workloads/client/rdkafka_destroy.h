// Destroys a librdkafka producer without letting a race in the library abort every client of the host.
//
// A transactional producer counts an AddPartitionsToTxn only after it has queued it. During destruction, another thread
// may fail the request in between and then assert `txn_req_cnt > 0`. That thread is blocked permanently, and the
// producer is leaked. Any other assertion still aborts.
#pragma once

#include <librdkafka/rdkafka.h>

#include <memory>

namespace ordeal::client {

// `used` is the state that the library's callbacks access. It stays alive as long as they might run.
void destroy_rd_producer(rd_kafka_t* handle, std::shared_ptr<void> used);

}  // namespace ordeal::client
