#include "faults/requests/interceptor.h"

#include <doctest/doctest.h>

#include "broker/base/random.h"
#include "broker/wire/api.h"
#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/random_message.h"
#include "faults/requests/possible_errors.h"

namespace ordeal::requests {
namespace {

struct FakeProxy {
  std::vector<Message> forwarded;
  std::vector<Values> questions;
  std::set<std::string> watched;
  Instant now{1s};
  Interceptor interceptor{{.watch = [this](const std::string&, const std::string& api,
                                           bool on) { on ? (void)watched.insert(api) : (void)watched.erase(api); },
                           .forward = [this](Message message) { forwarded.push_back(std::move(message)); },
                           .reset = [](std::uint64_t) {},
                           .ask = [this](const Values& question) { questions.push_back(question); }}};
  std::vector<Values> replies;

  void execute(const Values& command) {
    interceptor.execute(command, [this](Values reply) { replies.push_back(std::move(reply)); }, now);
  }
  void send(std::uint64_t connection, const Bytes& frame, bool is_response = false) {
    interceptor.take({connection, kUnknownHost, is_response, frame}, now);
  }
};

Request heartbeat() { return {api_named("Heartbeat"), 4, 7, "client", {{"GroupId", "g"}}}; }

// Every list has one element.
Values filled(const Fields& fields) {
  Values values = Values::object();
  for (const Field& field : fields) {
    Values element = field.type == "struct" ? filled(field.fields) : Values(1);
    if (field.type == "string") element = "a";
    if (field.type == "uuid") element = Uuid{{1}}.to_string();
    if (field.type == "bool") element = true;
    if (field.type == "bytes" || field.type == "records") element = Values::binary(Bytes(60));
    values[std::string(field.name)] = field.is_array ? Values::array({element}) : element;
  }
  return values;
}

template <class Typed>
void check_round_trips() {
  const wire::ApiVersionRange& api = wire::api_of(Typed::kKey);
  Random random(1);
  for (std::int16_t version = api.supported.from; version <= api.supported.to; ++version) {
    for (int round = 0; round < 10; ++round) {
      wire::RandomFill fill(random, version, api.flexible(version));
      Typed typed;
      typename Typed::Response typed_response;
      typed.visit(fill);
      typed_response.visit(fill);
      const Bytes frame = wire::encode_request({.api_version = version, .correlation_id = 5, .client_id = "c"}, typed);
      const Result<Request> request = Request::decode(frame);
      REQUIRE(request.has_value());
      const Result<Request> again = Request::decode(request->encode());
      REQUIRE(again.has_value());
      CHECK(again->body == request->body);
      const Bytes response_frame = wire::encode_response(5, version, typed_response);
      const Result<Values> response = request->decode_response(response_frame);
      REQUIRE(response.has_value());
      CHECK(request->encode_response(*response) == response_frame);
    }
  }
}

TEST_CASE("values agree with the broker's codec") {
  check_round_trips<wire::ProduceRequest>();
  check_round_trips<wire::FetchRequest>();
}

TEST_CASE("a corrupt request is either forwarded unchanged or refused with a valid response") {
  Random random(2);
  const Values catalog = error_catalog();
  for (const Values& row : catalog.at("apis")) {
    const Api* api = api_named(row.at("api"));
    CAPTURE(api->name);
    int refused = 0;
    for (int round = 0; round < 100; ++round) {
      const Values& errors = row.at("definite");
      FakeProxy proxy;
      proxy.execute(
          {{"add", "fail"}, {"arguments", {{"api", api->name}, {"error", errors[random.below(errors.size())]}}}});
      const auto version = static_cast<std::int16_t>(random.between(api->versions.from, api->versions.to));
      const Request valid{api, version, 1, "", filled(api->request)};
      Bytes frame = valid.encode();
      constexpr std::size_t kHeaderSize = 14;
      frame[kHeaderSize + random.below(frame.size() - kHeaderSize)] =
          std::array<std::uint8_t, 4>{0, 1, 9, 255}[random.below(4)];
      proxy.send(1, frame);
      const Result<Request> sent = Request::decode(frame);
      if (!sent) CHECK(proxy.forwarded.at(0).frame == frame);
      if (!sent || !sent->has_response()) continue;
      proxy.send(1, valid.encode_response(filled(api->response)), true);
      CHECK(sent->decode_response(proxy.forwarded.at(1).frame).has_value());
      proxy.execute({{"report", 1}});
      refused += proxy.replies.back().at("fired").get<int>();
    }
    CHECK(refused > 0);
  }
}

TEST_CASE("messages and commands wait for the answer to a question, so that a fault fires once") {
  FakeProxy proxy;
  proxy.execute({{"add", "fail"}, {"arguments", {{"api", "Heartbeat"}, {"error", "ILLEGAL_GENERATION"}}}, {"asks", 9}});
  for (const std::uint64_t connection : {1, 2, 3}) proxy.send(connection, heartbeat().encode());
  proxy.execute({{"report", 1}, {"end", true}});
  CHECK((proxy.questions.size() == 1 && proxy.forwarded.empty() && proxy.replies.size() == 1));

  proxy.interceptor.answer({{"mismatch", "not this one"}}, proxy.now);
  proxy.interceptor.answer(Values::object(), proxy.now);
  REQUIRE(proxy.forwarded.size() == 3);
  CHECK(proxy.questions.size() == 2);
  CHECK(proxy.replies.back().at("fired") == 1);
  CHECK(proxy.replies.back().at("unmatched") == Values::array({"not this one"}));
  CHECK(proxy.forwarded[0].frame == heartbeat().encode());
  CHECK(proxy.forwarded[1].frame != heartbeat().encode());
  CHECK(proxy.forwarded[2].frame == heartbeat().encode());

  CHECK(proxy.watched.contains("Heartbeat"));  // the refusal outlives its fault
  proxy.send(2, heartbeat().encode_response(Values::object()), true);
  CHECK(first_error(heartbeat().decode_response(proxy.forwarded.back().frame).value()) == "ILLEGAL_GENERATION");
  CHECK(proxy.watched.empty());
}

TEST_CASE("a delayed request is released once, at its time or when its fault ends") {
  FakeProxy proxy;
  proxy.execute({{"add", "delay"}, {"arguments", {{"api", "Heartbeat"}, {"seconds", 2}, {"times", nullptr}}}});
  proxy.send(1, heartbeat().encode());
  proxy.now += 1s;
  proxy.send(2, heartbeat().encode());
  CHECK(proxy.interceptor.next() == Instant(3s));
  proxy.interceptor.advance(Instant(3s) - 1ns);
  CHECK(proxy.forwarded.empty());
  proxy.interceptor.advance(Instant(3s));
  CHECK(proxy.forwarded.size() == 1);
  proxy.execute({{"report", 1}, {"end", true}});
  CHECK((proxy.forwarded.size() == 2 && proxy.interceptor.next() == kForever));
}

}  // namespace
}  // namespace ordeal::requests
