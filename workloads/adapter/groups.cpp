// Members of groups that live in an adapter: what a poll tells of rebalances comes before its records.
#include <fmt/format.h>

#include "workloads/adapter/clients.h"

namespace ordeal::adapter {

namespace {

// What a transaction needs to commit positions in this member's name: its number as a client.
struct Proof {
  std::uint64_t consumer = 0;
};

}  // namespace

std::uint64_t consumer_of(const client::Membership& who) {
  return who.proof ? static_cast<const Proof*>(who.proof.get())->consumer : 0;
}

void AdapterConsumer::take_membership(const Message& message) {
  if (!subscribed_) return;
  who_.member = text_of(message, "member");
  who_.generation = static_cast<std::int32_t>(integer_of(message, "generation").value_or(-1));
  who_.known = true;
  who_.proof = std::make_shared<Proof>(Proof{id_});
  const std::string fatal = text_of(message, "fatal");
  if (!fatal.empty()) fatal_ = Error{Errc::internal, shown(fatal)};
}

void AdapterConsumer::take_rebalances(const Message& message) {
  for (const Message& told : list_of(message, "rebalances")) {
    client::Rebalance rebalance;
    const std::string kind = text_of(told, "kind");
    rebalance.kind = kind == "assigned"  ? client::Rebalance::Kind::assigned
                     : kind == "revoked" ? client::Rebalance::Kind::revoked
                                         : client::Rebalance::Kind::lost;
    for (const Message& partition : list_of(told, "partitions")) {
      if (const auto object = object_in(index_, partition)) rebalance.objects.push_back(*object);
    }
    take_membership(told);
    rebalance.membership = who_;
    if (on_rebalance_) on_rebalance_(rebalance);
  }
}

Status AdapterConsumer::subscribe(const std::vector<std::string>& topics) {
  ORDEAL_TRY(order("subscribe", Message::object({{"topics", topics}})));
  subscribed_ = true;
  return {};
}

client::CallResult AdapterConsumer::commit(const std::vector<client::Position>& next) {
  Message offsets = Message::array();
  for (const client::Position& position : next) offsets.push_back(place(position));
  process_->post(Message{{"cmd", "commit_offsets"}, {"id", id_}, {"offsets", offsets}}.dump());
  const auto done = answer(*process_, id_, "commit_offsets", "committed", process_->limits().reply);
  if (!done) return {"_ADAPTER_FAILED", done.error().text};
  take_membership(*done);
  return {text_of(*done, "error"), shown(text_of(*done, "text"))};
}

Result<std::vector<client::Position>> AdapterConsumer::committed(const std::vector<std::size_t>& objects,
                                                                 int timeout_ms) {
  Message partitions = Message::array();
  for (const std::size_t object : objects) partitions.push_back(place({object, 0}));
  process_->post(
      Message{{"cmd", "fetch_offsets"}, {"id", id_}, {"partitions", partitions}, {"timeout_ms", timeout_ms}}.dump());
  const auto done = answer(*process_, id_, "fetch_offsets", "offsets",
                           process_->limits().reply + std::chrono::milliseconds(timeout_ms));
  if (!done) return fail(done.error());
  const std::string error = text_of(*done, "error");
  if (!error.empty()) return fail(Errc::timed_out, fmt::format("{}: {}", error, shown(text_of(*done, "text"))));
  std::map<std::size_t, Offset> told;
  for (const Message& one : list_of(*done, "offsets")) {
    const auto object = object_in(index_, one);
    if (object) told[*object] = integer_of(one, "offset").value_or(kNoOffset);
  }
  std::vector<client::Position> held;
  for (const std::size_t object : objects) held.push_back({object, told.contains(object) ? told[object] : kNoOffset});
  return held;
}

client::CallResult AdapterConsumer::leave() {
  if (left_ || process_->broken()) return {};
  left_ = true;
  process_->post(fmt::format(R"({{"cmd":"leave","id":{}}})", id_));
  const auto done = answer(*process_, id_, "leave", "left", process_->limits().reply);
  if (done)
    take_rebalances(*done);
  else
    process_->fail_with("a member did not leave: " + done.error().text);
  return {};
}

}  // namespace ordeal::adapter
