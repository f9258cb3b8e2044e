"""A correct program with Confluent's serializers for Avro or Protobuf, which registers its own output schema."""

import json
import os
import sys

from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.serialization import (
    MessageField,
    SerializationContext,
    SerializationError,
)

BROKERS = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}
REGISTRY = SchemaRegistryClient({"url": os.environ["HOLDFAST_REGISTRY_URL"]})
ORDERS, INVOICES = (SerializationContext(topic, MessageField.VALUE) for topic in ("orders", "invoices"))
MESSAGES = """name: "invoice.proto" syntax: "proto3"
message_type { name: "Order" field { name: "id" number: 1 type: TYPE_INT32 } }
message_type { name: "Invoice" field { name: "order" number: 2 type: TYPE_INT64 } }"""


def with_avro():
    from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer

    schema = json.dumps({"type": "record", "name": "Invoice", "fields": [{"name": "order", "type": "long"}]})
    read, write = AvroDeserializer(REGISTRY), AvroSerializer(REGISTRY, schema)
    return lambda value: write({"order": read(value, ORDERS)["id"]}, INVOICES)


def with_protobuf():
    from confluent_kafka.schema_registry.protobuf import (
        ProtobufDeserializer,
        ProtobufSerializer,
    )
    from google.protobuf import descriptor_pb2, message_factory, text_format

    types = message_factory.GetMessages([text_format.Parse(MESSAGES, descriptor_pb2.FileDescriptorProto())])
    read, write = ProtobufDeserializer(types["Order"], {}, REGISTRY), ProtobufSerializer(types["Invoice"], REGISTRY)
    return lambda value: write(types["Invoice"](order=read(value, ORDERS).id), INVOICES)


def exit_on_error(error, _message):
    if error is not None:
        sys.exit(str(error))


invoice_for = with_avro() if sys.argv[1] == "avro" else with_protobuf()
producer = Producer({**BROKERS, "enable.idempotence": True})
consumer = Consumer({**BROKERS, "group.id": "billing", "enable.auto.commit": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["orders"])
while True:
    messages = [message for message in consumer.consume(100, 0.1) if not message.error()]
    for message in messages:
        try:
            if message.value() is not None:
                producer.produce("invoices", invoice_for(message.value()), message.key(), on_delivery=exit_on_error)
        except SerializationError:
            print(f"Skipping offset {message.offset()}", file=sys.stderr)
    if messages:
        producer.flush()
        consumer.commit(asynchronous=False)
