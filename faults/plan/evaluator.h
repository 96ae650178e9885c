// Target expressions against the cluster as it is seen. Private to faults/plan.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/random.h"
#include "faults/plan/short_targets.h"
#include "faults/plan/targets.h"

namespace ordeal::plan {

using Set = std::set<std::string>;

Set to_set(const std::vector<std::string>& list);
Set minus(Set from, const Set& what);

// Evaluates the expressions of one step. All of them share one random stream and one chosen partition.
class Evaluator {
 public:
  // `view` and `plan` must outlive it.
  Evaluator(const Step& step, const WorldView& view, const std::vector<Step>& plan);

  // The hosts that the expression means; never an empty set (Errc::not_found).
  Result<Set> evaluate(const std::string& text);
  // `count` of them, or all if there are fewer.
  Set sample(const Set& from, std::size_t count);
  // For what concerns a partition and no host: it need not have a leader.
  Result<TopicPartition> any_partition();
  // On which role and partition the answers so far stand.
  Resolution resolution() const;

 private:
  class RoleSight;
  Result<Set> hosts_in(const Value& value) const;
  Result<Set> hosts_of(const std::string& word, const Value* argument);
  const Resolution* resolution_of(const std::string& id) const;
  Result<Set> bound(const std::string& word, const std::string& step);
  Result<Set> host(const std::string& name);
  Set running() const;
  Result<Set> set(const std::string& word, std::int64_t count);
  void note(std::string role, const std::string& holder, std::int64_t epoch);
  Result<Set> role(const std::string& word, const TopicPartition* named);
  // A coordinator is who leads the partition of its internal topic that keeps the group or transactional id.
  Result<Set> coordinator(const std::string& word, const std::string& key);
  Result<TopicPartition> one_of(std::vector<TopicPartition> partitions);
  // Prefers one whose leader runs, so that the fault can act. `topic` empty: of any.
  Result<TopicPartition> any_led(const std::string& topic);
  // A bare role means one partition for the whole step.
  Result<TopicPartition> chosen(const TopicPartition* named);

  const WorldView& view_;
  const std::vector<Step>& plan_;
  Random random_;
  bool processes_ = false;
  bool avoids_internal_ = false;  // the fault can remove records, which would destroy the state of a coordinator
  std::optional<TopicPartition> chosen_;
  Resolution resolution_;
};

}  // namespace ordeal::plan
