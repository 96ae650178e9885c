// LocalLog over the manager's replicas: the same checks and waits as a produce with acks=all, bound to a leader epoch.
#include <utility>

#include "broker/base/check.h"
#include "broker/base/mark.h"
#include "broker/replica/local_log.h"
#include "broker/replica/manager_impl.h"
#include "broker/wire/record_batch.h"

namespace ordeal::replica {

class ReplicaManager::Local final : public LocalLog {
 public:
  explicit Local(ReplicaManager::Impl& impl) : impl_(impl) {}

  std::optional<LeaderEpoch> leading(const TopicPartition& at) const override {
    const ReplicaPtr replica = find(at);
    // A coordinator must not act on a log that may lack committed records.
    if (!replica || !replica->partition().leading() || replica->partition().provisional()) return std::nullopt;
    return replica->partition().leader_epoch();
  }

  bool busy(const TopicPartition& at) const override {
    const ReplicaPtr replica = find(at);
    return replica && replica->busy();
  }

  env::Task<> when_free(TopicPartition at) override {
    const ReplicaPtr replica = find(at);
    if (replica) co_await replica->wait_free();
  }

  ErrorCode check_append(const TopicPartition& at, LeaderEpoch epoch) const override {
    const ReplicaPtr replica = led(at, epoch);
    return replica ? replica->partition().check_append(-1) : ErrorCode::not_leader_or_follower;
  }

  std::expected<Appended, ErrorCode> append(const TopicPartition& at, LeaderEpoch epoch, ByteView batch,
                                            const log::AppendProof& proof) override {
    const ReplicaPtr replica = led(at, epoch);
    if (!replica) return std::unexpected(ErrorCode::not_leader_or_follower);
    ORDEAL_CHECK(!replica->busy(), "{}: an append while the log is held", at.to_string());
    const ErrorCode refused = replica->partition().check_append(-1);
    if (refused != ErrorCode::none) return std::unexpected(refused);
    const auto max = static_cast<std::size_t>(replica->log().config().max_message_bytes);
    if (batch.size() > max) {
      ORDEAL_MARK("local_log.batch_too_large");
      return std::unexpected(ErrorCode::message_too_large);
    }
    const auto appended = replica->append(batch, AppendOrigin::coordinator, proof);
    if (!appended) return std::unexpected(appended.error().code);
    return Appended{appended->base_offset, appended->last_offset + 1};
  }

  env::Task<ErrorCode> committed(TopicPartition at, LeaderEpoch epoch, Offset end, Instant deadline) override {
    const ReplicaPtr replica = led(at, epoch);
    if (!replica) co_return ErrorCode::not_leader_or_follower;
    auto wait = std::make_shared<AckWait>(impl_.env.scheduler);
    replica->wait_ack(wait, 0, -1, epoch, end);
    while (wait->waiting > 0) {
      const bool in_time = co_await wait->settled.wait(deadline);
      if (!in_time) break;
    }
    replica->forget_ack(wait);
    if (led(at, epoch) != replica) co_return ErrorCode::not_leader_or_follower;
    co_return replica->partition().high_watermark() >= end ? ErrorCode::none : ErrorCode::request_timed_out;
  }

  std::optional<Ends> ends(const TopicPartition& at, LeaderEpoch epoch) const override {
    const ReplicaPtr replica = led(at, epoch);
    if (!replica) return std::nullopt;
    return Ends{replica->ends().start, replica->partition().high_watermark(), replica->ends().end, replica->purges()};
  }

  env::Task<std::expected<Slice, ErrorCode>> read(TopicPartition at, LeaderEpoch epoch, Offset from,
                                                  std::size_t max_bytes) override {
    while (true) {
      const ReplicaPtr replica = led(at, epoch);
      if (!replica) co_return std::unexpected(ErrorCode::not_leader_or_follower);
      if (replica->busy()) {
        co_await replica->wait_free();
        continue;
      }
      const Offset end = replica->ends().end;
      auto records = co_await read_from(replica, from, end, max_bytes);
      if (records && led(at, epoch) == replica) co_return std::move(*records);
    }
  }

  std::uint64_t watch(const TopicPartition& at, FetchWaitPtr moved) override {
    const std::uint64_t id = impl_.next_fetch_id++;
    if (const ReplicaPtr replica = find(at)) replica->add_fetch_wait(id, std::move(moved), false);
    return id;
  }

  void unwatch(const TopicPartition& at, std::uint64_t watch) override {
    if (const ReplicaPtr replica = find(at)) replica->remove_fetch_wait(watch);
  }

  std::optional<Ends> copy_ends(const TopicPartition& at) const override {
    const ReplicaPtr replica = find(at);
    if (!replica) return std::nullopt;
    return Ends{replica->ends().start, replica->partition().high_watermark(), replica->ends().end, replica->purges()};
  }

  LeaderEpoch copy_epoch_of(const TopicPartition& at, Offset offset) const override {
    const ReplicaPtr replica = find(at);
    return replica && !replica->busy() ? replica->log().epochs().epoch_of(offset) : kNoEpoch;
  }

  env::Task<std::expected<Slice, ErrorCode>> read_copy(TopicPartition at, Offset from, Offset limit,
                                                       std::size_t max_bytes) override {
    const ReplicaPtr replica = find(at);
    if (!replica || replica->busy()) co_return std::unexpected(ErrorCode::not_leader_or_follower);
    const Offset end = std::min(limit, replica->ends().end);
    auto records = co_await read_from(replica, from, end, max_bytes);
    if (!records) co_return std::unexpected(ErrorCode::not_leader_or_follower);
    co_return std::move(*records);
  }

 private:
  ReplicaPtr find(const TopicPartition& at) const {
    const auto found = impl_.replicas.find(at);
    return found == impl_.replicas.end() || found->second->retired() ? nullptr : found->second;
  }
  ReplicaPtr led(const TopicPartition& at, LeaderEpoch epoch) const {
    ReplicaPtr replica = find(at);
    if (!replica || !replica->partition().leading() || replica->partition().leader_epoch() != epoch) return nullptr;
    return replica;
  }

  // nullopt: the log changed, or is about to, while the disk was waited for.
  env::Task<std::optional<std::expected<Slice, ErrorCode>>> read_from(ReplicaPtr replica, Offset from, Offset limit,
                                                                      std::size_t max_bytes) {
    auto plan = replica->log().plan_read(from, max_bytes, limit, true);
    if (!plan) co_return refused(*replica, plan.error());
    auto cached = replica->log().read_cached(*plan);
    if (!cached) co_return refused(*replica, cached.error());
    if (*cached) co_return std::move(**cached);
    const auto cold = std::make_shared<ColdRead>(std::move(*plan));
    std::vector<ColdReadPtr> reads(1, cold);
    co_await run_cold(impl_.env.scheduler, std::move(reads));
    if (replica->retired() || replica->busy() || !replica->log().still_valid(cold->plan)) co_return std::nullopt;
    auto records = replica->log().told(cold->plan, std::move(cold->records));
    if (!records) co_return refused(*replica, records.error());
    co_return std::move(*records);
  }

  std::unexpected<ErrorCode> refused(const Replica& replica, const Error& error) {
    if (error.code == Errc::out_of_range) return std::unexpected(ErrorCode::offset_out_of_range);
    // What the disk does not give back is lost, as in a fetch.
    if (error.code == Errc::io) impl_.fatal(error.at(replica.at().to_string()));
    return std::unexpected(ErrorCode::kafka_storage_error);
  }

  ReplicaManager::Impl& impl_;
};

LocalLog& ReplicaManager::local_log() {
  if (!impl_->local) impl_->local = std::make_unique<Local>(*impl_);
  return *impl_->local;
}

}  // namespace ordeal::replica
