"""Where the rule of a finding is written down: a KIP, or a part of Apache Kafka's documentation."""

PROTOCOL = "the Kafka protocol guide"
DELIVERY = "Kafka's design documentation, Message Delivery Semantics"
REPLICATION = "Kafka's design documentation, Replication"
COMPACTION = "Kafka's design documentation, Log Compaction"


def _by_name(names: dict[str, str]) -> dict[str, str]:
    return {name: source for source, some in names.items() for name in some.split()}


# These hold in any situation.
OF_PROPERTIES = _by_name(
    {
        DELIVERY: "lost-write unseen vanished-read aborted-read phantom-value",
        REPLICATION: "inconsistent-offsets incomplete-isr early-acknowledgement committed-truncation diverged-replicas",
        COMPACTION: "lost-latest-value resurrected-key changed-record wrong-table",
        "KIP-4": "wrong-validation ignored-topic-deletion",
        "KIP-98": "duplicate broken-sequence nonmonotonic-send int-nonmonotonic-send zombie-write reissued-producer-id forgotten-producer "
        "wrong-deduplication aborted-transaction-read intermediate-read lost-commit torn-transaction fused-transactions "
        "hanging-transaction wrong-transaction-state wrong-producer-fencing wrong-visibility",
        "KIP-98 and KIP-447": "input-skipped input-processed-twice output-without-commit commit-without-output",
        "KIP-101": "log-epoch-order",
        "KIP-107": "ignored-record-deletion",
        "KIP-195": "ignored-new-partition",
        "KIP-207": "end-offset-regression",
        "KIP-211": "wrong-offset-expiry",
        "KIP-227": "starved-partition",
        "KIP-320": "unfenced-fetch",
        "KIP-339": "ignored-setting",
        "KIP-455": "ignored-reassignment unsafe-move",
        "KIP-460": "ignored-election",
        "KIP-932": "double-lock delivered-after-ack delivery-limit delivery-count-regression forgotten-record lock-not-returned redelivery "
        "delivery-order wrong-share-delivery wrong-share-acknowledgement",
        "KIP-966": "incomplete-elr",
    }
)
# For other properties, the situation tells which part of the protocol is concerned.
OF_SITUATIONS = _by_name(
    {
        "KIP-79": "lookup-by-time",
        "KIP-98": "staged-offset commit-overtakes-transaction generated-transactions probe-transactions",
        "KIP-101 and KIP-279": "end-of-old-epoch end-of-epoch-after-outage end-of-compacted-epoch",
        "KIP-211": "expiry-during-rebalance expiry-of-staged-offset empty-group-fails-over",
        "KIP-227": "generated-fetch-session",
        "KIP-345": "replaced-static-member",
        "KIP-447": "fetch-before-marker fenced-member-in-transaction",
        "KIP-848": "slow-revocation returning-partition static-member-returns protocol-downgrade generated-consumer-group "
        "generated-subscriptions probe-consumer-group",
        "KIP-932": "late-share-state partly-settled-records lock-outlives-acknowledgement release-meets-fetch last-delivery "
        "generated-share-group generated-share-subscriptions probe-share-group probe-share-partition",
        "KIP-1071": "generated-streams-group probe-streams-group",
    }
)
OF_LATE_REQUESTS = ("late-write", "write-races-abort", "late-end-of-transaction", "late-marker")  # KIP-98 alone does not stop them


def source_of(violated: str, situation: str) -> str:
    source = OF_PROPERTIES.get(violated) or OF_SITUATIONS.get(situation, PROTOCOL)
    return "KIP-890" if situation in OF_LATE_REQUESTS and violated in ("hanging-transaction", "fused-transactions") else source
