import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";
import { ORDER_SCHEMA } from "../support/registry-requests.ts";

const HOUR_MS = 3_600_000;
let cli: CommandLine;
let up: Running;

before(async () => {
  cli = await CommandLine.open();
  const topics = ["parcels", "orders", "live"].flatMap((name) => ["--topic", `${name}:1`]);
  up = cli.start(["up", "--brokers", "1", "--any-port", "--json", ...topics]);
  await up.lines(1);
  // The timestamps are out of order, and each record has another codec.
  for (const [n, [codec, hours]] of Object.entries({ none: 9, gzip: 5, snappy: 1, lz4: 9, zstd: 5 }).entries()) {
    const record = { key: `k${n % 2}`, value: { n }, headers: { codec }, timestamp: Date.now() - hours * HOUR_MS };
    const sent = await cli.run(
      ["produce", "parcels", "--input", "json", "--compression", codec],
      JSON.stringify(record),
    );
    assert.equal(sent.code, 0, sent.stderr);
  }
});
after(async () => {
  await cli.stop(up);
  await cli.close();
});

test("consume prints the records that match its filters", async () => {
  for (const [options, expected] of [
    ["--from-beginning --where json.n>0 --key k0", [2, 4]],
    ["--from-beginning --header codec=lz4", [3]],
    ["--partition 0 --offset 2 --contains Z --max-messages 1", [3]],
    ["--since 7h --until 3h", [1, 4]],
    ["--since 30m", []],
    ["--from-beginning --key 42 --key-format long --accept-incomplete", []],
    ["--last 2 --key k0", [2, 4]],
  ] as const) {
    const lines = expected.map((n) => `{"n":${n}}\n`).join("");
    assert.equal(await cli.out("consume", "parcels", ...options.split(" ")), lines, options);
  }
  const { stderr } = await cli.run(["consume", "parcels", "--until", "2001-01-01"]);
  assert.equal(stderr, "Searched about 5 records: 0 matches.\n");
});

test("consume --follow filters existing and new records", async () => {
  const produce = (...lines: string[]) =>
    cli.out("produce", "live", "--key-format", "int", "--key-separator", ":", ...lines);
  // The four bytes of this key are also the text "aaaa".
  await produce("1633771873:a", "2:b");
  const running = cli.start("consume live --since 1h -f --key-format int --key 1633771873 --max-messages 2".split(" "));
  await running.lines(1);
  await produce("2:c", "1633771873:d");
  assert.equal((await running.ended).stdout, "a\nd\n");
});

test("records with a schema are previewed and found with their exact values", async () => {
  const file = join(cli.scratch, "order.avsc");
  await writeFile(file, ORDER_SCHEMA);
  await cli.out("schema", "register", "orders-value", file);
  const produce = [
    "produce",
    "orders",
    "--schema",
    "orders-value",
    '{"id":9007199254740993}',
    '{"id":9007199254740992}',
  ];
  const [preview] = (await cli.out(...produce, "--dry-run")).split("\n");
  await cli.out(...produce);
  for (const from of ["--from-beginning", "--last=1"]) {
    const found = await cli.out("consume", "orders", from, "--where", "json.id == 9007199254740993");
    assert.match(found, /^\{"id":"?9007199254740993"?\}\n$/);
    assert.ok(preview.endsWith(`"decodedValue":${found.trim()}}`), preview);
  }
});

test("dead letters with a schema are selected by their dates, and corrected in that schema", async () => {
  const day = { name: "day", type: { type: "int", logicalType: "date" } };
  for (const [topic, message, schema] of [
    ["visits.avsc", "", JSON.stringify({ type: "record", name: "Visit", fields: [day] })],
    ["visits.proto", "#Visit", 'syntax = "proto3"; message Other {} message Visit { string day = 1; }'],
  ]) {
    const [file, dlt, correction] = [join(cli.scratch, topic), `${topic}-dlt`, '{"day":"2026-03-01"}'];
    const read = async (): Promise<{ value: string | { base64: string } }[]> =>
      (await cli.out("consume", topic, "--from-beginning", "--raw", "--json"))
        .trim()
        .split("\n")
        .map((line) => JSON.parse(line));
    await writeFile(file, schema);
    await cli.out("schema", "register", `${topic}-value`, file);
    await cli.out(
      "produce",
      topic,
      "--partition",
      "0",
      "--schema",
      `${topic}-value${message}`,
      '{"day":"2026-01-31"}',
      correction,
    );
    const bytesOf = ({ value }: Awaited<ReturnType<typeof read>>[number]): Buffer =>
      typeof value === "string" ? Buffer.from(value) : Buffer.from(value.base64, "base64");
    const [wrong, right] = (await read()).map(bytesOf);
    const idBytes = message ? 7 : 5;
    const part = (from: number, to?: number): object => ({ base64: wrong.subarray(from, to).toString("base64") });
    const headers = { "dead-letter-topic": topic, "dead-letter-partition": "0" };
    const letters = [
      { value: part(0), headers },
      { value: part(idBytes), headers: { ...headers, __value_schema_id: part(0, idBytes) } },
    ];
    await cli.run(["produce", dlt, "--partition", "0", "--input", "json"], JSON.stringify(letters));
    const refused = await cli.run(["dlq", "resend", dlt, "--record", "0@0", "--value", '{"day":[]}']);
    assert.match(refused.stderr, /cannot be encoded with the record's schema/);
    for (const place of ["0@0", "0@1"])
      await cli.out(
        "dlq",
        "resend",
        dlt,
        "--record",
        place,
        "--where",
        'json.day < "2026-02-01"',
        "--value",
        correction,
      );
    assert.deepEqual((await read()).slice(2).map(bytesOf), [right, right.subarray(idBytes)]);
  }
});

test("consume rejects invalid filters and combinations", async () => {
  for (const [options, message] of [
    ["--where n==1", /Invalid condition: expected one of json/],
    ["--since yesterday", /--since yesterday: invalid time/],
    ["--since 1h --until 2h", /must be before --until/],
    ["--until 1h -f", /--until and --follow/],
    ["--key a --key b", /--key was specified twice/],
    ["--key a --group g", /would lose the other records/],
  ] as const) {
    const { code, stderr } = await cli.run(["consume", "parcels", ...options.split(" ")]);
    assert.match(stderr, message);
    assert.equal(code, 2, options);
  }
});
