"""The responses that an episode receives, and how a report shows them."""

from dataclasses import dataclass
from typing import NamedTuple

from ordeal.kafka import codec, versions
from ordeal.kafka.error_codes import NOT_PERMITTED, RETRIABLE, name_of
from ordeal.situations.outcomes import NotReached, Refused


@dataclass(frozen=True)
class Reply:
    request: str
    node: int
    error: int
    body: codec.Values
    retried: bool  # an earlier attempt may have taken effect
    earlier_errors: frozenset[int] = frozenset()

    def ok(self) -> codec.Values:
        """The request must have been valid."""
        if self.error:
            raise (NotReached if self.error in RETRIABLE | NOT_PERMITTED else Refused)(str(self))
        return self.body

    def rejected(self) -> bool:
        """Whether the broker has refused the request for good."""
        if self.error in RETRIABLE:
            raise NotReached(str(self))
        return bool(self.error)

    def __str__(self) -> str:
        if self.node < 0:
            return f"{self.request}: no leader or coordinator is known"
        return f"{self.request}: " + (f"n{self.node} returned {name_of(self.error)}" if self.error else f"accepted by n{self.node}")


class Exchange(NamedTuple):
    """A step of an episode. Few are ever shown, so its text is built only then."""

    outcome: str
    api: str
    version: int
    request: codec.Values

    def __str__(self) -> str:
        return f"{self.outcome} ({self.api} v{self.version}: {versions.shown(self.request)})"
