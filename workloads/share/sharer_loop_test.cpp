// Tests what a member of the `share` workload records, using a client with scripted responses.
#include "workloads/share/sharer_loop.h"

#include <doctest/doctest.h>

#include "workloads/history/shares.h"
#include "workloads/recording/header.h"

namespace ordeal::workload {
namespace {

using history::Function;
using history::Outcome;
using history::Type;

struct Responses {
  std::vector<client::CallResult> to_acknowledgements;  // a record is delivered for each; then the drain begins
  Stage stage;
  bool left = false;
  std::uint64_t member_commits = 0;  // as the status line would report them in the end
  std::vector<std::string> configured;
};

class GivenSharer final : public client::ShareClient {
 public:
  explicit GivenSharer(Responses& responses) : responses_(&responses) {}

  client::SharedBatch poll(int /*timeout_ms*/) override {
    client::SharedBatch batch;
    batch.node = 2;
    if (next_ == responses_->to_acknowledgements.size()) {
      responses_->stage.draining = true;
      batch.asked = {0};
      batch.lost = !std::exchange(lost_one_, true);
      return batch;
    }
    batch.records.emplace_back().offset = static_cast<Offset>(next_++);
    batch.deliveries = {3};
    return batch;
  }
  [[nodiscard]] Duration ahead() const override { return 7ms; }
  std::map<std::size_t, client::CallResult> acknowledge(const std::vector<client::Acknowledgement>& all) override {
    return {{0, responses_->to_acknowledgements.at(static_cast<std::size_t>(all.front().offset))}};
  }
  void leave() override { responses_->left = true; }
  client::CallResult configure(const std::string& name, const std::string& value) override {
    responses_->configured.push_back(name + "=" + value);
    return {};
  }
  std::optional<std::int64_t> lag() override { return 0; }

 private:
  Responses* responses_;
  std::size_t next_ = 0;
  bool lost_one_ = false;
};

class GivenFamily final : public client::ClientFamily {
 public:
  explicit GivenFamily(Responses& responses) : responses_(&responses) {}
  [[nodiscard]] std::string kind() const override { return "given"; }
  [[nodiscard]] std::string version() const override { return "1"; }
  Result<std::unique_ptr<client::ProducerClient>> producer(const client::ProducerSettings& /*settings*/,
                                                           client::OnDelivery /*on_delivery*/) override {
    return fail(Errc::unsupported, "no producers");
  }
  Result<std::unique_ptr<client::ConsumerClient>> consumer(const client::ConsumerSettings& /*settings*/,
                                                           std::vector<TopicPartition> /*table*/) override {
    return fail(Errc::unsupported, "no consumers");
  }
  Result<std::unique_ptr<client::ShareClient>> sharer(const client::ShareSettings& /*settings*/,
                                                      std::vector<TopicPartition> /*table*/) override {
    return std::make_unique<GivenSharer>(*responses_);
  }

 private:
  Responses* responses_;
};

// The records of each function.
std::map<Function, std::vector<history::Record>> recorded(Responses& responses, ShareConfig share) {
  share.leave_every_s = share.crash_every_s = share.slow_every_s = share.linger_share = share.poison_share = 0;
  LogConfig config;
  config.run_id = "r";
  config.topics = {{.name = "t", .partitions = 1, .replication = 1, .configs = {}}};
  GivenFamily family(responses);
  Progress progress;
  auto recorder = history::Recorder::in_memory(client_header(config, "w", "given", "1"));
  history::Recorder* into = recorder.get();
  SharerLoop loop({config, family, progress, "c1", 0, std::move(recorder)}, share);
  REQUIRE(loop.run(responses.stage).has_value());
  responses.member_commits = progress.member_commits;
  std::map<Function, std::vector<history::Record>> all;
  const history::FileView file = into->to_memory();
  for (const auto& block : file.blocks)
    for (const history::Record& record : block) all[record.function].push_back(record);
  return all;
}

TEST_CASE("a share consumer records deliveries, lost responses, and confirmed, unknown or rejected acks") {
  client::CallResult refused{"INVALID_RECORD_STATE", "not yours"};
  refused.refused = true;
  Responses responses;
  responses.to_acknowledgements = {{}, {"REQUEST_TIMED_OUT", "late"}, refused};
  auto all = recorded(responses, {.release_share = 1});
  CHECK(responses.left);
  CHECK(responses.member_commits == 1);  // a trial begins its faults after the first one

  const std::vector<history::Record>& acquired = all[Function::acquire];
  REQUIRE(acquired.size() >= 8);
  CHECK(acquired[0].offset == Duration(7ms).count());
  CHECK(history::deliveries_of(acquired[1]) == 3);
  CHECK(history::node_of(acquired[1]) == 2);
  CHECK(acquired[7].type == Type::info);

  std::vector<Type> types;
  for (const history::Record& record : all[Function::acknowledge]) {
    CHECK(history::outcome_of(record) == Outcome::release);
    types.push_back(record.type);
  }
  CHECK(types == std::vector{Type::invoke, Type::ok, Type::invoke, Type::info, Type::invoke, Type::fail});
}

TEST_CASE("a share consumer lowers the limit once, after it releases a record that has reached the limit") {
  for (const std::int32_t limit : {3, 4}) {
    Responses responses;
    responses.to_acknowledgements.resize(2);
    auto all = recorded(responses, {.lowered_limit = limit, .lower_after_s = 0, .release_share = 1});
    CHECK(responses.configured == std::vector<std::string>(limit == 3 ? 1 : 0, "share.delivery.count.limit=3"));
    CHECK(all[Function::lower_limit].size() == 2 * responses.configured.size());
  }
}

}  // namespace
}  // namespace ordeal::workload
