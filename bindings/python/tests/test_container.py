import pytest

from holdfast import HoldfastError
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
