// The commands of a share consumer, and how far ahead of its polls it may have fetched.
#include "workloads/adapter/sharer.h"

#include <fmt/format.h>

#include <array>

namespace ordeal::adapter {
namespace {

// The adapter protocol's outcome names, indexed by Kafka's acknowledgement types.
constexpr std::array kOutcomes{"", "accept", "release", "reject", "renew"};

class AdapterSharer final : public client::ShareClient {
 public:
  AdapterSharer(std::shared_ptr<Process> process, std::uint64_t id, Duration request_timeout,
                std::vector<TopicPartition> table)
      : process_(std::move(process)), id_(id), request_timeout_(request_timeout), table_(std::move(table)) {
    for (std::size_t i = 0; i < table_.size(); ++i) objects_[table_[i]] = i;
  }
  AdapterSharer(const AdapterSharer&) = delete;
  AdapterSharer& operator=(const AdapterSharer&) = delete;

  ~AdapterSharer() override {
    if (!process_->broken()) (void)call("close", {{"timeout_ms", 0}, {"crash", !left_}}, "closed", {});
    process_->close_client(id_);
  }

  // The adapter counts as failed if it does not respond.
  Message call(const std::string& name, Message command, const std::string& expected, Duration takes) {
    command.update({{"cmd", name}, {"id", id_}});
    process_->post(command.dump());
    auto response = answer(*process_, id_, name, expected, process_->limits().reply + 1ms * (takes / 1ms));
    if (!response) process_->fail_with("failed in a share consumer: " + response.error().text);
    return std::move(response).value_or(Message::object());
  }

  client::SharedBatch poll(int timeout_ms) override {
    const Instant began = client::kernel_time().now();
    const Message polled = call("poll", {{"timeout_ms", timeout_ms}}, "polled", 1ms * timeout_ms);
    client::SharedBatch batch{unpack(*process_, objects_, polled)};
    for (const Message& record : list_of(polled, "records")) {
      const std::int64_t deliveries = integer_of(record, "deliveries").value_or(0);
      if (deliveries < 1 || deliveries > INT16_MAX)
        process_->fail_with("returned a record without a delivery count: " + shown(record.dump()));
      batch.deliveries.push_back(static_cast<std::int16_t>(deliveries));
    }
    // Later records come from a fetch that had not timed out by then. The previous poll is used, because a process that
    // was paused may find its buffer empty before it reads its sockets.
    if (polled.contains("drained") && polled["drained"] == true)
      acquired_since_ = std::max(acquired_since_, std::exchange(drained_at_, began) - request_timeout_);
    return batch;
  }

  [[nodiscard]] Duration ahead() const override { return client::kernel_time().now() - acquired_since_; }

  std::map<std::size_t, client::CallResult> acknowledge(const std::vector<client::Acknowledgement>& all) override {
    std::map<std::size_t, client::CallResult> results;
    Message records = Message::array();
    for (const client::Acknowledgement& one : all) {
      const TopicPartition& at = table_[one.object];
      records.push_back({{"topic", at.topic},
                         {"partition", at.partition},
                         {"offset", one.offset},
                         {"outcome", kOutcomes.at(static_cast<std::size_t>(one.outcome))}});
      results[one.object] = {"_NOT_ANSWERED", "the client reported no result for the partition"};
    }
    const Message response = call("acknowledge", {{"records", records}, {"timeout_ms", request_timeout_ / 1ms}},
                                  "acknowledged", request_timeout_);
    for (const Message& one : list_of(response, "results"))
      if (const auto object = object_in(objects_, one))
        results[*object] = {text_of(one, "error"), shown(text_of(one, "text"))};
    return results;
  }

  client::CallResult configure(const std::string& name, const std::string& value) override {
    const Message response =
        call("configure", {{"name", name}, {"value", value}, {"timeout_ms", request_timeout_ / 1ms}}, "configured",
             request_timeout_);
    if (broken()) return {"_NOT_ANSWERED", "the adapter has failed"};
    return {text_of(response, "error"), shown(text_of(response, "text"))};
  }

  void leave() override {
    if (!std::exchange(left_, true)) (void)call("leave", Message::object(), "left", {});
  }

  [[nodiscard]] std::optional<Error> broken() const override { return process_->broken(); }

 private:
  std::shared_ptr<Process> process_;
  std::uint64_t id_;
  Duration request_timeout_;
  std::vector<TopicPartition> table_;
  Objects objects_;
  Instant acquired_since_ = client::kernel_time().now();
  Instant drained_at_ = acquired_since_;
  bool left_ = false;
};

}  // namespace

Result<std::unique_ptr<client::ShareClient>> make_sharer(std::shared_ptr<Process> process,
                                                         const client::Properties& properties,
                                                         const client::ShareSettings& settings,
                                                         std::vector<TopicPartition> table) {
  const auto id = make_client(*process, "share_consumer", properties);
  if (!id) return fail(id.error());
  auto sharer =
      std::make_unique<AdapterSharer>(std::move(process), *id, 1ms * settings.request_timeout_ms, std::move(table));
  (void)sharer->call("subscribe", {{"topics", settings.topics}}, "ready", {});
  if (const auto broken = sharer->broken()) return fail(*broken);
  return sharer;
}

}  // namespace ordeal::adapter
