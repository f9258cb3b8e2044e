// Confluent's Protobuf serializer for JavaScript, driven by test/support/protobuf-serializers.ts.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

const [folder, url, jobs] = process.argv.slice(2);
const require = createRequire(join(folder, "package.json"));
const confluent = require("@confluentinc/schemaregistry");
const { createFileRegistry, fromBinary, fromJsonString, toBinary } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");

const { VALUE } = confluent.SerdeType;

for (const { topic, mode, message, json, bytes, files } of JSON.parse(jobs)) {
  const types = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(files)));
  const client = new confluent.SchemaRegistryClient({ baseURLs: [url] });
  if (mode === "read") {
    const deserializer = new confluent.ProtobufDeserializer(client, VALUE, {});
    const value = await deserializer.deserialize(topic, Buffer.from(bytes, "hex"));
    console.log(value.$typeName, Buffer.from(toBinary(types.getMessage(value.$typeName), value)).toString("hex"));
    continue;
  }
  const serializer = new confluent.ProtobufSerializer(client, VALUE, {
    autoRegisterSchemas: mode === "register",
    useLatestVersion: mode === "latest",
    normalizeSchemas: mode === "normalize",
  });
  const type = types.getMessage(message);
  serializer.registry.add(type);
  console.log((await serializer.serialize(topic, fromJsonString(type, json))).toString("hex"));
}
