"""Confluent's Protobuf serializer for Python, driven by test/support/protobuf-serializers.ts."""

import json
import sys
from pathlib import Path

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import (
    ProtobufDeserializer,
    ProtobufSerializer,
)
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

for job in json.loads(sys.argv[2]):
    files = descriptor_pb2.FileDescriptorSet.FromString(Path(job["files"]).read_bytes()).file
    top, *nested = job["message"].split(".")[1:]
    message = message_factory.GetMessages(files)[f"shop.{top}"].DESCRIPTOR
    for name in nested:
        message = message.nested_types_by_name[name]
    kind = message_factory.GetMessageClass(message)
    client = SchemaRegistryClient({"url": sys.argv[1], "timeout": 60})
    context = SerializationContext(job["topic"], MessageField.VALUE)
    if job["mode"] == "read":
        value = ProtobufDeserializer(kind, {}, client)(bytes.fromhex(job["bytes"]), context)
        print(value.DESCRIPTOR.full_name, value.SerializeToString().hex())
        continue
    config = {
        "auto.register.schemas": job["mode"] == "register",
        "use.latest.version": job["mode"] == "latest",
        "normalize.schemas": job["mode"] == "normalize",
    }
    print(ProtobufSerializer(kind, client, config)(json_format.Parse(job["json"], kind()), context).hex())
