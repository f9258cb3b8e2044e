"""Runs librdkafka's producers and consumers on command. client-program.ts describes the commands."""
import os
import sys
import threading
from contextlib import suppress
from urllib.parse import unquote

from confluent_kafka import Consumer, KafkaException, Producer

CLOSE_TIMEOUT_S = 15

producers, readers = {}, {}
# Readers that closed a consumer while its coordinator was down, so that it may not have left its group.
abandoned = set()


def say(*words):
    os.write(1, (" ".join(str(word).replace("\n", " ") for word in words) + "\n").encode())


def config_of(words):
    return dict(zip(words[::2], words[1::2]))


def until_done(call):
    """Repeats a transactional call while its error is retriable, as librdkafka requires."""
    while True:
        try:
            return call()
        except KafkaException as error:
            if not error.args[0].retriable():
                raise


class Reader(threading.Thread):
    def __init__(self, name, topic, config):
        super().__init__(name=name)
        self.is_finished = False
        self.topic, self.config = topic, config
        self.connect()

    def connect(self):
        # Only the offsets of reported records may be committed, even while the consumer closes.
        self.consumer = Consumer({**self.config, "enable.auto.offset.store": False})
        self.consumer.subscribe([self.topic])

    def needs_new_consumer(self, error):
        # A static member that has not left keeps its instance id until its session expires.
        if "instance ID is still used" in error:
            return self.name in abandoned
        # librdkafka does not read partitions whose offsets it has failed to fetch.
        return "Failed to fetch committed offsets" in error

    def run(self):
        while not self.is_finished:
            message = self.consumer.poll(0.1)
            if message is not None and message.error() is not None:
                say("problem", self.name, message.error())
                if self.needs_new_consumer(message.error().str()):
                    abandoned.add(self.name)
                    self.consumer.close()
                    self.connect()
            elif message is not None:
                abandoned.discard(self.name)
                say("record", self.name, message.value().decode())
                # This fails if the partition was revoked. Its next owner then reads the record again.
                with suppress(KafkaException):
                    self.consumer.store_offsets(message)
        self.consumer.close()

    def finish(self):
        self.is_finished = True
        # librdkafka never finishes closing if an assignment arrives at the same moment.
        self.join(CLOSE_TIMEOUT_S)


def send(producer, topic, *values):
    errors = []
    for partition, value in enumerate(values):
        producer.produce(topic, value, partition=partition, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    for error in errors:
        if error is not None:
            raise KafkaException(error)


def run(command, name, *words):
    if command == "producer":
        producers[name] = Producer(config_of(words))
        if "transactional.id" in words:
            until_done(producers[name].init_transactions)
    elif command == "consumer":
        readers[name] = Reader(name, words[0], config_of(words[1:]))
        readers[name].start()
    elif command == "send":
        send(producers[name], *words)
    elif command in ("begin", "commit", "abort"):
        until_done(getattr(producers[name], f"{command}_transaction"))
    elif command == "close" and name in producers:
        del producers[name]
    elif command == "close":
        readers.pop(name).finish()
    else:
        raise ValueError(f"Unknown command: {command}")


for line in sys.stdin:
    try:
        run(*map(unquote, line.split()))
        say("done")
    except Exception as error:  # noqa: BLE001 - the test decides which failures are allowed
        say("failed", repr(error))
os._exit(0)
