// Serves ShareFetch and ShareAcknowledge (KIP-932) on one broker, and tracks the share sessions of members.
//
// A session belongs to the connection that opened it. When either ends, the member's records are released.
#pragma once

#include <functional>
#include <set>

#include "broker/coord/share/queue.h"

namespace ordeal::coord::share {

// Returns the error for a topic that the member may not read, or ErrorCode::none.
using CheckTopic = std::function<wire::ErrorCode(const Uuid& topic)>;

class ShareSessions {
 public:
  explicit ShareSessions(Wiring wiring);

  // The responses omit leaders and their endpoints, which depend on the listener.
  env::Task<wire::ShareFetchResponse> fetch(wire::ShareFetchRequest request, std::uint64_t connection,
                                            CheckTopic check);
  env::Task<wire::ShareAcknowledgeResponse> acknowledge(wire::ShareAcknowledgeRequest request, CheckTopic check);
  void disconnected(std::uint64_t connection);

  void on_image(const meta::ImagePtr& image);  // call after the partitions have assumed their roles
  env::Task<> stop();

 private:
  using Key = std::pair<std::string, std::string>;  // group, member
  struct Session {
    std::shared_ptr<Queue> queue;
    Holder holder = 0;
    std::uint64_t connection = 0;
    std::int32_t epoch = 1;                   // of its next request
    std::map<PartitionKey, bool> partitions;  // true if the next response must list it
    PartitionKey served_first{};              // by the last fetch with records; the next one starts behind it
    bool over = false;
  };
  using SessionPtr = std::shared_ptr<Session>;
  // The acknowledgements for one partition: either rejected, or applied and waiting to be persisted.
  struct Acknowledged {
    PartitionKey key;
    wire::ErrorCode error = wire::ErrorCode::none;
    LedPtr led;
    std::uint64_t version = 0;
    bool explained = false;  // an error has a message, as in Kafka
  };

  template <class Request>
  std::expected<Key, wire::ErrorCode> key_of(const Request& request) const;
  std::expected<SessionPtr, wire::ErrorCode> open(const Key& key, std::uint64_t connection);
  std::expected<SessionPtr, wire::ErrorCode> resume(const Key& key, std::int32_t epoch);
  void end(const Key& key, bool release);
  [[nodiscard]] std::vector<Acknowledged> take(const Session& session,
                                               const std::vector<wire::ShareRequestTopic>& topics, bool renews,
                                               const CheckTopic& check) const;
  env::Task<> await_persisted(Queue* queue, std::vector<Acknowledged>* all) const;
  env::Task<std::map<PartitionKey, wire::ShareFetchResponse::Partition>> fetch_in(
      SessionPtr session, const wire::ShareFetchRequest* request, CheckTopic check) const;
  env::Task<> run(std::string group_id, std::shared_ptr<Queue> queue);

  Wiring wiring_;
  std::int32_t max_sessions_;
  std::map<std::string, std::shared_ptr<Queue>> queues_;
  std::map<Key, SessionPtr> sessions_;
  std::set<std::pair<std::uint64_t, Key>> by_connection_;
  env::Gate gate_;
};

}  // namespace ordeal::coord::share
