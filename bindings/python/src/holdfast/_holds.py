from __future__ import annotations

from base64 import b64decode
from collections.abc import Mapping
from typing import Any, Literal, NamedTuple, cast

from ._arguments import Timeout, milliseconds
from ._process import Process, Remote
from ._records import Record, unpack_records

_State = Literal["held", "released", "failed", "dropped"]


class RequestedPartition(NamedTuple):
    """A partition that a request names, with the offset that it commits or fetches, if any."""

    topic: str
    partition: int
    offset: int | None


class HeldRequest(Remote):
    """A request that its broker has received but not handled. A field is None if the request's API lacks it.

    Only the first decision counts, and takes effect once the earlier requests on the same connection are decided.
    """

    def __init__(self, process: Process, fields: Mapping[str, Any]) -> None:
        super().__init__(process, fields)
        self.api: str = fields["api"]
        self.version: int = fields["version"]
        self.broker: int = fields["broker"]
        self.connection: int = fields["connection"]
        self.client_id: str = fields["clientId"]
        self.group: str | None = fields["group"]
        self.member_id: str | None = fields["memberId"]
        self.transactional_id: str | None = fields["transactionalId"]
        self.acks: int | None = fields["acks"]
        self.partitions: list[RequestedPartition] = [
            RequestedPartition(each["topic"], each["partition"], each["offset"]) for each in fields["partitions"]
        ]
        # The records of a Produce request. Their offset is -1, because they are not appended yet.
        self.records: list[Record] = list(unpack_records(b64decode(fields["records"])))

    def __repr__(self) -> str:
        return f"<HeldRequest {self.api} from {self.client_id!r} to broker {self.broker}>"

    @property
    def state(self) -> _State:
        """The state, which becomes "dropped" by itself if the connection closes first."""
        return cast(_State, self._call("state"))

    def release(self) -> None:
        """Lets the broker handle the request."""
        self._call("release")

    def fail(self, error: str) -> None:
        """Responds with one of Kafka's errors instead. If the hold has a topic, only that topic's part fails."""
        self._call("fail", error=error)

    def drop(self) -> None:
        """Closes the client's connection without handling the request or those behind it."""
        self._call("drop")


class Hold(Remote):
    """An active hold. The end of a `with` block ends it."""

    def next(self, *, timeout: Timeout = 15) -> HeldRequest:
        """Returns the next held request in order of arrival, waiting up to `timeout` seconds."""
        return HeldRequest(self._process, self._call("next", timeout_ms=milliseconds(timeout), packed=True))

    def end(self) -> None:
        """Stops holding, and releases the requests that are still held. Further calls do nothing."""
        self._call("end")

    def __enter__(self) -> Hold:
        return self

    def __exit__(self, *_: object) -> None:
        self.end()
