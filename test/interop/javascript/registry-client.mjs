// Confluent's serializers for JavaScript, driven by test/support/registry-clients.ts.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";

const [folder, urls] = process.argv.slice(2);
const require = createRequire(join(folder, "package.json"));
const confluent = require("@confluentinc/schemaregistry");
const { create, createFileRegistry, fromJson } = require("@bufbuild/protobuf");
const { FileDescriptorProtoSchema } = require("@bufbuild/protobuf/wkt");

const { VALUE } = confluent.SerdeType;
const client = () => new confluent.SchemaRegistryClient({ baseURLs: urls.split(","), retriesWaitMs: 10 });

async function registered(topic, schema, Serializer) {
  await client().register(`${topic}-value`, { schemaType: topic.toUpperCase(), schema: JSON.stringify(schema) });
  return new Serializer(client(), VALUE, { useLatestVersion: true });
}

const FORMATS = {
  async avro(order, doc) {
    const fields = [
      { name: "id", type: "int" },
      { name: "counts", type: { type: "map", values: "int" } },
    ];
    return [
      order,
      await registered("avro", { type: "record", name: "Order", doc, fields }, confluent.AvroSerializer),
      confluent.AvroDeserializer,
    ];
  },
  async json(order, title) {
    return [
      order,
      await registered("json", { title, type: "object" }, confluent.JsonSerializer),
      confluent.JsonDeserializer,
    ];
  },
  async protobuf(order, javaPackage) {
    const field = (name, number, type, more) => ({ name, jsonName: name, number, type: `TYPE_${type}`, ...more });
    const entry = {
      name: "CountsEntry",
      options: { mapEntry: true },
      field: [field("key", 1, "STRING"), field("value", 2, "INT32")],
    };
    const counts = field("counts", 2, "MESSAGE", { label: "LABEL_REPEATED", typeName: ".shop.Order.CountsEntry" });
    const messageType = [{ name: "Order", field: [field("id", 1, "INT32"), counts], nestedType: [entry] }];
    const file = { name: "order.proto", package: "shop", syntax: "proto3", options: { javaPackage }, messageType };
    const type = createFileRegistry(fromJson(FileDescriptorProtoSchema, file), () => undefined).getMessage(
      "shop.Order",
    );
    const serializer = new confluent.ProtobufSerializer(client(), VALUE, { autoRegisterSchemas: true });
    serializer.registry.add(type);
    return [create(type, order), serializer, confluent.ProtobufDeserializer];
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [topic, round] = line.split(" ");
  const order = { id: Number(round), counts: { é: 2 } };
  const [value, serializer, Deserializer] = await FORMATS[topic](order, `v${round}`);
  const data = await serializer.serialize(topic, value);
  const { id, counts } = await new Deserializer(client(), VALUE, {}).deserialize(topic, data);
  assert.deepEqual({ id, counts: { ...counts } }, order);
  console.log(data.toString("hex"));
}
