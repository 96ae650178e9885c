// One client connection: frames in, replies out, in the order of the requests.
//
// Requests are pipelined: each runs in its own task, started in order and before the next frame is looked at, so that
// appends reach the logs in order; replies that are ready early wait for those before them. Reading pauses while
// too many requests are unanswered (ConnectionLimits). Whatever is no request ends the connection with a trace line.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "broker/env/sync.h"
#include "broker/security/login.h"
#include "broker/server/dispatch.h"
#include "broker/wire/frame.h"

namespace ordeal::server {

struct ConnectionLimits {
  std::size_t frame_max = 100 << 20;
  std::size_t in_flight_max = 64;
  // A Produce request is taken beyond that, within both of these. Librdkafka sends one for each partition, and with
  // many partitions 64 of them give the followers too little for a round.
  std::size_t writes_in_flight_max = 1024;
  std::size_t writes_in_flight_bytes = 16 << 20;
  Duration idle_max = 600s;  // without a request in flight
};

class Connection {
 public:
  Connection(Services& services, std::unique_ptr<env::Stream> stream, std::string listener, ConnectionLimits limits);
  // Serves until the stream ends or close() is called, and until the last handler is done. The owner keeps the
  // connection until then.
  env::Task<> run();
  void drain();  // takes no further request; those being handled are still answered
  void close();
  bool idle() const { return slots_.empty(); }
  bool closed() const { return closed_; }
  const std::string& listener() const { return listener_; }
  Instant last_activity() const { return last_activity_; }

 private:
  struct Slot {
    std::optional<Reply> reply;  // set when the handler is done
    std::size_t bytes = 0;       // of the request
  };

  env::Task<Error> read_loop();
  env::Task<Status> start_request(Slice frame);
  env::Task<> reauthenticate(Slice frame);
  void add_reply(Reply reply);
  Call call_of(const wire::RequestHeader& header) const;
  bool has_room(bool is_write, std::size_t bytes) const;
  env::Task<> handle(std::shared_ptr<Slot> slot, Request request);
  env::Task<> write_loop();
  void watch_idleness();
  void report(const Error& error);

  Services& services_;
  std::unique_ptr<env::Stream> stream_;
  const std::uint64_t number_;
  const std::string listener_;
  const ConnectionLimits limits_;
  wire::FrameReader frames_;
  env::Gate gate_;
  std::deque<std::shared_ptr<Slot>> slots_;  // unanswered requests, oldest first
  std::size_t slot_bytes_ = 0;               // of them all
  env::Signal changed_;                      // a reply is ready, a reply was sent, or the connection is closing
  std::uint64_t started_ = 0;                // handlers that have begun
  security::Session session_;
  std::unique_ptr<security::SaslLogin> login_;  // during a re-authentication
  Instant muted_until_{};
  bool closed_ = false;
  bool draining_ = false;
  Instant last_activity_{};
  env::TimerId idle_timer_ = 0;
};

}  // namespace ordeal::server
