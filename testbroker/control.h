// The routes of the control API (docs/guides/test-faults.md), and the faults that they have begun.
#pragma once

#include <deque>

#include "faults/requests/arguments.h"
#include "testbroker/cluster.h"

namespace ordeal::testbroker {

class Control {
 public:
  Control(env::Scheduler& scheduler, Cluster& cluster)
      : scheduler_(scheduler), cluster_(cluster), changed_(scheduler) {}

  env::Task<json> respond(std::string path, json arguments);  // throws a Failure
  env::Task<> watch_nodes();                                  // for as long as the process runs
  static std::string routes();

 private:
  struct Fault {
    std::string verb;
    std::string description;
    std::string warning;
    NodeId node = kNoNode;
    std::uint64_t in_proxy = 0;  // its id there, if it is a fault of requests
    bool is_active = true;
    std::int64_t fired = 0;
    json requests = json::array();
    std::vector<std::string> unmatched;
  };
  class Turn;

  env::Task<json> change(std::string verb, json arguments);
  env::Task<json> of_requests(std::string verb, json arguments);
  env::Task<json> of_node(std::string verb, json arguments);
  env::Task<json> of_leader(std::string verb, json arguments);
  env::Task<json> of_fault(std::size_t id, std::string verb, json arguments);
  env::Task<> wait(Fault* fault, std::int64_t count, Duration timeout);
  env::Task<> end(Fault* fault);
  env::Task<> refresh(Fault* fault, bool ends);
  env::Task<> await_turn();
  [[nodiscard]] json summary_of(std::size_t id) const;

  env::Scheduler& scheduler_;
  Cluster& cluster_;
  std::deque<Fault> faults_;  // their ids begin with 1
  bool is_changing_ = false;  // one request at a time changes the cluster
  env::Signal changed_;
};

}  // namespace ordeal::testbroker
