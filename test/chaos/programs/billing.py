"""Sample programs with confluent-kafka. The argument selects a variant; test/chaos/python.test.ts has the verdicts."""

import json
import os
import sys
import time
import urllib.error
import urllib.request
import uuid

from confluent_kafka import Consumer, KafkaException, Producer

VARIANT = sys.argv[1]
BROKERS = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}


def subscribe(*others):
    group = f"billing-{uuid.uuid4()}" if VARIANT == "random-group" else "billing"
    protocol = "consumer" if VARIANT == "http" else "classic"
    settings = {"group.id": group, "group.protocol": protocol, "enable.auto.commit": VARIANT.endswith("auto-commit")}
    consumer = Consumer({**BROKERS, **settings, "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders", *others])
    return consumer


def batches(consumer):
    while True:
        messages = [message for message in consumer.consume(100, 0.1) if not message.error()]
        if messages:
            yield messages


def invoices(messages):
    for message in messages:
        try:
            yield message.key(), json.dumps({"order": json.loads(message.value())["id"]})
        except (KeyError, TypeError, ValueError):
            print(f"Skipping offset {message.offset()}", file=sys.stderr)


def exit_on_error(error, _message):
    if error is not None:
        sys.exit(str(error))


def forward():
    consumer = subscribe()
    producer = Producer({**BROKERS, "enable.idempotence": True})
    for messages in batches(consumer):
        for key, invoice in invoices(messages):
            producer.produce("invoices", invoice, key, on_delivery=exit_on_error)
        if VARIANT != "auto-commit":
            producer.flush()
            consumer.commit(asynchronous=False)


def commit_rarely():
    consumer = subscribe()
    producer, errors, due = Producer({**BROKERS, "enable.idempotence": True}), [], None
    while True:
        for key, invoice in invoices(message for message in consumer.consume(100, 0.1) if not message.error()):
            producer.produce("invoices", invoice, key, on_delivery=lambda error, _: errors.append(error))
            due = due or time.monotonic() + 20
        if due and time.monotonic() >= due:
            producer.flush()
            if any(errors):
                sys.exit("A send has failed.")
            consumer.commit(asynchronous=False)
            due = None


def forward_in_two_stages():
    consumer = subscribe("staged")
    producer, delayed = Producer({**BROKERS, "enable.idempotence": True}), []

    def hand_on(message, topic):
        producer.produce(topic, message.value(), message.key(), on_delivery=exit_on_error)
        producer.flush()
        consumer.commit(message, asynchronous=False)

    while True:
        message = consumer.poll(0.1)
        if message is not None and not message.error():
            if message.topic() == "orders":
                hand_on(message, "staged")
            else:
                delayed.append((time.monotonic() + 12, message))
        while delayed and delayed[0][0] <= time.monotonic():
            hand_on(delayed.pop(0)[1], "invoices")


def transact():
    producer = Producer({**BROKERS, "transactional.id": f"billing-{uuid.uuid4()}"})
    producer.init_transactions()
    consumer = subscribe()
    for messages in batches(consumer):
        metadata = consumer.consumer_group_metadata()
        offsets = consumer.position(consumer.assignment())
        producer.begin_transaction()
        try:
            for key, invoice in invoices(messages):
                producer.produce("invoices", invoice, key)
            if VARIANT != "offsets-outside":
                producer.send_offsets_to_transaction(offsets, metadata)
            producer.commit_transaction()
        except KafkaException:
            if VARIANT not in ("rewinds", "does-not-rewind"):
                raise
            producer.abort_transaction()
            if VARIANT == "rewinds":
                for partition in consumer.committed(consumer.assignment()):
                    partition.offset = max(partition.offset, 0)
                    consumer.seek(partition)
        if VARIANT == "offsets-outside":
            consumer.commit(asynchronous=False)


def call_service():
    consumer = subscribe()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    for messages in batches(consumer):
        for _, invoice in invoices(messages):
            try:
                opener.open(os.environ["HOLDFAST_OUTPUT_URL"], invoice.encode()).close()
            except urllib.error.HTTPError:
                if VARIANT != "http-ignores-status":
                    raise
        consumer.commit(asynchronous=False)


def append_to_file():
    consumer = subscribe()
    for messages in batches(consumer):
        if VARIANT == "file-commits-first":
            consumer.commit(asynchronous=False)
        with open("ledger.txt", "a") as ledger:
            ledger.writelines(f"{invoice}\n" for _, invoice in invoices(messages))
        if VARIANT == "file":
            consumer.commit(asynchronous=False)


def append_slowly():
    consumer = subscribe()
    while True:
        message = consumer.poll(0.1)
        for _, invoice in invoices([message] if message is not None and not message.error() else []):
            time.sleep(0.2)
            with open("ledger.txt", "a") as ledger:
                ledger.write(f"{invoice}\n")


def produce():
    producer = Producer({**BROKERS, **({"acks": 1} if VARIANT == "producer-acks-1" else {"enable.idempotence": True})})
    for line in sys.stdin:
        order = str(json.loads(line)["id"])
        producer.produce("orders", line, order, on_delivery=exit_on_error)
        producer.flush(0 if VARIANT == "producer-does-not-wait" else -1)
        print(order, flush=True)


if VARIANT in ("transactions", "offsets-outside", "rewinds", "does-not-rewind"):
    transact()
elif VARIANT == "commits-rarely":
    commit_rarely()
elif VARIANT == "two-stages":
    forward_in_two_stages()
elif VARIANT.startswith("http"):
    call_service()
elif VARIANT == "file-auto-commit":
    append_slowly()
elif VARIANT.startswith("file"):
    append_to_file()
elif VARIANT.startswith("producer"):
    produce()
else:
    forward()
