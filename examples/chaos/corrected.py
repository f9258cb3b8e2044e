"""Writes an invoice for each order. It commits an order only after its invoice is acknowledged."""

import json
import os
import sys

from confluent_kafka import Consumer, Producer

brokers = os.environ["KAFKA_BROKERS"]
consumer = Consumer(
    {"bootstrap.servers": brokers, "group.id": "billing", "auto.offset.reset": "earliest", "enable.auto.commit": False}
)
producer = Producer({"bootstrap.servers": brokers, "enable.idempotence": True})
consumer.subscribe(["orders"])


def on_delivery(error, _message):
    if error is not None:
        # After the restart, the group continues at the last commit, so the order is read again.
        sys.exit(f"An invoice was not written: {error}")


while True:
    message = consumer.poll(1)
    if message is None or message.error():
        continue
    try:
        invoice = json.dumps({"order": json.loads(message.value())["id"]})
    except (KeyError, TypeError, ValueError):
        print(f"Skipping the invalid order at offset {message.offset()}", file=sys.stderr)
    else:
        producer.produce("invoices", key=message.key(), value=invoice, on_delivery=on_delivery)
        producer.flush()
    consumer.commit(message, asynchronous=False)
