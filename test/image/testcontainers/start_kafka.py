"""Starts the image with Testcontainers. Arguments: the image, and kraft or zookeeper."""

import sys

from testcontainers.kafka import KafkaContainer

container = KafkaContainer(sys.argv[1])
if sys.argv[2] == "kraft":
    container = container.with_kraft()
with container as kafka:
    print(kafka.get_bootstrap_server(), "serves clients", flush=True)
    sys.stdin.read()
