"""The user's fixtures run inside ours, even if they do not ask for it."""

import os
from collections.abc import Iterator

import pytest
from confluent_kafka import Producer
from holdfast import Cluster


def connect() -> Producer:
    return Producer({"bootstrap.servers": os.environ["KAFKA_BROKERS"], "message.timeout.ms": 30_000})


def send(producer: Producer, value: str) -> None:
    errors: list[object] = []
    producer.produce("orders", value, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    assert errors == [None]


@pytest.fixture(scope="session", autouse=True)
def shared() -> Iterator[list[Producer]]:
    """The producers that the tests leave open. This fixture is set up before any cluster."""
    producers: list[Producer] = []
    yield producers
    for producer in producers:
        send(producer, "session ends")


@pytest.fixture(autouse=True)
def service() -> Iterator[Producer]:
    producer = connect()
    send(producer, "starts")
    yield producer
    send(producer, "stops")


@pytest.mark.parametrize("attempt", [1, 2])
def test_sees_only_its_own_service(shared: list[Producer], holdfast: Cluster, attempt: int) -> None:
    assert [record.value for record in holdfast.records("orders")] == [b"starts"]
    shared.append(connect())
