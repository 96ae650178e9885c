"""Each check of the simulator that no known bug triggers fails plain seeds when a matching bug is planted in the broker."""

import dataclasses
import json
import os
import re
import subprocess

import pytest

from ordeal import paths
from ordeal.terminal import Terminal
from ordeal.validation import mutant_build
from ordeal.validation.mutants import Mutant

SEEDS_MAX = 400


class Plant(Mutant):
    """Replaces any expression, or drops a statement. The changes of one bug have its number as their `line`."""

    def start_in(self, text):
        """Returns None if the occurrence is missing, or is part of a longer name or of a member access."""
        found = list(re.finditer(re.escape(self.original), text))
        if len(found) <= self.occurrence:
            return None
        start, end = found[self.occurrence].span()
        is_cut = re.search(r"(\w|\.|->|::)\Z", text[start - 2 : start]) or re.fullmatch(r"\w\w", text[end - 1 : end + 1])
        return None if is_cut else start

    def switchable(self, _):
        return f"(ordeal_mutant({self.line}) ? ({self.changed}) : ({self.original}))" if self.changed else super().switchable(self.line)


def plant(file, original, changed="", occurrence=0):
    return [Plant(f"broker/{file}", 0, "planted", original, changed, occurrence)]


# The key is the invariant, and after a colon some of its text.
PLANTS = {
    "ActiveLeader": plant("meta/controller_elections.cpp", "partition.leader == kNoNode && partition.has_replica(back)", "false"),
    "ElectionOrder": plant("meta/controller_elections.cpp", "!assume.unclean && !unclean_allowed(topic)", "false"),
    "EligibleReplicas": plant("meta/controller_elections.cpp", "std::ssize(isr) >= partition.min_isr(min_isr)", "false"),
    "Reassignment": plant("meta/controller_moves.cpp", "!partition.moving()", "true", 1),
    "BrokerEpoch": plant("meta/controller_brokers.cpp", "!request.want_fence() && caught_up", "true"),
    "UniqueId": plant("meta/controller_topics.cpp", "first + kProducerIdBlock", "first + 1"),
    "UniqueTopicId": plant(
        "meta/controller_topics.cpp",
        "new_topic_id()",
        'topic.name() == "ordeal-recreated" ? uuid_from_bytes("0123456789abcdef") : new_topic_id()',
        1,
    ),
    "RaftVote": plant("meta/raft_election.cpp", "longer && !(hard_state_.blank && request.last_index > 0)", "true"),
    "IsrProposal": plant("replica/partition_isr.cpp", "position < high_watermark_", "false"),
    "FollowerCurrent": plant("replica/partition.cpp", "std::min(leader_hw, ends.end)", "Offset{0}"),
    "NoProgress: without a fault": plant("replica/partition.cpp", "delays_clients()", "leader_epoch_ == 1"),
    "NoProgress: no write of": plant(
        "server/connection.cpp",
        "closed_ || draining_",
        'closed_ || draining_ || decoded->header.client_id.value_or("").ends_with("producer-1")',
    ),
    "NoProgress: an acknowledgement": plant(
        "coord/group/share/share_states.cpp", "leader_epoch >= state->leader_epoch", "leader_epoch > state->leader_epoch"
    ),
    "NoProgress: DeleteRecords": plant(
        "replica/partition.cpp",
        "member == self_ || !(contains(alive, member) || contains(elr_, member) || in_maximal_isr(member))",
        "false",
    ),
    "IsrProposal: stays pending": plant("replica/partition_isr.cpp", "pending_.reset();", occurrence=2),
    "DerivedState: a snapshot of": plant("log/producer_state.cpp", "version != kSnapshotVersion", "true"),
    "MonotonicHighWatermark: a follower's": plant("replica/partition.cpp", "known <= high_watermark_", "false"),
    "OffsetsOrdered: beyond the end": plant("replica/replica_follower.cpp", "partition_.on_truncated(ends_);"),
    "ElectionOrder: KIP-704": plant("meta/controller_elections.cpp", "state.any = election.any;"),
    "TxnResponses: a retry of EndTxn": plant("coord/txn/txn_shard_end.cpp", "next.last_producer_epoch = old.producer_epoch;"),
    "CommittedOffsets: does not name": plant("coord/group/shard_offsets.cpp", "topic_result.name = topic.name;"),
    "AdminValidation": plant("meta/controller_topics.cpp", "wanted.count() == had", "false"),
    "AdminValidation: only validated": plant("meta/controller_topics.cpp", "request.validate_only()", "false", 1),
    "ActiveLeader: unclean": plant("meta/controller_elections.cpp", "first_active(partition.replicas)", "kNoNode"),
    "OffsetExpiry: early": plant("coord/group/shard_expiry.cpp", "now.wall >= *value.expire_timestamp", "true"),
    "OffsetExpiry: subscribes": plant("coord/group/shard_expiry.cpp", "consumed.contains(key.topic)", "false"),
    "NoProgress: offset-expiry probe": plant("coord/group/shard_expiry.cpp", "!group.has_staged(key)", "false"),
    "TxnResponses: ListTransactions": plant("coord/txn/txn_shard.cpp", "!filter.states.empty()", "true"),
    "NoProgress: read nothing": plant(
        "replica/manager_fetch.cpp",
        "asked.fetch_offset >= limit",
        "asked.fetch_offset >= limit || (!is_follower(params) && slot.replica->partition().leader_epoch() == 1)",
    ),
    "IntactLog": plant("log/recovery_corruption.cpp", "end < hints_.committed", "end <= hints_.committed"),
    "Membership: invalid pattern": plant("coord/group/shard_consumer.cpp", "known->pattern != member.pattern", "false"),
    "DeletedTopicGone": plant("coord/group/shard_offsets.cpp", "value.topic_id != topic_id", "false")
    + plant("coord/group/shard_expiry.cpp", "gone.insert(topic_ids.begin(), topic_ids.end());"),
    "LogContent": plant("replica/manager_records.cpp", "offset > high_watermark", "offset >= high_watermark"),
    "LogLookups": plant("log/lookup.cpp", "record.timestamp >= wanted", "record.timestamp > wanted"),
    "DerivedState": plant("log/truncate.cpp", "log_end_ == old_end", "true"),
    "Idempotence": plant("log/producer_state.cpp", "entry.batches.size() > kBatchesRemembered", "entry.batches.size() > 4"),
    "TxnVisibility": plant("log/producer_state.cpp", "static_cast<std::int16_t>(wire::ControlType::abort)", "7"),
    "TxnResponses": plant("coord/txn/txn_shard_init.cpp", "!held_last(old, request.expected)", "true"),
    "TxnFencing": plant("coord/txn/txn_shard_end.cpp", "!same_outcome(transaction, commit)", "false"),
    "TxnTransition": plant("coord/txn/txn_shard_end.cpp", "transaction.state == State::prepare_commit", "false", 1),
    "CommittedOffsets": plant("coord/group/shard_offsets.cpp", "consumed.contains(topic.name)", "false"),
    "ClassicRebalance": plant("coord/group/shard_join.cpp", "member.protocols == protocols_of(request)", "true"),
    "GroupState": plant("coord/group/shard_join.cpp", "group.is_leader(old_id)", "false"),
    "UniqueInstance": plant("coord/group/shard_join.cpp", "group.static_members[*request.group_instance_id] = member_id;"),
    "GenerationPersisted": plant("coord/group/shard_members.cpp", "write(out, *group);"),
    "NoProgress: has no owner": plant(
        "coord/group/shard_members.cpp", "mine != request.assignments.end()", "mine != request.assignments.end() && !group->is_leader(id)"
    ),
    "MemberFencing": plant("coord/group/shard_members.cpp", "request.generation_id != group->generation", "false"),
    "Membership": plant("coord/group/shard_consumer.cpp", "request.member_epoch != current.previous_epoch", "true"),
    "Assignment": plant("coord/group/consumer/change.cpp", "before.pattern != member.pattern", "false"),
    "AssignmentFollowsTopic": plant("coord/group/consumer/change.cpp", "next.topics_hash == group_->epoch().topics_hash", "true"),
    "MemberEpochs": plant("coord/group/consumer/change.cpp", "last.epoch >= group_->epoch().epoch", "false"),
    "Reconciliation": plant("coord/group/consumer/change.cpp", "target.contains(at)", "true"),
    "ShareDelivery": plant("coord/share/share_partition.cpp", "status.holder == holder", "true", 2),
    "ShareAcknowledgement": plant("coord/share/share_sessions.cpp", "epoch != found->second->epoch", "false"),
    "SingleHolder": plant("coord/share/share_partition.cpp", "status.holder == holder", "true"),
    "ShareStatePersisted": plant("coord/share/share_partition.cpp", "++version_;", occurrence=1),
    "RunsCover": plant("coord/share/share_partition.cpp", "holding->second.last = first - 1;"),
    "LockLimit": plant("coord/share/share_partition.h", "end_ - persisted_start_ < config_->max_locks", "true"),
}
CHANGES = [dataclasses.replace(change, line=number) for number, changes in enumerate(PLANTS.values()) for change in changes]


def test_every_planted_bug_still_applies_to_the_sources():
    assert [change for change in CHANGES if change.start_in((paths.ROOT / change.file).read_text()) is None] == []


@pytest.mark.parametrize("text", ["(other)", "(my_hash == it)", "(next.hash == it)", "(next->hash == it)", "(hash == item)"])
def test_a_planted_bug_replaces_only_whole_names(text):
    (change,) = plant("file", "hash == it", "true")
    assert change.start_in("if (hash == it)") == 4
    assert change.start_in(text) is None


@pytest.fixture(scope="module")
def program():
    return mutant_build.prepare(CHANGES, None, Terminal())[0] / "ordeal-sim"


def is_reported(program, check, *arguments):
    invariant, _, text = check.partition(": ")
    enabled = os.environ | {mutant_build.ENABLED: str(list(PLANTS).index(check))}
    done = subprocess.run([program, *arguments, "--json"], env=enabled, capture_output=True, text=True)
    violations = json.loads(done.stdout)["violations"] if done.returncode == 1 else []
    return any(one.get("invariant") == invariant and text in one["text"] for one in violations)


@pytest.mark.long
@pytest.mark.parametrize("check", PLANTS)
def test_a_planted_bug_fails_its_check_in_plain_seeds(program, check):
    for seed in range(1, SEEDS_MAX):
        if is_reported(program, check, "--seed", str(seed)):
            return print(f"seed {seed}")
    pytest.fail(f"{SEEDS_MAX} seeds did not violate {check}")


@pytest.mark.long
def test_restarts_of_static_cooperative_members_do_not_excuse_a_missing_owner(program, tmp_path):
    group = {"assignor": "cooperative-sticky", "static_share": 1.0, "crash_every_s": 1, "back_after_s": 1, "workers": 3}
    workload = {"rate": 20, "topics": [{"name": "t", "partitions": 6, "replication": 3}], "group": group}
    scenario = tmp_path / "static.yaml"
    scenario.write_text(json.dumps({"workload": workload, "script": [{"run": "6s"}]}))
    subprocess.run([program, "--scenario", scenario], check=True)
    assert is_reported(program, "NoProgress: has no owner", "--scenario", scenario)
