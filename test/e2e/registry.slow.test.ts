import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { once } from "node:events";
import { open, writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { mockService, ok } from "../../src/console/server/mock-service.test.support.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, type Running } from "../support/main-process.ts";
import { askRegistry, ORDER_SCHEMA } from "../support/registry-requests.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { unlessOnWindows } from "../support/windows.ts";

let cli: CommandLine;
let up: Running;
let ready: {
  bootstrapServers: string;
  registryUrl: string;
  registryUrls: string[];
  console: string;
  brokers: { httpPort: number }[];
};

before(async () => {
  cli = await CommandLine.open();
  up = cli.start(["up", "--brokers", "1", "--any-port", "--json"]);
  ready = JSON.parse((await up.lines(1))[0]);
});
after(async () => {
  await cli.stop(up);
  await cli.close();
});

async function file(name: string, content: string | Uint8Array): Promise<string> {
  await writeFile(join(cli.scratch, name), content);
  return join(cli.scratch, name);
}

test("up serves the registry on the brokers' HTTP ports, and its console uses it", async () => {
  assert.deepEqual(ready.registryUrls, [`http://127.0.0.1:${ready.brokers[0].httpPort}`]);
  assert.deepEqual((await askRegistry(ready.registryUrl, "GET /subjects")).json, []);
  assert.equal(Object((await askRegistry(ready.registryUrl, "GET /exporters")).json).error_code, 404);
  assert.equal(Object((await askRegistry(ready.console, "GET api/status")).json).schemaRegistry, ready.registryUrl);
});

test("produce --schema encodes JSON, and consume shows it again", async () => {
  const avsc = await file("order.avsc", Buffer.from(`\ufeff${ORDER_SCHEMA}\r\n`, "utf16le"));
  assert.equal(await cli.out("schema", "register", "orders-value", avsc), "Registered schema 1 in orders-value.\n");
  assert.equal(
    await cli.out("schema", "register", "orders-value", avsc),
    "Schema 1 is already version 1 of orders-value.\n",
  );
  const produced = await cli.run(
    ["produce", "orders", "--schema", "orders-value"],
    '{"id":1}\n{"id":2}\n{"id":true}\n',
  );
  assert.equal(produced.code, 2);
  assert.match(
    produced.stderr,
    /record 3 does not match orders-value. id is true; expected a 64-bit integer.\s+2 records/,
  );
  const repeated = await cli.run(["produce", "orders", "--schema", "orders-value"], '{"id":3,"id":4}\n');
  assert.match(repeated.stderr, /record 1 does not match orders-value. The field "id" repeats/);
  for (const from of [["--from-beginning"], ["--last", "2"], ["--from-beginning", "--group", "g"]])
    assert.equal(await cli.out("consume", "orders", ...from), '{"id":1}\n{"id":2}\n');
  assert.equal(await cli.out("consume", "orders", "--last", "1", "--raw"), "\0\0\0\0\x01\x04\n");
  const line = await cli.out("consume", "orders", "--last", "1", "--json");
  assert.deepEqual(JSON.parse(line).decodedValue, { id: 2 });
  assert.doesNotMatch((await cli.run(["produce", "copy", "--input", "json"], line)).stderr, /Ignored/);
  assert.equal(await cli.out("consume", "copy", "--last", "1"), '{"id":2}\n');
});

test("consume prints data with an unknown schema unchanged, and gives the reason once", async () => {
  const input = "\0\0\0\0xa\n\0\0\0\0yb\n";
  await cli.run(["produce", "unknown"], input);
  const { stdout, stderr } = await cli.run(["consume", "unknown", "--from-beginning"]);
  assert.equal(stdout, input);
  assert.match(stderr, /^Data that cannot be decoded .* has no schema 120.\n$/);
});

test("Protobuf messages that can be confused are reported when registered, in JSON, and if a writer renumbers", async () => {
  const text = `syntax = "proto3"; message Door { map<string, string> tags = 1;
    message Opened { int32 by = 1; } message Closed { int32 at = 1; } }`;
  const registered = await cli.run(["schema", "register", "doors-value", await file("door.proto", text)]);
  assert.match(registered.stderr, /^Warning: Records of Door.Opened and Door.Closed can be mistaken/);
  const page = await askRegistry(ready.console, "GET api/subjects/doors-value");
  assert.match(Object(page.json).warnings[0], /Door.Opened and Door.Closed/);
  await cli.run(["produce", "doors", "--schema", "doors-value#Door.Opened"], '{"by":1}\n{"by":2}\n');
  const plain = await cli.run(["consume", "doors", "--from-beginning"]);
  assert.deepEqual([plain.stdout, plain.stderr], ['{"by":1}\n{"by":2}\n', ""]);
  const { value, ambiguity } = JSON.parse(await cli.out("consume", "doors", "--last", "1", "--json"));
  assert.match(ambiguity, /^The value at doors-0@1 is ambiguous. It is shown as Door.Opened, but is Door.Closed if/);
  // JavaScript's serializer gives Opened the indexes [0, 0], which protoc gives the map's entries.
  await cli.run(["produce", "doors"], `${value.slice(0, 5)}\x04\0\0\x08\x03\n`.repeat(2));
  const { stdout, stderr } = await cli.run(["consume", "doors", "--from-beginning"]);
  assert.equal(stdout, '{"by":1}\n{"by":2}\n{"by":3}\n{"by":3}\n');
  assert.match(stderr, /^The value at doors-0@0 is ambiguous.* doors-0@2 comes from such a serializer.*\n$/);
});

test("another scale of a decimal is incompatible, unless the subject's level is NONE", async () => {
  const price = (scale: number) =>
    file("price.avsc", JSON.stringify({ type: "bytes", logicalType: "decimal", precision: 9, scale }));
  const run = async (verb: string, scale: number) => cli.run(["schema", verb, "prices-value", await price(scale)]);
  assert.equal((await run("register", 2)).stderr, "");
  for (const verb of ["check", "register"]) {
    const { code, stdout, stderr } = await run(verb, 4);
    assert.equal(code, 1);
    assert.match(stdout + stderr, /12\.50 becomes 0\.1250\..*compatibility to NONE/s);
  }
  await cli.out("schema", "compatibility", "prices-value", "--set", "NONE");
  const { code, stderr } = await run("register", 4);
  assert.equal(code, 0);
  assert.match(stderr, /^Warning: .* decimal\(9, 2\) is read as decimal\(9, 4\)/);
  await cli.out("schema", "compatibility", "prices-value", "--set", "BACKWARD");
  assert.equal((await run("register", 2)).code, 0, "an earlier version can still be registered again");
});

test("an imported history may change a meaning, and can be continued", async () => {
  const time = (unit: string, doc = "") => JSON.stringify({ type: "long", logicalType: `timestamp-${unit}`, doc });
  const post = async (body: object) =>
    (await askRegistry(ready.registryUrl, "POST /subjects/imported/versions", body)).status;
  await askRegistry(ready.registryUrl, "PUT /mode/imported", { mode: "IMPORT" });
  for (const [at, unit] of ["millis", "micros"].entries())
    assert.equal(await post({ schema: time(unit), id: 5000 + at, version: 1 + at }), 200);
  await askRegistry(ready.registryUrl, "PUT /mode/imported", { mode: "READWRITE" });
  assert.deepEqual([await post({ schema: time("nanos") }), await post({ schema: time("micros", "new") })], [409, 200]);
});

test("consume fails if the registry denies a schema, but not for data that only may have a GUID", async (t) => {
  const other = `\x01${"x".repeat(20)}\n`;
  await cli.run(["produce", "denied"], `${other}\0\0\0\0x\x02\n`);
  let status = 0;
  const registry = await mockService(() => ({ status, answer: { message: "No." } }));
  t.after(() => registry.close());
  for (status of [401, 403]) {
    const failed = await cli.run(["consume", "denied", "--from-beginning", "--schema-registry", registry.url.href]);
    assert.deepEqual([failed.code, failed.stdout], [1, other]);
    assert.match(failed.stderr, new RegExp(`record at denied-0@1 cannot be decoded.*HTTP ${status}.*--raw`, "s"));
  }
});

test("produce checks a file before it sends the first record, from the position at which it gets the file", async () => {
  await cli.out("schema", "register", "files-value", await file("file.avsc", ORDER_SCHEMA));
  async function produce(rows: string) {
    const handle = await open(await file("rows.csv", `junkID,remark\n${rows}`));
    try {
      await handle.read(Buffer.alloc(4), 0, 4, null);
      const where = ["--bootstrap-server", ready.bootstrapServers, "--schema-registry", ready.registryUrl];
      const args = [
        MAIN,
        "produce",
        "files",
        "--input",
        "csv",
        "--schema",
        "files-value",
        "--skip-column",
        "remark",
        ...where,
      ];
      return spawnSync(process.execPath, args, { stdio: [handle.fd, "pipe", "pipe"], encoding: "utf8" });
    } finally {
      await handle.close();
    }
  }
  // A file of this size is read in many chunks.
  const large = `7,${"x".repeat(1000)}\n`.repeat(1100);
  const invalid = await produce(`${large}eight,x\n`);
  assert.equal(invalid.status, 2);
  assert.match(invalid.stderr, /line 1102: .* id is "eight"; expected a 64-bit integer.\s+0 records/);
  const { stderr } = await produce(large);
  assert.equal(stderr.match(/Columns from line 1.*: ID, remark/g)?.length, 1, stderr);
  assert.match((await produce("8,x\n")).stderr, /1 record acknowledged/);
  assert.equal(await cli.out("consume", "files", "--from-beginning"), `${'{"id":7}\n'.repeat(1100)}{"id":8}\n`);
});

test("produce encodes the cell of a key with the key's schema", async () => {
  await cli.out("schema", "register", "named-key", await file("key.avsc", '"string"'));
  await cli.run(
    ["produce", "named", "--input", "csv", "--key", "id", "--key-schema", "named-key"],
    "id,n\nab,1\n7,2\n",
  );
  const printed = await cli.out("consume", "named", "--from-beginning", "--key-separator", " ");
  assert.equal(printed, '"ab" {"id":"ab","n":"1"}\n"7" {"id":"7","n":"2"}\n');
});

test("consume retries while the registry is unavailable, and then fails, having committed only what it printed", async (t) => {
  await cli.run(["produce", "delayed"], "plain\n\0\0\0\0x\x02\n");
  let failures = Number.POSITIVE_INFINITY;
  const registry = await mockService(() =>
    failures-- > 0 ? { status: 504, answer: {} } : ok({ schema: ORDER_SCHEMA }),
  );
  t.after(() => registry.close());
  const args = ["consume", "delayed", "--from-beginning", "--group", "patient", "--schema-registry", registry.url.href];
  const failed = await cli.run(args);
  assert.deepEqual([failed.code, failed.stdout], [1, "plain\n"]);
  assert.match(failed.stderr, /record at delayed-0@1 cannot be decoded.*HTTP 504.*--raw/s);
  failures = 1;
  assert.equal(await cli.out(...args), '{"id":1}\n');
});

test("consume accepts a pipe as --command-config", {
  skip: unlessOnWindows("named pipes"),
}, async () => {
  await cli.out("produce", "piped", "hello");
  const pipe = join(cli.scratch, "client.properties");
  execFileSync("mkfifo", [pipe]);
  const [output] = await Promise.all([
    cli.out("consume", "piped", "--from-beginning", "--command-config", pipe),
    writeFile(pipe, "security.protocol=PLAINTEXT\n"),
  ]);
  assert.equal(output, "hello\n");
});

test("schema registers, checks, shows and deletes schemas", async () => {
  await cli.run(["schema", "register", "money", "-"], 'syntax = "proto3"; message Money { int64 cents = 1; }');
  const bill = (type: string) =>
    file("bill.proto", `syntax = "proto3"; import "m.proto"; message A {} message Bill { ${type} net = 1; }`);
  await cli.out("schema", "register", "bills-value", await bill("Money"), "--reference", "m.proto=money");
  await cli.out("produce", "bills", "--schema", "bills-value@1#Bill", '{"net":{"cents":5}}');
  const checked = await cli.run(["schema", "check", "bills-value", await bill("string")]);
  assert.equal(checked.code, 1);
  assert.match(checked.stdout, /cannot read version 1 at Bill.net: Money cannot be read as string/);
  const misspelt = ["schema", "check", "bils-value", await file("s.avsc", '"int"')];
  assert.match((await cli.run(misspelt)).stderr, /has no versions, so nothing was checked\.\n.*--allow-new/);
  assert.match(await cli.out(...misspelt, "--allow-new"), /has no versions/);
  await cli.out("schema", "compatibility", "bills-value", "--set", "NONE");
  assert.equal(await cli.out("schema", "compatibility"), "BACKWARD\n");
  await cli.out("schema", "register", "bills-value", await bill("string"));
  assert.match(await cli.out("schema", "list"), /bills-value +PROTOBUF +2/);
  assert.match(await cli.out("schema", "get", "bills-value@1"), /Money net = 1/);
  assert.equal(await cli.out("schema", "delete", "bills-value@latest"), "Deleted version 2 of bills-value.\n");
  await cli.out("schema", "delete", "bills-value");
  assert.equal(await cli.out("consume", "bills", "--last", "1"), '{"net":{"cents":5}}\n');
  await cli.out("schema", "delete", "bills-value", "--permanent");
  assert.match((await cli.run(["schema", "register", "s", "-"], "{}")).stderr, /Add --type avro, protobuf or json/);
});

test("--registry-port must be free, and commands log in there on a secured cluster", {
  skip: unlessAllVariants,
}, async () => {
  const other = createServer().listen(0, "127.0.0.1");
  await once(other, "listening");
  const { port } = other.address() as AddressInfo;
  const args = ["up", "--brokers", "1", "--any-port", "--json", "--no-console", "--registry-port", String(port)];
  const refused = await cli.start(args).ended.finally(() => other.close());
  assert.equal(refused.code, 4, refused.stderr);
  const secured = cli.start([...args, "--secure"]);
  try {
    const { registryUrl, bootstrapServers } = JSON.parse((await secured.lines(1))[0]);
    assert.equal(registryUrl, `https://127.0.0.1:${port}`);
    assert.equal(await cli.out("schema", "list", "--json", "--bootstrap-server", bootstrapServers), "[]\n");
  } finally {
    await cli.stop(secured);
  }
});
