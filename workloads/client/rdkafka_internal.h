// What the files of the librdkafka wrapper share; nobody else includes it.
#pragma once

#include <dlfcn.h>
#include <librdkafka/rdkafka.h>

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "workloads/client/rdkafka.h"

namespace ordeal::client {

Result<rd_kafka_conf_t*> make_rd_conf(const Properties& properties);  // the caller's, unless rd_kafka_new() takes it
// Takes `conf`, also when it fails; `role` is for the error.
Status open_rd_handle(rd_kafka_type_t type, rd_kafka_conf_t* conf, const char* role, rd_kafka_t*& handle);

// Returns null if the loaded release lacks the function. A reference to it would keep that release from loading.
template <class Function>
Function* optional_function(const char* name) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast): dlsym() has no other result type
  return reinterpret_cast<Function*>(::dlsym(RTLD_DEFAULT, name));
}

struct RdHandle {
  rd_kafka_t* handle = nullptr;
  ~RdHandle() {
    if (handle != nullptr) rd_kafka_destroy(handle);
  }
};

struct RdProducer::Impl {
  rd_kafka_t* handle = nullptr;
  OnDelivery on_delivery;
  std::uint64_t failed = 0;  // deliveries, since the transaction began
  bool refused = false;      // produce() has rejected a record of this transaction
  bool stuck = false;        // a call has not come back, and may still use all of this
  std::mutex telling;        // held while `on_delivery` runs
  std::mutex resets_mutex;
  std::vector<Reset> resets;

  static void logged(const rd_kafka_t* handle, int level, const char* facility, const char* line);
  static void delivered(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque);
};

std::optional<Error> rd_fatal_error(rd_kafka_t* handle);

// Freed with it.
struct RdPartitions {
  rd_kafka_topic_partition_list_t* list;
  explicit RdPartitions(std::size_t size = 0) : list(rd_kafka_topic_partition_list_new(static_cast<int>(size))) {}
  RdPartitions(const RdPartitions&) = delete;
  RdPartitions& operator=(const RdPartitions&) = delete;
  ~RdPartitions() { rd_kafka_topic_partition_list_destroy(list); }
  void add(const TopicPartition& tp, Offset offset) {
    rd_kafka_topic_partition_list_add(list, tp.topic.c_str(), tp.partition)->offset =
        offset == kFromStart ? RD_KAFKA_OFFSET_BEGINNING : offset;
  }
};

}  // namespace ordeal::client
