import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { toDescriptor } from "../../src/schemas/protobuf/descriptor-writer.ts";
import { ProtoSchema } from "../../src/schemas/protobuf/proto-schema.ts";
import { askRegistry } from "../support/registry-requests.ts";

const proto = (schema: string, more = {}) => ({ schemaType: "PROTOBUF", schema, ...more });
const descriptor = (text: string): string => toDescriptor(new ProtoSchema(text, []));
const UNIT = `syntax = "proto3"; import "google/protobuf/descriptor.proto";
  extend google.protobuf.FieldOptions { string unit = 50001; }`;
/** Texts as Confluent's registry stores them, each with a request that Holdfast now prints differently. */
const EARLIER = [
  [
    'syntax = "proto3";\n\nmessage M {\n  map<int32, N> all = 1;\n\n  message N {}\n}\n',
    'syntax = "proto3"; message M { message N {} map<int32, N> all = 1; }',
  ],
  [
    '\nimport "a.proto";\n\nmessage M {\n  optional bytes b = 1 [default = ab];\n  optional string s = 2 [default = "Ã©"];\n}\n',
    'import weak "a.proto"; message M { optional bytes b = 1 [default = "ab"]; optional string s = 2 [default = "\\303\\251"]; }',
  ],
  [
    `syntax = "proto3";\n\nimport "google/protobuf/descriptor.proto";\n\nmessage M {\n  float t = 1 [json_name = "t"];\n}\n
extend .google.protobuf.FieldOptions {\n  string unit = 50001 [json_name = "unit"];\n}\n`,
    descriptor(`${UNIT} message M { float t = 1 [(unit) = "K"]; }`),
  ],
];
let cluster: Holdfast;

before(async () => {
  cluster = await Holdfast.start({ brokers: 1 });
  await cluster.createTopic({ name: "_schemas", partitions: 1, configs: { "cleanup.policy": "compact" } });
  const records = EARLIER.map(([schema], at) => ({
    key: JSON.stringify({ keytype: "SCHEMA", subject: `earlier${at}`, version: 1, magic: 1 }),
    value: JSON.stringify({ subject: `earlier${at}`, version: 1, id: 70 + at, ...proto(schema), deleted: false }),
  }));
  await cluster.produce("_schemas", records);
});
after(() => cluster.stop());

/** Returns the version that a request finds or registers, or else the status. */
async function post(path: string, body: object): Promise<number> {
  const { status, json } = await askRegistry(cluster.registryUrl, `POST /subjects/${path}`, body);
  return status === 200 ? (json as { version: number }).version : status;
}

test("a schema that was stored with another text keeps its id", async () => {
  for (const [at, [, schema]] of EARLIER.entries())
    for (const path of [`earlier${at}`, `earlier${at}/versions`]) {
      const { json } = await askRegistry(cluster.registryUrl, `POST /subjects/${path}`, proto(schema));
      assert.equal((json as { id: number }).id, 70 + at, path);
    }
});

test("text in Confluent's layout finds a schema whose maps were left in place", async () => {
  const [[layout, source]] = EARLIER;
  assert.deepEqual([await post("layout/versions", proto(source)), await post("layout", proto(layout))], [1, 1]);
});

test("a descriptor finds the .proto file that it was compiled from, with the same custom options", async () => {
  const source = (unit: string): string =>
    `${UNIT} message M { map<string, M> by_id = 2; float t = 1 [(unit) = "${unit}"]; }`;
  for (const [subject, query] of [
    ["plain", ""],
    ["normalized", "?normalize=true"],
  ]) {
    for (const unit of ["K", "C"]) await post(`${subject}/versions${query}`, proto(source(unit)));
    const found = ["K", "C", "F"].map((unit) => post(subject + query, proto(descriptor(source(unit)))));
    assert.deepEqual(await Promise.all(found), [1, 2, 404]);
    const { text } = await askRegistry(
      cluster.registryUrl,
      `GET /subjects/${subject}/versions/1/schema?format=serialized`,
    );
    assert.equal(await post(`${subject}/versions${query}`, proto(text)), 1);
  }
});

test("the version −1 makes an earlier schema the latest again, once", async () => {
  const versions: number[] = [];
  for (const [owner, version] of [["a"], ["b"], ["a"], ["a", -1], ["a", -1]])
    versions.push(await post("again/versions", { schema: `{"type":"int","owner":"${owner}"}`, version }));
  assert.deepEqual(versions, [1, 2, 1, 3, 3]);
});

test("a lookup with confluent:version finds the version of that number", async () => {
  const body = (properties: object) => ({ schema: '"long"', metadata: { properties } });
  await post("owned/versions", body({ owner: "a" }));
  const lookUp = (version: string, owner: string) => post("owned", body({ owner, "confluent:version": version }));
  assert.deepEqual([await lookUp("1", "a"), await lookUp("2", "a"), await lookUp("1", "b")], [1, 404, 404]);
});

test("a lookup finds references in any order, repeated or qualified, and searches every context", async () => {
  const [a, b] = ["A", "B"].map((name) => ({ name: `${name}.proto`, subject: name, version: 1 }));
  for (const { subject } of [a, b]) await post(`:.far:${subject}/versions`, proto(`message ${subject} {}`));
  const both = (...references: object[]) => proto('import "A.proto"; import "B.proto"; message M {}', { references });
  await post("both/versions", { schema: '"int"' });
  assert.equal(await post(":.far:both/versions", both(a, b)), 1);
  assert.equal(await post(":.far:both", both(b, { ...a, subject: ":.far:A" }, b)), 1);
  assert.equal(await post("both", both(a, b)), 1);
  assert.equal(await post(":.far:both", both(a)), 404);
});
