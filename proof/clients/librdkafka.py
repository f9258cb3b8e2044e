"""A program with the librdkafka clients. Its argument, input and output are those of kafkajs.ts."""

import itertools
import json
import os
import sys
import threading
import time
import traceback
from concurrent import futures

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

SEND_INTERVAL_S = 0.15
TRANSACTION_INTERVAL_S = 0.3
COMMIT_INTERVAL_S = 1
RETRY_S = 0.2
ABORT_EVERY = 3

SETTINGS = json.loads(sys.argv[1])
TOPIC = SETTINGS["topic"]
TIMEOUT_MS = SETTINGS["timeoutMs"]
TIMEOUT_S = TIMEOUT_MS / 1000
COMMON = {
    "bootstrap.servers": SETTINGS["servers"],
    "socket.timeout.ms": TIMEOUT_MS,
    "socket.connection.setup.timeout.ms": TIMEOUT_MS,
    "reconnect.backoff.max.ms": 500,
    "topic.metadata.refresh.interval.ms": TIMEOUT_MS,
}
if SETTINGS["login"] is not None:
    COMMON["security.protocol"] = "SASL_SSL"
    COMMON["ssl.ca.pem"] = SETTINGS["login"]["authority"]
    COMMON["sasl.mechanism"] = "SCRAM-SHA-512"
    COMMON["sasl.username"] = SETTINGS["login"]["username"]
    COMMON["sasl.password"] = SETTINGS["login"]["password"]
HEADERS = {"padding": bytes(SETTINGS["paddingBytes"])} if SETTINGS["paddingBytes"] else {}

numbers = itertools.count(SETTINGS["firstNumber"])
stopping = threading.Event()
output = threading.Lock()


def report(client, kind, **fields):
    with output:
        event = {"at": int(time.time() * 1000), "client": client, "type": kind, **fields}
        sys.stdout.write(json.dumps(event) + "\n")
        sys.stdout.flush()


def send_to_all(client, name, producer, **fields):
    def on_delivery(error, message):
        if error is None:
            report(client, "acknowledged", value=message.value().decode(), offset=message.offset())
        else:
            report(client, "note", text=str(error))

    for partition in range(SETTINGS["partitions"]):
        value = f"py{next(numbers)}"
        report(client, "send", producer=name, partition=f"{TOPIC}-{partition}", value=value, **fields)
        if SETTINGS["draft"] is not None:
            producer.produce(TOPIC, SETTINGS["draft"], key=value, partition=partition)
        producer.produce(TOPIC, value, key=value, partition=partition, headers=HEADERS, on_delivery=on_delivery)


def produce(client):
    """Sends without waiting for responses, and retries forever. A fatal error ends the program."""
    name = f"{client}/{next(numbers)}"
    producer = Producer({**COMMON, "enable.idempotence": True, "message.timeout.ms": 0})
    while not stopping.wait(SEND_INTERVAL_S):
        send_to_all(client, name, producer)
        producer.poll(0)
    producer.flush()
    report(client, "stopped")


def transact(client):
    """Runs transactions, with a new producer after each error, which fences the previous one."""
    consumer = Consumer({**COMMON, "group.id": client})
    group = consumer.consumer_group_metadata()
    consumer.close()
    while True:
        try:
            run_transactions(client, group)
            report(client, "stopped")
            return
        except (KafkaException, futures.TimeoutError) as error:
            report(client, "note", text=repr(error))
            time.sleep(RETRY_S)


def run_transactions(client, group):
    name = f"{client}/{next(numbers)}"
    producer = Producer({**COMMON, "transactional.id": client, "transaction.timeout.ms": TIMEOUT_MS})
    worker = futures.ThreadPoolExecutor(1)
    producer.init_transactions(TIMEOUT_S)
    for count in itertools.count(1):
        is_last = stopping.is_set()
        transaction = next(numbers)
        producer.begin_transaction()
        send_to_all(client, name, producer, transaction=transaction)
        # An abort would otherwise discard the records before they reach a broker.
        producer.flush(TIMEOUT_S)
        # librdkafka does not enforce this call's timeout while it waits for the group's coordinator.
        offsets = [TopicPartition(TOPIC, 0, transaction)]
        worker.submit(producer.send_offsets_to_transaction, offsets, group, TIMEOUT_S).result(TIMEOUT_S)
        if is_last or count % ABORT_EVERY == 0:
            producer.abort_transaction(TIMEOUT_S)
            report(client, "aborted", transaction=transaction)
        else:
            report(client, "committing", transaction=transaction)
            producer.commit_transaction(TIMEOUT_S)
            report(client, "committed", transaction=transaction)
        if is_last:
            return
        time.sleep(TRANSACTION_INTERVAL_S)


def name_of(place):
    return f"{place.topic}-{place.partition}"


def run_member(client, config):
    """Keeps one member in a group. librdkafka never reads partitions whose offsets it has failed to fetch."""
    while True:
        consume(client, config)


def consume(client, config):
    """Reads and commits until the consumer fails to fetch its offsets."""
    member = f"{client}/{next(numbers)}"
    uncommitted = {}
    consumer = Consumer(
        {
            **COMMON,
            **config,
            "group.id": client,
            "enable.auto.commit": False,
            "auto.offset.reset": "earliest",
            "isolation.level": "read_committed",
            "check.crcs": True,
            # This is also the timeout of a JoinGroup request that gets no response.
            "max.poll.interval.ms": 5 * TIMEOUT_MS,
        }
    )
    consumer.subscribe(
        SETTINGS["topics"],
        on_assign=lambda _, places: report(client, "assigned", member=member, partitions=list(map(name_of, places))),
        on_revoke=lambda *_: uncommitted.clear(),
    )
    commit_time = 0
    while True:
        message = consumer.poll(RETRY_S)
        if message is not None and message.error():
            report(client, "note", text=str(message.error()))
            if "Failed to fetch committed offsets" in message.error().str():
                consumer.close()
                return
        elif message is not None:
            place = TopicPartition(message.topic(), message.partition(), message.offset() + 1)
            value = message.value().decode(errors="replace")
            report(client, "read", member=member, partition=name_of(place), offset=message.offset(), value=value)
            uncommitted[name_of(place)] = place
        if uncommitted and time.monotonic() > commit_time + COMMIT_INTERVAL_S:
            commit(client, member, consumer, list(uncommitted.values()))
            uncommitted.clear()
            commit_time = time.monotonic()


def commit(client, member, consumer, places):
    for place in places:
        report(client, "committing-offset", member=member, partition=name_of(place), offset=place.offset)
    try:
        for place in consumer.commit(offsets=places, asynchronous=False):
            if place.error is None:
                report(client, "committed-offset", member=member, partition=name_of(place), offset=place.offset)
    except KafkaException as error:
        report(client, "note", text=str(error))


def crash(failure):
    traceback.print_exception(failure.exc_type, failure.exc_value, failure.exc_traceback)
    os._exit(1)


def main():
    threading.excepthook = crash
    classic = {"session.timeout.ms": TIMEOUT_MS, "heartbeat.interval.ms": 500}
    members = [
        (run_member, "librdkafka-classic-group", classic),
        (run_member, "librdkafka-consumer-group", {"group.protocol": "consumer"}),
    ]
    producers = [(produce, "librdkafka-idempotent"), (transact, "librdkafka-transactional")]
    for target, *arguments in producers + 2 * members:
        threading.Thread(target=target, args=arguments).start()
    for _ in sys.stdin:
        stopping.set()
    os._exit(0)


main()
