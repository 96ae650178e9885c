// Accepting, counting and closing connections.
#include "broker/server/server.h"

#include <algorithm>

#include "broker/base/check.h"
#include "broker/base/mark.h"

namespace ordeal::server {

Server::Server(Services& services)
    : services_(services), gate_(services.env.scheduler), closed_(services.env.scheduler) {
  limits_.frame_max = static_cast<std::size_t>(services.config.socket_request_max_bytes);
  limits_.in_flight_max = static_cast<std::size_t>(services.config.max_in_flight);
  if (services.config.given.contains("ordeal.max.in.flight.requests.per.connection")) limits_.writes_in_flight_max = 0;
  limits_.idle_max = services.config.connections_max_idle;
}

Status Server::listen(std::string name, Endpoint at) {
  Result<std::unique_ptr<env::Listener>> listener = services_.env.network.listen(at);
  if (!listener) return fail(listener.error().at(name + "://" + at.to_string()));
  env::Listener& accepting = **listener;
  listeners_[name] = std::move(*listener);
  gate_.spawn(accept_loop(std::move(name), accepting), "server.accept");
  return {};
}

Endpoint Server::local(const std::string& name) const {
  const auto at = listeners_.find(name);
  ORDEAL_CHECK(at != listeners_.end(), "no listener {}", name);
  return at->second->local();
}

env::Task<> Server::accept_loop(std::string name, env::Listener& listener) {
  constexpr Duration kPause = 100ms;  // out of descriptors: others may give some back
  const bool for_brokers = only_for_brokers(name);
  while (!gate_.closing() && !draining_) {
    Result<std::unique_ptr<env::Stream>> stream = co_await listener.accept();
    if (!stream && stream.error().code == Errc::closed) co_return;
    if (!stream) {
      services_.env.trace.warn("connection.accept_failed", {{"error", std::string_view(stream.error().text)}});
      const bool go_on = co_await gate_.sleep_for(kPause);
      if (!go_on) co_return;
      continue;
    }
    const std::string host = for_brokers ? "" : security::java_address((*stream)->peer().host);
    if (const bool admitted = co_await quotas_.admits(host); !admitted) {
      services_.env.trace.warn("connection.limit", {{"listener", name}, {"peer", host}});
      continue;
    }
    const bool enters =
        !full() || (for_brokers && !services_.switches->active(mutation::Bug::repl_followers_queue_with_clients));
    if (full()) {
      ORDEAL_MARK("server.full");
      services_.env.trace.warn("connection.limit", {{"listener", std::string_view(name)},
                                                    {"open", static_cast<std::int64_t>(connections_.size())}});
      if (enters) close_quietest_client();
    }
    while (!draining_) {
      const Instant opening = full() && !enters ? kForever : quotas_.next_opening(name, host);
      if (opening <= services_.env.scheduler.now()) break;
      co_await closed_.wait(std::min(opening, services_.in(1s)));  // a limit may be raised
    }
    if (draining_) co_return;
    const std::uint64_t id = next_id_++;
    auto connection = std::make_shared<Connection>(services_, std::move(*stream), name, limits_);
    connections_.emplace(id, connection);
    quotas_.on_open(name, host);
    gate_.spawn(serve(id, std::move(connection), host), "connection");
  }
}

env::Task<> Server::serve(std::uint64_t id, std::shared_ptr<Connection> connection, std::string host) {
  co_await connection->run();
  quotas_.on_close(connection->listener(), host);
  connections_.erase(id);
  closed_.notify_all();
}

bool Server::only_for_brokers(const std::string& listener) const {
  return listener == services_.config.inter_broker_listener && listener != services_.config.client_listener().name;
}

void Server::close_quietest_client() {
  std::shared_ptr<Connection> quietest;
  for (const auto& [id, connection] : connections_) {
    if (only_for_brokers(connection->listener()) || connection->closed()) continue;
    if (!quietest || connection->last_activity() < quietest->last_activity()) quietest = connection;
  }
  if (!quietest) return;
  quietest->close();
}

bool Server::idle() const {
  for (const auto& [id, connection] : connections_) {
    if (!connection->idle()) return false;
  }
  return true;
}

void Server::drain() {
  draining_ = true;
  closed_.notify_all();
  for (auto& [name, listener] : listeners_) listener->close();
  for (auto& [id, connection] : connections_) connection->drain();
}

env::Task<> Server::close(Instant deadline) {
  drain();
  while (!idle() && services_.env.scheduler.now() < deadline) co_await services_.env.scheduler.sleep_for(5ms);
  for (auto& [id, connection] : connections_) connection->close();
  co_await gate_.close();
}

}  // namespace ordeal::server
