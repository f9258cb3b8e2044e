import socket
from pathlib import Path

import pytest

from holdfast import Cluster


def test_a_compose_file_starts_its_broker_which_names_old_clients(caplog: pytest.LogCaptureFixture) -> None:
    with Cluster(compose=Path(__file__).parents[2] / "compose.json") as cluster:
        assert cluster.leader("orders", 1).id == 1
        with socket.create_connection(("localhost", cluster.service_port("kafka", 29092))) as connection:
            connection.sendall(bytes([0, 0, 0, 11, 0, 0, 0, 1, 0, 0, 0, 0, 0, 1]) + b"a")
            assert connection.recv(1) == b""
    assert "version 1 of Produce" in caplog.text
