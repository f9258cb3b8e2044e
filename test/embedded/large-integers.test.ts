import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { inspect } from "node:util";
import { parseExactJson, toExactJson } from "../../src/core/base/exact-json.ts";
import { ControlSession } from "../../src/embedded/control/session.ts";
import { encodeRecord } from "../../src/embedded/control/wire-records.ts";
import { topicRecord } from "../../src/embedded/records.ts";
import { parseSeed } from "../../src/embedded/seed/seed-file.ts";
import { Holdfast } from "../../src/index.ts";

const IDS = [2n ** 53n, 2n ** 53n + 1n, -(2n ** 63n), 2n ** 63n - 1n, 2n ** 64n - 1n, 10n ** 30n + 1n];
const LONG_MAX = "9223372036854775807";
let cluster: Holdfast;

before(async () => {
  cluster = await Holdfast.start({ brokers: 1, topics: ["plain", "avro"] });
});
after(() => cluster?.stop());

test("bigints are written with all their digits, and `json` and `keyJson` return them as strings", async () => {
  const others = [Number.MAX_SAFE_INTEGER, 0.5, 6.02e23];
  await cluster.produce(
    "plain",
    IDS.map((id) => ({ key: String(id), value: { id, others, small: 7n } })),
  );
  assert.deepEqual(
    (await cluster.records("plain")).map((each) => [each.keyJson(), each.json(), each.text()?.split(",")[0]]),
    IDS.map((id) => [String(id), { id: String(id), others, small: 7 }, `{"id":${id}`]),
  );
  const where = (record: { json(): unknown }) => Object(record.json()).id === String(IDS[1]);
  assert.equal((await cluster.waitFor("record", { topic: "plain", where })).offset, 1);
});

test("a schema's long keeps its digits, whether it is a bigint, JSON text or the default", async () => {
  const schema = `{"type":"record","name":"R","fields":[{"name":"id","type":"long","default":${IDS[1]}}]}`;
  const body = JSON.stringify({ schema });
  const headers = { "content-type": "application/json" };
  assert.ok((await fetch(`${cluster.registryUrl}/subjects/ids/versions`, { method: "POST", body, headers })).ok);
  await cluster.produce("avro", [{ value: { id: IDS[1] } }, `{"id":${IDS[1]}}`, "{}"], { schema: "ids" });
  assert.deepEqual(
    (await cluster.records("avro")).map((each) => each.json()),
    Array(3).fill({ id: String(IDS[1]) }),
  );
});

test("a number that JavaScript may have rounded is rejected", async () => {
  await assert.rejects(cluster.produce("plain", [{ value: { order: { id: Number(IDS[3]) } } }]), {
    code: "INVALID_ARGUMENT",
    message: /^The field `id` of `records\[0\].value` is 9223372036854776000, .* may have lost digits. Use a bigint/,
  });
  const topic = { name: "t", configs: { "retention.ms": Number(LONG_MAX) as never } };
  await assert.rejects(cluster.createTopic(topic), { message: /but must be a string\.$/ });
});

test("a timestamp in nanoseconds is exact in a record, its text and the control protocol", () => {
  const exactTimestamp = "1767225600000000001";
  const place = { topic: "t", partition: 0, offset: 0, timestamp: Number(exactTimestamp) };
  const record = topicRecord({ ...place, exactTimestamp, key: null, value: null, headers: [] });
  assert.equal(record.exactTimestamp, exactTimestamp);
  assert.match(inspect(record), new RegExp(`timestamp: '${exactTimestamp}'`));
  assert.match(toExactJson(encodeRecord(record)), new RegExp(`"timestamp":${exactTimestamp},`));
});

test("a seed file keeps large integers in configs, and its errors quote them exactly", () => {
  const [{ configs }] = parseSeed(`{"topics":[{"name":"t","configs":{"retention.ms":${LONG_MAX}}}]}`).topics;
  assert.deepEqual(configs, { "retention.ms": String(LONG_MAX) });
  assert.throws(() => parseSeed(`{"topics":[{"name":"t","partitions":${LONG_MAX}}]}`), {
    message: new RegExp(`is ${LONG_MAX}, but must be a whole number`),
  });
});

test("the control protocol keeps large integers in ids, claims and errors, and accepts them as limits", async () => {
  let response = "";
  const session = new ControlSession((line) => {
    response = line;
  });
  const call = async (method: string, params: object) => {
    await session.receive(toExactJson({ jsonrpc: "2.0", id: IDS[3], method, params }));
    const { id, result, error } = Object(parseExactJson(response));
    assert.equal(id, IDS[3]);
    return error?.message ?? result;
  };
  try {
    const { handle: target } = await call("start", { brokers: 1, secure: "oauth", topics: ["t"] });
    for (const problem of [null, "unsigned-token"]) {
      const token = await call("token", { target, problem, claims: { tenant: IDS[3] } });
      assert.match(Buffer.from(token.split(".")[1], "base64url").toString(), new RegExp(`"tenant":${LONG_MAX}}`));
    }
    const records = [{ value: "a", timestamp: IDS[3] }];
    assert.match(await call("produce", { target, topic: "t", records }), new RegExp(`is ${LONG_MAX}, but must be`));
    assert.equal((await call("waitFor", { target, event: "leader", topic: "t", timeoutMs: IDS[3] })).topic, "t");
  } finally {
    await session.close();
  }
});
