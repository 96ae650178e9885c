#include "workloads/client/rdkafka.h"

#include "workloads/client/rdkafka_destroy.h"
#include "workloads/client/rdkafka_internal.h"
#include "workloads/client/rdkafka_polling.h"
#include "workloads/client/rdkafka_resets.h"
#include "workloads/client/rdkafka_token.h"
#include "workloads/client/security_properties.h"

#include <dlfcn.h>
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

namespace ordeal::client {
namespace {

Persistence to_persistence(rd_kafka_msg_status_t status) {
  switch (status) {
    case RD_KAFKA_MSG_STATUS_NOT_PERSISTED:
      return Persistence::not_persisted;
    case RD_KAFKA_MSG_STATUS_PERSISTED:
      return Persistence::persisted;
    case RD_KAFKA_MSG_STATUS_POSSIBLY_PERSISTED:
      return Persistence::possibly_persisted;
  }
  return Persistence::possibly_persisted;
}

}  // namespace

Result<rd_kafka_conf_t*> make_rd_conf(const Properties& properties) {
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [key, value] : properties) {
    char error[512];
    if (rd_kafka_conf_set(conf, key.c_str(), value.c_str(), error, sizeof error) != RD_KAFKA_CONF_OK) {
      rd_kafka_conf_destroy(conf);
      return fail(Errc::invalid_argument, fmt::format("librdkafka property {}={}: {}", key, value, error));
    }
  }
  for (const auto& [key, value] : rdkafka_security_properties()) {
    if (key.starts_with("sasl.oauthbearer.")) continue;  // the token endpoint is for applications
    if (value == "OAUTHBEARER" && key == "sasl.mechanism") use_token_file(conf);
    if (rd_kafka_conf_set(conf, key.c_str(), value.c_str(), nullptr, 0) == RD_KAFKA_CONF_OK) continue;
    rd_kafka_conf_destroy(conf);
    return fail(Errc::invalid_argument, fmt::format("librdkafka {} does not support the property {}", rdkafka_version(), key));
  }
  return conf;
}

Status open_rd_handle(rd_kafka_type_t type, rd_kafka_conf_t* conf, const char* role, rd_kafka_t*& handle) {
  char error[512];
  handle = rd_kafka_new(type, conf, error, sizeof error);
  if (handle != nullptr) return refresh_tokens_in_background(handle);
  rd_kafka_conf_destroy(conf);
  return fail(Errc::invalid_argument, fmt::format("librdkafka {}: {}", role, error));
}

std::string rdkafka_version() { return rd_kafka_version_str(); }

// Which file was loaded, whoever chose it.
std::map<std::string, std::string> RdFamily::facts() const {
  Dl_info loaded{};
  if (::dladdr(::dlsym(RTLD_DEFAULT, "rd_kafka_version"), &loaded) == 0) return {};
  std::error_code gone;
  const std::filesystem::path file = std::filesystem::canonical(loaded.dli_fname, gone);
  return {{"client.file", gone ? loaded.dli_fname : file.string()}};
}

// ---- producer

void RdProducer::Impl::delivered(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
  auto* self = static_cast<Impl*>(opaque);
  const std::lock_guard lock(self->telling);
  if (!self->on_delivery) return;
  Delivery report;
  report.tag = reinterpret_cast<std::uintptr_t>(message->_private);
  if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
    ++self->failed;
    report.error = rd_kafka_err2name(message->err);
    report.error_text = rd_kafka_err2str(message->err);
  }
  report.persistence = to_persistence(rd_kafka_message_status(message));
  report.offset = message->offset >= 0 ? message->offset : kNoOffset;
  self->on_delivery(report);
}

void RdProducer::Impl::logged(const rd_kafka_t* handle, int /*level*/, const char* /*facility*/, const char* line) {
  const auto reset = reset_in_log(line);
  if (!reset) return;
  auto* self = static_cast<Impl*>(rd_kafka_opaque(handle));
  const std::lock_guard lock(self->resets_mutex);
  self->resets.push_back(*reset);
}

std::vector<Reset> RdProducer::take_resets() {
  const std::lock_guard lock(impl_->resets_mutex);
  return std::exchange(impl_->resets, {});
}

RdProducer::RdProducer(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<RdProducer>> RdProducer::create(const Properties& properties, OnDelivery on_delivery, bool records_resets) {
  limit_busy_polling();
  Properties all = properties;
  if (records_resets) all.insert(all.end(), {{"debug", "eos"}, {"log_level", "7"}});
  auto conf = make_rd_conf(all);
  if (!conf) return fail(conf.error());
  auto impl = std::make_shared<Impl>();
  impl->on_delivery = std::move(on_delivery);
  rd_kafka_conf_set_dr_msg_cb(*conf, &Impl::delivered);
  rd_kafka_conf_set_opaque(*conf, impl.get());
  if (records_resets) rd_kafka_conf_set_log_cb(*conf, &Impl::logged);
  ORDEAL_TRY(open_rd_handle(RD_KAFKA_PRODUCER, *conf, "producer", impl->handle));
  return std::unique_ptr<RdProducer>(new RdProducer(std::move(impl)));
}

RdProducer::~RdProducer() {
  if (impl_->stuck) return;
  purge_all();
  impl_->on_delivery = nullptr;
  destroy_rd_producer(impl_->handle, impl_);
}

std::optional<Refused> RdProducer::produce(const TopicPartition& to, std::optional<ByteView> key, ByteView value,
                                           std::uint64_t tag, const Properties& headers) {
  static_assert(kByKey == RD_KAFKA_PARTITION_UA);
  rd_kafka_vu_t fields[7];
  fields[0].vtype = RD_KAFKA_VTYPE_TOPIC;
  fields[0].u.cstr = to.topic.c_str();
  fields[1].vtype = RD_KAFKA_VTYPE_PARTITION;
  fields[1].u.i32 = to.partition;
  fields[2].vtype = RD_KAFKA_VTYPE_MSGFLAGS;
  fields[2].u.i = RD_KAFKA_MSG_F_COPY;
  fields[3].vtype = RD_KAFKA_VTYPE_KEY;
  fields[3].u.mem.ptr = key ? const_cast<std::uint8_t*>(key->data()) : nullptr;
  fields[3].u.mem.size = key ? key->size() : 0;
  fields[4].vtype = RD_KAFKA_VTYPE_VALUE;
  fields[4].u.mem.ptr = const_cast<std::uint8_t*>(value.data());
  fields[4].u.mem.size = value.size();
  fields[5].vtype = RD_KAFKA_VTYPE_OPAQUE;
  fields[5].u.ptr = reinterpret_cast<void*>(static_cast<std::uintptr_t>(tag));
  fields[6].vtype = RD_KAFKA_VTYPE_HEADERS;
  fields[6].u.headers = headers.empty() ? nullptr : rd_kafka_headers_new(headers.size());
  for (const auto& [name, bytes] : headers)
    rd_kafka_header_add(fields[6].u.headers, name.data(), std::ssize(name), bytes.data(), std::ssize(bytes));
  rd_kafka_error_t* error = rd_kafka_produceva(impl_->handle, fields, std::size(fields) - (headers.empty() ? 1 : 0));
  if (error == nullptr) return std::nullopt;
  if (!headers.empty()) rd_kafka_headers_destroy(fields[6].u.headers);
  impl_->refused = true;
  Refused refused{rd_kafka_error_name(error), rd_kafka_error_string(error)};
  rd_kafka_error_destroy(error);
  return refused;
}

int RdProducer::poll(int timeout_ms) { return rd_kafka_poll(impl_->handle, timeout_ms); }

void RdProducer::flush(int timeout_ms) { rd_kafka_flush(impl_->handle, timeout_ms); }  // queued() says how it went

std::size_t RdProducer::queued() const { return static_cast<std::size_t>(rd_kafka_outq_len(impl_->handle)); }

std::optional<Error> rd_fatal_error(rd_kafka_t* handle) {
  char text[512];
  const auto error = rd_kafka_fatal_error(handle, text, sizeof text);
  if (error == RD_KAFKA_RESP_ERR_NO_ERROR) return std::nullopt;
  return Error{Errc::internal, fmt::format("{}: {}", rd_kafka_err2name(error), text)};
}

std::optional<Error> RdProducer::fatal_error() const { return rd_fatal_error(impl_->handle); }

void RdProducer::purge_all() {
  rd_kafka_purge(impl_->handle, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  // Purged records come back as deliveries; a few rounds serve them all.
  for (int round = 0; round < 100 && queued() > 0; ++round) poll(10);
}

// ---- admin

namespace {

// One attempt; the first error that is not "already there".
Status try_create(rd_kafka_t* handle, const std::vector<NewTopicSpec>& topics, int timeout_ms) {
  std::vector<rd_kafka_NewTopic_t*> wanted;
  char error[256];
  for (const NewTopicSpec& topic : topics) {
    rd_kafka_NewTopic_t* made =
        rd_kafka_NewTopic_new(topic.name.c_str(), topic.partitions, topic.replication, error, sizeof error);
    if (made == nullptr) return fail(Errc::invalid_argument, fmt::format("topic {}: {}", topic.name, error));
    for (const auto& [key, value] : topic.configs) rd_kafka_NewTopic_set_config(made, key.c_str(), value.c_str());
    wanted.push_back(made);
  }
  rd_kafka_queue_t* queue = rd_kafka_queue_new(handle);
  rd_kafka_AdminOptions_t* options = rd_kafka_AdminOptions_new(handle, RD_KAFKA_ADMIN_OP_CREATETOPICS);
  rd_kafka_AdminOptions_set_request_timeout(options, timeout_ms, error, sizeof error);
  rd_kafka_CreateTopics(handle, wanted.data(), wanted.size(), options, queue);
  rd_kafka_event_t* event = rd_kafka_queue_poll(queue, timeout_ms + 1000);
  Status result;
  if (event == nullptr) {
    result = fail(Errc::timed_out, "CreateTopics: no response");
  } else if (rd_kafka_event_error(event) != RD_KAFKA_RESP_ERR_NO_ERROR) {
    result = fail(Errc::internal, fmt::format("CreateTopics: {}", rd_kafka_event_error_string(event)));
  } else {
    std::size_t count = 0;
    const rd_kafka_topic_result_t** results =
        rd_kafka_CreateTopics_result_topics(rd_kafka_event_CreateTopics_result(event), &count);
    for (std::size_t i = 0; i < count && result; ++i) {
      const auto code = rd_kafka_topic_result_error(results[i]);
      if (code == RD_KAFKA_RESP_ERR_NO_ERROR || code == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS) continue;
      const char* text = rd_kafka_topic_result_error_string(results[i]);
      result = fail(Errc::internal, fmt::format("CreateTopics {}: {} ({})", rd_kafka_topic_result_name(results[i]),
                                                rd_kafka_err2name(code), text != nullptr ? text : ""));
    }
  }
  if (event != nullptr) rd_kafka_event_destroy(event);
  rd_kafka_AdminOptions_destroy(options);
  rd_kafka_queue_destroy(queue);
  rd_kafka_NewTopic_destroy_array(wanted.data(), wanted.size());
  return result;
}

// Every wanted partition is known and led.
Status all_led(rd_kafka_t* handle, const std::vector<NewTopicSpec>& topics) {
  const rd_kafka_metadata_t* metadata = nullptr;
  const auto error = rd_kafka_metadata(handle, 1, nullptr, &metadata, 2000);
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return fail(Errc::timed_out, fmt::format("Metadata: {}", rd_kafka_err2str(error)));
  Status result;
  for (const NewTopicSpec& topic : topics) {
    int led = 0;
    for (int t = 0; t < metadata->topic_cnt; ++t) {
      const auto& found = metadata->topics[t];
      if (topic.name != found.topic) continue;
      for (int p = 0; p < found.partition_cnt; ++p) led += found.partitions[p].leader >= 0 ? 1 : 0;
    }
    if (led < topic.partitions) {
      result = fail(Errc::timed_out,
                    fmt::format("topic {}: {} of {} partitions have a leader", topic.name, led, topic.partitions));
      break;
    }
  }
  rd_kafka_metadata_destroy(metadata);
  return result;
}

}  // namespace

Status create_topics(const Properties& properties, const std::vector<NewTopicSpec>& topics, std::int64_t timeout_ms) {
  auto conf = make_rd_conf(properties);
  if (!conf) return fail(conf.error());
  RdHandle client;
  ORDEAL_TRY(open_rd_handle(RD_KAFKA_PRODUCER, *conf, "admin", client.handle));
  constexpr int kAttemptMs = 3000;
  Status last = fail(Errc::timed_out, "no attempt was made");
  bool created = false;
  // Attempts are bounded by count: librdkafka's own waits give the clock.
  for (std::int64_t spent = 0; spent < timeout_ms; spent += 100) {
    if (!created) {
      last = try_create(client.handle, topics, kAttemptMs);
      created = last.has_value();
      if (!created && last.error().code == Errc::timed_out) spent += kAttemptMs;
    }
    if (created) {
      last = all_led(client.handle, topics);
      if (last) return last;
    }
    rd_kafka_poll(client.handle, 100);
  }
  return last;
}

}  // namespace ordeal::client
