// Who asks before records are taken: the right coordinator, in one request for many, and in words for the producer.
#include "broker/coord/txn/verifier.h"

#include <algorithm>

#include "broker/coord/placement.h"
#include "broker/coord/txn/fake_leaders_test.h"

using namespace ordeal;
using namespace ordeal::coord;
using namespace ordeal::coord::txn;
using namespace ordeal::coord::txn::testing;
using wire::AddPartitionsToTxnRequest;
using wire::AddPartitionsToTxnResponse;
using wire::ErrorCode;

namespace {

AddPartitionsToTxnResponse answered(const AddPartitionsToTxnRequest& request, ErrorCode error) {
  AddPartitionsToTxnResponse response;
  for (const auto& transaction : request.transactions) {
    response.results_by_transaction.push_back({transaction.transactional_id, {}});
    for (const auto& topic : transaction.topics) {
      auto& results = response.results_by_transaction.back().topic_results.emplace_back();
      results.name = topic.name;
      for (const std::int32_t partition : topic.partitions) results.results_by_partition.push_back({partition, error});
    }
  }
  return response;
}

struct VerifierBench : FakeLeaders {
  VerifierBench() : FakeLeaders(3) {
    Verifier::Wiring wiring;
    wiring.image = [this] { return image(); };
    wiring.local = [this](AddPartitionsToTxnRequest request, std::int16_t) { return local(this, std::move(request)); };
    answer = [this](NodeId node, const wire::DecodedHeader& header) { return respond(node, header); };
    verifier = std::make_unique<Verifier>(*env, Verifier::Options{.self = 3, .request_timeout = 2s}, wiring);
  }
  static env::Task<AddPartitionsToTxnResponse> local(VerifierBench* self, AddPartitionsToTxnRequest request) {
    ++self->asked_here;
    co_return answered(request, self->verdict);
  }
  std::optional<Bytes> respond(NodeId node, const wire::DecodedHeader& header) {
    const auto request = wire::decode<AddPartitionsToTxnRequest>(header.body, header.header.api_version);
    REQUIRE(request.has_value());
    requests.emplace_back(node, *request);
    if (silent) return std::nullopt;
    return wire::encode_response(header.header.correlation_id, header.header.api_version, answered(*request, verdict));
  }
  using Out = std::shared_ptr<std::optional<Verifier::Verdicts>>;
  Out begin(Verifier::Question question, Duration patience = 10s) {
    auto out = std::make_shared<std::optional<Verifier::Verdicts>>();
    world.spawn(
        *env,
        [](Verifier* verifier, Verifier::Question what, Instant deadline, Out into) -> env::Task<> {
          Verifier::Verdicts verdicts = co_await verifier->ask(std::move(what), deadline);
          *into = std::move(verdicts);
        }(verifier.get(), std::move(question), env->scheduler.now() + patience, out),
        "ask");
    return out;
  }
  ErrorCode ask(Verifier::Question question) {
    const TopicPartition at = *question.partitions.begin();
    const Out out = begin(std::move(question));
    REQUIRE(world.run_until([&] { return out->has_value(); }, 30s));
    return (*out)->at(at);
  }
  void coordinated_by(NodeId node) { add_topic(std::string(kTransactionTopic), {node}); }

  std::unique_ptr<Verifier> verifier;
  ErrorCode verdict = ErrorCode::none;
  bool silent = false;
  int asked_here = 0;
  std::vector<std::pair<NodeId, AddPartitionsToTxnRequest>> requests;
};

Verifier::Question about(std::string id, ProducerEpoch epoch = 0, PartitionId partition = 0) {
  return {.transactional_id = std::move(id), .producer = {7, epoch}, .partitions = {{"t", partition}}};
}

}  // namespace

TEST_CASE("the id's coordinator is asked, or this broker's own directly") {
  VerifierBench bench;
  CHECK(bench.ask(about("pay")) == ErrorCode::not_enough_replicas);  // there is none yet
  SUBCASE("another broker") {
    bench.coordinated_by(2);
    CHECK(bench.ask(about("pay")) == ErrorCode::none);
    REQUIRE(bench.requests.size() == 1);
    CHECK(bench.requests[0].first == 2);
    const auto& transaction = bench.requests[0].second.transactions.at(0);
    CHECK(transaction.verify_only);
    CHECK(transaction.transactional_id == "pay");
    CHECK(transaction.producer_id == 7);
  }
  SUBCASE("this one") {
    bench.coordinated_by(3);
    CHECK(bench.ask(about("pay")) == ErrorCode::none);
    CHECK(bench.asked_here == 1);
    CHECK(bench.requests.empty());
  }
}

TEST_CASE("who produces to a transaction by asking has the partition added") {
  VerifierBench bench;
  bench.coordinated_by(2);
  Verifier::Question question = about("pay");
  question.add = true;
  CHECK(bench.ask(question) == ErrorCode::none);
  CHECK_FALSE(bench.requests.at(0).second.transactions.at(0).verify_only);
}

TEST_CASE("a partition is added again while the previous transaction is ending, but not for long") {
  VerifierBench bench;
  bench.coordinated_by(3);
  bench.verdict = ErrorCode::concurrent_transactions;
  Verifier::Question question = about("pay");
  question.add = true;
  CHECK(bench.ask(question) == ErrorCode::concurrent_transactions);
  CHECK(bench.asked_here == 5);
  const auto out = bench.begin(question);
  REQUIRE(bench.world.run_until([&] { return bench.asked_here == 7; }, 1s));
  bench.verdict = ErrorCode::none;
  REQUIRE(bench.world.run_until([&] { return out->has_value(); }, 1s));
  CHECK((*out)->at({"t", 0}) == ErrorCode::none);
}

TEST_CASE("answers are in words that the producer knows") {
  VerifierBench bench;
  bench.coordinated_by(2);
  const auto told = [&](ErrorCode error, bool add, bool abortable) {
    bench.verdict = error;
    Verifier::Question question = about("pay");
    question.add = add;
    question.knows_abortable = abortable;
    return bench.ask(question);
  };
  CHECK(told(ErrorCode::producer_fenced, false, true) == ErrorCode::invalid_producer_epoch);
  CHECK(told(ErrorCode::transaction_abortable, false, true) == ErrorCode::transaction_abortable);
  CHECK(told(ErrorCode::transaction_abortable, false, false) == ErrorCode::invalid_txn_state);
  CHECK(told(ErrorCode::concurrent_transactions, true, true) == ErrorCode::concurrent_transactions);
  CHECK(told(ErrorCode::concurrent_transactions, false, true) == ErrorCode::not_enough_replicas);
  CHECK(told(ErrorCode::not_coordinator, false, true) == ErrorCode::not_enough_replicas);
  CHECK(told(ErrorCode::coordinator_load_in_progress, true, true) == ErrorCode::not_enough_replicas);
  CHECK(told(ErrorCode::invalid_producer_id_mapping, false, true) == ErrorCode::invalid_producer_id_mapping);
}

TEST_CASE("a coordinator that does not answer is one that is not there") {
  VerifierBench bench;
  bench.coordinated_by(2);
  bench.silent = true;
  CHECK(bench.ask(about("pay")) == ErrorCode::not_enough_replicas);
  bench.silent = false;
  CHECK(bench.ask(about("pay")) == ErrorCode::none);
}

TEST_CASE("questions that wait go together; what contradicts goes by itself") {
  VerifierBench bench;
  bench.coordinated_by(2);
  std::vector<VerifierBench::Out> outs;
  outs.push_back(bench.begin(about("first")));
  for (int i = 0; i < 10; ++i) {
    outs.push_back(bench.begin(about(fmt::format("id{}", i))));
    outs.push_back(bench.begin(about(fmt::format("id{}", i), 0, 1)));  // another partition of the same transaction
  }
  outs.push_back(bench.begin(about("id0", 1)));  // another epoch
  REQUIRE(bench.world.run_until(
      [&] { return std::ranges::all_of(outs, [](const VerifierBench::Out& out) { return out->has_value(); }); }, 30s));
  CHECK(bench.requests.size() <= 3);
  std::set<std::tuple<std::string, ProducerEpoch, PartitionId>> asked;
  for (const auto& [node, request] : bench.requests) {
    std::set<std::string> ids;
    for (const auto& transaction : request.transactions) {
      CHECK(ids.insert(transaction.transactional_id).second);
      for (const std::int32_t partition : transaction.topics.at(0).partitions) {
        asked.emplace(transaction.transactional_id, transaction.producer_epoch, partition);
      }
    }
  }
  CHECK(asked.size() == 22);
  for (const VerifierBench::Out& out : outs) CHECK((*out)->begin()->second == ErrorCode::none);
}
