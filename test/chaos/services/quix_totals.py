"""Adds up orders in PostgreSQL. The argument selects a variant; test/chaos/frameworks/quix.long.test.ts has the verdicts."""

import os
import sys

import psycopg
from quixstreams import Application
from quixstreams.models.serializers import SerializationError

VARIANT = sys.argv[1]
handlers = {}
if VARIANT != "fails-on-invalid":
    handlers["on_consumer_error"] = lambda error, *_: isinstance(error, SerializationError)
if VARIANT == "ignores-errors":
    handlers["on_processing_error"] = lambda *_: True
app = Application(
    os.environ["KAFKA_BROKERS"], consumer_group="totals", auto_offset_reset="earliest", commit_interval=1, **handlers
)


def add(order):
    with psycopg.connect(os.environ["DATABASE_URL"]) as database:
        if VARIANT != "counts-again":
            counted = database.execute("insert into counted values (%s) on conflict do nothing", [order["id"]])
            if counted.rowcount == 0:
                return
        database.execute(
            "insert into totals values (%s, %s) on conflict (customer) do update set total = totals.total + excluded.total",
            [order["customer"], order["amount"]],
        )


app.dataframe(app.topic("orders")).filter(lambda order: order is not None).update(add)
app.run()
