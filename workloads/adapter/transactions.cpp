// Transactions of a producer that lives in an adapter. Each call has one answer, `txn`; outcomes of records may come
// before it.
#include <fmt/format.h>

#include "workloads/adapter/clients.h"

namespace ordeal::adapter {

using Next = client::TxnResult::Next;

// The first records of a transaction reach the library when the workload sends them. In one line with the commit, they
// would hide what the library does between two sends. Later ones share lines, which is faster.
constexpr std::size_t kUnbatchedRecords = 16;

client::TxnResult AdapterProducer::call(Message command, int timeout_ms) {
  const std::string name = text_of(command, "cmd");
  flush();
  command["id"] = id_;
  command["timeout_ms"] = timeout_ms;
  answered_.reset();
  process_->post(command.dump());
  const auto until =
      std::chrono::steady_clock::now() + process_->limits().reply + std::chrono::milliseconds(timeout_ms);
  while (!answered_ && !process_->broken() && std::chrono::steady_clock::now() < until) poll(50);
  if (!answered_) {
    process_->fail_with("hangs: '" + name + "' timed out");
    return {{"_ADAPTER_FAILED", "no response"}, Next::end, false};
  }
  client::TxnResult result;
  result.error = text_of(*answered_, "error");
  result.text = shown(text_of(*answered_, "text"));
  const std::string next = text_of(*answered_, "next", result.ok() ? "go_on" : "end");
  result.next = next == "go_on"   ? Next::go_on
                : next == "again" ? Next::again
                : next == "abort" ? Next::abort
                                  : Next::end;
  return result;
}

client::TxnResult AdapterProducer::init(int timeout_ms) { return call({{"cmd", "init"}}, timeout_ms); }

client::TxnResult AdapterProducer::begin() {
  failed_ = 0;
  unbatched_ = kUnbatchedRecords;
  return call({{"cmd", "begin"}}, 0);
}

client::TxnResult AdapterProducer::send_offsets(const std::vector<client::Position>& next,
                                                const std::vector<TopicPartition>& table, const client::Membership& who,
                                                int timeout_ms) {
  Message offsets = Message::array();
  for (const client::Position& position : next) {
    const TopicPartition& tp = table[position.object];
    offsets.push_back({{"topic", tp.topic}, {"partition", tp.partition}, {"offset", position.offset}});
  }
  return call({{"cmd", "send_offsets"}, {"offsets", offsets}, {"consumer", consumer_of(who)}}, timeout_ms);
}

client::TxnResult AdapterProducer::commit(int timeout_ms) {
  client::TxnResult result = call({{"cmd", "commit"}}, timeout_ms);
  // A client flushes first, and asks for no commit once a record has failed.
  result.never_asked = result.next == Next::abort && failed_ > 0;
  return result;
}

client::TxnResult AdapterProducer::abort(int timeout_ms) { return call({{"cmd", "abort"}}, timeout_ms); }

}  // namespace ordeal::adapter
