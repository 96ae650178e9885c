// Where the replicas of new partitions go: on distinct racks where there are enough, evenly over brokers, leaders
// evenly too. Fenced brokers are used only when the active ones do not suffice, and never lead. Cordoned ones
// are not used.
#pragma once

#include <string>
#include <vector>

#include "broker/base/random.h"
#include "broker/meta/image.h"

namespace ordeal::meta {

// KIP-1066. A broker has one log directory, so any value of cordoned.log.dirs cordons the broker.
bool is_cordoned(const ClusterImage& image, NodeId broker);

class Placement {
 public:
  // Counts what the image already holds; the random number only decides where ties start.
  Placement(const ClusterImage& image, Random& random);

  std::size_t brokers() const { return brokers_.size(); }
  std::size_t active_brokers() const;
  // The replicas of more partitions of one topic, each with its leader first; counted for the next call. The topic's
  // leaders are spread evenly even if the cluster's are not, because one topic may carry all the load.
  // Needs 1 <= replication_factor <= brokers() and an active broker.
  std::vector<std::vector<NodeId>> place(std::int32_t partitions, std::size_t replication_factor);
  // Counts a partition placed by hand.
  void count(const std::vector<NodeId>& replicas);

 private:
  struct Candidate {
    NodeId id = kNoNode;
    std::string rack;  // brokers without a rack count as racks of their own
    bool active = false;
    std::int64_t leaders = 0;
    std::int64_t replicas = 0;
    std::int64_t topic_leaders = 0;  // within the current call of place()
  };
  std::vector<NodeId> next(std::size_t replication_factor);

  std::vector<Candidate> brokers_;
  std::size_t start_ = 0;  // where ties begin; moves on with each partition
};

}  // namespace ordeal::meta
