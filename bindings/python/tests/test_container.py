from pathlib import Path
from urllib.request import urlopen

import pytest

from holdfast import Connection, HoldfastError
from holdfast.testcontainers import DockerContainer, KafkaContainer, Network, RedpandaContainer


def test_the_container_is_one_broker_with_its_variables() -> None:
    with KafkaContainer("confluentinc/cp-kafka:7.6.0").with_kraft().with_env("KAFKA_BROKER_ID", 7) as kafka:
        kafka.cluster.create_topic("orders")
        assert kafka.cluster.leader("orders").id == 7
        assert kafka.get_bootstrap_server() == f"{kafka.get_container_host_ip()}:{kafka.get_exposed_port(9093)}"
        with pytest.raises(HoldfastError, match="needs a container.*Use `cluster`"):
            kafka.exec("ls")
    with pytest.raises(HoldfastError, match="not running"):
        kafka.get_bootstrap_server()


def test_a_mounted_jaas_file_has_the_logins(tmp_path: Path) -> None:
    module = "org.apache.kafka.common.security.plain.PlainLoginModule required"
    (tmp_path / "jaas.conf").write_text(f"KafkaServer {{ {module} user_shop=example; }};")
    kafka = KafkaContainer(security_protocol="SASL_PLAINTEXT").with_volume_mapping(tmp_path, "/own")
    kafka.with_env("KAFKA_OPTS", "-Djava.security.auth.login.config=/own/jaas.conf")

    def log_in(password: str) -> None:
        jaas = f"sasl.jaas.config={module} username=shop password={password};"
        (tmp_path / "client").write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n{jaas}")
        Connection(kafka.get_bootstrap_server(), command_config=tmp_path / "client").close()

    with kafka.with_env("KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN"):
        log_in("example")
        with pytest.raises(HoldfastError, match="password"):
            log_in("other")


def test_transferables_and_a_subclass_configure_the_broker() -> None:
    class Secured(KafkaContainer):
        def configure(self) -> None:
            self.with_env("KAFKA_OPTS", "-Djava.security.auth.login.config=/jaas.conf")
            self.with_env("KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN")

    jaas = b"KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_shop=example; };"
    # Without the file, the listener has no logins, and the broker does not start.
    kafka = Secured(security_protocol="SASL_PLAINTEXT", transferables=[(jaas, "/jaas.conf")])
    states = [kafka.status]
    with kafka:
        states.append(kafka.status)
    assert states == ["not_started", "running"]


def test_arguments_that_could_change_the_broker_cause_a_warning() -> None:
    with pytest.warns(UserWarning, match="The argument entrypoint has no effect"):
        KafkaContainer(mem_limit="1g").with_kwargs(entrypoint="/own.sh")


def test_a_registry_joins_the_broker_in_its_network() -> None:
    registry = DockerContainer("confluentinc/cp-schema-registry:7.6.0").with_exposed_ports(8081)
    registry.with_env("SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL", "full")
    with Network() as network, RedpandaContainer().with_network(network) as redpanda:
        with pytest.raises(HoldfastError, match="there are 0"):
            registry.with_network(Network()).start()
        with registry.with_network(network):
            for url in registry.get_url(), redpanda.get_schema_registry_address():
                with urlopen(f"{url}/config") as response:
                    assert b"FULL" in response.read()
