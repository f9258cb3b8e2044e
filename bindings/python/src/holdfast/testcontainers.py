"""The `KafkaContainer` of Testcontainers, without a container."""

from __future__ import annotations

from typing import NoReturn

from ._cluster import Cluster
from ._errors import HoldfastError, HoldfastValueError


class KafkaContainer:
    """One broker. The image and Docker's arguments are not used."""

    def __init__(self, image: str = "", port: int = 9093, *, security_protocol: str = "PLAINTEXT", **_: object) -> None:
        self.image = image
        self.port = port
        self.env = {"KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": "1", "KAFKA_LISTENERS": f"{security_protocol}://:{port}"}
        self._ports: list[int] | None = None
        self._cluster: Cluster | None = None

    @property
    def cluster(self) -> Cluster:
        """The running cluster."""
        if self._cluster is None:
            raise HoldfastError("The broker is not running. Call start() first.", "STOPPED")
        return self._cluster

    def with_env(self, key: str, value: object) -> KafkaContainer:
        """Sets a broker config through a variable such as KAFKA_NUM_PARTITIONS."""
        self.env[key] = str(value)
        return self

    def with_envs(self, **variables: object) -> KafkaContainer:
        for key, value in variables.items():
            self.with_env(key, value)
        return self

    def with_bind_ports(self, container: int | str, host: int | str | None = None) -> KafkaContainer:
        if host is not None and self._is_own(container):
            self._ports = [int(host)]
        return self

    def start(self, timeout: float = 30) -> KafkaContainer:
        if self._cluster is None:
            timeout_ms = round(1000 * timeout)
            self._cluster = Cluster(brokers=1, ports=self._ports, kafka_config=self.env, ready_timeout_ms=timeout_ms)
        return self

    def stop(self, force: bool = True, delete_volume: bool = True) -> None:
        if self._cluster is not None:
            self._cluster.close()
        self._cluster = None

    def get_bootstrap_server(self) -> str:
        return self.cluster.bootstrap_servers

    def get_container_host_ip(self) -> str:
        return "localhost"

    def get_exposed_port(self, port: int | str) -> int:
        if not self._is_own(port):
            raise HoldfastValueError(f"Port {port} is not mapped. Use {self.port}.", "INVALID_ARGUMENT")
        return int(self.get_bootstrap_server().split(":")[1])

    def __enter__(self) -> KafkaContainer:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _is_own(self, port: int | str) -> bool:
        return str(port).removesuffix("/tcp") in (str(self.port), "9092")

    def _ignore(self, *_: object, **__: object) -> KafkaContainer:
        """Makes no difference without a container."""
        return self

    def _refuse(self, *_: object, **__: object) -> NoReturn:
        raise HoldfastError(
            "This method needs a container, but Holdfast runs without one. Use `cluster` for topics, faults and the "
            "schema registry, or run Holdfast's image with the class of Testcontainers.",
            "UNSUPPORTED",
        )

    with_kraft = with_cluster_id = with_name = with_exposed_ports = with_kwargs = _ignore
    with_network_aliases = waiting_for = maybe_emulate_amd64 = _ignore
    exec = get_logs = get_wrapped_container = get_docker_client = create_file = _refuse
    with_network = with_volume_mapping = with_command = _refuse
