// Reads the file of inputs and hands each to one of two producers.
#include "workloads/app/feed.h"

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <mutex>
#include <nlohmann/json.hpp>
#include <thread>

#include "broker/base/base64.h"
#include "broker/base/json.h"
#include "workloads/client/rdkafka.h"
#include "workloads/config/client_settings.h"

namespace ordeal::app {

namespace {

constexpr int kTransactionMs = 5000;  // the longest that an input to be aborted blocks its partition

std::optional<Bytes> bytes_of(const nlohmann::json& text) {
  return text.is_string() ? decode_base64(text.get_ref<const std::string&>()) : std::nullopt;
}

// Keys are partitioned as by the Java producer, which Kafka Streams relies on.
client::Properties feed_properties(const workload::LogConfig& config) {
  client::Properties all = client::rdkafka_properties(workload::settings_for(config, "ordeal-feed"));
  all.insert(all.end(), {{"enable.idempotence", "true"}, {"partitioner", "murmur2_random"}});
  return all;
}

bool produce(client::RdProducer& producer, const Input& input) {
  const std::optional<ByteView> key = input.key ? std::optional<ByteView>(*input.key) : std::nullopt;
  return !producer.produce({input.topic, client::RdProducer::kByKey}, key, input.value, 0, input.headers);
}

// Runs on a separate thread, because transactions wait for their coordinator and the other inputs must not.
class Aborter {
 public:
  explicit Aborter(const workload::LogConfig& config)
      : properties_(feed_properties(config)), thread_([this](const std::stop_token& stop) { run(stop); }) {}

  void add(Input input) {
    const std::lock_guard lock(mutex_);
    waiting_.push_back(std::move(input));
  }

 private:
  void run(const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      std::vector<Input> inputs;
      {
        const std::lock_guard lock(mutex_);
        inputs.swap(waiting_);
      }
      // Faults make transactions fail. These are never committed, so each is eventually aborted.
      if (!inputs.empty() && !write_and_abort(inputs)) producer_.reset();
      std::this_thread::sleep_for(20ms);
    }
  }

  bool write_and_abort(const std::vector<Input>& inputs) {
    if (!producer_) {
      client::Properties all = properties_;
      all.emplace_back("transactional.id", "ordeal-feed");
      all.emplace_back("transaction.timeout.ms", std::to_string(kTransactionMs));
      all.emplace_back("socket.timeout.ms", std::to_string(kTransactionMs - 1000));
      auto made = client::RdProducer::create(all, nullptr);
      if (!made || !(*made)->init(kTransactionMs).ok()) return false;
      producer_ = std::move(*made);
    }
    if (!producer_->begin().ok()) return false;
    for (const Input& input : inputs) produce(*producer_, input);
    const Instant until = client::kernel_time().now() + std::chrono::milliseconds(kTransactionMs);
    while (producer_->queued() > 0 && client::kernel_time().now() < until) producer_->poll(10);
    return producer_->abort(kTransactionMs).ok();
  }

  client::Properties properties_;
  std::unique_ptr<client::RdProducer> producer_;
  std::mutex mutex_;
  std::vector<Input> waiting_;
  std::jthread thread_;  // declared last, so that it is joined first
};

// Returns the next complete line, if there is one.
std::optional<std::string> next_line(std::ifstream& file, std::string& begun) {
  std::string part;
  std::getline(file, part);
  begun += part;
  if (file.good()) return std::exchange(begun, {});
  file.clear();
  return std::nullopt;
}

// The harness replaces this file while the feed runs.
int current_rate(const std::string& file, int otherwise) {
  int rate = 0;
  return std::ifstream(file + ".rate") >> rate ? rate : otherwise;
}

}  // namespace

Result<Input> parse_input(std::string_view line) {
  const nlohmann::json row = try_json(std::string(line));
  const auto bad = [](const std::string& why) { return fail(Errc::invalid_argument, why); };
  if (!row.is_object() || !row.contains("topic") || !row["topic"].is_string())
    return bad("expected an object with a topic");
  Input input{.topic = row["topic"], .aborted = row.value("aborted", nlohmann::json()) == true};
  const nlohmann::json key = row.value("key", nlohmann::json());
  input.key = bytes_of(key);
  if (!input.key && !key.is_null()) return bad("the key is not valid Base64");
  std::optional<Bytes> value = bytes_of(row.value("value", nlohmann::json()));
  if (!value) return bad("the value is not valid Base64");
  input.value = std::move(*value);
  const nlohmann::json headers = row.value("headers", nlohmann::json::object());
  for (const auto& [name, text] : headers.items()) {
    const std::optional<Bytes> bytes = bytes_of(text);
    if (!bytes) return bad(fmt::format("the header {} is not valid Base64", name));
    input.headers.emplace_back(name, as_text(*bytes));
  }
  return input;
}

Status feed(const workload::LogConfig& config, const std::string& file, const std::atomic<bool>& stop,
            FeedProgress& progress) {
  std::ifstream lines(file);
  if (!lines) return fail(Errc::not_found, file + " cannot be read");
  client::Properties properties = feed_properties(config);
  properties.emplace_back("delivery.timeout.ms", "0");
  // Batches are sent by flushing, because librdkafka spins through the last millisecond of every full linger.
  constexpr int kTickMs = 50;
  constexpr int kRecordsPerTick = 15;  // below that, ticks become longer, because the brokers' work is per request
  properties.emplace_back("linger.ms", "1000");
  const auto count = [&progress](const client::Delivery& delivery) {
    ++(delivery.error.empty() ? progress.acknowledged : progress.failed);
  };
  std::unique_ptr<client::RdProducer> producer;
  Aborter aborter(config);
  const client::Time& time = client::kernel_time();
  std::string begun;
  for (Instant due = time.now(); !stop;) {
    const Duration gap = Duration(1s) / std::max(1, current_rate(file, config.rate));
    const Duration tick = std::chrono::milliseconds(kTickMs);
    const Instant next_tick = time.now() + std::clamp(kRecordsPerTick * gap, tick, 3 * tick);
    if (!producer || producer->fatal_error()) {  // as after an unclean election
      auto made = client::RdProducer::create(properties, count);
      if (!made) return fail(made.error());
      producer = std::move(*made);
    }
    for (; due <= time.now(); due += gap) {
      const std::optional<std::string> line = next_line(lines, begun);
      if (!line) continue;
      auto input = parse_input(*line);
      ++progress.taken;
      if (!input) return fail(input.error().at(fmt::format("{}:{}", file, progress.taken.load())));
      if (input->aborted) {
        aborter.add(std::move(*input));
      } else if (!produce(*producer, *input)) {
        ++progress.failed;
      }
    }
    producer->flush(kTickMs / 5);  // no longer, because flush also spins while a broker is unresponsive
    std::this_thread::sleep_for(next_tick - time.now());
  }
  const Instant until = time.in_seconds(config.stop_grace_s);
  while (producer && producer->queued() > 0 && time.now() < until) producer->flush(kTickMs);
  return {};
}

}  // namespace ordeal::app
