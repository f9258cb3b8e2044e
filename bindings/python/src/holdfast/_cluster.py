from __future__ import annotations

import os
import warnings
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any, Literal, TypeVar

from ._arguments import Timeout, milliseconds, require
from ._client import Client, Namespace
from ._holds import Hold
from ._process import PROTOCOL, Process, Remote, wire_names

StrPath = str | os.PathLike[str]
_Self = TypeVar("_Self")


class Fault(Remote):
    """An active fault. The end of a `with` block heals it."""

    def heal(self) -> None:
        """Ends the fault. Further calls do nothing."""
        self._call("heal")

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, *_: object) -> None:
        self.heal()


class Snapshot(Remote):
    """The topics, records, offsets and clock of a cluster at one point in time."""

    def save(self, file: StrPath) -> None:
        """Writes a file for `Cluster(from_snapshot=file)` and `holdfast up --from`."""
        require("file", file, str | os.PathLike, "a path")
        self._call("save", file=Path(file))

    def release(self) -> None:
        """Frees the snapshot's memory before the cluster stops."""
        self._process.call("release", {"handle": self._handle})


class Broker(Remote):
    """One broker of a cluster."""

    def __init__(self, process: Process, fields: Mapping[str, Any]) -> None:
        super().__init__(process, fields)
        self.id: int = fields["id"]
        self.host: str = fields["host"]
        self.port: int = fields["port"]

    @property
    def is_up(self) -> bool:
        """Whether the broker is running and not paused."""
        return bool(self._call("isUp"))

    def kill(self) -> None:
        """Kills the broker, like SIGKILL. Its data is kept."""
        self._call("kill")

    def stop(self) -> None:
        """Shuts the broker down cleanly."""
        self._call("stop")

    def restart(self) -> None:
        """Starts or restarts the broker, and waits until it serves clients."""
        self._call("restart")

    def wipe(self) -> None:
        """Kills the broker and deletes its data."""
        self._call("wipe")

    def corrupt(self, damage: str, topic: str, *, partition: int = 0, offset: int | None = None) -> dict[str, Any]:
        """Damages a log, for example with "flip-bit", and returns what was changed."""
        return dict(self._call("corrupt", damage=damage, topic=topic, partition=partition, offset=offset))

    def power_loss(self) -> dict[str, Any]:
        """Kills the broker and discards the data that it has not synced."""
        return dict(self._call("powerLoss"))

    def pause(self) -> Fault:
        """Pauses the broker, like SIGSTOP."""
        return Fault(self._process, self._call("pause"))

    def slow_disk(self, *, ms_per_write: int) -> Fault:
        """Delays each write and sync of the broker's disk."""
        return Fault(self._process, self._call("slowDisk", ms_per_write=ms_per_write))


class _Owner(Client):
    """A client with its own child process."""

    def __init__(self, method: str, /, **options: object) -> None:
        process = Process()
        try:
            self._fields = process.call(method, {**wire_names(options), "protocol": PROTOCOL})
            # A filter may turn a warning into an exception.
            for warning in self._fields.get("warnings", ()):
                warnings.warn(warning, stacklevel=3)
        except BaseException:
            process.close()
            raise
        super().__init__(process, self._fields)
        self.bootstrap_servers: str = self._fields["bootstrapServers"]
        self.broker_list: list[str] = self._fields["brokerList"]
        self.cluster_id: str = self._fields["clusterId"]
        self.registry_url: str = self._fields["registryUrl"]

    def namespace(self, prefix: str | None = None) -> Namespace:
        """Returns a new namespace, whose topics and groups share a unique prefix."""
        return Namespace(self._process, self._call("namespace", prefix=prefix))

    def close(self) -> None:
        """Stops a `Cluster`, or disconnects a `Connection`. Further calls do nothing."""
        self._process.close()

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Connection(_Owner):
    """A connection to a cluster that another program runs. The addresses default to KAFKA_BROKERS."""

    def __init__(
        self,
        bootstrap_servers: str | None = None,
        *,
        command_config: StrPath | None = None,
        registry_url: str | None = None,
    ) -> None:
        super().__init__(
            "connect", bootstrap_servers=bootstrap_servers, command_config=command_config, registry_url=registry_url
        )


class Cluster(_Owner):
    """Starts a cluster, which runs until it is closed or this process ends.

    `options` are the other options of the embedded API in snake case, such as `compose` and `data_dir`.
    """

    def __init__(
        self,
        *,
        topics: Sequence[str | Mapping[str, object]] = (),
        brokers: int | None = None,
        properties: Mapping[str, str] | None = None,
        seed_file: StrPath | None = None,
        from_snapshot: StrPath | None = None,
        secure: bool | Literal["oauth"] | Mapping[str, object] | None = None,
        strict: bool = False,
        placement: int | Literal["random", "off"] | None = None,
        **options: object,
    ) -> None:
        super().__init__(
            "start",
            topics=topics,
            brokers=brokers,
            properties=properties,
            seed_file=seed_file,
            from_=from_snapshot,
            secure=secure,
            strict=strict,
            placement=placement,
            **options,
        )
        self.console_url: str | None = self._fields.get("consoleUrl")
        self.placement: int | None = self._fields.get("placement")

    def client_config(
        self, user: str | None = None, *, problem: str | None = None, lifetime_seconds: int | None = None
    ) -> dict[str, str]:
        """Returns the addresses for confluent-kafka, with TLS and a login if the cluster is secured."""
        if user is None and problem is None and lifetime_seconds is None and "clientSettings" not in self._fields:
            return {"bootstrap.servers": self.bootstrap_servers}
        login = self.login(user, problem=problem, lifetime_seconds=lifetime_seconds)
        return {"bootstrap.servers": login["bootstrapServers"], **login["librdkafka"]}

    def login(
        self, user: str | None = None, *, problem: str | None = None, lifetime_seconds: int | None = None
    ) -> dict[str, Any]:
        """Returns the settings for clients of a secured cluster. A `problem` such as "wrong-password" breaks them."""
        return dict(self._call("login", user=user, problem=problem, lifetime_seconds=lifetime_seconds))

    def token(
        self,
        user: str | None = None,
        *,
        problem: str | None = None,
        lifetime_seconds: int | None = None,
        claims: Mapping[str, object] | None = None,
    ) -> str:
        """Returns a token of the cluster's issuer. A `problem` such as "expired-token" makes brokers reject it."""
        return str(self._call("token", user=user, problem=problem, lifetime_seconds=lifetime_seconds, claims=claims))

    def rotate_issuer_key(self, *, retire: bool = False) -> None:
        """Makes the issuer sign with a new key. With `retire`, it stops publishing its earlier keys."""
        self._call("rotateIssuerKey", retire=retire)

    def service_port(self, service: str, port: int) -> int:
        """Returns the port on localhost for a port in the container of a broker or registry of `compose`."""
        return int(self._call("servicePort", service=service, port=port))

    def create_user(self, name: str, password: str) -> None:
        """Creates a user for SCRAM in a cluster with logins, or changes the user's password."""
        self._call("createUser", name=name, password=password)

    def create_acl(self, user: str, operation: str, **resource: str | bool) -> None:
        """Adds an ACL entry, as in `create_acl("alice", "read", topic="orders")`."""
        self._call("createAcl", user=user, operation=operation, **resource)

    def delete_acl(self, user: str, operation: str, **resource: str | bool) -> None:
        """Deletes the ACL entry with exactly these fields."""
        self._call("deleteAcl", user=user, operation=operation, **resource)

    def broker(self, id: int) -> Broker:
        """Returns a broker. Ids start at 1."""
        return Broker(self._process, self._call("broker", id=id))

    def leader(self, topic: str, partition: int = 0) -> Broker:
        """Returns the leader of a partition, waiting until there is one."""
        return Broker(self._process, self._call("leader", topic=topic, partition=partition))

    def coordinator(self, group: str | None = None, *, transactional_id: str | None = None) -> Broker:
        """Returns the coordinator of a group or a transactional id, waiting until there is one."""
        return Broker(self._process, self._call("coordinator", group=group, transactional_id=transactional_id))

    def kill_leader(
        self,
        topic: str,
        partition: int = 0,
        *,
        coordinator: Literal["kill", "spare"] | None = None,
        group: str | None = None,
        transactional_id: str | None = None,
    ) -> Broker:
        """Kills the leader of a partition, and returns that broker.

        `coordinator` says whether the coordinators of `group` and `transactional_id` die with it. If that requires
        it, another broker becomes the leader first.
        """
        keys = {"group": group, "transactional_id": transactional_id}
        killed = self._call("killLeader", topic=topic, partition=partition, coordinator=coordinator, **keys)
        return Broker(self._process, killed)

    def fault(
        self,
        type: Literal["error", "delay", "reset", "partition", "slow-disk", "pause", "issuer-down", "slow-issuer"],
        **spec: object,
    ) -> Fault:
        """Injects a fault, as in `fault("error", api="Produce", error="NOT_ENOUGH_REPLICAS", times=1)`."""
        return Fault(self._process, self._call("fault", type=type, **spec))

    def partition(self, a: Sequence[int], b: Sequence[int]) -> Fault:
        """Partitions the network between two groups of brokers."""
        return Fault(self._process, self._call("partition", a=a, b=b))

    def power_loss(self, brokers: Sequence[int] | None = None) -> list[dict[str, Any]]:
        """Cuts the power of these brokers (default: all). `heal_all` starts them again."""
        return list(self._call("powerLoss", brokers=brokers))

    def hold(
        self,
        api: str | Sequence[str],
        *,
        topic: str | None = None,
        client_id: str | None = None,
        broker: int | None = None,
        times: int | None = None,
    ) -> Hold:
        """Makes the brokers keep these requests of clients, until the test decides about each."""
        held = self._call("hold", api=api, topic=topic, client_id=client_id, broker=broker, times=times)
        return Hold(self._process, held)

    def expire_member(self, group: str, member: str) -> str:
        """Expires the session of the member with this member id, instance id or client id. Returns its member id."""
        return str(self._call("expireMember", group=group, member=member))

    def rebalance(self, group: str) -> None:
        """Starts a rebalance. With the consumer protocol, the members get a new epoch and keep their partitions."""
        self._call("rebalance", group=group)

    def heal_all(self) -> None:
        """Ends all faults and holds, starts the brokers that are down, and waits until all replicas are in sync."""
        self._call("healAll")

    def now(self) -> datetime:
        """Returns the time on the brokers' clocks."""
        return datetime.fromtimestamp(self._call("now") / 1000, UTC)

    def advance(self, time: timedelta, *, clients: Literal["alive", "silent"] = "alive") -> None:
        """Skips time, and waits for the work that became due. With "silent", group members' sessions expire."""
        require("time", time, timedelta, "a timedelta, such as timedelta(seconds=60)")
        self._call("advance", seconds=time.total_seconds(), clients=clients)

    def snapshot(self) -> Snapshot:
        """Takes a snapshot without stopping the cluster."""
        return Snapshot(self._process, self._call("snapshot"))

    def restore(self, snapshot: Snapshot | StrPath) -> None:
        """Resets the cluster to one of its snapshots, or to a snapshot file."""
        require("snapshot", snapshot, Snapshot | str | os.PathLike, "a Snapshot or a path")
        if not isinstance(snapshot, Snapshot):
            self._call("restore", snapshot=Path(snapshot))
        elif snapshot._process is self._process:
            self._call("restore", snapshot={"handle": snapshot._handle})
        else:
            raise ValueError("The snapshot belongs to another cluster. Save it, and restore its file.")

    def events(self, *, since: int | None = None, timeout: Timeout = 15) -> Iterator[dict[str, Any]]:
        """Returns the brokers' events from now on, waiting up to `timeout` seconds for each."""
        timeout_ms = milliseconds(timeout)
        reader = Remote(self._process, self._call("events", since=since))
        return iter(lambda: reader._call("next", timeout_ms=timeout_ms), None)
