"""How an attempt to reach a situation ends."""

from ordeal.defects.finding import Circumstance


class NotReached(Exception):
    """The situation did not arise, or the outcome of a request is unknown. The argument is the reason."""


class Unsupported(NotReached):
    """The cluster lacks a feature, so further attempts are pointless."""


class NoRace(NotReached):
    """The episode has ended and its checks have passed, but its requests did not overlap."""


class NoValidResponse(NotReached):
    """The request may still take effect, at any time."""


class Unserved(NotReached):
    """A fault or another episode's election can explain this, but not in `attempts` successive episodes on a healthy cluster."""

    attempts: int
    violated: str


class Refused(Unserved):
    """A valid request got an error that is not retriable, or an incomplete response."""

    attempts, violated = 3, "refused-request"


class Overdue(Unserved):
    """A healthy cluster has had enough time for an effect that it guarantees."""

    attempts, violated = 2, "stalled"


class Violation(Exception):
    def __init__(self, violated: str, text: str, circumstance: str = Circumstance.NONE, offset: int | None = None):
        """`offset` is the committed one that the violation is about."""
        super().__init__(text)
        self.property, self.circumstance, self.offsets = violated, circumstance, [] if offset is None else [offset]


def require(condition: object, violated: str, text: str, circumstance: str = Circumstance.NONE, offset: int | None = None) -> None:
    if not condition:
        raise Violation(violated, text, circumstance, offset)


def reached_if(condition: object, otherwise: str) -> None:
    if not condition:
        raise NoRace(otherwise)
