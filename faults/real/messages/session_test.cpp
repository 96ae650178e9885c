// A connection of the proxy on socket pairs. The test provides the time.
#include "faults/real/messages/session.h"

#include <doctest/doctest.h>
#include <sys/socket.h>

#include "faults/real/companion.h"

namespace ordeal::nemesis {
namespace {

struct ProxiedConnection {
  ProxiedConnection() {
    auto of_client = socket_pair(SOCK_STREAM | SOCK_NONBLOCK).value();
    auto of_broker = socket_pair(SOCK_STREAM | SOCK_NONBLOCK).value();
    client = std::move(of_client.first);
    broker = std::move(of_broker.first);
    session = std::make_unique<Session>(std::move(of_client.second), std::move(of_broker.second),
                                        Session::Route{.link = {"c1", "n1", 9092}}, rules, links, std::nullopt);
  }

  void send(const Fd& from, std::string_view text, Instant at) {
    REQUIRE(std::cmp_equal(::send(from.get(), text.data(), text.size(), 0), text.size()));
    session->advance(POLLIN, POLLIN, at);
  }

  std::string received(const Fd& by, Instant at) {
    session->advance(POLLIN, POLLIN, at);
    std::string text(99, '\0');
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(::recv(by.get(), text.data(), text.size(), 0), 0)));
    return text;
  }

  const Instant start = Instant() + 1h;
  const std::set<PortCut> forth{{"c1", "n1", 0}};
  Fd client;
  Fd broker;
  MessageRules rules{[](const nlohmann::json&) {}};
  LinkTable links;
  std::unique_ptr<Session> session;
};

TEST_CASE_FIXTURE(ProxiedConnection, "a delay holds the bytes of its direction for exactly its time") {
  links.add_delay("d", {.links = forth, .by = 300ms});
  send(client, "late", start);
  send(broker, "punctual", start);
  CHECK(received(client, start) == "punctual");
  CHECK(session->next(start) == start + 300ms);
  CHECK(received(broker, start + 300ms - 1ns).empty());
  CHECK(received(broker, start + 300ms) == "late");
}

TEST_CASE_FIXTURE(ProxiedConnection, "bytes do not overtake those that an ended delay still holds") {
  links.add_delay("d", {.links = forth, .by = 300ms});
  send(client, "first", start);
  CHECK(links.remove_delay("d") == 1);
  send(client, "second", start + 1ms);
  CHECK(received(broker, start + 2ms).empty());
  CHECK(received(broker, start + 300ms) == "firstsecond");
}

TEST_CASE_FIXTURE(ProxiedConnection, "an end that has been reset does not count for another reset") {
  CHECK(session->reset(forth, false));
  CHECK_FALSE(session->reset(forth, false));
  CHECK_FALSE(session->over());
  CHECK(session->reset(forth, true));
  CHECK(session->over());
}

}  // namespace
}  // namespace ordeal::nemesis
