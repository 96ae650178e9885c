// The nodes of a test broker, and their faults. Its methods throw a Failure.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "broker/real/real_env.h"
#include "broker/server/listener_security.h"
#include "testbroker/addresses.h"
#include "testbroker/admin.h"
#include "testbroker/directory.h"
#include "testbroker/node.h"
#include "testbroker/proxy.h"

namespace ordeal::testbroker {

class Cluster {
 public:
  // `proxy` is needed if the options use it. The other arguments must outlive this object.
  Cluster(real::RealEnv& world, const Options& options, const Directory& directory, Settings generated,
          std::vector<Addresses> addresses, std::optional<nemesis::Companion> proxy);

  env::Task<> start();  // returns when every node serves and every topic has its leaders
  void stop();          // blocks until every node has exited
  // Prints the nodes' warnings, and the exits that the cluster survives. Returns an exit that it does not survive.
  std::optional<Failure> watch();
  [[nodiscard]] json description() const;

  [[nodiscard]] NodeId checked(std::int64_t node) const;
  env::Task<NodeId> add_node();
  env::Task<> kill(NodeId node);
  env::Task<> revive(NodeId node);  // does nothing unless kill() has ended the node
  void pause(NodeId node) const { nodes_.at(node - 1).pause(); }
  env::Task<> resume(NodeId node);
  env::Task<> isolate(NodeId node);
  env::Task<> reconnect(NodeId node);

  Proxy& proxy();
  Admin& admin() { return admin_; }

 private:
  env::Task<> launch(NodeId node);
  env::Task<> await_ready(NodeId node);
  env::Task<> accept_connections(NodeId node, bool of_clients, bool on);
  env::Task<> await_recovery();
  [[nodiscard]] std::map<NodeId, Endpoint> available() const;
  env::Task<> load_credentials();

  real::RealEnv& world_;
  const Options& options_;
  const Directory& directory_;
  Settings generated_;
  std::vector<Addresses> addresses_;
  std::deque<Node> nodes_;
  std::set<NodeId> isolated_;
  std::set<pid_t> reported_exits_;
  std::optional<Proxy> proxy_;
  BrokerConfig config_;  // of the first node, whose credentials the admin client uses
  server::ListenerSecurity security_;
  Admin admin_;
};

}  // namespace ordeal::testbroker
