"""Takes orders over HTTP, stores them in PostgreSQL and publishes them.

The argument selects a variant; test/chaos/frameworks/flask.test.ts has the verdicts.
"""

import logging
import os
import sys
import threading
import time

import psycopg
from confluent_kafka import KafkaException, Producer
from flask import Flask, request

VARIANT = sys.argv[1]
app = Flask(__name__)
producer = Producer({"bootstrap.servers": os.environ["KAFKA_BROKERS"], "acks": "all"})
logging.getLogger("werkzeug").setLevel(logging.ERROR)


def connect():
    return psycopg.connect(os.environ["DATABASE_URL"])


def publish(order):
    errors = []
    producer.produce("orders", f'{{"id":{order}}}', str(order), on_delivery=lambda error, _: errors.append(error))
    while not errors:
        producer.poll(0.05)
    if errors[0] is not None and VARIANT != "outbox-ignores-errors":
        raise KafkaException(errors[0])


@app.post("/orders")
def create():
    order = request.json["id"]
    if VARIANT == "event-first":
        publish(order)
    with connect() as database:
        database.execute("insert into invoices values (%s)", [order])
        if VARIANT == "event-in-transaction":
            publish(order)
        if VARIANT.startswith("outbox"):
            database.execute("insert into outbox values (%s)", [order])
    if VARIANT == "row-first":
        publish(order)
    return {"id": order}, 201


def relay():
    cursor = 0
    while True:
        try:
            with connect() as database:
                database.autocommit = True
                while True:
                    rows = database.execute("select id, seq from outbox where seq > %s order by seq", [cursor])
                    for order, seq in rows.fetchall():
                        if VARIANT != "outbox-deletes-first":
                            publish(order)
                        database.execute("delete from outbox where id = %s", [order])
                        if VARIANT == "outbox-deletes-first":
                            publish(order)
                        if VARIANT == "outbox-cursor":
                            cursor = seq
                    time.sleep(0.3)
        except (psycopg.Error, KafkaException) as error:
            print(f"The relay will try again: {error}", file=sys.stderr)
            time.sleep(0.5)


threading.Thread(target=relay, daemon=True).start()
app.run("127.0.0.1", int(os.environ["PORT"]))
