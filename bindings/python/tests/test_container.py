from pathlib import Path

import pytest

from holdfast import Connection, HoldfastError
from holdfast.testcontainers import KafkaContainer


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
