// Destroys a producer of librdkafka without letting a race in the library end every client of the host.
//
// A transactional producer counts an AddPartitionsToTxn after it has queued it. While it is being destroyed another
// thread may fail the request in between, and then asserts `txn_req_cnt > 0`. That thread is made to stand still for
// ever, and the producer is left as it is. Any other assertion aborts as ever.
#pragma once

#include <librdkafka/rdkafka.h>

#include <memory>

namespace ordeal::client {

// `used`: what the library's callbacks touch; kept as long as they might.
void destroy_rd_producer(rd_kafka_t* handle, std::shared_ptr<void> used);

}  // namespace ordeal::client
