#include "workloads/client/rdkafka_lag.h"

#include <fmt/format.h>

#include <algorithm>

#include "workloads/client/rdkafka_internal.h"

namespace ordeal::client {

struct RdLag::Impl {
  rd_kafka_t* handle = nullptr;
  std::vector<TopicPartition> of;
};

RdLag::RdLag(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

RdLag::~RdLag() { rd_kafka_destroy(impl_->handle); }

Result<std::unique_ptr<RdLag>> RdLag::create(const ClientSettings& settings, const std::string& group,
                                             std::vector<TopicPartition> of) {
  Properties properties = rdkafka_properties(settings);
  properties.emplace_back("group.id", group);
  properties.emplace_back("enable.auto.commit", "false");
  properties.emplace_back("isolation.level", "read_committed");  // require stable offsets
  auto conf = make_rd_conf(properties);
  if (!conf) return fail(conf.error());
  auto impl = std::make_unique<Impl>();
  ORDEAL_TRY(open_rd_handle(RD_KAFKA_CONSUMER, *conf, "consumer", impl->handle));
  impl->of = std::move(of);
  return std::unique_ptr<RdLag>(new RdLag(std::move(impl)));
}

Result<std::int64_t> RdLag::ask(int timeout_ms) {
  const auto failed = [](const char* what, rd_kafka_resp_err_t error) {
    return fail(Errc::timed_out, fmt::format("{}: {}", what, rd_kafka_err2str(error)));
  };
  RdPartitions committed(impl_->of.size());
  for (const TopicPartition& tp : impl_->of) committed.add(tp, RD_KAFKA_OFFSET_INVALID);
  const rd_kafka_resp_err_t answered = rd_kafka_committed(impl_->handle, committed.list, timeout_ms);
  if (answered != RD_KAFKA_RESP_ERR_NO_ERROR) return failed("committed offsets", answered);
  std::int64_t left = 0;
  for (int i = 0; i < committed.list->cnt; ++i) {
    const rd_kafka_topic_partition_t& at = committed.list->elems[i];
    if (at.err != RD_KAFKA_RESP_ERR_NO_ERROR) return failed("committed offsets", at.err);
    std::int64_t start = 0;
    std::int64_t end = 0;
    const rd_kafka_resp_err_t told =
        rd_kafka_query_watermark_offsets(impl_->handle, at.topic, at.partition, &start, &end, timeout_ms);
    if (told != RD_KAFKA_RESP_ERR_NO_ERROR) return failed("end offsets", told);
    left += std::max<std::int64_t>(0, end - std::max(start, at.offset));
  }
  return left;
}

}  // namespace ordeal::client
