"""The simulator's invariants in words, and what a broken one needs to be a story: the brokers' events before it, the faults active then.

The simulator asserts them after every event, so a violation comes with its moment but, unlike the checker's, with no operation.
"""

GENERIC = "invariant of the simulated cluster"
TITLES = {
    "StrongIsr": "every replica in the controller's ISR has all committed records",
    "WeakIsr": "every replica in the leader's ISR has all committed records",
    "LeaderInIsr": "the leader is a member of the ISR",
    "NoFencedInIsr": "no fenced broker is in an ISR",
    "IsrElrDisjoint": "no replica is in both the ISR and the ELR",
    "ValidHighWatermark": "the high watermark accounts for every member of the controller's ISR",
    "HighWatermarkNeedsMinIsr": "the high watermark does not advance while the ISR is below its minimum size",
    "LeaderCandidateCompleteness": "every replica that may be elected has all committed records",
    "LeaderCompleteness": "the leader has all committed records",
    "LogMatching": "two replicas are identical up to the lower of their high watermarks",
    "CommittedStays": "no replica truncates below a high watermark that it has announced",
    "CommittedIsSynced": "committed records are synced to disk on every in-sync replica",
    "UncleanExclusion": "after an unclean shutdown a replica neither leads nor is in the ISR until it has caught up",
    "MonotonicHighWatermark": "the high watermark never decreases",
    "MonotonicEpoch": "an epoch never decreases",
    "EpochsRise": "the committed epochs of a partition increase",
    "SingleLeader": "there is one leader per leader epoch",
    "OneIsrPerEpoch": "there is one ISR per partition epoch",
    "OnePartitionState": "there is one partition state per partition epoch",
    "OneActiveController": "there is at most one active controller",
    "MetadataLogMatching": "every broker applies a prefix of the same metadata log",
    "CommittedMetadataStays": "committed metadata is never lost",
    "MetadataDurable": "committed metadata is on the disks of a majority",
    "AppliesOnlyCommitted": "only committed metadata is applied",
    "ElectionSafety": "there is one Raft leader per term, and each voter votes once per term",
    "RaftHighWatermarkMonotonic": "the Raft high watermark never decreases",
    "OneVoterChangeAtATime": "only one change of the Raft voters is in progress at a time",
    "SnapshotAtLogStart": "the metadata log begins where its snapshot ends",
    "LeaderLoadsNoSnapshot": "a Raft leader never loads a snapshot",
    "IntactLog": "a broker reports a log as corrupt only after a disk fault",
    "CrashPrefix": "a recovered log is a prefix of what was written and contains everything that was synced",
    "OffsetsOrdered": "log start ≤ high watermark ≤ log end",
    "IndexWithinTarget": "an index lookup never returns a position beyond its target",
    "Unauthorized": "no request has an effect or returns data without the right ACL",
    "Fatal": "no broker exits with a fatal error",
    "NotWhole": "every ISR becomes full after the faults are healed",
    "NoLeader": "every partition has a leader after the faults are healed",
    "NoController": "there is a controller after the faults are healed",
    "NoProgress": "the cluster makes progress when it should be available",
    "NotServing": "every broker serves requests after the faults are healed",
    "AlterPartitionStuck": "every proposed ISR change gets a response",
    "ClientsStuck": "clients learn the outcome of their requests",
    "AuditStuck": "the audit reads every partition to its end",
    "BrokerStuck": "a broker never hangs while it handles an event",
    "OutOfMemory": "a broker does not allocate excessive memory",
    "ProducerFenced": "no record of an older producer epoch is appended after a newer epoch",
    "OneOutcome": "a transaction has the same outcome in all of its partitions",
    "MarkerMatch": "a marker ends the open transaction of its producer",
    "CoordinatorEpoch": "an older coordinator ends no transaction after a newer coordinator has",
    "StableWithinCommitted": "the last stable offset does not exceed the high watermark",
    "StableBelowOpen": "the last stable offset does not pass an open transaction",
    "MoveKeepsCommitted": "a reassignment removes replicas only if enough of the remaining ones have all committed records",
    "HalfMoved": "every reassignment completes after the faults are healed, and brokers delete the removed replicas",
    "ReadersInSync": "a leader redirects consumers only to replicas in its ISR",
    "MonotonicStable": "the last stable offset never decreases within an epoch",
    "OnlyReplicas": "the ISR, the ELR and the replicas being added are replicas of the partition",
    "NewLeaderEpoch": "a new leader or a removed replica starts a new leader epoch",
    "CleanElection": "an election keeps one of several ISR and ELR members, unless unclean elections are enabled",
    "MoveAwaitsReplicas": "a reassignment completes only when its new replicas are in sync",
    "FollowerCurrent": "an in-sync follower learns its leader's high watermark and log start",
    "UniqueId": "no producer id is issued twice",
    "UniqueTopicId": "no topic id is issued twice",
    "DeletedTopicGone": "a re-created topic has no record, offset or replica of the deleted one",
    "AssignmentFollowsTopic": "a group's assignment follows the deletion and creation of its topics",
    "GroupResponds": "a group answers every JoinGroup and SyncGroup request by a deadline",
    "GroupState": "a classic group's members, leader and protocol agree with its state",
    "UniqueInstance": "an instance id belongs to one member",
    "GenerationPersisted": "a generation is persisted before its members are given their assignments",
    "CommitOfMember": "a group accepts offsets only from a current member, or while it is empty",
    "MemberEpochs": "every change of a group raises its epoch, and no member is ahead of the target epoch",
    "Reconciliation": "a member revokes partitions outside its target before it enters the next epoch",
    "SingleOwner": "a partition has one owner in a consumer group",
    "ShareStateGrows": "a write of share state keeps what earlier writes settled",
    "SettledStays": "an acknowledged or archived record is not delivered again",
    "SingleHolder": "one member at a time holds a record's lock, and only that member acknowledges it",
    "DeliveryCount": "each delivery is counted once, up to the delivery limit",
    "ShareStatePersisted": "every change of a record's delivery state, other than a lock, is persisted",
    "RunsCover": "each record between a share partition's start and end has one delivery state",
    "LockExpires": "a timer ends every record lock",
    "LockLimit": "a share partition has no more records in flight than its limit",
    "TxnTransition": "a transaction makes only legal state transitions and keeps its partitions",
    "ActiveLeader": "only an active broker leads, and a partition with an active eligible replica has a leader",
    "EligibleReplicas": "the ELR has exactly the replicas outside the ISR that are known to have all committed records",
    "ElectionOrder": "an election prefers the ISR to the ELR, and takes another replica only as a last resort",
    "IsrProposal": "a replica joins the ISR only by a current proposal, and after it has caught up",
    "Reassignment": "a reassignment goes to its target, and removes replicas only when enough others are in sync",
    "BrokerEpoch": "a new incarnation gets a new epoch, and stays fenced until it has applied its registration",
    "RaftPersists": "a Raft node persists its term, vote and log before it sends a message that relies on them",
    "RaftCommit": "a Raft entry is committed only by a majority in its term, and applied only when committed",
    "RaftVote": "a Raft node votes once per term, for a log that is up to date, and leads only with a majority",
    "FollowerProgress": "a fetch and its response count only in the current epoch, and only where the logs match",
    "CommitWaitsForIsr": "the high watermark waits for every replica that the controller may have in the ISR",
    "DerivedState": "a replica's leader epochs, producers and aborted transactions agree with its batches",
    "ClassicRebalance": "a classic group rebalances when it must, and gives all members one generation and their assignments",
    "Membership": "a member stays in its group, with a rising epoch, until it leaves or its session expires",
    "MemberFencing": "a group accepts the requests of its current members, and refuses those of others",
    "Assignment": "a group assigns every subscribed partition, evenly, and only after its last owner has released it",
    "CommittedOffsets": "a group returns the offsets that were last committed, and deletes only unused ones",
    "ShareDelivery": "a share partition delivers its available records in order, with the right counts, and no others",
    "ShareAcknowledgement": "the acknowledgements of a lock's holder take effect and are persisted, and others are refused",
    "Idempotence": "a producer's next batch is appended, a retry returns the first offset, and other batches are refused",
    "LogContent": "a log returns exactly the acknowledged records between its start and its end",
    "LogLookups": "lookups by time and by leader epoch agree with the acknowledged records",
    "AdminValidation": "invalid administrative requests are refused, and neither they nor validations change anything",
    "TxnResponses": "the requests of a current transactional producer succeed, also when they are retried",
    "TxnFencing": "requests of a fenced epoch, or for a transaction that has ended, are refused",
    "TxnVisibility": "a read_committed consumer gets exactly the committed records before the first open transaction",
    "ProducerEpochRises": "a producer epoch never decreases, and rises with each transaction in version 2",
}
EVENTS = 24  # of the brokers, before the moment
WINDOW_NS = 3_000_000_000


def explain(run) -> None:
    """Fills in titles, and events and faults of violations that have only a moment."""
    for row in run.properties:
        if row.get("title") == GENERIC and row.get("name") in TITLES:
            row["title"] = TITLES[row["name"]]
    bare = [v for v in run.violations if v.get("property") in TITLES and not v.get("trace") and v.get("from_ns")]
    events = [e for e in run.traces() if e.get("s") != "debug" and e.get("k") != "partition.hw"] if bare else []
    for violation in bare:
        moment = violation["from_ns"]
        violation["trace"] = [e for e in events if moment - WINDOW_NS <= e["t"] <= moment][-EVENTS:]
        violation["story"] = [f"The invariant requires that {TITLES[violation['property']]}.", *violation.get("story", [])]
        violation["faults"] = violation.get("faults") or [
            f["id"] for f in run.faults() if f.get("verified") and 0 < (f.get("begin_ns") or 0) <= moment
            and (not f.get("heal_ns") or f["heal_ns"] >= moment - WINDOW_NS)]
