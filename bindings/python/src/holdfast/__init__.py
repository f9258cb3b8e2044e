"""Kafka clusters for tests: start them, break them, skip their time and restore them."""

from ._client import Client, Namespace
from ._cluster import Broker, Cluster, Connection, Fault, Snapshot
from ._errors import HoldfastError, HoldfastTimeoutError, HoldfastValueError
from ._holds import HeldRequest, Hold, RequestedPartition
from ._records import NewRecord, Position, Record

__all__ = [
    "Broker",
    "Client",
    "Cluster",
    "Connection",
    "Fault",
    "HeldRequest",
    "Hold",
    "HoldfastError",
    "HoldfastTimeoutError",
    "HoldfastValueError",
    "Namespace",
    "NewRecord",
    "Position",
    "Record",
    "RequestedPartition",
    "Snapshot",
]
