"""Reads the shapes of logs with a Python client. readers.ts describes the arguments and the output."""

import asyncio
import os
import sys
import threading
import traceback

LOCK = threading.Lock()


class Job:
    def __init__(self, text: str) -> None:
        self.index, self.servers, isolation, group, max_bytes, *starts = text.split(" ")
        self.isolation = f"read_{isolation}"
        self.group = None if group == "-" else group
        self.max_bytes = int(max_bytes)
        self.starts = {topic: int(offset) for topic, offset in (start.split(":") for start in starts)}

    def show(self, topic: str, offset: int, key: bytes | None, value: bytes | None) -> None:
        with LOCK:
            print(self.index, topic, offset, (key or b"").hex(), (value or b"").hex(), flush=True)

    def options(self) -> dict[str, object]:
        """Returns the options that aiokafka and kafka-python share."""
        return {
            "bootstrap_servers": self.servers,
            "group_id": self.group,
            "isolation_level": self.isolation,
            "max_partition_fetch_bytes": self.max_bytes,
            "auto_offset_reset": "earliest",
            "session_timeout_ms": 60_000,
        }

    def begin(self, consumer, partition_type: type) -> None:
        if self.group is not None:
            consumer.subscribe(list(self.starts))
            return
        consumer.assign([partition_type(topic, 0) for topic in self.starts])
        for topic, offset in self.starts.items():
            if offset >= 0:
                consumer.seek(partition_type(topic, 0), offset)


def read_librdkafka(job: Job) -> None:
    from confluent_kafka import Consumer, KafkaException, TopicPartition

    consumer = Consumer(
        {
            "bootstrap.servers": job.servers,
            "group.id": job.group or "unused",
            "enable.auto.commit": job.group is not None,
            "isolation.level": job.isolation,
            "max.partition.fetch.bytes": job.max_bytes,
            "auto.offset.reset": "earliest",
        }
    )
    if job.group is None:
        consumer.assign([TopicPartition(topic, 0, offset) for topic, offset in job.starts.items()])
    else:
        consumer.subscribe(list(job.starts))
    while True:
        record = consumer.poll()
        if record.error():
            raise KafkaException(record.error())
        job.show(record.topic(), record.offset(), record.key(), record.value())


def read_librdkafka_share(job: Job) -> None:
    from confluent_kafka import KafkaException, ShareConsumer

    consumer = ShareConsumer({"bootstrap.servers": job.servers, "group.id": job.group})
    consumer.subscribe(list(job.starts))
    while True:
        for record in consumer.poll(1):
            if record.error():
                raise KafkaException(record.error())
            job.show(record.topic(), record.offset(), record.key(), record.value())


def read_kafka_python(job: Job) -> None:
    from kafka import KafkaConsumer, TopicPartition

    consumer = KafkaConsumer(**job.options())
    job.begin(consumer, TopicPartition)
    for record in consumer:
        job.show(record.topic, record.offset, record.key, record.value)


def read_aiokafka(job: Job) -> None:
    from aiokafka import AIOKafkaConsumer, TopicPartition

    async def read() -> None:
        consumer = AIOKafkaConsumer(**job.options())
        await consumer.start()
        job.begin(consumer, TopicPartition)
        async for record in consumer:
            job.show(record.topic, record.offset, record.key, record.value)

    asyncio.run(read())


def fail(failure: threading.ExceptHookArgs) -> None:
    traceback.print_exception(failure.exc_value, limit=-3)
    os._exit(1)


threading.excepthook = fail
client = {
    "librdkafka": read_librdkafka,
    "librdkafka-share": read_librdkafka_share,
    "kafka-python": read_kafka_python,
    "aiokafka": read_aiokafka,
}[sys.argv[1]]
for argument in sys.argv[2:]:
    threading.Thread(target=client, args=[Job(argument)], daemon=True).start()
sys.stdin.read()
os._exit(0)
