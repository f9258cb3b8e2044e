import assert from "node:assert/strict";
import { test } from "node:test";
import kafkajs from "kafkajs";
import { basicAuthorization } from "../../src/admin/client/service-address.ts";
import { subjectSegment } from "../../src/admin/registry/registry-http.ts";
import { Holdfast } from "../../src/index.ts";
import { askRegistry, ORDER_SCHEMA, type RequestOptions, registerSchema } from "../support/registry-requests.ts";
import { sample, unlessAllVariants } from "../support/variants.ts";

const { CompressionTypes, Kafka, logLevel, Partitioners } = kafkajs;
const ORDER = { schema: ORDER_SCHEMA };
const framed = (id: number, ...bytes: number[]) => ({ value: Buffer.of(0, 0, 0, 0, id, ...bytes) });

test("records are encoded and decoded through registryUrl, which outlasts each broker", async () => {
  await using cluster = await Holdfast.start({ topics: ["orders:1"] });
  const url = cluster.registryUrl;
  assert.deepEqual((await askRegistry(url, "GET /subjects")).json, []);
  await assert.rejects(cluster.records("_schemas"), /_schemas/, "reading creates nothing");
  await registerSchema(url, "orders-value", ORDER);
  await (await cluster.leader("_schemas")).kill();
  await registerSchema(url, "orders-key", { schema: '"string"' });
  const schemas = { schema: "orders-value", keySchema: "orders-key@1" };
  await cluster.produce("orders", [{ key: '"a"', value: { id: 7 } }], schemas);
  await assert.rejects(cluster.produce("orders", ['{"id":1}', '{"id":"x"}'], schemas), {
    code: "INVALID_ARGUMENT",
    message: 'The value of `records[1]` does not match orders-value. id is "x"; expected a 64-bit integer.',
  });
  for (const [id, message] of [
    [Number.NaN, /^The field `id` of `records\[0\].value` is NaN, .* such as "NaN"\.$/],
    [Buffer.of(1), /is bytes, .* such as "0x00ff"\.$/],
  ] as const)
    await assert.rejects(cluster.produce("orders", [{ value: { id } }], schemas), {
      code: "INVALID_ARGUMENT",
      message,
    });
  const { guid } = (await askRegistry(url, "GET /subjects/orders-value/versions/1")).json as { guid: string };
  const withGuid = { value: Buffer.from(`01${guid.replaceAll("-", "")}10`, "hex") };
  await cluster.produce("orders", ['{"plain":true}', framed(99), withGuid, { value: Buffer.alloc(20, 1) }]);
  const [order, plain, unknown, byGuid, binary] = await cluster.records("orders");
  assert.deepEqual(byGuid.json(), { id: 8 });
  assert.throws(() => binary.json(), /JSON/);
  assert.deepEqual([order.keyJson(), order.json(), plain.json()], ["a", { id: 7 }, { plain: true }]);
  assert.deepEqual([...(order.value ?? [])], [0, 0, 0, 0, 1, 14]);
  assert.throws(() => unknown.json(), /has no schema 99/);
  await using connected = await Holdfast.connect({ bootstrapServers: cluster.bootstrapServers, registryUrl: url });
  await connected.waitFor("record", { topic: "orders", where: (record) => record.json<{ id: number }>().id === 7 });
});

test("a restore brings back the subjects of its snapshot, and later ids keep their schemas", async () => {
  const topics = [{ name: "later", partitions: 1, configs: { "holdfast.value.payload.validation": "true" } }];
  await using cluster = await Holdfast.start({ brokers: 1, topics });
  const url = cluster.registryUrl;
  const get = async (path: string) => Object((await askRegistry(url, `GET ${path}`)).json);
  await registerSchema(url, "orders-value", ORDER);
  const snapshot = await cluster.snapshot();
  // The outer schema has the same text and reference in each round, but not the same meaning.
  const registerList = async (type: string): Promise<number> => {
    await registerSchema(url, "item", {
      schema: `{"type":"record","name":"I","fields":[{"name":"v","type":"${type}"}]}`,
    });
    const references = [{ name: "I", subject: "item", version: 1 }];
    return registerSchema(url, "later-value", { schema: '{"type":"array","items":"I"}', references });
  };
  const ids: number[] = [];
  for (const type of ["int", "string", "int"]) {
    ids.push(await registerList(type));
    await cluster.restore(snapshot);
    assert.deepEqual(await get("/subjects?deleted=true"), ["orders-value"]);
  }
  assert.deepEqual(ids, [3, 5, 3]);
  assert.deepEqual(await get("/schemas/ids/3/versions?deleted=true"), []);
  const { guid } = await get("/schemas/ids/2");
  assert.match((await get(`/schemas/guids/${guid}`)).schema, /"int"/);

  assert.equal(await registerList("boolean"), 7);
  await cluster.produce("later", [framed(3, 2, 10, 0), framed(5, 2, 2, 97, 0), framed(7, 2, 1, 0)]);
  const values = (await cluster.records("later")).map((each) => each.json());
  assert.deepEqual(values, [[{ v: 5 }], [{ v: "a" }], [{ v: true }]]);
  await assert.rejects(cluster.produce("later", [framed(5, 2, 10, 0)]), /does not match schema 5/);

  await cluster.restore(snapshot);
  assert.equal(await registerList("int"), 3);
  for (const query of ["", "?permanent=true"]) await askRegistry(url, `DELETE /subjects/later-value${query}`);
  assert.equal((await get("/schemas/ids/3")).error_code, 40403);
  assert.equal(await registerList("int"), 8);
});

test("after a restore, a user may read the removed schemas of its topics and what they reference", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, secure: { users: { shop: "a" } } });
  await cluster.createAcl({ user: "shop", operation: "read", topic: "orders" });
  const snapshot = await cluster.snapshot();
  const url = cluster.registryUrl;
  const { ssl, sasl } = cluster.clientSettings!.kafkajs;
  const as = (login: string): RequestOptions => ({ ...ssl, headers: { Authorization: basicAuthorization(login) } });
  const [admin, shop] = [`admin:${sasl.password}`, "shop:a"].map(as);
  await registerSchema(url, "secret-value", { schema: '"int"' }, admin);
  await registerSchema(url, "shared", ORDER, admin);
  const references = [{ name: "Order", subject: "shared", version: 1 }];
  await registerSchema(url, "orders-value", { schema: '["Order"]', references }, admin);
  await cluster.restore(snapshot);
  const get = (path: string) => askRegistry(url, `GET ${path}`, undefined, shop);
  const [{ subject, version }] = Object((await get("/schemas/ids/3")).json).references;
  assert.equal(Object((await get(`/subjects/${subject}/versions/${version}`)).json).schema, ORDER_SCHEMA);
  for (const path of ["/schemas/ids/1", `/subjects/${subject}/versions/1`]) assert.equal((await get(path)).status, 403);
});

test("no response names a topic, subject or context that the user may not describe", async () => {
  await using cluster = await Holdfast.start({ brokers: 1, secure: { users: { shop: "a" } } });
  for (const topic of ["orders", "short", "tea"]) await cluster.createAcl({ user: "shop", operation: "all", topic });
  const url = cluster.registryUrl;
  const { ssl, sasl } = cluster.clientSettings!.kafkajs;
  const as = (login: string): RequestOptions => ({ ...ssl, headers: { Authorization: basicAuthorization(login) } });
  const [admin, shop] = [`admin:${sasl.password}`, "shop:a"].map(as);
  const schema = { schema: '"int"' };
  for (const subject of ["secret-value", ":.secret:payroll-value", ":.open:orders-value"])
    await registerSchema(url, subject, schema, admin);
  await registerSchema(url, "orders-value", ORDER, admin);
  const association = (resourceName: string, subject: string) => ({
    ...{ resourceName, resourceNamespace: "n", resourceId: resourceName, resourceType: "topic" },
    associations: [{ subject, associationType: "value", lifecycle: "WEAK" }],
  });
  for (const [line, body] of [
    ["PUT /config/short", { alias: "secret-value" }],
    ["POST /associations", association("secret", "orders-value")],
    ["POST /associations", association("tea", "secret-value")],
    ["PUT /mode/secret-value", { mode: "READONLY" }],
  ] as const)
    assert.equal((await askRegistry(url, line, body, admin)).status, 200, line);
  const cases: [string, number, object?][] = [
    ...["subjects", "schemas?aliases=true", "contexts"].map((path): [string, number] => [`GET /${path}`, 200]),
    ["GET /schemas/ids/1", 403],
    ["GET /schemas/ids/1/subjects", 403],
    ["GET /subjects/short/versions", 403],
    ["POST /subjects/short/versions", 403, schema],
    ["POST /subjects/short", 403, schema],
    ["POST /compatibility/subjects/short/versions", 403, schema],
    ["DELETE /subjects/short", 403],
    ["GET /config/short", 200],
    ["GET /config/short?defaultToGlobal=true", 200],
    ["PUT /config/short", 200, { compatibility: "NONE" }],
    ["DELETE /config/short", 200],
    ["DELETE /subjects/orders-value", 409],
    ["GET /associations/resources/tea", 200],
    ["DELETE /associations/resources/tea", 422],
  ];
  for (const [line, expected, body] of cases) {
    const { status, text } = await askRegistry(url, line, body, shop);
    assert.equal(status, expected, `${line}: ${text}`);
    assert.doesNotMatch(text, /secret|payroll/, line);
  }
  const get = (path: string, login = shop) => askRegistry(url, `GET ${path}`, undefined, login);
  assert.deepEqual((await get("/contexts")).json, [".", ".open"]);
  assert.deepEqual((await get("/contexts", admin)).json, [".", ".open", ".secret"]);
  assert.match((await get("/subjects/named-value/versions")).text, /Describe on the topic named/);
  const guesses = await Promise.all(["payroll", "wrong"].map((name) => get(`/schemas/ids/1?subject=${name}-value`)));
  assert.equal(guesses[0].text, guesses[1].text);
  await askRegistry(url, "PUT /config/:.secret:", { compatibility: "FULL" }, admin);
  await askRegistry(url, "PUT /mode/:.secret:", { mode: "READONLY" }, admin);
  for (const path of [
    "/schemas/ids/1?subject=:.NAME:orders-value",
    "/contexts/.NAME/schemas/ids/1/versions",
    "/contexts/.NAME/config",
    "/config/:.NAME:",
    "/mode/:.NAME:",
  ]) {
    const [right, wrong] = await Promise.all(["secret", "wrong"].map((name) => get(path.replace("NAME", name))));
    assert.deepEqual([right.status, right.text], [403, wrong.text], path);
  }
  for (const path of ["/schemas/ids/99", "/contexts/.open/schemas/ids/99"]) assert.equal((await get(path)).status, 404);
  assert.equal((await get("/contexts/.open/config")).status, 200);
});

test("a subject cannot be named like a dot segment of a URL", async () => {
  await using cluster = await Holdfast.start({ brokers: 1 });
  for (const name of [".", ".."]) {
    const { status, text } = await askRegistry(
      cluster.registryUrl,
      `POST /subjects/${subjectSegment(name)}/versions`,
      ORDER,
    );
    assert.equal(status, 422);
    assert.match(text, /URLs cannot contain these names/);
  }
  assert.equal(await registerSchema(cluster.registryUrl, "...", ORDER), 1);
});

test("requests that are too large, or that any web page could send, are rejected", async () => {
  await using cluster = await Holdfast.start({ brokers: 1 });
  const url = `${cluster.registryUrl}/subjects/s/versions`;
  const large = await fetch(url, { method: "POST", body: Buffer.alloc(5 << 20, " ") });
  assert.deepEqual(await large.json(), { error_code: 413, message: "The request has more than 4194304 bytes." });
  const register = (count: number) => {
    const properties = Object.fromEntries(Array.from({ length: count }, (_, at) => [`p${at}`, '",[{']));
    return askRegistry(url, "POST ", { ...ORDER, metadata: { properties } });
  };
  assert.equal((await register(9900)).status, 200);
  assert.match((await register(10_000)).text, /413.*more than 10000 JSON values/);
  const untyped = await fetch(url, {
    method: "POST",
    headers: { Origin: "null" },
    body: Buffer.from(JSON.stringify(ORDER)),
  });
  assert.equal(untyped.status, 415);
});

test("a list of schemas that is too long is rejected with a limit that works", {
  skip: unlessAllVariants,
}, async () => {
  await using cluster = await Holdfast.start({ brokers: 1 });
  const url = cluster.registryUrl;
  const schema = JSON.stringify({ type: "fixed", name: "F", size: 1, doc: "x".repeat(990_000) });
  for (let at = 0; at < 65; at++) await registerSchema(url, `s${at}`, { schema });
  assert.match((await askRegistry(url, "GET /schemas")).text, /more than 64000000 characters.*limit=64\./);
  assert.equal(Object(await (await fetch(`${url}/schemas?limit=64`)).json()).length, 64);
});

test("without the registry, there is no address, and a topic with validation accepts nothing", async () => {
  const topics = [{ name: "orders", configs: { "confluent.value.schema.validation": "true" } }];
  await using cluster = await Holdfast.start({
    brokers: 1,
    topics,
    properties: { "holdfast.schema.registry": "false" },
  });
  assert.equal(cluster.registryUrl, "");
  await assert.rejects(cluster.produce("orders", ["x"]), /holdfast.schema.registry=false/);
});

for (const mode of sample(["in-process", "processes"] as const)) {
  test(`${mode}: a secured registry requires TLS, a login, and rights on the subject's topic`, async () => {
    await using cluster = await Holdfast.start({ mode, brokers: 1, secure: { users: { shop: "a:b", audit: "c" } } });
    await cluster.createAcl({ user: "shop", operation: "write", topic: "orders" });
    await cluster.createAcl({ user: "audit", operation: "read", topic: "orders" });
    const url = cluster.registryUrl;
    const { ssl, sasl } = cluster.clientSettings!.kafkajs;
    const as = (login: string): RequestOptions => ({ ...ssl, headers: { Authorization: basicAuthorization(login) } });
    const [admin, shop, audit] = [`admin:${sasl.password}`, "shop:a:b", "audit:c"].map(as);
    await registerSchema(url, "secret-value", { schema: '"int"' }, admin);
    await registerSchema(url, "shared", ORDER, admin);
    const references = [{ name: "Order", subject: "shared", version: 1 }];
    await registerSchema(url, "orders-value", { schema: '["Order"]', references }, admin);
    const next = { schema: '["null","Order"]', references };
    const cases: [RequestOptions, string, number, object?][] = [
      [ssl, "GET /subjects", 401],
      [shop, "GET /schemas/ids/3", 200],
      [as("shop:wrong"), "GET /schemas/ids/3", 401],
      [as("nobody:"), "GET /subjects", 401],
      [audit, "GET /subjects/shared/versions/1", 200],
      [audit, "GET /schemas/ids/1", 403],
      [audit, "GET /subjects/secret-value/versions/1", 403],
      [audit, "POST /subjects/orders-value/versions", 403, next],
      [shop, "POST /subjects/shared/versions", 200, ORDER],
      [shop, "POST /subjects/shared", 200, ORDER],
      [shop, "POST /subjects/orders-value/versions", 200, next],
      [
        shop,
        "POST /subjects/orders-key/versions",
        403,
        { ...ORDER, references: [{ name: "x", subject: "secret-value", version: 1 }] },
      ],
      [shop, "DELETE /subjects/orders-value", 403],
      [shop, "PUT /config/orders-value", 403, { compatibility: "NONE" }],
      [shop, "PUT /mode", 403, { mode: "READONLY" }],
    ];
    for (const [login, line, status, body] of cases)
      assert.equal((await askRegistry(url, line, body, login)).status, status, line);
    assert.deepEqual((await askRegistry(url, "GET /subjects", undefined, audit)).json, ["orders-value"]);
    const plain = url.replace("https", "http");
    assert.match((await askRegistry(plain, "GET /subjects")).text, /requires TLS/);
    if (mode === "processes") assert.equal((await askRegistry(plain, "GET /healthz")).status, 200);
    await cluster.produce("orders", [{ value: { id: 1 } }], { schema: "orders-value" });
    assert.deepEqual((await cluster.records("orders"))[0].json(), { id: 1 });
  });

  test(`${mode}: a topic with validation rejects unknown ids and, on request, wrong payloads`, async () => {
    const topics = [
      { name: "ids", partitions: 1, configs: { "confluent.value.schema.validation": "true" } },
      { name: "payloads", partitions: 1, configs: { "holdfast.value.payload.validation": "true" } },
    ] as const;
    await using cluster = await Holdfast.start({ mode, brokers: 1, topics });
    const url = cluster.registryUrl;
    await assert.rejects(cluster.produce("ids", [framed(1, 2)]), /schema 1 is not registered under ids-value/);
    await askRegistry(url, "PUT /config", { compatibility: "NONE" });
    for (const { name } of topics) await registerSchema(url, `${name}-value`, ORDER);
    await registerSchema(url, "payloads-value", {
      schemaType: "JSON",
      schema: '{"type":"string","pattern":"^(a+)+$"}',
    });
    await registerSchema(url, "payloads-value", {
      schemaType: "PROTOBUF",
      schema: "message M { required int32 a = 1; }",
    });
    await cluster.produce("ids", [framed(1, 2), framed(1), { key: "gone", value: null }]);
    await assert.rejects(cluster.produce("ids", [framed(1, 2), "text"]), /The value has no schema id/);
    await assert.rejects(cluster.produce("ids", [framed(2)]), /schema 2 is not registered under ids-value/);
    assert.equal((await cluster.records("ids")).length, 3);

    const json = (text: string) => framed(2, ...Buffer.from(JSON.stringify(text)));
    await cluster.produce("payloads", [framed(1, 2), json("aa"), framed(3, 0, 8, 1)]);
    await assert.rejects(cluster.produce("payloads", [framed(1, 2, 2)]), /does not match schema 1: data remains/);
    await assert.rejects(cluster.produce("payloads", [json("b")]), /does not match schema 2: .*pattern/);
    await assert.rejects(cluster.produce("payloads", [framed(3, 0)]), /the required field a is missing/);
    await assert.rejects(cluster.produce("payloads", [json(`${"a".repeat(60)}b`)]), /takes more than 250 ms/);

    const kafka = new Kafka({ brokers: cluster.brokerList, logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    const send = (last: { value: Buffer }) =>
      producer.send({
        topic: "payloads",
        compression: CompressionTypes.GZIP,
        messages: [...Array(1500).fill(framed(1, 2)), last],
      });
    await send(framed(1, 2));
    await assert.rejects(
      send(framed(1)).finally(() => producer.disconnect()),
      { type: "INVALID_RECORD" },
    );
  });
}
