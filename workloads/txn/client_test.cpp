#include "workloads/txn/client.h"

#include <doctest/doctest.h>

#include <map>
#include <set>

#include "workloads/host/fake_cluster.h"
#include "workloads/recording/header.h"

using namespace ordeal;
using namespace std::chrono_literals;
using history::Function;
using history::Type;

namespace {

struct DrivenClient {
  workload::fake::Cluster cluster;
  workload::fake::Family family{cluster};
  workload::LogConfig config;
  workload::TxnConfig txn;
  workload::Progress progress;
  history::FileView seen;

  DrivenClient() {
    config.run_id = "r";
    config.topics = {{.name = "t", .partitions = 3, .replication = 1, .configs = {}}};
    config.poll_interval_ms = 1;
    config.rate = 0;
    txn.workers = 1;
    txn.crash_every_s = txn.slow_every_s = 0;
    txn.back_after_s = 0.01;
    txn.abort_share = 0.3;
  }

  void run(std::uint64_t transactions) {
    history::Header header = workload::client_header(config, "w", "pretended", "1");
    header.value_stride = 1;
    auto recorder = history::Recorder::in_memory(std::move(header));
    history::Recorder* into = recorder.get();
    workload::TxnClient client({config, family, progress, "c1", 0, std::move(recorder)}, txn);
    workload::Stage stage;
    Status ended;
    std::thread thread([&] {
      ended = client.run(stage);
      seen = into->to_memory();
    });
    for (int round = 0; round < 1000 && progress.invoked < transactions; ++round) std::this_thread::sleep_for(2ms);
    stage.draining = true;
    thread.join();
    REQUIRE(ended.has_value());
  }

  template <class Visit>
  void each(Visit visit) const {
    for (const auto& block : seen.blocks) {
      for (const history::Record& record : block) visit(record);
    }
  }
};

// What became of each transaction: begun, ended how.
struct Ends {
  std::map<std::pair<std::uint16_t, std::int64_t>, std::vector<std::pair<Function, Type>>> by_txn;
  explicit Ends(const DrivenClient& driven) {
    driven.each([this](const history::Record& record) {
      const bool end = record.function == Function::txn_commit || record.function == Function::txn_abort;
      if (end && record.type != Type::invoke)
        by_txn[{record.process, record.txn()}].emplace_back(record.function, record.type);
      if (record.function == Function::txn_begin) by_txn[{record.process, record.txn()}];
    });
  }
};

}  // namespace

TEST_CASE("every transaction ends once, some by choice with an abort, and what it sent and polled carries its number") {
  DrivenClient driven;
  driven.run(400);
  const Ends ends(driven);
  std::map<Function, int> kinds;
  for (const auto& [txn, ended] : ends.by_txn) {
    REQUIRE(ended.size() == 1);
    CHECK(ended.front().second == Type::ok);
    ++kinds[ended.front().first];
  }
  CHECK(kinds[Function::txn_commit] > 10);
  CHECK(kinds[Function::txn_abort] > 10);
  bool read = false;
  driven.each([&](const history::Record& record) {
    if ((record.function == Function::send || record.function == Function::poll) && record.type == Type::invoke)
      CHECK(ends.by_txn.contains({record.process, record.txn()}));
    read = read || record.function == Function::read;
  });
  CHECK(read);
}

TEST_CASE("a member's polls are committed within the transaction, those of chosen partitions are not") {
  for (const double share : {1.0, 0.0}) {
    CAPTURE(share);
    DrivenClient driven;
    driven.txn.subscribe_share = share;
    driven.run(400);
    std::size_t offsets = 0;
    std::size_t gains = 0;
    driven.each([&](const history::Record& record) {
      if (record.function == Function::offset_commit && record.type == Type::invoke) {
        ++offsets;
        CHECK(record.txn() >= 0);
      }
      gains += record.function == Function::gain ? 1 : 0;
    });
    CHECK((offsets > 0) == (share > 0));
    CHECK((gains > 0) == (share > 0));
  }
}

TEST_CASE("with await_share, a send has its outcome before the next one begins") {
  for (const double share : {1.0, 0.0}) {
    CAPTURE(share);
    DrivenClient driven;
    driven.txn.await_share = share;
    driven.run(400);
    int pending = 0;
    int most_pending = 0;
    driven.each([&](const history::Record& record) {
      if (record.function == Function::send) pending += record.type == Type::invoke ? 1 : -1;
      most_pending = std::max(most_pending, pending);
    });
    CHECK((most_pending == 1) == (share > 0));
  }
}

TEST_CASE("a process whose transaction's fate is unknown begins no other") {
  DrivenClient driven;
  for (int i = 0; i < 20; ++i) {
    client::TxnResult unknown{{"_TIMED_OUT", "no answer"}, client::TxnResult::Next::end, false};
    driven.cluster.commits.push_back(i % 4 == 3 ? unknown : client::TxnResult{});
  }
  driven.run(400);
  const Ends ends(driven);
  std::map<std::uint16_t, std::int64_t> unknown;
  for (const auto& [txn, ended] : ends.by_txn) {
    if (ended.back().second == Type::info) unknown[txn.first] = txn.second;
  }
  CHECK(unknown.size() == 5);
  for (const auto& [txn, ended] : ends.by_txn) {
    if (unknown.contains(txn.first)) CHECK(txn.second <= unknown[txn.first]);
  }
}

TEST_CASE("a wrong txn section is refused with the field's name") {
  workload::LogConfig config;
  for (const auto& [section, expected] :
       std::vector<std::pair<std::string, std::string>>{{R"({"abort_share":2})", "abort_share"},
                                                        {R"({"lenght":1})", "lenght"},
                                                        {R"({"assignor":"best"})", "assignor"}}) {
    config.sections["txn"] = section;
    const auto read = workload::read_txn_config(config, "w.json");
    REQUIRE_FALSE(read.has_value());
    CHECK(read.error().text.find(expected) != std::string::npos);
  }
}
