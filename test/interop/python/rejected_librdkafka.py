"""Prints the outcome of four transactions. The broker rejects the batch of the second."""

import sys

from confluent_kafka import KafkaException, Producer

producer = Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "rejected", "log_level": 0})
producer.init_transactions()
# The topic is compacted, so it rejects a record without a key.
for key in (b"before", None, b"next", b"last"):
    producer.begin_transaction()
    try:
        producer.produce(sys.argv[2], b"x", key)
        producer.commit_transaction()
        print("committed")
    except KafkaException as error:
        print(error.args[0].name())
        producer.abort_transaction()
