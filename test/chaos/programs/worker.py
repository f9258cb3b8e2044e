"""Sample programs with confluent-kafka's share consumer. test/chaos/share.test.ts has the verdicts."""

import json
import os
import sys

from confluent_kafka import AcknowledgeType, Producer, ShareConsumer

VARIANT = sys.argv[1]
BROKERS = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}


def invoice_for(message):
    try:
        return json.dumps({"order": json.loads(message.value())["id"]})
    except (KeyError, TypeError, ValueError):
        if VARIANT == "crashes":
            raise
        return None


def settle(message):
    def on_delivery(error, _invoice):
        failure = AcknowledgeType.REJECT if VARIANT == "rejects-failed" else AcknowledgeType.RELEASE
        consumer.acknowledge(message, AcknowledgeType.ACCEPT if error is None else failure)

    return on_delivery


consumer = ShareConsumer({**BROKERS, "group.id": "workers", "share.acknowledgement.mode": "explicit"})
producer = Producer({**BROKERS, "enable.idempotence": True})
consumer.subscribe(["orders"])
while True:
    messages = list(consumer.poll(0.1))
    for message in messages:
        invoice = invoice_for(message)
        if invoice is None:
            consumer.acknowledge(message, AcknowledgeType.REJECT)
        elif VARIANT == "accepts-first":
            consumer.acknowledge(message)
            producer.produce("invoices", invoice, message.key())
        else:
            producer.produce("invoices", invoice, message.key(), on_delivery=settle(message))
    if VARIANT != "accepts-first":
        producer.flush()
    if messages:
        consumer.commit_sync()
