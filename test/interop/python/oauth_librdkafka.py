"""Produces with the settings in SETTINGS_JSON. Usage: SETTINGS_JSON TOPIC COUNT PAUSE_MS"""

import json
import sys
import time

from confluent_kafka import KafkaError, Producer

settings, topic, count, pause_ms = sys.argv[1:]
errors = []


def on_error(error):
    if error.code() == KafkaError._AUTHENTICATION:
        errors.append(error)


def on_delivery(error, _):
    if error is not None:
        errors.append(error)


producer = Producer({**json.loads(settings), "error_cb": on_error})
for _ in range(int(count)):
    producer.produce(topic, b"tea", on_delivery=on_delivery)
    while len(producer) > 0 and not errors:
        producer.poll(0.05)
    if errors:
        sys.exit(str(errors[0]))
    time.sleep(int(pause_ms) / 1000)
