"""Writes an invoice for each order, and loses some: it commits an order before it has handled it."""

import json
import os

from confluent_kafka import Consumer, Producer

brokers = os.environ["KAFKA_BROKERS"]
consumer = Consumer(
    {"bootstrap.servers": brokers, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
)
producer = Producer({"bootstrap.servers": brokers, "enable.idempotence": True})
consumer.subscribe(["orders"])

while True:
    message = consumer.poll(1)
    if message is None or message.error():
        continue
    consumer.commit(message, asynchronous=False)
    order = json.loads(message.value())
    producer.produce("invoices", key=message.key(), value=json.dumps({"order": order["id"]}))
    producer.flush()
