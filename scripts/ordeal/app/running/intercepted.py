"""Finds the inputs whose outputs were in the Produce requests that a fault has hit."""

import contextlib
from collections.abc import Iterable

from ordeal.app.inputs import ids_in
from ordeal.kafka import batches
from ordeal.kafka.codec import Values
from ordeal.kafka.primitives import Malformed, to_bytes


def input_ids(requests: Iterable[Values]) -> list[int]:
    """The result is empty if the records name no input as text."""
    data = {row["Records"] or "" for request in requests for topic in request.get("TopicData", ()) for row in topic["PartitionData"]}
    found: set[int] = set()
    for text in data:
        with contextlib.suppress(Malformed):  # without ids, a cause needs other evidence
            for batch in (one for one in batches.read(to_bytes(text)) if "Records" in one):
                for record in batch["Records"]:
                    parts = (record["Key"], record["Value"], *(value for _, value in record.get("Headers", ())))
                    found.update(number for part in parts for number in ids_in(to_bytes(part or "")))
    return sorted(found)
