import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type MockRequest, mockService, ok, type Reply } from "../../console/server/mock-service.test.support.ts";
import { splitSchemaId } from "../../schemas/schema-id.ts";
import { avroRecord, MockRegistry } from "./mock-registry.test.support.ts";
import { recordEncoder } from "./record-encoder.ts";
import { SchemaRegistry } from "./schema-registry.ts";
import { parseNewSchema, UncheckedSchemaFailure } from "./subjects.ts";

async function open(t: TestContext, mock = new MockRegistry(), respond = mock.respond) {
  const service = await mockService(respond);
  t.after(service.close);
  const registry = new SchemaRegistry(service.url);
  return { mock, registry, subjects: registry.subjects };
}

const avro = (schema: string) => ({ type: "AVRO", schema, references: [] }) as const;
const withField = (field: string) => `{"type":"record","name":"Order","fields":[${field}]}`;
const NUMERIC_ID = avro(withField('{"name":"id","type":"int"}'));

async function decoded(registry: SchemaRegistry, bytes: Uint8Array): Promise<string> {
  const named = splitSchemaId("value", bytes, []);
  assert.ok(named?.id);
  await registry.load([{ id: named.id, subject: "orders" }]);
  return JSON.stringify(registry.decode(named, "orders").value);
}

test("the default value of a long keeps all its digits, both in the shown schema and in a record that omits the field", async (t) => {
  const { mock, registry, subjects } = await open(t);
  const long = '{"name":"until","type":"long","default":9223372036854775807}';
  mock.add("orders", { schema: withField(`${long},{"name":"far","type":"double","default":10000000000000000}`) });
  assert.match((await subjects.versions("orders")).versions[0].schema, /\n +"default": 9223372036854775807\n/);
  const bytes = await registry.encode({ subject: "orders", version: 1 }, "{}");
  assert.equal(await decoded(registry, bytes), '{"until":"9223372036854775807","far":10000000000000000}');
});

test("a schema is checked against all versions if the compatibility level is transitive", async (t) => {
  const { mock, subjects } = await open(t);
  for (const field of ["id", "note"]) mock.add("orders", { schema: avroRecord(field) });
  assert.equal((await subjects.check("orders", NUMERIC_ID)).isCompatible, true);
  mock.compatibility = "BACKWARD_TRANSITIVE";
  const messages = ["The field id has another type in version 1."];
  assert.deepEqual(await subjects.check("orders", NUMERIC_ID), { isCompatible: false, messages });
  await assert.rejects(subjects.register("orders", NUMERIC_ID), /HTTP 409 \(The field id has another type/);
});

test("the compatibility check falls back to the latest version if the registry requires a version, as Karapace does", async (t) => {
  const mock = new MockRegistry();
  mock.add("orders", { schema: avroRecord("id") });
  const { subjects } = await open(t, mock, (request: MockRequest) =>
    request.line.includes("/versions?") ? { status: 404, answer: { detail: "Not Found" } } : mock.respond(request),
  );
  assert.equal((await subjects.check("orders", NUMERIC_ID)).isCompatible, false);
});

test("the reason for an incompatibility is fetched for the latest version if the registry omits it, as Apicurio does", async (t) => {
  const { subjects } = await open(t, undefined, ({ line }) =>
    ok({ is_compatible: false, ...(line.includes("/latest") ? { reason: "INT is not STRING" } : {}) }),
  );
  assert.deepEqual(await subjects.check("orders", NUMERIC_ID), {
    isCompatible: false,
    messages: ["INT is not STRING"],
  });
});

test("a failed compatibility check throws UncheckedSchema only if the schema has references", async (t) => {
  const answer = { error_code: 42201, message: "Could not execute compatibility rule on invalid Avro schema" };
  const { subjects } = await open(t, undefined, () => ({ status: 422, answer }));
  const references = [{ name: "Line", subject: "line", version: 1 }];
  await assert.rejects(subjects.check("orders", { ...NUMERIC_ID, references }), UncheckedSchemaFailure);
  await assert.rejects(subjects.check("orders", NUMERIC_ID), (error) => !(error instanceof UncheckedSchemaFailure));
});

test("the global compatibility level is also reported for a subject whose level is NONE", async (t) => {
  const { subjects } = await open(t, undefined, ({ line }) =>
    ok(line.endsWith("/versions") ? [] : { compatibilityLevel: line === "GET /config" ? "FULL" : "NONE" }),
  );
  const { compatibility, globalCompatibility } = await subjects.versions("orders");
  assert.deepEqual([compatibility, globalCompatibility], ["NONE", "FULL"]);
});

test("a Protobuf schema that is stored as a descriptor is shown as JSON", async (t) => {
  const { mock, subjects } = await open(t);
  // The FileDescriptorProto of: message M { string s = 1; }
  const stored = { schemaType: "PROTOBUF", schema: "CgFhIg4KAU0SCQoBcxgBIAEoCWIGcHJvdG8z" };
  mock.add("orders", stored);
  const [{ descriptor = "" }] = (await subjects.versions("orders")).versions;
  assert.deepEqual(JSON.parse(descriptor).message_type, [
    { name: "M", field: [{ name: "s", number: 1, label: "LABEL_OPTIONAL", type: "TYPE_STRING" }] },
  ]);
});

test("a 404 from the registry's web server results in advice to check the path in the address", async (t) => {
  const answer = { error_code: 0, message: "Could not find resource" };
  const { subjects } = await open(t, undefined, () => ({ status: 404, answer }));
  await assert.rejects(subjects.list(), { advice: "Check the path in its address." });
});

test("encoding with an unknown version fails with an error that names the version and the subject", async (t) => {
  const { mock, registry } = await open(t);
  mock.add("orders", NUMERIC_ID);
  await assert.rejects(registry.encode({ subject: "orders", version: 9 }, "{}"), /has no version 9 of orders/);
});

test("a schema's file in place of its subject results in advice to register it", async (t) => {
  const service = await mockService(new MockRegistry().respond);
  t.after(service.close);
  await assert.rejects(recordEncoder({ urls: [service.url] }, { schema: "order.avsc" }), {
    message: /has no subject order\.avsc/,
    advice: /holdfast schema register SUBJECT order\.avsc/,
  });
});

test("deleted versions and subjects are no longer listed, but their records are still decoded", async (t) => {
  const { mock, registry, subjects } = await open(t);
  for (const field of ["id", "note"]) mock.add("shop/orders", { schema: avroRecord(field) });
  const bytes = await registry.encode({ subject: "shop/orders", version: 2 }, '{"note":"a"}');
  await subjects.delete("shop/orders", 2);
  assert.deepEqual(await subjects.list(), [{ name: "shop/orders", type: "AVRO", version: 1 }]);
  await assert.rejects(subjects.delete("shop/orders", 2), /version 2 of shop\/orders: HTTP 404 \(It was soft deleted/);
  await assert.rejects(subjects.delete("shop/orders", 3), /has no version 3 of shop\/orders/);
  await subjects.delete("shop/orders", null);
  assert.deepEqual(await subjects.list(), []);
  assert.equal(await decoded(registry, bytes), '{"note":"a"}');
});

test("the error for a rejected change includes the registry's reason", async (t) => {
  const { mock, subjects } = await open(t);
  await assert.rejects(subjects.register("orders", avro("{")), /HTTP 422 \(Invalid schema\)/);
  const referring = { ...NUMERIC_ID, references: [{ name: "Line", subject: "line", version: 1 }] };
  await assert.rejects(subjects.register("orders", referring), /No schema reference found for subject "line"/);
  await subjects.register("line", avro(avroRecord("sku")));
  await subjects.register("orders", referring);
  await assert.rejects(subjects.delete("line", null), /references exist to the schema/);
  mock.isReadOnly = true;
  await assert.rejects(subjects.delete("orders", null), /Subject orders is in read-only mode/);
  // A request may omit fields that the type requires.
  assert.throws(() => parseNewSchema({ ...NUMERIC_ID, references: [{ name: "Line" } as never] }), /Invalid reference/);
});

test("a request that exceeds the registry's rate limit is retried", async (t) => {
  const mock = new MockRegistry();
  for (const subject of ["a", "b"]) mock.add(subject, NUMERIC_ID);
  const rejections: Reply[] = [
    { status: 503, answer: undefined, headers: { "Retry-After": new Date(0).toUTCString() } },
    { status: 429, answer: { error_code: 429, message: "Too Many Requests" } },
  ];
  const respond = (request: MockRequest): Reply =>
    (request.line.includes("/b/") ? rejections.pop() : undefined) ?? mock.respond(request);
  const { subjects } = await open(t, mock, respond);
  assert.deepEqual(
    (await subjects.list()).map(({ version }) => version),
    [1, 1],
  );
  assert.deepEqual(rejections, []);
});

test("a long Retry-After is reported immediately, and no further requests are sent meanwhile", async (t) => {
  let requests = 0;
  const { subjects } = await open(t, undefined, () => {
    requests++;
    return { status: 429, answer: undefined, headers: { "Retry-After": "30" } };
  });
  const expected = { message: /rejected the request for .*HTTP 429/, advice: /limits the rate.*try again in 30 s/ };
  await assert.rejects(subjects.list(), expected);
  await assert.rejects(subjects.versions("orders"), expected);
  assert.equal(requests, 1);
});

test("a change of meaning is refused although another registry would accept it", async (t) => {
  const timed = (unit: string) =>
    avro(withField(`{"name":"at","type":{"type":"long","logicalType":"timestamp-${unit}"}}`));
  const mock = new MockRegistry();
  const lenient = (request: MockRequest): Reply => {
    if (request.line.startsWith("POST /compatibility")) return ok({ is_compatible: true });
    if (request.line.includes("?deleted=true")) return { status: 404, answer: { error_code: 40403 } };
    assert.ok(request.line.startsWith("GET"), "nothing is registered");
    return mock.respond(request);
  };
  const { registry } = await open(t, mock, lenient);
  mock.add("orders", timed("millis"));
  const { isCompatible, messages } = await registry.check("orders", timed("micros"));
  assert.equal(isCompatible, false);
  assert.match(messages[0], /at at: timestamp-millis is read as timestamp-micros, so 2026.* becomes 1970/);
  await assert.rejects(registry.register("orders", timed("micros")), /not compatible with orders/);
});
