from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Literal

from ._arguments import Timeout, milliseconds, require
from ._process import Process, Remote
from ._records import NewRecord, Position, Record, pack_records, unpack_positions, unpack_records


class Client(Remote):
    """The methods that clusters, connections and namespaces share. Timeouts are seconds or a timedelta."""

    def create_topic(
        self,
        name: str,
        *,
        partitions: int | None = None,
        replication_factor: int | None = None,
        configs: Mapping[str, str] | None = None,
    ) -> str:
        """Creates a topic such as "orders" or "orders:3:2", waits until it is in sync, and returns its full name."""
        topic = {"name": name, "partitions": partitions, "replicationFactor": replication_factor, "configs": configs}
        return self._call("createTopic", topic=topic) or name.partition(":")[0]

    def delete_topic(self, name: str) -> None:
        """Deletes a topic, and waits until the brokers have stopped serving it."""
        self._call("deleteTopic", topic=name)

    def configure_group(self, group: str, configs: Mapping[str, str]) -> None:
        """Sets configs of a group, such as `share.auto.offset.reset`. The group need not exist yet."""
        require("configs", configs, Mapping, "a dictionary")
        self._call("configureGroup", group=group, configs=dict(configs))

    def produce(
        self,
        topic: str,
        records: Iterable[str | bytes | NewRecord],
        *,
        transaction: Literal["commit", "abort"] | None = None,
        schema: str | None = None,
        key_schema: str | None = None,
    ) -> list[Position]:
        """Writes records with acks=all, and returns their positions in the same order. Schemas are subjects."""
        if isinstance(records, str | bytes | Mapping) or not isinstance(records, Iterable):
            raise TypeError(f"records is {records!r}, but must be a list of records.")
        params = {"topic": topic, "transaction": transaction, "schema": schema, "keySchema": key_schema}
        params |= {"target": self._handle, "packed": "attached"}
        return unpack_positions(self._process.call("produce", params, attached=pack_records(records)))

    def records(
        self,
        topic: str,
        *,
        partition: int | None = None,
        from_offset: int | None = None,
        isolation: Literal["read_committed", "read_uncommitted"] = "read_committed",
    ) -> list[Record]:
        """Returns the records of a topic, ordered by partition and offset."""
        found = self._call(
            "records", topic=topic, partition=partition, from_=from_offset, isolation=isolation, packed="attached"
        )
        return list(unpack_records(found))

    def wait_for_record(
        self,
        topic: str,
        where: Callable[[Record], object] | None = None,
        *,
        partition: int | None = None,
        timeout: Timeout = 15,
    ) -> Record:
        """Returns the first record for which `where` is true, waiting until there is one."""
        return next(unpack_records(self._wait_where(where, timeout, event="record", topic=topic, partition=partition)))

    def wait_for_records(
        self,
        topic: str,
        count: int,
        where: Callable[[Record], object] | None = None,
        *,
        partition: int | None = None,
        timeout: Timeout = 15,
    ) -> list[Record]:
        """Returns `count` records for which `where` is true, waiting until there are that many."""
        found = self._wait_where(where, timeout, event="records", topic=topic, count=count, partition=partition)
        return list(unpack_records(found))

    def _wait_where(self, where: Callable[[Record], object] | None, timeout: Timeout, **match: object) -> Any:
        __tracebackhide__ = True
        if where is not None and not callable(where):
            raise TypeError(f"where is {where!r}, but must be a function that takes a record.")
        params = {**match, "target": self._handle, "timeoutMs": milliseconds(timeout), "packed": "attached"}
        params["where"] = None if where is None else "batch"
        return self._process.call("waitFor", params, where)

    def wait_for(
        self, event: Literal["caught-up", "group", "leader", "isr", "hw"], *, timeout: Timeout = 15, **match: object
    ) -> dict[str, Any]:
        """Waits until a condition is true, as in `wait_for("caught-up", group="billing")`."""
        return dict(self._call("waitFor", event=event, timeout_ms=milliseconds(timeout), **match))

    def why(self, topic: str, *, offset: int, group: str, partition: int = 0) -> dict[str, Any]:
        """Explains why a consumer group has not received a record."""
        return dict(self._call("why", topic=topic, partition=partition, offset=offset, group=group))


class Namespace(Client):
    """Topics and groups with a common prefix. The end of a `with` block deletes them."""

    def __init__(self, process: Process, fields: Mapping[str, Any]) -> None:
        super().__init__(process, fields)
        self.prefix: str = fields["prefix"]

    def topic(self, name: str) -> str:
        """Returns the full name of a topic."""
        return str(self._call("topic", name=name))

    def group(self, name: str) -> str:
        """Returns the full name of a group."""
        return str(self._call("group", name=name))

    def reset(self) -> None:
        """Deletes the topics and groups."""
        self._call("reset")

    def __enter__(self) -> Namespace:
        return self

    def __exit__(self, *_: object) -> None:
        self.reset()
