// One carried connection under rules, without sockets: bytes go in at one side and are taken out at the other.
#include "faults/real/messages/conversation.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace ordeal::nemesis {
namespace {

using plan::MessageAction;

constexpr std::int16_t kProduce = 0;
constexpr std::int16_t kEndTxn = 26;

void put(Bytes& into, std::int32_t value, std::size_t size) {
  for (std::size_t i = size; i-- > 0;) into.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
}

Bytes request(std::int16_t key, std::int32_t correlation, std::size_t body = 6) {
  Bytes frame;
  put(frame, static_cast<std::int32_t>(8 + body), 4);
  put(frame, key, 2);
  put(frame, 4, 2);
  put(frame, correlation, 4);
  frame.resize(frame.size() + body, static_cast<std::uint8_t>(correlation));
  return frame;
}

Bytes reply(std::int32_t correlation) {
  Bytes frame;
  put(frame, 6, 4);
  put(frame, correlation, 4);
  put(frame, 0, 2);
  return frame;
}

Bytes operator+(Bytes a, const Bytes& b) {
  a.insert(a.end(), b.begin(), b.end());
  return a;
}

struct Wire {
  std::vector<nlohmann::json> told;
  MessageRules rules{[this](const nlohmann::json& what) { told.push_back(what); }};
  Conversation talk{"c1", "n2", sim::Protocol::kafka, rules, 9092};
  Instant now{1s};

  void arm(MessageAction action, const std::string& api, bool of_reply = false, Duration by = {}) {
    rules.arm({.id = "f", .api = api, .reply = of_reply, .from = "", .to = "", .action = action, .by = by});
  }
  void say(Side from, const Bytes& bytes, std::size_t piece = 1000) {
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      talk.received(from, ByteView(bytes).subspan(at, std::min(piece, bytes.size() - at)), now);
    }
  }
  Bytes heard(Side at, std::size_t piece = 1000) {
    Bytes all;
    for (ByteView ready = talk.ready(at, now); !ready.empty(); ready = talk.ready(at, now)) {
      const ByteView part = ready.first(std::min(piece, ready.size()));
      all.insert(all.end(), part.begin(), part.end());
      talk.sent(at, part.size(), now);
    }
    return all;
  }
  nlohmann::json last() const { return told.empty() ? nlohmann::json() : told.back(); }
};

TEST_CASE("messages are inspected whole, once and in order, and leave as they were replaced") {
  Wire wire;
  wire.rules.arm({.id = "f", .api = "EndTxn", .from = "", .to = "", .action = MessageAction::hold, .count = 9, .inspect = true});
  const Bytes first = request(kEndTxn, 1), second = request(kEndTxn, 3), longer = request(kEndTxn, 1, 40);
  const Bytes unfinished(first.begin(), first.end() - 1);
  wire.say(Side::client, unfinished, 1);
  CHECK(wire.talk.inspect(Side::client).empty());
  wire.say(Side::client, Bytes{first.back()} + request(kProduce, 2) + second + unfinished);
  CHECK(std::ranges::equal(wire.talk.inspect(Side::client), first));
  wire.talk.disarm("f", wire.now);
  CHECK(wire.talk.inspect(Side::client).empty());
  CHECK(wire.heard(Side::broker).empty());
  wire.talk.resume(Side::client, longer);
  CHECK(wire.heard(Side::broker) == longer + request(kProduce, 2));
  CHECK(std::ranges::equal(wire.talk.inspect(Side::client), second));
  wire.talk.resume(Side::client, second);
  wire.talk.ended(Side::client, wire.now);
  CHECK(wire.heard(Side::broker) == second + unfinished);
}

TEST_CASE("a rule for one listener leaves the others alone") {
  Wire wire;
  wire.rules.arm({.id = "other", .action = MessageAction::hold, .port = 9093});
  wire.say(Side::client, request(kProduce, 1));
  CHECK(wire.heard(Side::broker) == request(kProduce, 1));
  wire.rules.arm({.id = "own", .action = MessageAction::hold, .port = 9092});
  wire.say(Side::client, request(kProduce, 2));
  CHECK(wire.heard(Side::broker).empty());
}

TEST_CASE("without a rule that fits, bytes pass as they came, in whatever pieces") {
  const Bytes stream = request(kEndTxn, 1) + request(kProduce, 2, 3000) + request(kEndTxn, 3, 0);
  for (const std::size_t piece : {1, 3, 11, 500, 10000}) {
    Wire wire;
    wire.arm(MessageAction::drop, "Fetch");
    wire.say(Side::client, stream, piece);
    CHECK(wire.heard(Side::broker, piece) == stream);
    wire.say(Side::broker, reply(1) + reply(2), piece);
    CHECK(wire.heard(Side::client, piece) == reply(1) + reply(2));
    CHECK(wire.told.empty());
  }
}

TEST_CASE("bytes that form no frames pass untouched") {
  Wire wire;
  wire.arm(MessageAction::drop, "");
  const Bytes noise(5000, 0xff);
  wire.say(Side::client, noise, 700);
  CHECK(wire.heard(Side::broker) == noise);
  wire.say(Side::client, {0, 0, 0});  // nor does what ends early wait for ever
  wire.talk.ended(Side::client, wire.now);
  CHECK(wire.heard(Side::broker) == Bytes{0, 0, 0});
}

TEST_CASE("a delayed request keeps its place, and reaches the broker after its client has gone") {
  Wire wire;
  wire.arm(MessageAction::delay, "EndTxn", false, 8s);
  wire.say(Side::client, request(kProduce, 1) + request(kEndTxn, 2) + request(kProduce, 3), 7);
  CHECK(wire.heard(Side::broker) == request(kProduce, 1));
  CHECK(wire.last()["api"] == "EndTxn");
  CHECK(wire.last()["version"] == 4);
  CHECK(wire.last()["from"] == "c1");
  CHECK(wire.talk.next(wire.now) == wire.now + 8s);
  wire.say(Side::broker, reply(1));
  CHECK(wire.heard(Side::client) == reply(1));

  wire.now += 5s;
  SUBCASE("which ended in order") { wire.talk.ended(Side::client, wire.now); }
  SUBCASE("which reset the connection") { wire.talk.gone(Side::client, wire.now); }
  CHECK_FALSE(wire.talk.broken());
  CHECK(wire.heard(Side::broker).empty());
  wire.now += 3s;
  CHECK(wire.heard(Side::broker) == request(kEndTxn, 2) + request(kProduce, 3));
  CHECK(wire.last()["fate"] == "after_close");
  CHECK(wire.last()["after_ms"] == 8000);
  CHECK_FALSE(wire.talk.finished(Side::broker, wire.now));  // it has to answer first
  wire.say(Side::broker, reply(2) + reply(3));
  CHECK(wire.talk.finished(Side::broker, wire.now));
}

TEST_CASE("what is held leaves when its rule goes, and the rule is over then") {
  Wire wire;
  wire.arm(MessageAction::hold, "EndTxn");
  wire.say(Side::client, request(kEndTxn, 1) + request(kProduce, 2));
  wire.now += 100s;
  CHECK(wire.heard(Side::broker).empty());
  CHECK(wire.talk.next(wire.now) == kForever);
  wire.rules.disarm("f");
  wire.talk.disarm("f", wire.now);
  wire.rules.report();
  CHECK(wire.last()["event"] == "touched");
  CHECK(wire.heard(Side::broker) == request(kEndTxn, 1) + request(kProduce, 2));
  wire.rules.report();
  CHECK(wire.last()["event"] == "disarmed");
  CHECK(wire.last()["touched"] == 1);
}

TEST_CASE("a dropped request takes with it what follows, until the client gives up") {
  Wire wire;
  wire.arm(MessageAction::drop, "EndTxn");
  wire.say(Side::client, request(kProduce, 1) + request(kEndTxn, 2) + request(kProduce, 3));
  CHECK(wire.heard(Side::broker) == request(kProduce, 1));
  wire.say(Side::broker, reply(1));
  CHECK(wire.heard(Side::client) == reply(1));
  SUBCASE("and closes") {
    wire.talk.ended(Side::client, wire.now);
    CHECK(wire.talk.finished(Side::broker, wire.now));
  }
  SUBCASE("or the fault heals first: then the connection is reset") {
    wire.rules.disarm("f");
    wire.talk.disarm("f", wire.now);
    CHECK(wire.talk.broken());
    wire.rules.report();
    CHECK(wire.last()["closed"] == 1);
  }
}

TEST_CASE("after a dropped answer no other comes, but the requests do") {
  Wire wire;
  wire.arm(MessageAction::drop, "EndTxn", true);
  wire.say(Side::client, request(kProduce, 1) + request(kEndTxn, 2) + request(kProduce, 3));
  CHECK(wire.heard(Side::broker).size() == 54);
  wire.say(Side::broker, reply(1) + reply(2) + reply(3));
  CHECK(wire.heard(Side::client) == reply(1));
  wire.say(Side::client, request(kProduce, 4));
  CHECK(wire.heard(Side::broker) == request(kProduce, 4));
}

TEST_CASE("a doubled request is answered once") {
  for (const std::size_t piece : {5, 1000}) {
    Wire wire;
    wire.arm(MessageAction::duplicate, "EndTxn");
    wire.say(Side::client, request(kEndTxn, 1) + request(kProduce, 2), piece);
    CHECK(wire.heard(Side::broker, piece) == request(kEndTxn, 1) + request(kEndTxn, 1) + request(kProduce, 2));
    wire.say(Side::broker, reply(1) + reply(1) + reply(2), piece);
    CHECK(wire.heard(Side::client, piece) == reply(1) + reply(2));
    CHECK(wire.last()["event"] == "settled");
  }
}

TEST_CASE("rules skip, count, and mean one pair of hosts") {
  Wire wire;
  wire.rules.arm({.id = "f", .api = "", .from = "c1", .to = "n3", .action = MessageAction::drop});
  wire.rules.arm({.id = "g",
                  .api = "Produce",
                  .from = "c1",
                  .to = "n2",
                  .action = MessageAction::duplicate,
                  .skip = 1,
                  .count = 2});
  Bytes said;
  for (int i = 1; i <= 4; ++i) said = said + request(kProduce, i);
  wire.say(Side::client, said);
  CHECK(wire.heard(Side::broker).size() == 6 * 18);
  CHECK(wire.told.size() == 4);
}

TEST_CASE("a broker that is gone loses what was kept for it") {
  Wire wire;
  wire.arm(MessageAction::delay, "EndTxn", false, 8s);
  wire.say(Side::client, request(kEndTxn, 1));
  wire.talk.gone(Side::broker, wire.now);
  CHECK(wire.talk.broken());
  CHECK(wire.last()["fate"] == "lost");
}

}  // namespace
}  // namespace ordeal::nemesis
