import assert from "node:assert/strict";
import { test } from "node:test";
import { reservePort } from "../../src/chaos/local-sockets.ts";
import { freePorts } from "../../src/cluster/port-blocks.ts";
import { ConnectedCluster } from "../../src/embedded/connected-cluster.ts";
import { METHODS, ROOT_METHODS } from "../../src/embedded/control/methods.ts";
import { ControlSession } from "../../src/embedded/control/session.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { read } from "../house/source.ts";

/** The parameters of a `where` request. */
interface Question {
  readonly record: { offset: number };
  readonly records: { offset: number }[];
  readonly needed: number;
}

/** Returns a session, and functions that send a line or a request and return the response. */
function open() {
  const lines: string[] = [];
  const session = new ControlSession((line) => lines.push(line));
  const send = async (line: string) => {
    await session.receive(line);
    return JSON.parse(lines.pop() ?? "null");
  };
  const call = (method: string, params: unknown) => send(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }));
  return { session, send, call };
}

/** Returns `actual` without the fields that `expected` omits. */
function narrowed(actual: unknown, expected: unknown): unknown {
  if (!(actual instanceof Object && expected instanceof Object)) return actual;
  if (Array.isArray(actual)) return actual.map((each, index) => narrowed(each, Reflect.get(expected, index)));
  return Object.fromEntries(
    Object.entries(expected).map(([name, each]) => [name, narrowed(Reflect.get(actual, name), each)]),
  );
}

// The compiler checks the same for brokers, faults, snapshots and namespaces.
test("the protocol has every method of the embedded API", () => {
  for (const [api, methods] of [
    [Holdfast, ROOT_METHODS],
    [Holdfast.prototype, METHODS.cluster],
    [ConnectedCluster.prototype, METHODS.connection],
  ]) {
    const missing = Object.getOwnPropertyNames(api).filter((name) => !(name in methods || name in class {}));
    assert.deepEqual(missing, []);
  }
});

test("the guide lists every method", () => {
  const guide = read("docs/guide/control.md");
  const names = [ROOT_METHODS, ...Object.values(METHODS)].flatMap(Object.keys);
  assert.deepEqual(
    names.filter((name) => !guide.includes(`\`${name}\``)),
    [],
  );
});

test("the example exchanges get their responses", async (context) => {
  const { session, call } = open();
  context.after(() => session.close());
  for (const { method, params, result, error } of JSON.parse(read("bindings/exchanges.json"))) {
    const response = await call(method, params);
    const expected = error === undefined ? { result } : { error: { data: { code: error } } };
    assert.deepEqual(narrowed(response, expected), expected, `${method}: ${JSON.stringify(response)}`);
  }
});

test("a wait asks about each record once and in order, singly or in batches", async (context) => {
  let onMessage = (_: ReturnType<typeof JSON.parse>): void => undefined;
  const session = new ControlSession((line) => onMessage(JSON.parse(line)));
  context.after(() => session.close());
  const send = (message: object) => void session.receive(JSON.stringify({ jsonrpc: "2.0", ...message }));
  const call = (method: string, params: object, answer?: (question: Question) => unknown) =>
    new Promise<ReturnType<typeof JSON.parse>>((resolve, reject) => {
      onMessage = ({ id, params, result, error }) => {
        if (params !== undefined) send({ id, result: answer?.(params) });
        else if (error === undefined) resolve(result);
        else reject(new Error(error.message));
      };
      send({ id: 1, method, params });
    });
  const { handle: target } = await call("start", { brokers: 1, topics: ["t"] });
  await call("produce", { target, topic: "t", records: Array(100).fill("tea") });
  const asked: number[] = [];
  const isMatch = ({ offset }: { offset: number }): boolean => asked.push(offset) > 0 && offset % 30 === 29;
  const answers: [where: unknown, answer: (question: Question) => unknown][] = [
    [true, ({ record }) => isMatch(record)],
    // A caller may answer for only the first records. This one stops at each match.
    [
      "batch",
      ({ records }) =>
        records.slice(0, records.findIndex(isMatch) + 1 || undefined).map(({ offset }) => offset % 30 === 29),
    ],
    ["batch", ({ records }) => isMatch(records[0])],
  ];
  for (const [where, answer] of answers) {
    const found = await call("waitFor", { target, event: "records", topic: "t", count: 2, where }, answer);
    assert.deepEqual(
      found.map(({ offset }: { offset: number }) => offset),
      [29, 59],
    );
    assert.deepEqual(asked.splice(0), [...Array(60).keys()]);
  }
  const needed = new Set<number>();
  const all = await call("waitFor", { target, event: "records", topic: "t", count: 2, where: "batch" }, (question) => {
    needed.add(question.needed);
    return [...question.records.map(({ offset }) => offset % 30 === 29), true];
  });
  assert.deepEqual(
    all.map(({ offset }: { offset: number }) => offset),
    [29, 59],
    "surplus verdicts are ignored",
  );
  assert.deepEqual([...needed], [2, 1]);
  await assert.rejects(call("waitFor", { target, event: "record", topic: "t", where: "all" }), /`where`.*"batch"/);
});

test("invalid messages get the errors of JSON-RPC, and notifications get no response", async () => {
  const { send, call } = open();
  assert.equal((await send("{")).error.code, -32700);
  for (const line of ["null", "7", "[]", "\ufeff{}\r", '{"id":1,"method":"start"}'])
    assert.equal((await send(line)).error.code, -32600, line);
  assert.equal((await call("toString", {})).error.code, -32601);
  assert.equal((await call("start", [])).error.code, -32602);
  const notification = '{"jsonrpc":"2.0","method":"none"}';
  assert.equal(await send(notification), null);
  assert.equal((await send(`[1,${notification},2]`)).length, 2);
});

test("every method of a cluster rejects an unknown parameter", async (context) => {
  const { session, call } = open();
  context.after(() => session.close());
  const { handle: target } = (await call("start", { brokers: 1 })).result;
  for (const method of Object.keys(METHODS.cluster))
    assert.equal((await call(method, { target, typo: 1 })).error?.code, -32000, method);
});

test("closing a session stops a cluster that is still starting", async (context) => {
  // This keeps the block that the cluster's ports come from, so that no other test's cluster can answer there.
  const port = await reservePort();
  context.after(() => freePorts([port]));
  const { session, call } = open();
  const [{ result }] = await Promise.all([call("start", { brokers: 1 }), session.close()]);
  await assert.rejects(Holdfast.connect(result.bootstrapServers), { name: "HoldfastError" });
});

test("a rejected line gets a response with its id", () => {
  const lines: string[] = [];
  const session = new ControlSession((line) => lines.push(line));
  for (const start of ['{"jsonrpc": "2.0", "id": 7, "params": "x', "x"]) session.reject(start, "It is too long.");
  const message = "It is too long. Send the records in several requests.";
  assert.deepEqual(
    lines.map((line) => JSON.parse(line)).map(({ id, error }) => [id, error.data.code, error.message]),
    [7, null].map((id) => [id, "INVALID_ARGUMENT", message]),
  );
});

test("packed records can be attached to requests, questions and responses, but not in a batch", async (context) => {
  let last = { message: JSON.parse("{}"), attached: undefined as Uint8Array | undefined };
  const asked: (Uint8Array | undefined)[] = [];
  const session = new ControlSession((line, attached) => {
    last = { message: JSON.parse(line), attached };
    if (last.message.method !== "where") return;
    asked.push(attached);
    void session.receive(JSON.stringify({ jsonrpc: "2.0", id: last.message.id, result: [asked.length === 2] }));
  });
  context.after(() => session.close());
  const request = (method: string, params: object): string => JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
  const call = (method: string, params: object, attached?: Uint8Array) =>
    session.receive(request(method, params), attached).then(() => last);
  const target = (await call("start", { brokers: 1, topics: ["t"] })).message.result.handle;
  const topic = { target, topic: "t" };
  const packed = { ...topic, packed: "attached" };
  await call("produce", { ...topic, records: [{ key: "a", value: "tea", headers: { h: null } }] });
  const { message, attached } = await call("records", packed);
  assert.equal(message.result, null);
  assert.equal(attached?.toBase64(), (await call("records", { ...topic, packed: true })).message.result);
  assert.equal((await call("produce", packed, attached)).attached?.toHex(), "000000000000000000000001");
  const [first, second] = (await call("records", topic)).message.result;
  assert.deepEqual(second, { ...first, offset: 1 });
  const found = await call("waitFor", { ...packed, event: "record", where: "batch" });
  assert.deepEqual(asked, [attached, found.attached]);
  await session.receive(`[${request("records", packed)}]`);
  assert.match(last.message[0].error.message, /`packed` is "attached", but must be true or false in a batch/);
});

test("records of several fetches keep their bytes, although the server does not copy them", async (context) => {
  const { session, call } = open();
  context.after(() => session.close());
  const { handle: target } = (await call("start", { brokers: 1, topics: ["t"] })).result;
  const values = [..."abcde"].map((letter) => ({ base64: btoa(letter.repeat(600_000)) }));
  await call("produce", { target, topic: "t", records: values.map((value) => ({ value })) });
  const { result } = await call("records", { target, topic: "t" });
  assert.deepEqual(
    values.map(({ base64 }, at) => result[at].value.base64 === base64),
    Array(5).fill(true),
  );
});

test("errors are short, even if a name or a value is huge or deeply nested", async (context) => {
  const { session, send } = open();
  context.after(() => session.close());
  const huge = JSON.stringify("😀".repeat(100_000));
  const deep = "[".repeat(50_000) + "]".repeat(50_000);
  for (const [params, pattern] of [
    [
      `{"brokers":${huge}}`,
      /^The option `brokers` is "😀+… \(\d+ more characters\) …😀+", but must be a whole number/u,
    ],
    [`{${huge}:1}`, /^Unknown option .* The options are brokers/],
    [`{"target":${huge}}`, /but must be a handle/],
    [`{"properties":{"a":${deep}}}`, /^The parameter "properties" has more than 100 levels/],
  ] as const) {
    const { error } = await send(`{"jsonrpc":"2.0","id":1,"method":"start","params":${params}}`);
    assert.ok(JSON.stringify(error).length < 11_000);
    assert.match(error.message, pattern);
  }
});
