"""A test program for librdkafka, through confluent-kafka.

test/support/exchange-client.ts describes its commands and output.
"""

import json
import os
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, ShareConsumer, TopicPartition


# Additional settings of the client, such as those for TLS and login.
more_settings = json.loads(os.environ.get("CLIENT_SETTINGS", "{}"))


def print_line(*words):
    print(*words, flush=True)


def value(sequence, size):
    text = f"{sequence} " + "the same words again and again " * (size // 31 + 1)
    return text[: max(size, len(str(sequence)) + 1)].encode()


def check(record):
    sequence = record.value().split(b" ")[0]
    header = dict(record.headers() or []).get("sequence")
    if header != sequence:
        print_line("mixed", sequence, header)
    print_line("record", record.partition(), record.offset(), sequence.decode())


def produce(bootstrap, topic, partitions, count, size, codec, per_second):
    producer = Producer(
        {
            "bootstrap.servers": bootstrap,
            "enable.idempotence": True,
            "compression.type": codec,
            "linger.ms": 5,
            "reconnect.backoff.max.ms": 500,
        }
        | more_settings
    )

    def delivered(sequence):
        def report(error, message):
            if error is not None:
                print_line("failed", sequence, error)
            else:
                print_line("ack", message.partition(), message.offset(), sequence)

        return report

    begin = time.monotonic()
    for sequence in range(int(count)):
        if float(per_second) > 0:
            wait = begin + sequence / float(per_second) - time.monotonic()
            producer.poll(max(0, wait))
        producer.produce(
            topic,
            value(sequence, int(size)),
            partition=sequence % int(partitions),
            headers={"sequence": str(sequence)},
            on_delivery=delivered(sequence),
        )
        producer.poll(0)
    producer.flush(60)
    print_line("done")


def settings(bootstrap, group):
    return {
        "bootstrap.servers": bootstrap,
        "group.id": group,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "reconnect.backoff.max.ms": 500,
    } | more_settings


def polled(consumer, timeout):
    for record in consumer.consume(500, timeout):
        if record.error() is None:
            yield record
        elif record.error().code() != KafkaError._PARTITION_EOF and not record.error().retriable():
            print_line("error", record.error())


def read(bootstrap, topic, partitions, count):
    consumer = Consumer(settings(bootstrap, "reader-without-a-group"))
    consumer.assign([TopicPartition(topic, each, 0) for each in range(int(partitions))])
    seen, is_final_poll, limit = 0, False, time.monotonic() + 60
    while time.monotonic() < limit and not is_final_poll:
        # Polls once more after the last expected record, to detect duplicates.
        is_final_poll = seen >= int(count)
        for record in polled(consumer, 0.5):
            check(record)
            seen += 1
    consumer.close()
    print_line("done")


def group(bootstrap, topic, name, protocol="classic"):
    ended = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    classic = {
        "partition.assignment.strategy": "cooperative-sticky",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 300,
    }
    # With the consumer protocol, the brokers choose these settings.
    config = settings(bootstrap, name) | (classic if protocol == "classic" else {"group.protocol": protocol})
    consumer = Consumer(config)
    consumer.subscribe([topic])
    known = None
    while not ended.is_set():
        records = list(polled(consumer, 0.1))
        assigned = sorted(each.partition for each in consumer.assignment())
        if assigned != known:
            known = assigned
            print_line("assigned", *assigned)
        for record in records:
            check(record)
        if records:
            try:
                consumer.commit(asynchronous=False)
            except Exception as error:
                # The commit failed, because of a rebalance or a missing coordinator. The records
                # will be read again.
                print(error, file=sys.stderr)
    try:
        consumer.commit(asynchronous=False)
    except Exception as error:
        print(error, file=sys.stderr)
    consumer.close()
    print_line("done")


def share(bootstrap, topic, name, mode):
    consumer = ShareConsumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": name,
            "share.acknowledgement.mode": "explicit",
            "max.poll.records": 5,
            "reconnect.backoff.max.ms": 500,
            **more_settings,
        }
    )
    ended = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    consumer.subscribe([topic])
    while not ended.is_set():
        records = list(consumer.poll(0.1))
        if not records:
            continue
        places = [(each.partition(), each.offset(), each.value().split(b" ")[0].decode()) for each in records]
        for record, place in zip(records, places):
            print_line("record", *place, record.delivery_count())
        if mode == "hold":
            ended.wait()
            break
        for record in records:
            consumer.acknowledge(record)
        stored = {each.partition for each, error in consumer.commit_sync().items() if error is None}
        for place in places:
            if place[0] in stored:
                print_line("ack", *place)
    consumer.close()
    print_line("done")


def transact(bootstrap, topic, partitions, count, name):
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": name, "reconnect.backoff.max.ms": 500})
    retry(producer.init_transactions)
    for number in range(int(count)):
        if number % 3 == 0:
            send_round(producer, topic, int(partitions), number)
            # Without a flush, librdkafka may send EndTxn before AddPartitionsToTxn has succeeded,
            # which is a fatal error.
            producer.flush()
            retry(producer.abort_transaction)
        while True:
            offsets = send_round(producer, topic, int(partitions), number)
            try:
                retry(producer.commit_transaction)
                break
            except KafkaException as error:
                if not error.args[0].txn_requires_abort():
                    raise
                retry(producer.abort_transaction)
        for sequence, (partition, offset) in offsets.items():
            print_line("ack", partition, offset, sequence)
    print_line("done")


def retry(step):
    """Calls `step` until it succeeds or fails with an error that is not retriable."""
    while True:
        try:
            return step()
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


def send_round(producer, topic, partitions, number):
    offsets = {}

    def delivered(sequence):
        def report(error, message):
            if error is None:
                offsets[sequence] = (message.partition(), message.offset())

        return report

    producer.begin_transaction()
    for partition in range(partitions):
        sequence = number * partitions + partition
        headers = {"sequence": str(sequence)}
        producer.produce(topic, value(sequence, 50), partition=partition, headers=headers, on_delivery=delivered(sequence))
    return offsets


# "committed" is the same as "read", because librdkafka reads only committed records by default.
commands = {"produce": produce, "read": read, "committed": read, "group": group, "share": share, "transact": transact}
commands[sys.argv[1]](*sys.argv[2:])
