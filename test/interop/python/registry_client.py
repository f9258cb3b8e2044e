"""Confluent's serializers for Python, driven by test/support/registry-clients.ts."""

import functools
import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory, text_format

COMMON = 'name: "shop/common.proto" package: "shop" syntax: "proto3" message_type { name: "Note" }'
ORDER = """name: "order.proto" package: "shop" syntax: "proto3" dependency: "shop/common.proto"
message_type { name: "Other" field { name: "note" number: 1 type_name: ".shop.Note" type: TYPE_MESSAGE } }
message_type {
  name: "Order"
  field { name: "id" number: 1 type: TYPE_INT32 }
  field { name: "counts" number: 2 label: LABEL_REPEATED type: TYPE_MESSAGE type_name: ".shop.Order.CountsEntry" }
  nested_type {
    name: "CountsEntry" options { map_entry: true }
    field { name: "key" number: 1 type: TYPE_STRING } field { name: "value" number: 2 type: TYPE_INT32 }
  }
}"""


def client():
    return SchemaRegistryClient({"url": sys.argv[1], "timeout": 30, "retries.wait.ms": 10})


def with_avro(order, version):
    fields = [{"name": "id", "type": "int"}, {"name": "counts", "type": {"type": "map", "values": "int"}}]
    schema = json.dumps({"type": "record", "name": "Order", "doc": version, "fields": fields})
    return order, AvroSerializer(client(), schema), AvroDeserializer(client())


def with_json(order, version):
    schema = json.dumps({"title": version, "type": "object", "properties": {"id": {"type": "integer"}}})
    return order, JSONSerializer(schema, client()), JSONDeserializer(None, schema_registry_client=client())


def with_protobuf(order, version):
    files = [text_format.Parse(text, descriptor_pb2.FileDescriptorProto()) for text in (COMMON, ORDER)]
    files[1].options.java_package = version
    message = message_factory.GetMessages(files)["shop.Order"]
    return message(**order), ProtobufSerializer(message, client()), ProtobufDeserializer(message, {}, client())


def create(topic, number):
    prepare = {"avro": with_avro, "json": with_json, "protobuf": with_protobuf}[topic]
    return prepare({"id": int(number), "counts": {"é": 2}}, f"v{number}")


# A line that is repeated uses the same serializer and deserializer, with the ids that they have cached.
create_once = functools.cache(create)
for line in sys.stdin:
    topic, number = line.split()
    value, serialize, deserialize = create_once(topic, number)
    context = SerializationContext(topic, MessageField.VALUE)
    data = serialize(value, context)
    assert deserialize(data, context) == value
    new_value, _, new_deserializer = create(topic, number)
    assert new_deserializer(data, context) == new_value
    print(data.hex(), flush=True)
