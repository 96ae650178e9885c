#include "testbroker/http.h"

#include <fmt/format.h>
#include <openssl/crypto.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "broker/base/json.h"

namespace ordeal::testbroker {
namespace {

namespace http = boost::beast::http;
using Parser = http::request_parser<http::string_body>;

constexpr std::size_t kBodyMax = 1 << 16;
constexpr std::size_t kUnparsedMax = 2 * kBodyMax;  // the parser does not limit the header of a chunk
constexpr Duration kReadTimeout = 30s;
constexpr Duration kDiscardTimeout = 1s;
constexpr Duration kAcceptPause = 100ms;

struct Reply {
  http::status status;
  json body;
};

// Closes a stream at a deadline, unless it is destroyed before.
class Deadline {
 public:
  Deadline(env::Scheduler& scheduler, env::Stream& stream, Duration timeout)
      : scheduler_(scheduler), timer_(scheduler.call_at(scheduler.now() + timeout, [&stream] { stream.close(); })) {}
  Deadline(const Deadline&) = delete;
  Deadline& operator=(const Deadline&) = delete;
  ~Deadline() { scheduler_.cancel(timer_); }

 private:
  env::Scheduler& scheduler_;
  env::TimerId timer_;
};

Failure bad_request(const std::string& message) {
  return usage(message, fmt::format("send a JSON object of at most {} bytes", kBodyMax));
}

// Returns when the request is complete, or the connection has ended.
env::Task<> read_request(env::Stream* stream, Parser* parser) {
  std::string unparsed;
  std::array<std::uint8_t, 4096> buffer{};
  for (bool may_continue = true; !parser->is_done();) {
    boost::beast::error_code error = http::error::need_more;
    if (!unparsed.empty()) unparsed.erase(0, parser->put(boost::asio::buffer(unparsed), error));
    if (error == http::error::body_limit || parser->get().body().size() + unparsed.size() > kUnparsedMax)
      throw bad_request("the body is too long");
    if (!error) continue;
    if (error != http::error::need_more) throw bad_request("the request is not valid HTTP: " + error.message());
    if (parser->is_header_done() && std::exchange(may_continue, false) &&
        boost::beast::iequals(parser->get()[http::field::expect], "100-continue")) {
      std::ignore =
          co_await stream->write_all(as_bytes("HTTP/1.1 100 Continue\r\n\r\n"));  // the read reports a failure
    }
    const Result<std::size_t> got = co_await stream->read_some(buffer);
    if (!got) co_return;
    unparsed += as_text(ByteView(buffer).first(*got));
  }
}

json arguments_in(const std::string& body) {
  try {
    json arguments = parse_json(body.empty() ? "{}" : body);
    if (!arguments.is_object()) throw bad_request("the body is not an object");
    return arguments;
  } catch (const json::exception& error) {
    throw bad_request(fmt::format("the body is not JSON: {}", error.what()));
  }
}

env::Task<Reply> reply_to(const Parser::value_type* request, const HttpService* service) {
  const std::string target(request->target());
  const std::string& secret = service->secret;
  if (request->count(http::field::origin) > 0)  // browsers send it with every POST, even after DNS rebinding
    co_return Reply{http::status::forbidden, {{"error", "requests from web pages are not accepted"}}};
  if (target.size() < secret.size() || ::CRYPTO_memcmp(target.data(), secret.data(), secret.size()) != 0)
    co_return Reply{http::status::forbidden, {{"error", "this broker was started without --control"}}};
  if (request->method() != http::verb::post)
    co_return Reply{http::status::method_not_allowed, {{"error", "only POST is supported"}, {"hint", service->routes}}};
  json arguments = arguments_in(request->body());
  json result = co_await service->respond(target.substr(secret.size()), std::move(arguments));
  co_return Reply{http::status::ok, std::move(result)};
}

std::string text_of(const Reply& reply) {
  const std::string body = reply.body.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
  return fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: application/json\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{}",
      std::to_underlying(reply.status), std::string(http::obsolete_reason(reply.status)), body.size(), body);
}

env::Task<> serve_connection(env::Scheduler* scheduler, std::unique_ptr<env::Stream> stream,
                             const HttpService* service) {
  Parser parser;
  parser.body_limit(kBodyMax);
  Reply reply{};
  bool has_unread_bytes = true;
  try {
    {
      const Deadline deadline(*scheduler, *stream, kReadTimeout);
      co_await read_request(stream.get(), &parser);
    }
    has_unread_bytes = false;
    if (!parser.is_done()) throw bad_request("the request is incomplete");
    reply = co_await reply_to(&parser.get(), service);
  } catch (const Failure& failure) {
    reply = {static_cast<http::status>(failure.blame), failure.to_json()};
  }
  const std::string text = text_of(reply);
  const Deadline deadline(*scheduler, *stream, has_unread_bytes ? kDiscardTimeout : kReadTimeout);
  Status is_open = co_await stream->write_all(as_bytes(text));
  // Closing a socket with unread bytes would reset the connection, and the client could lose the response.
  for (std::array<std::uint8_t, 4096> discarded{}; is_open && has_unread_bytes;)
    is_open = co_await stream->read_exact(discarded);
}

}  // namespace

env::Task<> serve_http(env::Scheduler* scheduler, std::unique_ptr<env::Listener> listener, HttpService service) {
  while (true) {
    Result<std::unique_ptr<env::Stream>> stream = co_await listener->accept();
    if (stream) {
      scheduler->spawn(serve_connection(scheduler, std::move(*stream), &service), "control");
      continue;
    }
    warn("the control API: " + stream.error().text);
    co_await scheduler->sleep_for(kAcceptPause);
  }
}

}  // namespace ordeal::testbroker
