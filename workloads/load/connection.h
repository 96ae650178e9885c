// One blocking connection to one broker, for questions whose answer must not be a client library's: no cache, no retry,
// no pause of its own. A call that fails closes it; the next one connects again.
#pragma once

#include <netinet/in.h>

#include <optional>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/base/types.h"
#include "broker/wire/api.h"
#include "workloads/load/secured_stream.h"

namespace ordeal::load {

std::vector<std::string> addresses(const std::string& bootstrap);  // "H:P,H:P"
std::optional<sockaddr_in> socket_address(const std::string& address);  // of a numeric "H:P"

// The address of a group's coordinator, as that broker tells it; asks for a minute at most.
Result<std::string> find_coordinator(const std::string& address, const std::string& group);

struct TopicLeaders {
  Uuid topic_id;
  std::vector<std::string> addresses;  // by partition
};
Result<TopicLeaders> find_leaders(const std::string& bootstrap, const std::string& topic);

class Connection {
 public:
  // `address` is numeric, "10.0.0.1:9092"; connecting, sending and receiving each wait for `patience_ms` at most.
  Connection(std::string address, int patience_ms) : address_(std::move(address)), patience_ms_(patience_ms) {}
  ~Connection() { close(); }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  bool open();  // true: connected, now or already
  void close();

  template <class Request>
  Result<typename Request::Response> ask(const Request& request, std::int16_t version) {
    ORDEAL_TRY(send(encode(request, version)));
    return receive<typename Request::Response>(version);
  }

  // The steps of ask(), for pipelining. A frame may be sent repeatedly, because responses arrive in order.
  template <class Request>
  Bytes encode(const Request& request, std::int16_t version) {
    wire::RequestHeader header;
    header.api_version = version;
    header.correlation_id = ++asked_;
    header.client_id = "ordeal-load";
    return wire::encode_request(header, request);
  }
  Status send(const Bytes& frame);
  template <class Response>
  Result<Response> receive(std::int16_t version) {
    const Result<Slice> frame = receive_frame();
    if (!frame) return fail(frame.error());
    auto answer = wire::decode_response<Response>(*frame, version);
    if (!answer) return fail(answer.error());
    return std::move(answer->body);
  }
  bool receive_all(MutableByteView into);

 private:
  Result<Slice> receive_frame();
  Error give_up();
  bool send_all(const Bytes& bytes);

  const std::string address_;
  const int patience_ms_;
  int fd_ = -1;
  std::unique_ptr<SecuredStream> secured_;  // instead of the socket, with TLS or SASL
  std::int32_t asked_ = 0;
};

}  // namespace ordeal::load
