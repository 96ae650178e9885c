// The safety rules of Raft, as one node can state them. They are evaluated only in simulations.
#include <algorithm>

#include "broker/base/invariant.h"
#include "broker/meta/raft.h"

namespace ordeal::meta::raft {

// Follows what the effects write, and requires that it equals the state on which the messages in them rely.
void Raft::assert_persisted(const Effects& effects) {
  if (!persisted_ || halted_) return;
  std::map<Index, Term>& terms = persisted_->terms;
  if (effects.install) terms.clear();
  if (effects.hard_state) persisted_->hard_state = *effects.hard_state;
  if (effects.truncate_from) terms.erase(terms.lower_bound(*effects.truncate_from), terms.end());
  for (const Entry& one : effects.append) terms[one.index] = one.term;
  terms.erase(terms.begin(), terms.upper_bound(base_.index));
  ORDEAL_INVARIANT("RaftPersists", persisted_->hard_state == hard_state_,
                   "term {} and the vote for node {} are not persisted", hard_state_.term, hard_state_.vote);
  const bool has_log = terms.size() == log_.size() && (log_.empty() || terms.rbegin()->second == last_term());
  ORDEAL_INVARIANT("RaftPersists", has_log, "the persisted log differs from the one that ends at {}", last_index());
  ORDEAL_INVARIANT("RaftPersists", voters_.front().set == base_.voters && voters_index() <= last_index(),
                   "the voters in force are not those of the snapshot and the log that ends at {}", last_index());
  ORDEAL_INVARIANT("RaftCommit", applied_ <= commit_ && commit_ <= last_index(),
                   "entry {} is applied and {} is committed, in a log that ends at {}", applied_, commit_,
                   last_index());
}

void Raft::assert_may_commit(Index index) const {
  const auto has_it = [&](const auto& voter) {
    const auto peer = progress_.find(voter.first);
    return voter.first == config_.id || (peer != progress_.end() && !peer->second.blank && peer->second.match >= index);
  };
  ORDEAL_INVARIANT("RaftCommit",
                   index >= commit_ && term_at(index) == hard_state_.term &&
                       2 * std::ranges::count_if(voters(), has_it) > std::ssize(voters()),
                   "entry {} is committed in term {}, but is of another term or lacks a majority", index,
                   hard_state_.term);
}

void Raft::assert_may_vote(const Message& message, const VoteRequest& request) const {
  ORDEAL_INVARIANT("RaftVote",
                   hard_state_.term == message.term && hard_state_.vote == message.from &&
                       std::pair(request.last_term, request.last_index) >= std::pair(last_term(), last_index()) &&
                       (!hard_state_.blank || request.last_index == 0),
                   "node {} gets a vote in term {} that is taken, or for a log that may lack entries", message.from,
                   message.term);
}

void Raft::assert_elected() const {
  const auto votes = std::ranges::count_if(votes_, [this](NodeId id) { return is_voter(id); });
  ORDEAL_INVARIANT("RaftVote", 2 * votes > std::ssize(voters()), "it leads term {} with {} of {} votes",
                   hard_state_.term, votes, voters().size());
}

}  // namespace ordeal::meta::raft
