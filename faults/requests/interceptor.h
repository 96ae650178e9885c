// Applies the faults of requests to the messages that the message proxy holds for it. It does no I/O.
//
// Of the faults that match a message, the oldest one acts, and those that only expect a request fire besides it.
// The controller can be asked for the names of topics, and whether a fault may fire. Until it has responded, all other
// messages and commands wait, so that it sees one request at a time. docs/internals/nemesis.md lists the commands.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "faults/requests/refusal.h"
#include "faults/requests/rule.h"

namespace ordeal::requests {

inline constexpr const char* kUnknownHost = "?";  // the proxy's name for the clients of a test broker

struct Message {
  std::uint64_t connection = 0;
  std::string host;  // of the client
  bool is_response = false;
  Bytes frame;
};

class Interceptor {
 public:
  struct Effects {
    std::function<void(const std::string& host, const std::string& api, bool on)> watch;  // which messages to hold
    std::function<void(Message)> forward;
    std::function<void(std::uint64_t connection)> reset;
    std::function<void(const nlohmann::json&)> ask;
  };
  using Reply = std::function<void(nlohmann::json)>;

  explicit Interceptor(Effects effects) : effects_(std::move(effects)) {}

  void execute(nlohmann::json command, Reply reply, Instant now);
  void take(Message message, Instant now);
  void closed(std::uint64_t connection, Instant now);
  void answer(const nlohmann::json& answer, Instant now);  // to the question that is open
  void advance(Instant now);
  [[nodiscard]] Instant next() const;  // when a delay ends

 private:
  using FaultId = std::uint64_t;

  struct Held {
    Message message;
    Instant until;
  };
  struct Fault {
    Rule rule;
    std::set<std::string> hosts;
    std::int64_t asks = 0;  // unless it is 0, the controller is asked with this number before the fault fires
    std::int64_t fired = 0;
    Instant first_fired{};
    Values requests = Values::array();  // that have not been reported yet
    std::set<std::string> unmatched;
    std::vector<Held> held;
  };
  struct Exchange {
    std::string host;
    Request request;
    std::vector<FaultId> faults;       // that were in effect when the request arrived
    std::unique_ptr<Refusal> refusal;  // that has to be added to the response
  };

  void enqueue(std::function<void()> task, Instant now);
  void run_tasks();
  nlohmann::json add(const nlohmann::json& command);
  nlohmann::json report(FaultId id, bool ends);
  void update_watches();
  [[nodiscard]] bool is_active(FaultId id) const;

  void on_request(Message& message);
  void on_response(Message& message);
  std::optional<FaultId> fire(const Exchange& exchange, const Values& response, bool is_after_broker);
  bool knows_topics(const Rule& rule, const Request& request, const Values& response);
  void ask(FaultId about, const nlohmann::json& question);
  [[nodiscard]] Selection selection_of(FaultId id) const;
  void forward(std::optional<FaultId> acting, Message message);
  void release(const Fault& fault, Message message) const;

  Effects effects_;
  Instant now_{};
  FaultId last_id_ = 0;
  std::map<FaultId, Fault> faults_;
  std::map<std::pair<std::uint64_t, std::int32_t>, Exchange> exchanges_;  // by connection and correlation id
  std::set<std::pair<std::string, std::string>> watched_;                 // hosts and APIs
  TopicNames topic_names_;
  std::deque<std::function<void()>> tasks_;    // the first one is repeated if it has asked a question
  std::optional<FaultId> question_;            // that is open; 0 if it is for the names of topics
  std::map<FaultId, nlohmann::json> answers_;  // for the first task
};

}  // namespace ordeal::requests
