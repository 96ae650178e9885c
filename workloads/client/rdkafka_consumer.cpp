#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <utility>

#include "workloads/client/rdkafka_internal.h"
#include "workloads/client/within.h"

namespace ordeal::client {

struct RdConsumer::Impl {
  rd_kafka_t* handle = nullptr;
  rd_kafka_queue_t* queue = nullptr;
  std::vector<TopicPartition> table;
  std::map<std::pair<std::string, PartitionId>, std::size_t> index;
  std::string group;
  std::string instance;
  OnRebalance on_rebalance;
  // By its one assignor. rd_kafka_rebalance_protocol() would say so too, but has no answer while the client ends.
  bool cooperative = false;
  bool subscribed = false;
  bool left = false;
  CallResult farewell;               // how leaving ended
  std::optional<Membership> last;    // while it leaves: whoever asks the client for it then may wait for ever
  ConsumedBatch* filling = nullptr;  // what poll_group() has so far, while librdkafka may call back
  std::mutex telling;                // held while `on_rebalance` runs

  static void rebalanced(rd_kafka_t*, rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* list, void* opaque);
  std::optional<std::size_t> object_of(const char* topic, PartitionId partition) const;
  Membership membership() const;
  void tell(Rebalance::Kind kind, const rd_kafka_topic_partition_list_t* list);
  void place(rd_kafka_topic_partition_list_t* list) const;
};

namespace {

struct Messages {
  std::vector<rd_kafka_message_t*> all;
  ~Messages() {
    for (rd_kafka_message_t* message : all) rd_kafka_message_destroy(message);
  }
};

std::string property(const Properties& properties, std::string_view name) {
  std::string value;
  for (const auto& [key, given] : properties) {
    if (key == name) value = given;
  }
  return value;
}

std::string serialised(const rd_kafka_consumer_group_metadata_t* metadata) {
  void* bytes = nullptr;
  std::size_t size = 0;
  rd_kafka_error_t* error = rd_kafka_consumer_group_metadata_write(metadata, &bytes, &size);
  if (error != nullptr) {
    rd_kafka_error_destroy(error);
    return {};
  }
  std::string text(static_cast<const char*>(bytes), size);
  rd_kafka_mem_free(nullptr, bytes);
  return text;
}

// librdkafka 2.0 does not tell the generation. Its serialised form holds it as four bytes, somewhere before the group's
// name: a guess counts only if metadata made of it serialises to the very same bytes, so a wrong one cannot pass.
std::optional<std::int32_t> generation_of(const rd_kafka_consumer_group_metadata_t* metadata, const std::string& group,
                                          const std::string& member, const std::string& instance) {
  const std::string whole = serialised(metadata);
  const std::size_t named = whole.find(group);
  for (std::size_t at = 0; named != std::string::npos && at + 4 <= named; ++at) {
    std::int32_t guess = 0;
    std::memcpy(&guess, whole.data() + at, sizeof guess);
    rd_kafka_consumer_group_metadata_t* made = rd_kafka_consumer_group_metadata_new_with_genid(
        group.c_str(), guess, member.c_str(), instance.empty() ? nullptr : instance.c_str());
    const bool same = serialised(made) == whole;
    rd_kafka_consumer_group_metadata_destroy(made);
    if (same) return guess;
  }
  return std::nullopt;
}

CallResult failed_with(rd_kafka_resp_err_t error) { return {rd_kafka_err2name(error), rd_kafka_err2str(error)}; }

}  // namespace

std::optional<std::size_t> RdConsumer::Impl::object_of(const char* topic, PartitionId partition) const {
  const auto found = index.find({topic, partition});
  return found == index.end() ? std::nullopt : std::optional(found->second);
}

Membership RdConsumer::Impl::membership() const {
  Membership now;
  rd_kafka_consumer_group_metadata_t* metadata = rd_kafka_consumer_group_metadata(handle);
  if (metadata == nullptr) return now;
  now.proof = std::shared_ptr<const void>(metadata, [](const void* held) {
    rd_kafka_consumer_group_metadata_destroy(static_cast<rd_kafka_consumer_group_metadata_t*>(const_cast<void*>(held)));
  });
  char* member = rd_kafka_memberid(handle);
  if (member != nullptr) now.member = member;
  rd_kafka_mem_free(handle, member);
  const auto generation = generation_of(metadata, group, now.member, instance);
  now.known = generation.has_value();
  now.generation = generation.value_or(-1);
  return now;
}

void RdConsumer::Impl::tell(Rebalance::Kind kind, const rd_kafka_topic_partition_list_t* list) {
  Rebalance rebalance;
  rebalance.kind = kind;
  for (int i = 0; list != nullptr && i < list->cnt; ++i) {
    const auto object = object_of(list->elems[i].topic, list->elems[i].partition);
    if (object) rebalance.objects.push_back(*object);
  }
  if (kind != Rebalance::Kind::assigned && filling != nullptr) {
    std::erase_if(filling->records, [&rebalance](const Received& record) {
      return std::ranges::find(rebalance.objects, record.object) != rebalance.objects.end();
    });
  }
  if (!last)
    rebalance.membership = membership();
  else if (kind != Rebalance::Kind::assigned)  // what it is given now may be of a generation that it has not told
    rebalance.membership = *last;
  const std::lock_guard lock(telling);
  if (on_rebalance) on_rebalance(rebalance);
}

// Where to begin is settled before the partitions are taken: a partition that the client could not place itself cannot
// be sought in any more. Nobody answers: then it asks once more by itself.
void RdConsumer::Impl::place(rd_kafka_topic_partition_list_t* list) const {
  constexpr int kAskMs = 1000;
  constexpr int kTimes = 4;  // a member that answers nobody for longer is thrown out
  for (int time = 0; time < kTimes; ++time) {
    rd_kafka_topic_partition_list_t* held = rd_kafka_topic_partition_list_copy(list);
    bool told = rd_kafka_committed(handle, held, kAskMs) == RD_KAFKA_RESP_ERR_NO_ERROR;
    for (int i = 0; i < held->cnt; ++i) told = told && held->elems[i].err == RD_KAFKA_RESP_ERR_NO_ERROR;
    for (int i = 0; told && i < held->cnt; ++i)
      list->elems[i].offset = held->elems[i].offset >= 0 ? held->elems[i].offset : RD_KAFKA_OFFSET_BEGINNING;
    rd_kafka_topic_partition_list_destroy(held);
    if (told) return;
  }
}

// Runs inside rd_kafka_consumer_poll() and rd_kafka_consumer_close().
void RdConsumer::Impl::rebalanced(rd_kafka_t* handle, rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* list,
                                  void* opaque) {
  auto* self = static_cast<Impl*>(opaque);
  rd_kafka_error_t* error = nullptr;
  if (what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS) {
    self->tell(Rebalance::Kind::assigned, list);
    self->place(list);
    if (self->cooperative)
      error = rd_kafka_incremental_assign(handle, list);
    else
      rd_kafka_assign(handle, list);
  } else {
    self->tell(rd_kafka_assignment_lost(handle) != 0 ? Rebalance::Kind::lost : Rebalance::Kind::revoked, list);
    if (self->cooperative)
      error = rd_kafka_incremental_unassign(handle, list);
    else
      rd_kafka_assign(handle, nullptr);
  }
  if (error != nullptr) rd_kafka_error_destroy(error);  // the group is asked again by the next rebalance
}

RdConsumer::RdConsumer(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<RdConsumer>> RdConsumer::create(const Properties& properties, std::vector<TopicPartition> table,
                                                       OnRebalance on_rebalance) {
  auto conf = make_rd_conf(properties);
  if (!conf) return fail(conf.error());
  auto impl = std::make_shared<Impl>();
  impl->group = property(properties, "group.id");
  impl->instance = property(properties, "group.instance.id");
  impl->cooperative = property(properties, "partition.assignment.strategy").starts_with("cooperative") ||
                      property(properties, "group.protocol") == "consumer";
  impl->on_rebalance = std::move(on_rebalance);
  rd_kafka_conf_set_opaque(*conf, impl.get());
  rd_kafka_conf_set_rebalance_cb(*conf, &Impl::rebalanced);
  ORDEAL_TRY(open_rd_handle(RD_KAFKA_CONSUMER, *conf, "consumer", impl->handle));
  rd_kafka_poll_set_consumer(impl->handle);
  impl->queue = rd_kafka_queue_get_consumer(impl->handle);
  for (std::size_t i = 0; i < table.size(); ++i) impl->index[{table[i].topic, table[i].partition}] = i;
  impl->table = std::move(table);
  return std::unique_ptr<RdConsumer>(new RdConsumer(std::move(impl)));
}

RdConsumer::~RdConsumer() {
  rd_kafka_queue_destroy(impl_->queue);
  const bool crashes = impl_->subscribed && !impl_->left;  // the group learns of it when the session expires
  if (!crashes && !leave().ok()) return;                   // the handle is still in use, so it is leaked
  // librdkafka 2.0 may never return once it has been denied the metadata of an assigned topic.
  constexpr Duration kLimit = std::chrono::seconds(5);
  const int flags = crashes ? RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE : 0;
  (void)within(kLimit, [impl = impl_, flags] { rd_kafka_destroy_flags(impl->handle, flags); });
  const std::lock_guard lock(impl_->telling);
  impl_->on_rebalance = nullptr;
}

Status RdConsumer::assign(const std::vector<Position>& positions) {
  RdPartitions wanted(positions.size());
  for (const Position& position : positions) wanted.add(impl_->table[position.object], position.offset);
  const rd_kafka_resp_err_t error = rd_kafka_assign(impl_->handle, wanted.list);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return fail(Errc::internal, fmt::format("assign: {}", rd_kafka_err2str(error)));
  return {};
}

Status RdConsumer::seek(const Position& to) {
  const TopicPartition& tp = impl_->table[to.object];
  RdPartitions wanted(1);
  wanted.add(tp, to.offset);
  rd_kafka_error_t* error = rd_kafka_seek_partitions(impl_->handle, wanted.list, 5000);
  if (error == nullptr && wanted.list->elems[0].err == RD_KAFKA_RESP_ERR_NO_ERROR) return {};
  const std::string text =
      error != nullptr ? rd_kafka_error_string(error) : rd_kafka_err2str(wanted.list->elems[0].err);
  if (error != nullptr) rd_kafka_error_destroy(error);
  return fail(Errc::internal, fmt::format("seek {}: {}", tp.to_string(), text));
}

namespace {

void take(ConsumedBatch& batch, rd_kafka_message_t* message, std::optional<std::size_t> object) {
  if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) return;
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR || !object) {
    batch.errors.push_back({object, rd_kafka_err2name(message->err), rd_kafka_message_errstr(message)});
    return;
  }
  Received received;
  received.object = *object;
  received.offset = message->offset;
  received.value = ByteView(static_cast<const std::uint8_t*>(message->payload), message->len);
  received.key = ByteView(static_cast<const std::uint8_t*>(message->key), message->key_len);
  batch.records.push_back(received);
}

}  // namespace

ConsumedBatch RdConsumer::poll(int timeout_ms, std::size_t max) {
  if (impl_->subscribed) return poll_group(timeout_ms, max);
  ConsumedBatch batch;
  auto kept = std::make_shared<Messages>();
  batch.memory = kept;
  std::vector<rd_kafka_message_t*> messages(max);
  const ssize_t count = rd_kafka_consume_batch_queue(impl_->queue, timeout_ms, messages.data(), max);
  for (ssize_t i = 0; i < count; ++i) {
    rd_kafka_message_t* message = messages[static_cast<std::size_t>(i)];
    kept->all.push_back(message);
    take(batch, message,
         message->rkt != nullptr ? impl_->object_of(rd_kafka_topic_name(message->rkt), message->partition)
                                 : std::nullopt);
  }
  return batch;
}

// One by one: the batch call of librdkafka hands out what a rebalance in its middle took away.
ConsumedBatch RdConsumer::poll_group(int timeout_ms, std::size_t max) {
  ConsumedBatch batch;
  auto kept = std::make_shared<Messages>();
  batch.memory = kept;
  impl_->filling = &batch;
  int wait_ms = timeout_ms;
  while (kept->all.size() < max) {
    rd_kafka_message_t* message = rd_kafka_consumer_poll(impl_->handle, wait_ms);
    if (message == nullptr) break;
    kept->all.push_back(message);
    take(batch, message,
         message->rkt != nullptr ? impl_->object_of(rd_kafka_topic_name(message->rkt), message->partition)
                                 : std::nullopt);
    wait_ms = 0;
  }
  impl_->filling = nullptr;
  return batch;
}

Status RdConsumer::subscribe(const std::vector<std::string>& topics) {
  RdPartitions wanted(topics.size());
  for (const std::string& topic : topics)
    rd_kafka_topic_partition_list_add(wanted.list, topic.c_str(), RD_KAFKA_PARTITION_UA);
  const rd_kafka_resp_err_t error = rd_kafka_subscribe(impl_->handle, wanted.list);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return fail(Errc::internal, fmt::format("subscribe: {}", rd_kafka_err2str(error)));
  impl_->subscribed = true;
  return {};
}

std::optional<Error> RdConsumer::fatal_error() const { return rd_fatal_error(impl_->handle); }

Membership RdConsumer::membership() const { return impl_->membership(); }

CallResult RdConsumer::commit(const std::vector<Position>& next) {
  RdPartitions offsets(next.size());
  for (const Position& position : next) offsets.add(impl_->table[position.object], position.offset);
  const rd_kafka_resp_err_t error = rd_kafka_commit(impl_->handle, offsets.list, 0);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR) return failed_with(error);
  for (int i = 0; i < offsets.list->cnt; ++i) {
    if (offsets.list->elems[i].err != RD_KAFKA_RESP_ERR_NO_ERROR) return failed_with(offsets.list->elems[i].err);
  }
  return {};
}

Result<std::vector<Position>> RdConsumer::committed(const std::vector<std::size_t>& objects, int timeout_ms) {
  RdPartitions asked(objects.size());
  for (const std::size_t object : objects) asked.add(impl_->table[object], RD_KAFKA_OFFSET_INVALID);
  const rd_kafka_resp_err_t error = rd_kafka_committed(impl_->handle, asked.list, timeout_ms);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return fail(Errc::timed_out, fmt::format("committed: {}", rd_kafka_err2str(error)));
  std::vector<Position> held;
  for (int i = 0; i < asked.list->cnt; ++i) {
    const auto& answer = asked.list->elems[i];
    if (answer.err != RD_KAFKA_RESP_ERR_NO_ERROR)
      return fail(Errc::timed_out, fmt::format("committed: {}", rd_kafka_err2str(answer.err)));
    held.push_back({objects[static_cast<std::size_t>(i)], answer.offset >= 0 ? answer.offset : kNoOffset});
  }
  return held;
}

// Closing may take for ever in librdkafka 2.0: what a callback asks for while the group's part of the client ends is
// thrown away unanswered, and a cooperative member that is given partitions then waits for itself (its issue 4527).
CallResult RdConsumer::leave() {
  constexpr Duration kLimit = std::chrono::seconds(30);  // more than it waits for a coordinator that does not answer
  if (std::exchange(impl_->left, true)) return impl_->farewell;
  if (impl_->subscribed) impl_->last = impl_->membership();
  if (within(kLimit, [impl = impl_] { rd_kafka_consumer_close(impl->handle); })) return {};
  const std::lock_guard lock(impl_->telling);
  impl_->on_rebalance = nullptr;
  impl_->farewell = {"_TIMED_OUT", "the consumer hung while closing"};
  return impl_->farewell;
}

}  // namespace ordeal::client
