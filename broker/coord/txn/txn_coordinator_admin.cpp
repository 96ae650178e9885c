// What operators ask the coordinator.

#include "broker/coord/pattern.h"
#include "broker/coord/txn/txn_coordinator.h"

namespace ordeal::coord::txn {

using wire::ErrorCode;

namespace {

wire::DescribeTransactionsResponse::TransactionState described(const std::string& id, const Transaction& from) {
  wire::DescribeTransactionsResponse::TransactionState state;
  state.transactional_id = id;
  state.transaction_state = state_name(from.state);
  state.transaction_timeout_ms = from.timeout_ms;
  state.transaction_start_time_ms = from.started_at;
  state.producer_id = from.producer_id;
  state.producer_epoch = from.producer_epoch;
  for (const TopicPartition& at : from.partitions) {
    if (state.topics.empty() || state.topics.back().topic != at.topic) state.topics.push_back({at.topic, {}});
    state.topics.back().partitions.push_back(at.partition);
  }
  return state;
}

}  // namespace

env::Task<wire::DescribeTransactionsResponse> TxnCoordinator::describe(wire::DescribeTransactionsRequest request) {
  wire::DescribeTransactionsResponse response;
  for (const std::string& id : request.transactional_ids) {
    wire::DescribeTransactionsResponse::TransactionState state;
    state.transactional_id = id;
    if (id.empty()) {
      state.error_code = ErrorCode::invalid_request;
    } else {
      Runtime::Look look = [id](const Shard& from, const Now&) {
        const Transaction* found = static_cast<const TxnShard&>(from).find(id);
        return std::any(found == nullptr ? std::optional<Transaction>() : std::optional(*found));
      };
      const auto answer = co_await runtime_->read_for<std::optional<Transaction>>(id, std::move(look));
      if (!answer.has_value()) {
        state.error_code = answer.error();
      } else if (const std::optional<Transaction>& found = *answer) {
        state = described(id, *found);
      } else {
        state.error_code = ErrorCode::transactional_id_not_found;
      }
    }
    response.transaction_states.push_back(std::move(state));
  }
  co_return response;
}

env::Task<wire::ListTransactionsResponse> TxnCoordinator::list(wire::ListTransactionsRequest request) {
  wire::ListTransactionsResponse response;
  TransactionFilter filter;
  for (const std::string& name : request.state_filters) {
    if (const auto state = find_state(name)) {
      filter.states.insert(*state);
    } else {
      response.unknown_state_filters.push_back(name);
    }
  }
  filter.producer_ids.insert(request.producer_id_filters.begin(), request.producer_id_filters.end());
  filter.longer_than_ms = request.duration_filter;
  std::optional<Pattern> pattern;
  if (request.transactional_id_pattern && !request.transactional_id_pattern->empty()) {
    std::function<Result<Pattern>()> compile = [&text = *request.transactional_id_pattern] {
      return Pattern::compile(text, Pattern::Alphabet::unicode);
    };
    if (Result<Pattern> compiled = co_await env::blocking(env_.scheduler, std::move(compile)))
      pattern = std::move(*compiled);
    if (!pattern) {
      response.error_code = ErrorCode::invalid_regular_expression;
      co_return response;
    }
  }
  // None of the states that were asked for exists.
  if (!request.state_filters.empty() && filter.states.empty()) co_return response;
  if (runtime_->loading()) {
    response.error_code = ErrorCode::coordinator_load_in_progress;
    co_return response;
  }
  using Rows = std::vector<std::pair<std::string, Transaction>>;
  for (const PartitionId shard : runtime_->active()) {
    Runtime::Look look = [filter](const Shard& from, const Now& now) {
      return std::any(static_cast<const TxnShard&>(from).list(filter, now));
    };
    Runtime::Answer answer = co_await runtime_->read(shard, std::move(look), env_.scheduler.now() + kAnswerWithin);
    if (!answer) {
      // Whoever leads it now is asked as well.
      if (answer.error() != ErrorCode::not_coordinator) response.error_code = answer.error();
      continue;
    }
    for (const auto& [id, transaction] : std::any_cast<Rows>(std::move(*answer))) {
      response.transaction_states.push_back({id, transaction.producer_id, std::string(state_name(transaction.state))});
    }
  }
  if (!pattern) co_return response;
  std::function<void()> match = [&rows = response.transaction_states, &wanted = *pattern] {
    std::erase_if(rows, [&](const auto& row) { return !wanted.matches(row.transactional_id); });
  };
  co_await env::blocking(env_.scheduler, std::move(match));
  co_return response;
}

}  // namespace ordeal::coord::txn
