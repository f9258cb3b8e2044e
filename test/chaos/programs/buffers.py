"""Bills each order after it has waited in a buffer. The argument selects a mistake."""

import json
import os
import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

VARIANT = sys.argv[1]
BROKERS = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}
GROUP = {"group.id": "billing", "partition.assignment.strategy": "cooperative-sticky", "heartbeat.interval.ms": 1000}
consumer = Consumer({**BROKERS, **GROUP, "auto.offset.reset": "earliest", "enable.auto.commit": False})
producer = Producer({**BROKERS, "enable.idempotence": True})
buffer = []


def on_revoke(_consumer, partitions):
    revoked = {each.partition for each in partitions}
    buffer[:] = [each for each in buffer if each[1].partition() not in revoked and VARIANT != "buffer-is-cleared"]


def on_delivery(error, message):
    if error and not (VARIANT == "buffer-ignores-dead-letters" and message.topic() == "failed-orders"):
        sys.exit(str(error))


def bill(order):
    try:
        topic, value = "invoices", json.dumps({"order": json.loads(order.value())["id"]})
    except (KeyError, TypeError, ValueError):
        topic, value = "failed-orders", order.value()
    producer.produce(topic, value, order.key(), on_delivery=on_delivery)


consumer.subscribe(["orders"], on_revoke=on_revoke)
while True:
    message = consumer.poll(0.02)
    if message is not None and not message.error():
        buffer.append((time.monotonic() + 1, message))
        continue
    ends = {}
    while buffer and buffer[0][0] <= time.monotonic():
        _, order = buffer.pop(0)
        bill(order)
        ends[order.partition()] = order.offset() + 1
    if ends:
        producer.flush(8 if VARIANT == "buffer-stops-waiting" else -1)
        try:
            consumer.commit(offsets=[TopicPartition("orders", *end) for end in ends.items()], asynchronous=False)
        except KafkaException as error:
            print(error, file=sys.stderr)
