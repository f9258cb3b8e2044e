"""The classes of Testcontainers for Kafka, without a container."""

from __future__ import annotations

import base64
import os
import re
import uuid
import warnings
from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from importlib import import_module
from typing import Any, NoReturn, TypeVar

from ._cluster import Cluster, StrPath
from ._errors import HoldfastError, HoldfastValueError
from ._process import Remote

_Self = TypeVar("_Self", bound="_StandIn")
_Broker = TypeVar("_Broker", bound="KafkaContainer")
_Registry = TypeVar("_Registry", bound="SchemaRegistryContainer")
_Redpanda = TypeVar("_Redpanda", bound="RedpandaContainer")
_STORE = "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS"
# The brokers that a registry can join.
_running: dict[Cluster, KafkaContainer] = {}
if os.name != "nt":
    os.register_at_fork(after_in_child=_running.clear)
# Docker's arguments that could change what a real container does.
_EFFECTIVE_ARGUMENTS = ("command", "entrypoint", "environment", "mounts", "ports", "volumes", "volumes_from")


def _refuse(*_: object, **__: object) -> NoReturn:
    raise HoldfastError(
        "This method needs a container, but Holdfast runs without one. Use `cluster` for topics, faults and the "
        "schema registry, or run Holdfast's image with the class of Testcontainers.",
        "UNSUPPORTED",
    )


def _warn_dropped(subject: str) -> None:
    advice = "Set configs with with_env, and provide files with with_volume_mapping."
    warnings.warn(f"{subject} has no effect, because Holdfast runs without a container. {advice}", stacklevel=3)


def _number(port: int | str) -> int:
    """Returns the port in a text such as "9093/tcp" or "localhost:9093"."""
    return int(str(port).split(":")[-1].split("/")[0])


class Network:
    """A network that only joins a registry to its broker. Docker does not know it."""

    def __init__(self, *_: object, **__: object) -> None:
        self.id = self.name = f"holdfast-without-docker-{uuid.uuid4()}"

    def create(self) -> Network:
        return self

    def remove(self, *_: object) -> None:
        """Has no effect."""

    __enter__ = create
    __exit__ = remove
    connect = _refuse


class _StandIn(ABC):
    def __init__(
        self,
        image: str,
        *,
        env: Mapping[str, object] | None = None,
        ports: Iterable[int] | None = None,
        volumes: Iterable[tuple[str, str, str]] | None = None,
        network: object = None,
        network_aliases: Iterable[str] | None = None,
        name: str | None = None,
        transferables: Iterable[tuple[Any, ...]] | None = None,
        **arguments: object,
    ) -> None:
        self._network = network
        self._aliases = list(network_aliases or ())
        self.image = image
        self.env = {key: str(value) for key, value in (env or {}).items()}
        # The host's ports by the container's. Until the start, 0 stands for any.
        self._exposed = dict.fromkeys(ports or (), 0)
        self._mapped: dict[int, int] = {}
        self._files: list[dict[str, str]] = []
        for volume in volumes or ():
            self.with_volume_mapping(*volume)
        for transferable in transferables or ():
            self.with_copy_into_container(*transferable)
        if name is not None:
            self.with_name(name)
        self.with_kwargs(**arguments)

    def with_kwargs(self: _Self, **arguments: object) -> _Self:
        """Ignores Docker's arguments, with a warning for those that could change the broker."""
        for name in _EFFECTIVE_ARGUMENTS:
            if arguments.get(name):
                _warn_dropped(f"The argument {name}")
        return self

    def with_env(self: _Self, key: str, value: object) -> _Self:
        """Sets a config through a variable such as KAFKA_NUM_PARTITIONS."""
        self.env[key] = str(value)
        return self

    def with_envs(self: _Self, **variables: object) -> _Self:
        for key, value in variables.items():
            self.with_env(key, value)
        return self

    def with_env_file(self: _Self, env_file: StrPath) -> _Self:
        """Reads variables with python-dotenv, as Testcontainers does."""
        try:
            dotenv = import_module("dotenv")
        except ImportError as error:
            raise HoldfastError("with_env_file needs the package python-dotenv. Install it.", "UNSUPPORTED") from error
        with open(env_file, encoding="utf-8") as stream:
            variables = dotenv.dotenv_values(stream=stream)
        for key, value in variables.items():
            if value is None:
                raise HoldfastValueError(f"{key} in {env_file} has no value. Write {key}=VALUE.", "INVALID_ARGUMENT")
            self.with_env(key, value)
        return self

    def with_bind_ports(self: _Self, container: int | str, host: int | str | None = None) -> _Self:
        self._exposed[_number(container)] = int(host or 0)
        return self

    def with_exposed_ports(self: _Self, *ports: int | str) -> _Self:
        for port in ports:
            self._exposed.setdefault(_number(port), 0)
        return self

    def with_network(self: _Self, network: object) -> _Self:
        """Joins a registry to its broker. Real containers in the network cannot reach either."""
        self._network = network
        return self

    def with_network_aliases(self: _Self, *aliases: str) -> _Self:
        self._aliases += aliases
        return self

    def with_name(self: _Self, name: str) -> _Self:
        return self.with_network_aliases(name)

    def with_volume_mapping(self: _Self, host: StrPath, container: StrPath, mode: str = "ro") -> _Self:
        """Provides the key stores and JAAS files that the variables name."""
        self._files.append({"source": os.path.abspath(host), "target": str(container)})
        return self

    def with_copy_into_container(
        self: _Self, transferable: bytes | StrPath, destination_in_container: str, mode: int = 0o644
    ) -> _Self:
        if not isinstance(transferable, bytes):
            return self.with_volume_mapping(transferable, destination_in_container)
        self._files.append({"base64": base64.b64encode(transferable).decode(), "target": destination_in_container})
        return self

    @abstractmethod
    def start(self: _Self) -> _Self: ...

    @abstractmethod
    def stop(self, force: bool = True, delete_volume: bool = True) -> None: ...

    @property
    def status(self) -> str:
        return "running" if self._mapped else "not_started"

    def reload(self) -> None:  # noqa: B027
        """Has no effect, because `status` is always current."""

    def _configure(self) -> None:  # noqa: B027
        """Lets a subclass set variables just before the start."""

    def get_container_host_ip(self) -> str:
        return "localhost"

    def get_exposed_port(self, port: int | str) -> int:
        if not self._mapped:
            raise HoldfastError("The container is not running. Call start() first.", "STOPPED")
        if _number(port) not in self._mapped:
            raise HoldfastValueError(f"Port {port} is not mapped. Use one of {list(self._mapped)}.", "INVALID_ARGUMENT")
        return self._mapped[_number(port)]

    def __enter__(self: _Self) -> _Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _ignore(self: _Self, *_: object, **__: object) -> _Self:
        """Makes no difference without a container."""
        return self

    with_kraft = with_cluster_id = with_tmpfs_mount = waiting_for = maybe_emulate_amd64 = _ignore
    exec = get_logs = get_wrapped_container = get_docker_client = create_file = with_command = _refuse
    wait = get_container_id = get_container_info = copy_into_container = copy_from_container = tc_start = _refuse


class KafkaContainer(_StandIn):
    """One broker. The image is not pulled, and Docker's arguments are not used."""

    TC_START_SCRIPT = "/tc-start.sh"
    MIN_KRAFT_TAG = "7.0.0"

    def __init__(
        self,
        image: str = "confluentinc/cp-kafka:7.6.0",
        port: int = 9093,
        wait_strategy_check_string: str = "",
        listener_name: str = "PLAINTEXT",
        security_protocol: str = "PLAINTEXT",
        **options: Any,
    ) -> None:
        super().__init__(image, **options)
        self.port = port
        # Suites extend these two, as they can in Testcontainers.
        self.listeners = f"{listener_name}://0.0.0.0:{port},BROKER://0.0.0.0:9092"
        self.security_protocol_map = f"BROKER:PLAINTEXT,{listener_name}:{security_protocol}"
        self.env.setdefault("KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS", "1")
        self._cluster: Cluster | None = None

    @property
    def cluster(self) -> Cluster:
        """The running cluster."""
        if self._cluster is None:
            raise HoldfastError("The broker is not running. Call start() first.", "STOPPED")
        return self._cluster

    def configure(self) -> None:
        """Lets a subclass set variables just before the start."""

    def start(self: _Broker, timeout: float = 30) -> _Broker:
        if self._cluster is not None:
            return self
        self.configure()
        self._configure()
        if type(self).tc_start is not _refuse:
            _warn_dropped(f"The start script in {type(self).__name__}.tc_start")
        main = (self.port, 9092)
        ports = [{"container": self.port, "host": self._exposed.get(self.port) or self._exposed.get(9092, 0)}]
        ports += [{"container": port, "host": host} for port, host in self._exposed.items() if port not in main]
        own = {"KAFKA_LISTENERS": self.listeners, "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": self.security_protocol_map}
        self._cluster = cluster = Cluster(
            brokers=1,
            kafka_config=own | self.env,
            container={"image": self.image, "ports": ports, "files": self._files},
            ready_timeout_ms=round(1000 * timeout),
        )
        _running[cluster] = self
        self._mapped = {int(port): host for port, host in cluster._fields["mappedPorts"].items()}
        self._mapped |= dict.fromkeys(main, _number(cluster.bootstrap_servers))
        return self

    def stop(self, force: bool = True, delete_volume: bool = True) -> None:
        if self._cluster is not None:
            _running.pop(self._cluster, None)
            self._cluster.close()
        self._cluster, self._mapped = None, {}

    def get_bootstrap_server(self) -> str:
        return self.cluster.bootstrap_servers


class RedpandaContainer(KafkaContainer):
    """One broker with its schema registry."""

    TC_START_SCRIPT = "/var/lib/redpanda/tc-start.sh"
    redpanda_port = 9092
    schema_registry_port = 8081

    def __init__(self, image: str = "redpandadata/redpanda", **options: Any) -> None:
        super().__init__(image, self.redpanda_port, **options)
        self.listeners = f"PLAINTEXT://:{self.port}"
        self.env.setdefault("KAFKA_NODE_ID", "0")

    def start(self: _Redpanda, timeout: float = 30) -> _Redpanda:
        if self._cluster is None:
            super().start(timeout)
            opened = self.cluster._call("openRegistry", port=self._exposed.get(self.schema_registry_port))
            self._mapped[self.schema_registry_port] = _number(opened["url"])
        return self

    def get_schema_registry_address(self) -> str:
        return f"http://localhost:{self.get_exposed_port(self.schema_registry_port)}"


class SchemaRegistryContainer(_StandIn):
    """Serves the built-in registry of a running broker, in place of Confluent's image."""

    def __init__(self, image: str = "confluentinc/cp-schema-registry", **options: Any) -> None:
        if "schema-registry" not in image:
            raise HoldfastError(
                f"This class replaces only a schema registry, not {image}. "
                "Use KafkaContainer for a broker, and the class of Testcontainers for any other image.",
                "UNSUPPORTED",
            )
        super().__init__(image, **options)
        self._opened: tuple[Cluster, Remote] | None = None

    def start(self: _Registry) -> _Registry:
        if self._opened is None:
            self._configure()
            cluster = self._find_cluster()
            opened = cluster._call("openRegistry", port=self._exposed.get(self._own_port()), variables=self.env)
            self._opened = cluster, Remote(cluster._process, opened)
            self._mapped = {self._own_port(): _number(opened["url"])}
            for warning in opened["warnings"]:
                warnings.warn(warning, stacklevel=2)
        return self

    def stop(self, force: bool = True, delete_volume: bool = True) -> None:
        if self._opened is not None and self._opened[0] in _running:
            self._opened[1]._call("close")
        self._opened, self._mapped = None, {}

    def get_url(self) -> str:
        return f"http://localhost:{self.get_exposed_port(self._own_port())}"

    def _own_port(self) -> int:
        return _number(self.env.get("SCHEMA_REGISTRY_LISTENERS", 8081))

    def _find_cluster(self) -> Cluster:
        words = set(re.split("[,:/]+", self.env.get(_STORE, "")))
        joined = [each for each in _running.values() if self._network in (None, each._network)]
        found = [each for each in joined if words.intersection(each._aliases)] or joined
        if len(found) == 1:
            return found[0].cluster
        raise HoldfastValueError(
            f"The registry needs one running broker of Holdfast in its network, but there are {len(found)}. "
            f"Start that first, and name its alias in {_STORE}.",
            "INVALID_ARGUMENT",
        )


DockerContainer = SchemaRegistryContainer
