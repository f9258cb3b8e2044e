import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, afterEach, before, mock, test } from "node:test";
import { brokerPropertiesFrom, type PropertyOptions } from "./broker-properties.ts";

let scratch = "";
const environment = { ...process.env };

before(async () => {
  scratch = await mkdtemp(join(tmpdir(), "holdfast-properties-"));
  for (const name of Object.keys(process.env)) if (name.startsWith("KAFKA_")) delete process.env[name];
});
afterEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith("KAFKA_")) delete process.env[name];
});
after(async () => {
  process.env = environment;
  await rm(scratch, { recursive: true, force: true });
});

/** Returns the brokers' properties, and the notes that the user sees. */
async function read(
  file: string | Uint8Array | null,
  variables: Record<string, string> = {},
  more: Partial<PropertyOptions> = {},
): Promise<{ properties: Record<string, string>; notes: string[] }> {
  Object.assign(process.env, variables);
  const config = file === null ? undefined : join(scratch, "server.properties");
  if (config !== undefined) await writeFile(config, file as string | Uint8Array);
  const notes: string[] = [];
  const write = mock.method(process.stderr, "write", (text: string) => notes.push(text.trimEnd()) > 0);
  try {
    const properties = await brokerPropertiesFrom({ config, set: [], engine: "holdfast", ...more });
    return { properties, notes };
  } finally {
    write.mock.restore();
  }
}

/** An abridged copy of the configuration file that Apache Kafka ships. */
const SHIPPED = `process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL
log.dirs=/tmp/kraft-combined-logs
num.partitions=1
log.retention.hours=168
`;

test("per-node properties that the cluster sets itself are ignored with a single warning", async () => {
  const { properties, notes } = await read(SHIPPED);
  assert.deepEqual(properties, { "num.partitions": "1", "log.retention.hours": "168" });
  assert.equal(notes.length, 1);
  assert.match(notes[0], /process\.roles, node\.id, .*listeners, .*listener\.security\.protocol\.map\. /);
  assert.match(notes[0], /Ignored: log\.dirs\. The data is deleted at exit \(--data-dir DIR keeps it\)\.$/);
  const kept = await read("log.dirs=/x\n", {}, { dataDir: "./data" });
  assert.deepEqual(kept.notes, ["Ignored: log.dirs. The data is kept in ./data."]);
});

test("an invalid value in a file is rejected, and so is --set for a reserved property", async () => {
  await assert.rejects(read(null, {}, { set: ["node.id=7"] }), /--set node\.id=7: the cluster sets node\.id itself/);
  await assert.rejects(read("\nnum.partitions=many\n"), /--config .*: num\.partitions=many \(line 2\): it must be/);
});

test("unknown and invalid environment variables are ignored with a single warning", async () => {
  const { properties, notes } = await read(null, {
    KAFKA_COMPRESSION_TYPE: "none",
    KAFKA_TOPIC: "orders",
    KAFKA_SASL_PASSWORD: "s3cret",
    KAFKA_LOG_RETENTION_MS: "0",
    KAFKA_REPLICA_LAG_TIME_MAX_MS: "100",
    KAFKA_CFG_NUM_PARTITIONS: "4",
  });
  assert.deepEqual(properties, { "num.partitions": "4" });
  assert.equal(notes.length, 1);
  assert.match(notes[0], /KAFKA_COMPRESSION_TYPE=none \(it must be one of uncompressed, zstd/);
  assert.match(notes[0], /KAFKA_SASL_PASSWORD, KAFKA_TOPIC \(unknown config\)/);
  assert.match(notes[0], /KAFKA_LOG_RETENTION_MS \(it must be at least 1, or -1 to keep records for ever\)/);
  assert.match(notes[0], /KAFKA_REPLICA_LAG_TIME_MAX_MS \(replica\.fetch\.wait\.max\.ms: it must not be more/);
  assert.doesNotMatch(notes[0], /s3cret/);
});

test("the warning summarizes environment variables meant for a containerized node", async () => {
  const { properties, notes } = await read(null, { KAFKA_NODE_ID: "1", KAFKA_LISTENERS: "PLAINTEXT://:9092" });
  assert.deepEqual(properties, {});
  assert.equal(notes.length, 1);
  assert.match(notes[0], /: KAFKA_LISTENERS, KAFKA_NODE_ID\.$/);
});

test("a single note lists all properties that have no effect", async () => {
  const { notes } = await read("num.io.threads=8\nnum.partitions=3\n", {}, { set: ["num.network.threads=3"] });
  assert.deepEqual(notes, ["Accepted for compatibility but ignored: num.io.threads, num.network.threads."]);
});

test("properties that only Apache Kafka supports are passed to its brokers", async () => {
  const variables = { KAFKA_COMPRESSION_TYPE: "none", KAFKA_REPORTER_URL: "http://x" };
  const { properties, notes } = await read(null, variables, { engine: "kafka" });
  assert.deepEqual(properties, { "reporter.url": "http://x" });
  assert.match(notes[0], /KAFKA_COMPRESSION_TYPE=none/);
});

test("a path with single backslashes is rejected for both engines", async () => {
  for (const engine of ["holdfast", "kafka"] as const) {
    await assert.rejects(
      read("broker.rack=C:\\users\n", {}, { engine }),
      /broker\.rack \(line 1\): invalid escape \\users/,
    );
  }
});

test("a properties file can be UTF-8, Latin-1 or UTF-16 with a byte order mark", async () => {
  for (const encoding of ["utf8", "latin1", "utf16le"] as const) {
    const mark = encoding === "utf16le" ? "\ufeff" : "";
    const { properties } = await read(Buffer.from(`${mark}broker.rack=München\r\n`, encoding));
    assert.deepEqual(properties, { "broker.rack": "München" }, encoding);
  }
});
